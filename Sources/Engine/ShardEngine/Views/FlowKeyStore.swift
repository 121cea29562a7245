// Packed keys that were copied out of flow tables. A query compares millions of them, so they are 64-bit words and not
// arrays of bytes. Reading a word is public, because the compiler inlines only public functions across modules.

public import Bytes

public struct FlowKeyStore: ~Copyable, Sendable {
    /// A key, valid only with the store that returned it.
    public struct Key: BitwiseCopyable, Sendable {
        @usableFromInline let first: UInt64
        /// The second word. If there are more than two, the index of the second one in `words`.
        @usableFromInline let rest: UInt64
        public let byteCount: UInt16
    }

    @usableFromInline var words = Slab<UInt64>()
    /// Doubled when needed: a slab by itself grows in small steps.
    private var capacity = 0

    package init() {}

    /// Even an empty key has one word.
    @inlinable
    @inline(__always)
    public static func wordCount(_ byteCount: Int) -> Int { max(1, (byteCount &+ 7) &>> 3) }

    /// Eight bytes of a key, the first one highest, filled with zeros.
    @inlinable
    @inline(__always)
    public func word(_ index: Int, of key: Key) -> UInt64 {
        index == 0 ? key.first : key.byteCount <= 16 ? key.rest : words[Int(truncatingIfNeeded: key.rest) &+ index &- 1]
    }

    /// Invalidates all keys.
    @inlinable
    public mutating func removeAll() { words.removeAll() }

    package func bytes(of key: Key) -> [UInt8] {
        (0..<Int(key.byteCount)).map { UInt8(truncatingIfNeeded: word($0 / 8, of: key) >> UInt64(56 - 8 * ($0 % 8))) }
    }

    package mutating func add(_ bytes: [UInt8]) -> Key {
        // Any bytes are valid values.
        add(byteCount: bytes.count) { unsafe bytes.span.bytes.bigEndianWord(at: 8 * $0) }
    }

    package mutating func add(_ key: Key, of other: borrowing FlowKeyStore) -> Key {
        add(byteCount: Int(key.byteCount)) { other.word($0, of: key) }
    }

    @inline(__always)
    mutating func add(_ entry: FlowTable.Entry, of table: borrowing FlowTable) -> Key {
        add(byteCount: entry.keyBytes) { $0 == 0 ? entry.keyStart : table.restWord($0 &- 1, of: entry) }
    }

    @inline(__always)
    private mutating func add(byteCount: Int, word: (Int) -> UInt64) -> Key {
        let length = UInt16(truncatingIfNeeded: byteCount)
        guard length > 16 else { return Key(first: word(0), rest: word(1), byteCount: length) }
        let start = words.count
        let count = FlowKeyStore.wordCount(Int(length))
        if start + count > capacity {
            capacity = 2 * (start + count)
            words.reserve(capacity)
        }
        for index in 1..<count { words.append(word(index)) }
        return Key(first: word(0), rest: UInt64(truncatingIfNeeded: start), byteCount: length)
    }
}
