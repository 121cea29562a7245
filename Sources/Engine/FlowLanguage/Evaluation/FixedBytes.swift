// Fixed memory for packed keys and texts, allocated once and reused for each sample.
//
// The only place in this module that handles memory manually. A Swift array would check for other references at each byte; here
// they are impossible, since the owner cannot be copied. Every write checks the capacity first; what does not fit is left out,
// completely or, for runs of bytes, partly. The `slackBytes` after the capacity allow reading and writing eight bytes at a time
// up to the end.

internal import Bytes

/// A byte buffer with a fixed capacity.
///
/// ```
/// base            base + count            base + capacity      + slackBytes
///   | bytes in use     | free                    | never in use     |
/// ```
/// Sendable although it holds a pointer: it has one owner, and the memory moves with it.
@safe
struct FixedBytes: ~Copyable, @unchecked Sendable {
    private static let slackBytes = 16

    private let base: UnsafeMutableRawPointer
    let capacity: Int
    /// Bytes in use; never more than the capacity.
    private(set) var count = 0

    init(capacity: Int) {
        precondition(capacity > 0)
        self.capacity = capacity
        unsafe base = UnsafeMutableRawPointer.allocate(byteCount: capacity + FixedBytes.slackBytes, alignment: 16)
        unsafe base.initializeMemory(as: UInt8.self, repeating: 0, count: capacity + FixedBytes.slackBytes)
    }

    deinit { unsafe base.deallocate() }

    var free: Int { capacity &- count }

    @inline(__always)
    mutating func removeAll() { count = 0 }

    /// Removes everything from `newCount` on.
    mutating func truncate(to newCount: Int) {
        if newCount >= 0, newCount < count { count = newCount }
    }

    @inline(__always)
    mutating func append(_ byte: UInt8) {
        guard count < capacity else { return }
        // In bounds: count < capacity.
        unsafe base.storeBytes(of: byte, toByteOffset: count, as: UInt8.self)
        count &+= 1
    }

    /// Appends with a cursor, which stays in registers. After each store the compiler would read a buffer's own properties again.
    @inline(__always)
    mutating func write(_ body: (inout Cursor) -> Void) {
        var cursor = unsafe Cursor(base: base, capacity: capacity, count: count)
        body(&cursor)
        count = cursor.count
    }

    /// Appends as many of the bytes as fit.
    mutating func append(_ bytes: RawSpan) {
        let kept = min(bytes.byteCount, free)
        guard kept > 0 else { return }
        let target = unsafe base + count
        // In bounds: `kept` is at most what the source has and what is free here; the two never overlap, since a span
        // of this memory is only lent while this is borrowed.
        unsafe bytes.withUnsafeBytes { source in
            guard let start = source.baseAddress else { return }
            unsafe target.copyMemory(from: start, byteCount: kept)
        }
        count &+= kept
    }

    mutating func append(_ bytes: [UInt8]) {
        // The span of an array is only lent here.
        unsafe append(bytes.span.bytes)
    }

    /// Appends a copy of bytes of this buffer, as many as fit.
    mutating func appendCopy(of range: Range<Int>) {
        guard range.lowerBound >= 0, range.upperBound <= count else { return }
        let kept = min(range.count, free)
        // In bounds: `range` is in use, `kept` is free. Old and new bytes do not overlap.
        unsafe (base + count).copyMemory(from: base + range.lowerBound, byteCount: kept)
        count &+= kept
    }

    /// Appends bytes of another buffer, as many as fit.
    mutating func append(_ range: Range<Int>, of other: borrowing FixedBytes) {
        guard range.lowerBound >= 0, range.upperBound <= other.count else { return }
        let kept = min(range.count, free)
        // In bounds on both sides, as above; two owners, two reservations.
        unsafe (base + count).copyMemory(from: other.base + range.lowerBound, byteCount: kept)
        count &+= kept
    }

    @inline(__always)
    subscript(index: Int) -> UInt8 {
        guard index >= 0, index < count else { return 0 }
        // In bounds: checked above.
        return unsafe base.load(fromByteOffset: index, as: UInt8.self)
    }

    /// Calls `body` with the bytes in use.
    @inline(__always)
    borrowing func withBytes<Result>(_ body: (RawSpan) -> Result) -> Result {
        // `base` is valid for `count` bytes as long as self is borrowed, and the span cannot leave the closure.
        body(unsafe RawSpan(_unsafeStart: base, byteCount: count))
    }

    /// A 64-bit hash of the bytes in use. Anybody can choose keys by sending packets, so `seed` is random and secret for each
    /// process, which prevents prepared collisions.
    ///
    /// 16 bytes a round, folded by a 64 by 64 bit multiplication: the construction of wyhash (Wang Yi, 2019) in its
    /// short form. Complexity: linear.
    @inline(__always)
    borrowing func hash(seed: UInt64) -> UInt64 { hash(0..<count, seed: seed) }

    /// The same for a range of the bytes in use.
    @inline(__always)
    borrowing func hash(_ range: Range<Int>, seed: UInt64) -> UInt64 {
        precondition(range.lowerBound >= 0 && range.upperBound <= count, "BUG: a range outside the buffer")
        let (state, offset) = rounds(from: range.lowerBound, to: range.upperBound, seed: seed), rest = range.upperBound &- offset
        return FixedBytes.finish(state, masked(offset, rest), masked(offset &+ 8, rest &- 8), range.upperBound &- range.lowerBound)
    }

