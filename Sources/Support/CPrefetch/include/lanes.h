// Operations on sixteen adjacent numbers at once with vector instructions: the Swift compiler (6.3) makes loops through memory
// of them. Without SSE2 they are plain C.
#ifndef LANES_H
#define LANES_H

#include <stddef.h>
#include <stdint.h>

#ifdef __SSE2__
#include <emmintrin.h>
#endif

/// Compares sixteen words with `word`. The result has one bit per word, the lowest for the first.
static inline uint32_t lanes_equal_u16(const uint16_t *words, uint16_t word) {
#ifdef __SSE2__
    const __m128i *lanes = (const __m128i *)(const void *)words;
    __m128i wanted = _mm_set1_epi16((short)word);
    return (uint32_t)_mm_movemask_epi8(_mm_packs_epi16(_mm_cmpeq_epi16(_mm_loadu_si128(lanes), wanted),
                                                       _mm_cmpeq_epi16(_mm_loadu_si128(lanes + 1), wanted)));
#else
    uint32_t places = 0;
    for (int lane = 0; lane < 16; lane++) places |= (uint32_t)(words[lane] == word) << lane;
    return places;
#endif
}

/// Looks up sixteen words in a set. The result has one bit per word, the lowest for the first. `set` has 1024 words, whose
/// first one has the lowest bit for 0.
static inline uint32_t lanes_in_set_u16(const uint16_t *words, const uint64_t *set) {
    uint32_t places = 0;
    for (int lane = 0; lane < 16; lane++) places |= (uint32_t)(set[words[lane] >> 6] >> (words[lane] & 63) & 1) << lane;
    return places;
}

/// The smallest of sixteen numbers, none of which is a NaN.
static inline float lanes_least_f32(const float *numbers) {
#ifdef __SSE2__
    __m128 least = _mm_min_ps(_mm_min_ps(_mm_loadu_ps(numbers), _mm_loadu_ps(numbers + 4)),
                              _mm_min_ps(_mm_loadu_ps(numbers + 8), _mm_loadu_ps(numbers + 12)));
    least = _mm_min_ps(least, _mm_movehl_ps(least, least));
    return _mm_cvtss_f32(_mm_min_ss(least, _mm_shuffle_ps(least, least, 1)));
#else
    float least = numbers[0];
    for (int lane = 1; lane < 16; lane++) least = numbers[lane] < least ? numbers[lane] : least;
    return least;
#endif
}

/// Compares sixteen numbers with `number`. The result has one bit per number, the lowest for the first.
static inline uint32_t lanes_equal_f32(const float *numbers, float number) {
#ifdef __SSE2__
    __m128 wanted = _mm_set1_ps(number);
    __m128i low = _mm_packs_epi32(_mm_castps_si128(_mm_cmpeq_ps(_mm_loadu_ps(numbers), wanted)),
                                  _mm_castps_si128(_mm_cmpeq_ps(_mm_loadu_ps(numbers + 4), wanted)));
    __m128i high = _mm_packs_epi32(_mm_castps_si128(_mm_cmpeq_ps(_mm_loadu_ps(numbers + 8), wanted)),
                                   _mm_castps_si128(_mm_cmpeq_ps(_mm_loadu_ps(numbers + 12), wanted)));
    return (uint32_t)_mm_movemask_epi8(_mm_packs_epi16(low, high));
#else
    uint32_t places = 0;
    for (int lane = 0; lane < 16; lane++) places |= (uint32_t)(numbers[lane] == number) << lane;
    return places;
#endif
}

/// How many of sixteen numbers are greater than `number`.
static inline int64_t lanes_count_above_f64(const double *numbers, double number) {
#ifdef __SSE2__
    __m128d limit = _mm_set1_pd(number);
    __m128i counts = _mm_setzero_si128();
    for (int lane = 0; lane < 16; lane += 2)
        counts = _mm_sub_epi64(counts, _mm_castpd_si128(_mm_cmplt_pd(limit, _mm_loadu_pd(numbers + lane))));
    return _mm_cvtsi128_si32(_mm_add_epi64(counts, _mm_unpackhi_epi64(counts, counts)));
#else
    int64_t count = 0;
    for (int lane = 0; lane < 16; lane++) count += numbers[lane] > number;
    return count;
#endif
}

/// Selects the `count` largest of sixteen numbers `stride` bytes apart, and all that are equal to the smallest of them:
/// those for which fewer than `count` others are greater.
/// `among` has the numbers that take part, with the lowest bit for the first.
static inline uint32_t lanes_largest_f64(const void *numbers, size_t stride, uint32_t among, int64_t count) {
    const char *next = numbers;
    double some[16];
    int64_t greater[16] = {0};
    uint32_t places = 0;
    for (int lane = 0; lane < 16; lane++, next += stride)
        some[lane] = among >> lane & 1 ? *(const double *)(const void *)next : -__builtin_inf();
    for (int other = 0; other < 16; other++)
        for (int lane = 0; lane < 16; lane++) greater[lane] += some[other] > some[lane];
    for (int lane = 0; lane < 16; lane++) places |= (uint32_t)(greater[lane] < count) << lane;
    return places & among;
}

#endif
