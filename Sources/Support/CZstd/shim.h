/* Makes libzstd visible to Swift. */
#include <zstd.h>
