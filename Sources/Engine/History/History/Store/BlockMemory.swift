// The memory of blocks. The allocator would keep evicted blocks resident in the arena of whichever thread allocated
// them, and return others to the kernel only to fault them in again. So blocks are cut from one region and reused
// directly.

internal import CPrefetch
internal import Synchronization

/// Sendable although it holds a pointer: each part of the region has one owner.
@safe
final class BlockMemory: @unchecked Sendable {
    let blockBytes: Int
    private let region: UnsafeMutableRawPointer, regionBytes: Int
    private let unused = Mutex(Unused())

    /// Offsets in the region.
    private struct Unused {
        var resident: [Int] = [], discarded: [Int] = []
        /// From here on the region has never been used.
        var untouched = 0
    }

    private static let pageBytes = 4 << 10

    /// - Parameter blockBytes: rounded down to whole pages.
    init(blockBytes: Int, bytesMax: Int) {
        self.blockBytes = max(1, blockBytes / BlockMemory.pageBytes) * BlockMemory.pageBytes
        regionBytes = bytesMax
        guard
            let mapped = unsafe mmap(
                nil, bytesMax, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0),
            Int(bitPattern: mapped) != -1
        else {
            fatalError("Failed to reserve \(bytesMax) bytes of address space for the history; reduce --history-memory")
        }
        unsafe region = mapped
        unsafe prefer_large_pages(region, bytesMax)
    }

    deinit { unsafe munmap(region, regionBytes) }

    /// Larger blocks come from the allocator, and so do others while scans are still reading evicted ones.
    func allocate(_ byteCount: Int) -> UnsafeMutableRawPointer {
        let offset: Int? = unused.withLock { unused in
            guard byteCount == blockBytes else { return nil }
            if let offset = unused.resident.popLast() ?? unused.discarded.popLast() { return offset }
            guard unused.untouched + blockBytes <= regionBytes else { return nil }
            unused.untouched += blockBytes
            return unused.untouched - blockBytes
        }
        guard let offset else { return UnsafeMutableRawPointer.allocate(byteCount: byteCount, alignment: 64) }
        return unsafe region + offset
    }

    func deallocate(_ block: UnsafeMutableRawPointer, byteCount: Int) {
        let offset = unsafe block - region
        guard (0..<regionBytes).contains(offset) else {
            unsafe discard_pages(block, byteCount)
            return unsafe block.deallocate()
        }
        unused.withLock { $0.resident.append(offset) }
        // Compaction frees many blocks that are soon needed again, and discarding one splits a large page.
        discardUnused(beyond: regionBytes / 16)
    }

    /// Returns unused blocks to the kernel, except for so many bytes and a few blocks for the next allocations.
    func discardUnused(beyond byteCount: Int) {
        let countMax = (byteCount + regionBytes / 64) / blockBytes + 1
        while let offset = unused.withLock({ $0.resident.count > countMax ? $0.resident.popLast() : nil }) {
            unsafe discard_pages(region + offset, blockBytes)
            unused.withLock { $0.discarded.append(offset) }
        }
    }
}
