// The texts that columns refer to. They outlive a batch, and a text that occurs again usually gets the same `Value`, so
// the results of functions and comparisons can be cached by value.

internal import Bytes

struct TextPool: ~Copyable {
    /// Longer texts are left to the interpreter. Unit: bytes.
    static let textBytesMax = 256

    private(set) var bytes = FixedBytes(capacity: 64 << 10)
    /// Recent texts by hash. A collision only stores a text twice, so the hash needs no secret seed.
    private var recent = Slab(repeating: Value.null, count: 1024)

    /// Whether it is time to remove all texts, with everything that refers to them.
    var isHalfFull: Bool { bytes.count > bytes.free }

    mutating func removeAll() {
        bytes.removeAll()
        for slot in recent.indices { recent[slot] = .null }
    }

    /// The same value with its text in the pool; nil if the text does not fit.
    @inline(__always)
    mutating func adopt(_ value: Value, from text: borrowing FixedBytes) -> Value? {
        value.kind == .text ? adopt(value.textRange, of: text) : value
    }

    private mutating func adopt(_ range: Range<Int>, of text: borrowing FixedBytes) -> Value? {
        guard range.count <= TextPool.textBytesMax else { return nil }
        let slot = Int(truncatingIfNeeded: text.hash(range, seed: 0)) & (recent.count - 1)
        let known = recent[slot]
        if known.kind == .text, bytes.equals(known.textRange, text, range) { return known }
        guard range.count <= bytes.free else { return nil }
        let start = bytes.count
        bytes.append(range, of: text)
        recent[slot] = .text(from: start, in: bytes)
        return recent[slot]
    }

    /// Empties `text`, and returns the same value with its text there.
    @inline(__always)
    func copy(_ value: Value, to text: inout FixedBytes) -> Value {
        text.removeAll()
        guard value.kind == .text else { return value }
        text.append(value.textRange, of: bytes)
        return .text(from: 0, in: text)
    }
}
