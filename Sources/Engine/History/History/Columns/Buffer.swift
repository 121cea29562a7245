// Growable bytes for encoding and decoding frames. Values are stored in the byte order of the machine, which is
// little-endian on all supported platforms. Every access is checked.

internal import CPrefetch

@safe
package struct Buffer: ~Copyable {
    private var base = UnsafeMutableRawPointer.allocate(byteCount: 0, alignment: 16)
    private var capacity = 0
    private(set) var count = 0

    package init() {}

    deinit { unsafe base.deallocate() }

    /// The type must have no padding and no invalid bit patterns.
    subscript<Value: BitwiseCopyable>(offset: Int, as type: Value.Type = Value.self) -> Value {
        @inline(__always) get { unsafe address(offset, MemoryLayout<Value>.size).loadUnaligned(as: Value.self) }
        @inline(__always) set {
            unsafe address(offset, MemoryLayout<Value>.size).storeBytes(of: newValue, as: Value.self)
        }
    }

    /// For a buffer that is a table of values.
    subscript<Value: BitwiseCopyable>(row row: Int, as type: Value.Type = Value.self) -> Value {
        @inline(__always) get { self[row &* MemoryLayout<Value>.size] }
        @inline(__always) set { self[row &* MemoryLayout<Value>.size] = newValue }
    }

    @inline(__always)
    mutating func append<Value: BitwiseCopyable>(_ value: Value) {
        unsafe extend(by: MemoryLayout<Value>.size).storeBytes(of: value, as: Value.self)
    }

    /// Appends a word in the byte order of sFlow.
    @inline(__always)
    mutating func append(word: UInt32) { append(word.bigEndian) }

    @inline(__always)
    mutating func append(bytes: RawSpan) {
        let target = unsafe extend(by: bytes.byteCount)
        unsafe bytes.withUnsafeBytes {
            if let source = $0.baseAddress { unsafe target.copyMemory(from: source, byteCount: $0.count) }
        }
    }

    @inline(__always)
    mutating func append(_ range: Range<Int>, of other: borrowing Buffer) {
        unsafe extend(by: range.count).copyMemory(
            from: other.address(range.lowerBound, range.count), byteCount: range.count)
    }

    @inline(__always)
    mutating func append(zeros added: Int) {
        unsafe extend(by: added).initializeMemory(as: UInt8.self, repeating: 0, count: added)
    }

    /// Appends zeros up to a multiple of `alignment`, which is 4 or 8.
    @inline(__always)
    mutating func pad(to alignment: Int) {
        let padded = (count &+ alignment &- 1) & -alignment
        append(0 as UInt64)
        count = padded
    }

    /// - Parameter body: writes exactly `byteCount` bytes.
    @inline(__always)
    mutating func append(byteCount: Int, _ body: (inout BlockOutput) -> Void) {
        var output = unsafe BlockOutput(position: extend(by: byteCount), room: byteCount)
        body(&output)
    }

    @inline(__always)
    mutating func zero(at offset: Int, count: Int) {
        unsafe address(offset, count).initializeMemory(as: UInt8.self, repeating: 0, count: count)
    }

    @inline(__always)
    mutating func removeAll(from offset: Int = 0) { count = max(0, min(count, offset)) }

    @inline(__always)
    package func withBytes<Result>(_ body: (RawSpan) throws -> Result) rethrows -> Result {
        let bytes = unsafe UnsafeRawBufferPointer(start: base, count: count)
        return try body(unsafe RawSpan(_unsafeBytes: bytes))
    }

    /// All values of a buffer that is a table.
    @inline(always)
    func view<Value>(of type: Value.Type = Value.self) -> BufferView<Value> {
        view(from: 0, count: count / MemoryLayout<Value>.size)
    }

    @inline(always)
    func view<Value>(from offset: Int, count: Int) -> BufferView<Value> {
        unsafe BufferView(base: address(offset, count * MemoryLayout<Value>.size), count: count)
    }

    @inline(always)
    func view<Value>(_ bytes: Range<Int>) -> BufferView<Value> {
        view(from: bytes.lowerBound, count: bytes.count / MemoryLayout<Value>.size)
    }

    /// Replaces the bytes by a table of zeros.
    @inline(always)
    mutating func reset<Value>(to count: Int, of type: Value.Type) -> BufferView<Value> {
        removeAll()
        append(zeros: count * MemoryLayout<Value>.size)
        return view(from: 0, count: count)
    }

    /// Not an access: any offset is allowed.
    @inline(__always)
    func prefetch(_ offset: Int) { unsafe prefetch_line(base + offset) }

    var array: [UInt8] { unsafe Array(UnsafeRawBufferPointer(start: base, count: count)) }

    /// Valid for `byteCount` bytes until the buffer grows.
    @inline(__always)
    func address(_ offset: Int, _ byteCount: Int) -> UnsafeMutableRawPointer {
        precondition(offset | byteCount >= 0 && offset <= count &- byteCount, "BUG: an access outside a history buffer")
        return unsafe base + offset
    }

    /// Adds bytes that the caller initializes.
    @inline(__always)
    mutating func extend(by added: Int) -> UnsafeMutableRawPointer {
        if UInt(bitPattern: added) > UInt(bitPattern: capacity &- count) { grow(by: added) }
        defer { count &+= added }
        return unsafe base + count
    }

    /// Memory that is never written takes no pages.
    mutating func reserve(_ byteCount: Int) {
        if byteCount > capacity { grow(by: byteCount - count) }
    }

    @inline(never)
    private mutating func grow(by added: Int) {
        precondition(added > 0, "BUG: a negative size")
        capacity = max(count + added, capacity + capacity / 2, 256)
        let larger = UnsafeMutableRawPointer.allocate(byteCount: capacity, alignment: 16)
        unsafe larger.copyMemory(from: base, byteCount: count)
        unsafe base.deallocate()
        unsafe base = larger
    }
}

/// Values in a buffer, valid until that grows or ends. A loop has a view in registers, but would load a buffer again
/// after each store.
@safe
struct BufferView<Value: BitwiseCopyable> {
    fileprivate let base: UnsafeMutableRawPointer
    let count: Int

    var indices: Range<Int> { @inline(always) get { 0..<count } }

    subscript(index: Int) -> Value {
        @inline(always) get { unsafe address(index).loadUnaligned(as: Value.self) }
        @inline(always) nonmutating set { unsafe address(index).storeBytes(of: newValue, as: Value.self) }
    }

    /// The values must be aligned.
    func append(to array: inout [Value]) {
        unsafe array += UnsafeBufferPointer(start: base.assumingMemoryBound(to: Value.self), count: count)
    }

    @inline(always)
    private func address(_ index: Int) -> UnsafeMutableRawPointer {
        precondition(UInt(bitPattern: index) < UInt(bitPattern: count), "BUG: an access outside a history buffer")
        return unsafe base + index &* MemoryLayout<Value>.size
    }
}

extension FixedWidthInteger where Self: UnsignedInteger {
    /// Maps the differences 0, -1, 1, -2 … to 0, 1, 2, 3 …, so that the high bytes of small ones are zero.
    @inline(__always) var zigzag: Self { self &<< 1 ^ (0 &- self &>> Self(Self.bitWidth - 1)) }
    @inline(__always) var unzigzag: Self { self &>> 1 ^ (0 &- self & 1) }
}
