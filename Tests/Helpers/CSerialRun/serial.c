// Makes plain `swift test` run one test at a time. Swift Testing would start all at once, and those that compute would
// keep the threads from those with sockets and deadlines. A package cannot configure this in any other way.
// Tests/Tools/run.py separates the two kinds, and sets the variable itself.

#include <stdlib.h>

__attribute__((constructor)) static void run_tests_serially(void) {
    const int overwrite = 0;
    setenv("SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH", "1", overwrite);
}
