// Memory with room for the worst case, of which usually little is written. The allocator counts all of it, although
// pages that were never written take no physical memory, so the memory limit has to know the difference.

internal import Glibc
internal import Synchronization

struct SparseBuffer: ~Copyable {
    static let pageBytes = Int(getpagesize())
    /// The numbers of pages of all buffers, by address.
    private static let all = Mutex<[UInt: Int]>([:])

    let start: UnsafeMutableRawPointer
    private let pageCount: Int

    init(byteCount: Int) {
        start = .allocate(byteCount: byteCount, alignment: SparseBuffer.pageBytes)
        pageCount = byteCount / SparseBuffer.pageBytes
        SparseBuffer.all.withLock { [address = UInt(bitPattern: start), pageCount] in $0[address] = pageCount }
    }

    deinit {
        SparseBuffer.all.withLock { [address = UInt(bitPattern: start)] in $0[address] = nil }
        start.deallocate()
    }

    /// Returns the pages to the kernel; their content is lost.
    func release() { madvise(start, pageCount * SparseBuffer.pageBytes, MADV_DONTNEED) }

    /// The part of all buffers that is not resident. Makes a system call for each. Unit: bytes.
    static var untouchedBytes: Int {
        all.withLock { $0 }.reduce(0) { $0 + untouchedBytes(at: $1.key, pageCount: $1.value) }
    }

    static func untouchedBytes(at address: UInt, pageCount: Int) -> Int {
        var pages = [UInt8](repeating: 0, count: pageCount)
        // Fails if the buffer has just been freed.
        guard mincore(UnsafeMutableRawPointer(bitPattern: address), pageCount * pageBytes, &pages) == 0 else {
            return 0
        }
        return pages.count { $0 & 1 == 0 } * pageBytes
    }
}
