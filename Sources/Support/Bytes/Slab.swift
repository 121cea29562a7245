// A growable buffer of plain values for data that every sample touches: reused working memory, and state far larger than the
// processor's caches, where the cost of a sample is the number of cache lines it waits for.
//
// Compared with an array: elements start at a cache line, access changes no reference count and checks for no other owner, and
// single elements can be prefetched. Every access is checked against the count. Everything is inlinable, so that it is
// specialised for its elements.

public import CPrefetch

/// The next capacity of a full table: 1, 4, 8, 16, 24 and so on to 64, then an eighth more. Tables soon reach their final size, given by
/// a device's ports, and stay there, so doubling would waste memory.
package func grownCapacity(after count: Int) -> Int { count < 1 ? 1 : count < 4 ? 4 : (count + max(8, count / 8)) & -8 }

/// A buffer with one owner. Elements whose stride is a power of two up to 64 never straddle a cache line.
///
/// ```
/// base (at a cache line)     base + count            base + capacity
///   | elements in use          | reserved                |
/// ```
/// Sendable although it holds a pointer: it has one owner, and the memory moves with it.
@safe
public struct Slab<Element: BitwiseCopyable>: ~Copyable, @unchecked Sendable {
    /// Memory for `capacity` elements; for capacity 0 an aligned address that is never accessed.
    @usableFromInline var base: UnsafeMutablePointer<Element>
    @usableFromInline var used = 0
    @usableFromInline var capacity = 0

    @usableFromInline static var lineBytes: Int { 64 }
    private static var largePageBytes: Int { 2 << 20 }

    public init() { unsafe base = UnsafeMutablePointer(bitPattern: Slab.lineBytes).unsafelyUnwrapped }

    @inlinable
    public init(repeating element: Element, count: Int) {
        self.init()
        append(repeating: element, count: count)
    }

    deinit { if capacity > 0 { unsafe base.deallocate() } }

    @inlinable public var count: Int { used }
    @inlinable public var indices: Range<Int> { 0..<count }

    @inlinable
    public subscript(index: Int) -> Element {
        @inline(__always) get { unsafe address(of: index).pointee }
        @inline(__always) _modify { yield unsafe &address(of: index).pointee }
    }

    /// In bounds: checked here.
    @inlinable
    @inline(__always)
    func address(of index: Int) -> UnsafeMutablePointer<Element> {
        precondition(UInt(bitPattern: index) < UInt(bitPattern: count), "BUG: an index outside its slab")
        return unsafe base + index
    }

    /// An element; nil beyond the end.
    @inlinable
    public subscript(ifThere index: Int) -> Element? {
        @inline(__always) get {
            guard UInt(bitPattern: index) < UInt(bitPattern: count) else { return nil }
            // In bounds: checked here.
            return unsafe base[index]
        }
    }

    /// Prefetches an element; does nothing beyond the end.
    @inlinable
    @inline(__always)
    public func prefetch(_ index: Int) {
        guard UInt(bitPattern: index) < UInt(bitPattern: count) else { return }
        for offset in stride(from: 0, to: MemoryLayout<Element>.stride, by: Slab.lineBytes) {
            // In bounds, and not an access: the processor only gets an address.
            unsafe prefetch_line(UnsafeRawPointer(base + index) + offset)
        }
    }

    /// Makes room for so many elements in all. What of it is never used takes no memory.
    /// - Parameter inLargePages: for large amounts that are read at random: the processor then finds their pages sooner.
    public mutating func reserve(_ needed: Int, inLargePages: Bool = false) {
        guard needed > capacity else { return }
        // Less than one large page cannot use any, and the alignment would waste up to 2 MB of address space.
        let inLargePages = inLargePages && needed * MemoryLayout<Element>.stride >= Slab.largePageBytes
        move(to: needed, alignment: inLargePages ? Slab.largePageBytes : Slab.lineBytes)
        // In bounds: the memory was just reserved.
        if inLargePages { unsafe prefer_large_pages(base, capacity * MemoryLayout<Element>.stride) }
    }

    @inlinable
    @inline(__always)
    public mutating func append(_ element: Element) {
        extend(by: 1)
        // In bounds: the memory was just made large enough.
        unsafe (base + count - 1).initialize(to: element)
    }

    @inlinable
    public mutating func append(repeating element: Element, count added: Int) {
        guard added > 0 else { return }
        let first = count
        extend(by: added)
        // In bounds: the memory was just made large enough.
        unsafe (base + first).initialize(repeating: element, count: added)
    }

    /// Adds elements that the caller initialises; the memory is reserved.
    @inlinable
    @inline(__always)
    mutating func extend(by added: Int) {
        if count + added > capacity { grow(to: count + added) }
        used += added
    }

    /// Keeps the memory.
    @inlinable
    public mutating func removeAll() { used = 0 }

    @usableFromInline
    mutating func grow(to needed: Int) {
        move(to: max(needed, grownCapacity(after: count), Slab.lineBytes / MemoryLayout<Element>.stride), alignment: Slab.lineBytes)
    }

    private mutating func move(to larger: Int, alignment: Int) {
        let new = unsafe Slab.memory(for: larger, alignment: alignment)
        // In bounds on both sides: `count` is at most either capacity. Two reservations never overlap.
        unsafe new.initialize(from: base, count: count)
        if capacity > 0 { unsafe base.deallocate() }
        unsafe base = new
        capacity = larger
    }

    private static func memory(for capacity: Int, alignment: Int) -> UnsafeMutablePointer<Element> {
        let memory = UnsafeMutableRawPointer.allocate(byteCount: capacity * MemoryLayout<Element>.stride, alignment: alignment)
        return unsafe memory.bindMemory(to: Element.self, capacity: capacity)
    }
}
