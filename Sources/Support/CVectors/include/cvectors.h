// The AVX2 forms of the loops that take most of a scan. Swift cannot select instructions at run time, and baseline x86-64 has
// no variable shifts or shuffles.
//
// Each function handles the leading groups of eight rows, and returns the number of those rows, which is 0 without AVX2. The
// module Vectors handles the remaining rows with the portable form of the loop.
#ifndef CVECTORS_H
#define CVECTORS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// Unpacks numbers of `width` bits, and adds `base` to them. It reads at most `byte_count` bytes.
size_t cvectors_unpack(const void *bytes, size_t byte_count, size_t width, uint32_t base, size_t count, uint32_t *output);

/// Sets `largest` to the maximum of the handled rows, if there are any.
size_t cvectors_largest(const uint32_t *values, size_t count, uint32_t *largest);

/// Copies the elements of `table` at these indices. An index above `last` selects the element `last`.
size_t cvectors_look_up(const uint32_t *table, uint32_t last, const uint32_t *indices, size_t count, uint32_t *output);

/// Lists the rows whose value is from `first` to `last`. `rows` has room for `count`, and `found` is initially 0.
size_t cvectors_find_range(const uint32_t *values, size_t count, uint32_t first, uint32_t last, uint32_t *rows, size_t *found);

/// Lists the rows for whose value `table` has true, in the same way. It has an element for each value.
size_t cvectors_find_selected(const uint32_t *values, size_t count, const bool *table, size_t table_count, uint32_t *rows,
                              size_t *found);

enum { CVECTORS_CRC_BYTES = 64 };

/// Reduces the leading groups of `CVECTORS_CRC_BYTES` to one group, whose CRC-32 from an initial value of zero equals theirs.
/// Returns the number of those bytes.
size_t cvectors_fold_crc32(const uint8_t *bytes, size_t count, uint8_t *remainder);

#endif
