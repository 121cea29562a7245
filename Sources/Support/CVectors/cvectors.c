// See cvectors.h.
#include "cvectors.h"

#ifdef __x86_64__
#include <immintrin.h>

#define AVX2 __attribute__((target("avx2,popcnt")))
#define IF_SUPPORTED(call) (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("pclmul") ? (call) : 0)

enum {
    LANES = 8,
    /// A wider number can span five bytes.
    UNPACKED_BITS_MAX = 25,
};

AVX2 static inline __m256i load(const uint32_t *values) { return _mm256_loadu_si256((const void *)values); }
AVX2 static inline void store(uint32_t *output, __m256i values) { _mm256_storeu_si256((void *)output, values); }
AVX2 static inline __m256i repeated(uint32_t value) { return _mm256_set1_epi32((int)value); }
AVX2 static inline unsigned sign_bits(__m256i values) { return (unsigned)_mm256_movemask_ps(_mm256_castsi256_ps(values)); }
AVX2 static inline bool are_equal(__m256i a, __m256i b) { return sign_bits(_mm256_cmpeq_epi32(a, b)) == 0xFF; }

AVX2 static inline __m256i ascending(uint32_t first) {
    return _mm256_add_epi32(repeated(first), _mm256_setr_epi32(0, 1, 2, 3, 4, 5, 6, 7));
}

/// Eight numbers fill `width` bytes, so all groups have the same shuffle and shifts. Each half of a group is loaded separately.
AVX2 static size_t unpack(const char *bytes, size_t byte_count, size_t width, uint32_t base, size_t count, uint32_t *output) {
    if (width > UNPACKED_BITS_MAX) return 0;
    size_t second_half = width / 2;
    uint32_t sources[LANES], shifts[LANES];
    for (size_t lane = 0; lane < LANES; lane++) {
        size_t first_byte = lane * width / 8 - (lane < LANES / 2 ? 0 : second_half);
        sources[lane] = 0x03020100 + 0x01010101 * (uint32_t)first_byte;
        shifts[lane] = lane * width % 8;
    }
    __m256i shuffle = load(sources), shift = load(shifts), mask = repeated((1u << width) - 1);
    size_t row = 0;
    for (size_t start = 0; row + LANES <= count && start + second_half + sizeof(__m128i) <= byte_count; start += width) {
        __m256i group = _mm256_loadu2_m128i((const void *)(bytes + start + second_half), (const void *)(bytes + start));
        __m256i numbers = _mm256_srlv_epi32(_mm256_shuffle_epi8(group, shuffle), shift) & mask;
        store(output + row, _mm256_add_epi32(numbers, repeated(base)));
        row += LANES;
    }
    return row;
}

/// The compiler vectorizes this loop.
AVX2 static size_t find_largest(const uint32_t *values, size_t count, uint32_t *largest) {
    size_t end = count - count % LANES;
    uint32_t result = 0;
    for (size_t row = 0; row < end; row++) result = values[row] > result ? values[row] : result;
    *largest = result;
    return end;
}

AVX2 static size_t look_up_in_register(const uint32_t *table, uint32_t last, const uint32_t *indices, size_t count,
                                       uint32_t *output) {
    uint32_t padded[LANES] = {0};
    for (uint32_t index = 0; index <= last; index++) padded[index] = table[index];
    __m256i elements = load(padded);
    size_t row = 0;
    for (; row + LANES <= count; row += LANES)
        store(output + row, _mm256_permutevar8x32_epi32(elements, _mm256_min_epu32(load(indices + row), repeated(last))));
    return row;
}

/// Gather instructions are slower than single loads on many processors.
AVX2 static size_t look_up(const uint32_t *table, uint32_t last, const uint32_t *indices, size_t count, uint32_t *output) {
    if (last < LANES) return look_up_in_register(table, last, indices, count, output);
    size_t row = 0;
    for (; row + LANES <= count; row += LANES) {
        __m256i group = _mm256_min_epu32(load(indices + row), repeated(last));
        // A selection of most rows has long runs.
        if (are_equal(group, ascending(indices[row]))) {
            store(output + row, load(table + indices[row]));
            continue;
        }
        store(output + row, group);
        // Loading the lanes from memory is faster than extracting them from the register.
        const volatile uint32_t *clamped = output + row;
        for (size_t lane = 0; lane < LANES; lane++) output[row + lane] = table[clamped[lane]];
    }
    return row;
}

/// Appends the rows of a group whose bits are set, and returns the new end. It may overwrite eight elements.
AVX2 static inline uint32_t *append_rows(uint32_t *end, size_t first_row, unsigned bits) {
    static const uint32_t positions_of_bits[16][4] = {
        {0}, {0},    {1},    {0, 1},    {2},    {0, 2},    {1, 2},    {0, 1, 2},
        {3}, {0, 3}, {1, 3}, {0, 1, 3}, {2, 3}, {0, 2, 3}, {1, 2, 3}, {0, 1, 2, 3},
    };
    for (size_t lane = 0; lane < LANES; lane += 4) {
        unsigned half = bits >> lane & 15;
        __m128i positions = _mm_loadu_si128((const void *)positions_of_bits[half]);
        _mm_storeu_si128((void *)end, _mm_add_epi32(positions, _mm_set1_epi32((int)(first_row + lane))));
        end += __builtin_popcount(half);
    }
    return end;
}

