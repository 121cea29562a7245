// Prefetches a datagram a few cache lines at a time. All at once they would fill the processor's miss buffers, and the
// next load that misses the first-level cache would wait for them.

internal import CPrefetch

struct GradualPrefetch: BitwiseCopyable {
    private var next: UInt = 0, end: UInt = 0

    @inline(__always)
    static func prefetchPages(of bytes: RawSpan) {
        unsafe bytes.withUnsafeBytes {
            unsafe prefetch_line($0.baseAddress)
            unsafe prefetch_line($0.baseAddress?.advanced(by: $0.count))
        }
    }

    /// Completes the previous bytes first.
    @inline(__always)
    mutating func begin(_ bytes: RawSpan) {
        while next < end { advance() }
        let start = unsafe bytes.withUnsafeBytes { UInt(bitPattern: $0.baseAddress) }
        (next, end) = (start & ~63, start &+ UInt(bitPattern: bytes.byteCount))
    }

    /// Prefetches a little more than a sample takes.
    @inline(__always)
    mutating func advance() {
        guard next < end else { return }
        // Not an access: the processor only gets an address.
        for line: UInt in 0..<4 { unsafe prefetch_line(UnsafeRawPointer(bitPattern: next &+ 64 &* line)) }
        next &+= 256
    }
}
