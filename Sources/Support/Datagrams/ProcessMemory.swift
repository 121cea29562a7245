// The memory of this process.

internal import CSocket

package enum ProcessMemory {
    /// Resident memory; 0 if the system does not tell. Only for one thread at a time. Unit: bytes.
    package static var resident: Int { max(0, Int(csocket_resident_bytes())) }

    /// Memory that is allocated and in use. Unit: bytes.
    package static var allocated: Int { Int(csocket_allocated_bytes()) - SparseBuffer.untouchedBytes }

    /// Returns freed memory to the system.
    package static func release() { csocket_trim_memory() }

    /// For a process that allocates and frees large buffers all the time: otherwise their pages are faulted in again
    /// and again.
    package static func retainFreed() { csocket_retain_memory(16 << 20) }

    /// For a process whose tasks move between threads. With a heap for each thread, every heap would grow to the size
    /// that the largest task needs.
    package static func shareHeaps() { csocket_limit_heaps(2) }

    /// For a thread that will allocate much memory in small pieces: saves a system call for each page, and TLB misses.
    package static func prepareHeap() { csocket_prepare_heap() }
}
