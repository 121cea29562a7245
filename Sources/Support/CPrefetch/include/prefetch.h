// Hints that Swift has no function for: to the processor, which memory will be used soon; to the kernel, how it will be used.
#ifndef PREFETCH_H
#define PREFETCH_H

#include <stddef.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lanes.h"

/// Starts fetching the cache line of `address` for reading and writing. It never faults, whatever the address.
static inline void prefetch_line(const void *address) { __builtin_prefetch(address, 1, 3); }

/// Requests large pages (madvise(2)). If the kernel has none, the pages stay small.
static inline void prefer_large_pages(void *start, size_t byte_count) { (void)madvise(start, byte_count, MADV_HUGEPAGE); }

/// Returns the pages that lie completely within the range to the kernel. They read as zeros afterwards.
static inline void discard_pages(void *start, size_t byte_count) {
    uintptr_t mask = (uintptr_t)sysconf(_SC_PAGESIZE) - 1;
    uintptr_t first = ((uintptr_t)start + mask) & ~mask, end = ((uintptr_t)start + byte_count) & ~mask;
    if (first < end) (void)madvise((void *)first, end - first, MADV_DONTNEED);
}

#endif
