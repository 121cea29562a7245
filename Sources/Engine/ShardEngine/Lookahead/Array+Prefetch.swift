// Prefetching of arrays.

internal import CPrefetch

extension Array {
    // Mutating, though nothing changes: a non-mutating access would retain the array, and that would wait for the
    // memory that is only being requested here.

    /// Prefetches the array's header: every access reads its count, and every change its reference count.
    @inline(__always)
    mutating func prefetchHeader() {
        prefetch(offset: -24)
        prefetch(offset: -16)
    }

    /// Prefetches the array's header and its first elements.
    @inline(__always)
    mutating func prefetchFirst() { for offset in stride(from: 0, to: 192, by: 64) { prefetch(offset: offset - 16) } }

    /// Prefetches an element, if there is one.
    @inline(__always)
    mutating func prefetch(_ index: Int) { prefetch(offset: index &* MemoryLayout<Element>.stride) }

    /// Prefetches consecutive elements.
    @inline(__always)
    mutating func prefetch(_ range: Range<Int>) {
        let stride = MemoryLayout<Element>.stride
        for offset in Swift.stride(from: range.lowerBound &* stride, to: range.upperBound &* stride, by: 64) {
            prefetch(offset: offset)
        }
        // The last element may lie in one more cache line.
        prefetch(offset: range.upperBound &* stride &- 1)
    }

    @inline(__always)
    private mutating func prefetch(offset: Int) {
        // An array is a pointer to its elements less 32 bytes; the second half of these holds count and capacity.
        let address = unsafe Swift.withUnsafeBytes(of: &self) { unsafe $0.loadUnaligned(as: UInt.self) }
        // Not an access: the processor only gets an address, and any address is allowed.
        unsafe prefetch_line(UnsafeRawPointer(bitPattern: address &+ 32 &+ UInt(bitPattern: offset)))
    }
}