AVX2 static size_t find_range(const uint32_t *values, size_t count, uint32_t first, uint32_t last, uint32_t *rows, size_t *found) {
    uint32_t *end = rows;
    size_t row = 0;
    for (; row + LANES <= count; row += LANES) {
        __m256i offsets = _mm256_sub_epi32(load(values + row), repeated(first));
        unsigned bits = sign_bits(_mm256_cmpeq_epi32(offsets, _mm256_min_epu32(offsets, repeated(last - first))));
        if (bits != 0) end = append_rows(end, row, bits);
    }
    *found = (size_t)(end - rows);
    return row;
}

AVX2 static size_t find_selected(const uint32_t *values, size_t count, const bool *table, size_t table_count, uint32_t *rows,
                                 size_t *found) {
    // A small table is a word, from which a shift moves each value's bit to the sign.
    bool is_small = table_count <= 32;
    uint32_t word = 0;
    for (size_t index = 0; is_small && index < table_count; index++) word |= (uint32_t)table[index] << (31 - index);
    uint32_t *end = rows;
    size_t row = 0;
    for (; row + LANES <= count; row += LANES) {
        unsigned bits = 0;
        if (is_small) {
            bits = sign_bits(_mm256_sllv_epi32(repeated(word), load(values + row)));
        } else {
            for (size_t lane = LANES; lane > 0; lane--) bits = 2 * bits + table[values[row + lane - 1]];
        }
        if (bits != 0) end = append_rows(end, row, bits);
    }
    *found = (size_t)(end - rows);
    return row;
}

/// x^n modulo the polynomial of CRC-32 for n = 512 + 32 and 512 - 32, bit-reflected and shifted left by one. Multiplying
/// the halves of a block by them moves it 64 bytes towards the end without changing the checksum.
static const long long FOLD_LOW = 0x154442BD4, FOLD_HIGH = 0x1C6E41596;

__attribute__((target("pclmul"))) static size_t fold_crc32(const uint8_t *bytes, size_t count, uint8_t *remainder) {
    if (count < CVECTORS_CRC_BYTES) return 0;
    enum { BLOCKS = CVECTORS_CRC_BYTES / sizeof(__m128i) };
    __m128i blocks[BLOCKS], factors = _mm_set_epi64x(FOLD_HIGH, FOLD_LOW);
    __builtin_memcpy(blocks, bytes, sizeof blocks);
    blocks[0] ^= _mm_cvtsi32_si128(-1);
    size_t end = sizeof blocks;
    for (; end + sizeof blocks <= count; end += sizeof blocks) {
        for (size_t index = 0; index < BLOCKS; index++) {
            __m128i low = _mm_clmulepi64_si128(blocks[index], factors, 0x00);
            __m128i high = _mm_clmulepi64_si128(blocks[index], factors, 0x11);
            blocks[index] = low ^ high ^ _mm_loadu_si128((const void *)(bytes + end + index * sizeof(__m128i)));
        }
    }
    __builtin_memcpy(remainder, blocks, sizeof blocks);
    return end;
}

#else
#pragma clang diagnostic ignored "-Wunused-parameter"
#define IF_SUPPORTED(call) 0
#endif

size_t cvectors_unpack(const void *bytes, size_t byte_count, size_t width, uint32_t base, size_t count, uint32_t *output) {
    return IF_SUPPORTED(unpack(bytes, byte_count, width, base, count, output));
}

size_t cvectors_largest(const uint32_t *values, size_t count, uint32_t *largest) {
    return IF_SUPPORTED(find_largest(values, count, largest));
}

size_t cvectors_look_up(const uint32_t *table, uint32_t last, const uint32_t *indices, size_t count, uint32_t *output) {
    return IF_SUPPORTED(look_up(table, last, indices, count, output));
}

size_t cvectors_find_range(const uint32_t *values, size_t count, uint32_t first, uint32_t last, uint32_t *rows, size_t *found) {
    return IF_SUPPORTED(find_range(values, count, first, last, rows, found));
}

size_t cvectors_find_selected(const uint32_t *values, size_t count, const bool *table, size_t table_count, uint32_t *rows,
                              size_t *found) {
    return IF_SUPPORTED(find_selected(values, count, table, table_count, rows, found));
}

size_t cvectors_fold_crc32(const uint8_t *bytes, size_t count, uint8_t *remainder) {
    return IF_SUPPORTED(fold_crc32(bytes, count, remainder));
}