    /// The bytes in use as a key, with its hash.
    @inline(__always)
    borrowing func head(seed: UInt64) -> FlowKeyHead {
        FlowKeyHead(hash: hash(seed: seed), start: masked(0, count).byteSwapped, next: masked(8, count &- 8).byteSwapped, byteCount: count)
    }

    /// `head` for a key that is followed by padding, whose words need no masks.
    @inline(__always)
    borrowing func paddedHead(at start: Int, byteCount: Int, seed: UInt64) -> FlowKeyHead {
        precondition(start | byteCount >= 0 && byteCount <= count &- start, "BUG: a range outside the buffer")
        let (state, last) = rounds(from: start, to: start &+ byteCount, seed: seed)
        return FlowKeyHead(
            hash: FixedBytes.finish(state, word(last), word(last &+ 8), byteCount), start: word(start).byteSwapped,
            next: word(start &+ 8).byteSwapped, byteCount: byteCount)
    }

    /// Eight bytes as a word, the first one highest. Those after the bytes in use are arbitrary.
    @inline(__always)
    borrowing func bigEndianWord(at offset: Int) -> UInt64 {
        precondition(UInt(bitPattern: offset) < UInt(bitPattern: count), "BUG: an offset outside the buffer")
        return word(offset).bigEndian
    }

    borrowing func equals(_ range: Range<Int>, _ other: borrowing FixedBytes, _ otherRange: Range<Int>) -> Bool {
        guard range.count == otherRange.count else { return false }
        precondition(range.lowerBound >= 0 && range.upperBound <= count, "BUG: a range outside the buffer")
        precondition(otherRange.lowerBound >= 0 && otherRange.upperBound <= other.count, "BUG: a range outside the buffer")
        for offset in stride(from: 0, to: range.count, by: 8)
        where masked(range.lowerBound + offset, range.count - offset) != other.masked(otherRange.lowerBound + offset, range.count - offset)
        {
            return false
        }
        return true
    }

    /// All rounds of a hash but the last, and the offset of the bytes that are left for it.
    @inline(__always)
    private borrowing func rounds(from start: Int, to end: Int, seed: UInt64) -> (state: UInt64, offset: Int) {
        var state = seed ^ 0x9E37_79B9_7F4A_7C15, offset = start
        while end &- offset > 16 {
            state = FixedBytes.fold(word(offset) ^ 0xA076_1D64_78BD_642F, word(offset &+ 8) ^ state)
            offset &+= 16
        }
        return (state, offset)
    }

    /// The last round of a hash, for up to sixteen bytes, which also includes the total length.
    @inline(__always)
    private static func finish(_ state: UInt64, _ low: UInt64, _ high: UInt64, _ count: Int) -> UInt64 {
        let last = fold(low ^ 0xE703_7ED1_A0B4_28DB, high ^ state)
        return fold(last ^ UInt64(truncatingIfNeeded: count), 0x8EBC_6AF0_9C88_C6E3)
    }

    @inline(__always)
    fileprivate borrowing func word(_ offset: Int) -> UInt64 {
        // In bounds: callers pass offset <= count + 8, and the slack follows the capacity.
        unsafe base.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
    }

    /// A word with only its first `byteCount` bytes, which may be any number: the others may be left over from longer contents.
    /// Without a branch, because the lengths of keys vary unpredictably.
    @inline(__always)
    private borrowing func masked(_ offset: Int, _ byteCount: Int) -> UInt64 {
        let halfBits = UInt64(truncatingIfNeeded: min(max(byteCount, 0), 8) &* 4)
        return word(offset) & ~((UInt64.max &<< halfBits) &<< halfBits)
    }

    @inline(__always)
    private static func fold(_ a: UInt64, _ b: UInt64) -> UInt64 {
        let product = a.multipliedFullWidth(by: b)
        return product.high ^ product.low
    }
}

extension FixedBytes {
    /// The end of a buffer during `write`; it must not be used afterwards.
    @safe
    struct Cursor: BitwiseCopyable {
        fileprivate let base: UnsafeMutableRawPointer
        fileprivate let capacity: Int
        fileprivate(set) var count: Int

        var free: Int { capacity &- count }

        /// Appends the `byteCount` (0 to 8) highest bytes of `word`, highest first, or nothing if they do not fit.
        @inline(__always)
        mutating func append(highBytesOf word: UInt64, _ byteCount: Int) {
            guard UInt(bitPattern: byteCount) <= UInt(bitPattern: free) else { return }
            // In bounds: count + 8 <= capacity + slackBytes.
            unsafe base.storeBytes(of: word.bigEndian, toByteOffset: count, as: UInt64.self)
            count &+= byteCount
        }

        /// Appends bytes of another buffer, as many as fit. Texts are short, so it copies words instead of calling `memcpy`.
        @inline(__always)
        mutating func append(_ range: Range<Int>, of other: borrowing FixedBytes) {
            guard range.lowerBound >= 0, range.upperBound <= other.count else { return }
            let end = count &+ min(range.upperBound &- range.lowerBound, free)
            var source = range.lowerBound
            while count < end {
                // In bounds: count + 8 <= capacity + slackBytes.
                unsafe base.storeBytes(of: other.word(source), toByteOffset: count, as: UInt64.self)
                (count, source) = (count &+ 8, source &+ 8)
            }
            count = end
        }

        /// Appends sixteen zeros, or nothing if they do not fit.
        @inline(__always)
        mutating func appendPadding() {
            guard free >= 16 else { return }
            // In bounds: checked above.
            unsafe base.storeBytes(of: (0, 0), toByteOffset: count, as: (UInt64, UInt64).self)
            count &+= 16
        }
    }
}
