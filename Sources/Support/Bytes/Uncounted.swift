// References without reference counting. Counting would mean two atomic writes per sample to memory that is rarely in
// the cache, or that all threads share, for objects that somebody else keeps alive anyway while a datagram is
// processed.

public import CPrefetch

/// A reference that does not keep its object alive. While it is used, a counted reference must exist in a place that
/// nothing changes meanwhile.
@safe
public struct Uncounted<Object: AnyObject>: BitwiseCopyable, Equatable {
    @usableFromInline let reference: Unmanaged<Object>

    @inlinable
    @inline(__always)
    public init(_ object: Object) { unsafe reference = Unmanaged.passUnretained(object) }

    /// Whether it is the same object.
    @inlinable
    public static func == (a: Uncounted, b: Uncounted) -> Bool {
        unsafe a.reference.toOpaque() == b.reference.toOpaque()
    }

    /// Calls `body` with the object, without changing its reference count.
    @inlinable
    @inline(__always)
    public func with<Result>(_ body: (Object) -> Result) -> Result {
        unsafe reference._withUnsafeGuaranteedRef { body($0) }
    }

    /// The object as a counted reference.
    @inlinable public var object: Object {
        @inline(__always) get { unsafe reference.takeUnretainedValue() }
    }

    /// Prefetches the first bytes of the object.
    @inlinable
    @inline(__always)
    public func prefetch(byteCount: Int) {
        for offset in stride(from: 0, to: byteCount, by: 64) {
            // Not an access: the processor only gets an address.
            unsafe prefetch_line(reference.toOpaque() + offset)
        }
        // The object may begin within a cache line, so its last byte may lie in one more.
        unsafe prefetch_line(reference.toOpaque() + byteCount - 1)
    }
}
