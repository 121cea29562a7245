// Numbers flow keys across the tables of many agents, without extracting the keys' bytes from the tables. All tables of a
// process hash keys alike, and each place stores a tag of the hash.

internal import Bytes

/// A hash table from keys to numbers, counted from 0 in order of insertion; open addressing by mark.
struct FlowKeyIndex: Sendable {
    private struct Key: Sendable, BitwiseCopyable {
        /// The hash that keys are found by: see `mark(_:_:_:)`.
        let mark: UInt32
        let byteCount: UInt16
        /// The first eight bytes, the next eight, and the offset of the rest in `words`.
        let start: UInt64
        let rest: UInt64
        let furtherStart: Int
    }

    private var keys: [Key] = []
    private var words: [UInt64] = []
    /// Numbers of keys, or -1. The number of slots is a power of two; at most half of them are used.
    private var slots: [Int32] = Array(repeating: -1, count: 64)

    var count: Int { keys.count }

    /// The tags by which flow tables mark these keys.
    var tags: [UInt16] { keys.map { UInt16(truncatingIfNeeded: $0.mark >> 16) } }

    /// A hash of the key: its tag, which depends on a seed and so cannot be chosen by senders, above a fold of its first
    /// sixteen bytes.
    @inline(__always)
    static func mark(_ tag: UInt16, _ start: UInt64, _ rest: UInt64) -> UInt32 {
        let product = (start ^ 0x9E37_79B9_7F4A_7C15).multipliedFullWidth(by: rest ^ 0xE703_7ED1_A0B4_28DB)
        return UInt32(tag) << 16 | UInt32(truncatingIfNeeded: product.high ^ product.low) & 0xFFFF
    }

    /// The number of the key at a place of a flow table; nil if the key is not in the index.
    func number(ofKeyAt place: Int, in table: borrowing FlowTable) -> Int? {
        number(ofKeyAt: place, table.chunks.lines(of: place >> 4), in: table)
    }

    /// The same, given the place's chunk.
    @inline(always)
    func number(ofKeyAt place: Int, _ lines: FlowChunkLines, in table: borrowing FlowTable) -> Int? {
        let mark = table.mark(of: place, lines)
        var slot = firstSlot(mark)
        while slots[slot] >= 0 {
            let number = Int(slots[slot])
            if keys[number].mark == mark, isKey(keys[number], of: lines[entry: place], in: table) { return number }
            slot = (slot + 1) & (slots.count - 1)
        }
        return nil
    }

    /// Adds the key at a place of a flow table; the key must be new.
    mutating func insert(keyAt place: Int, in table: borrowing FlowTable) -> Int {
        let entry = table.chunks[entry: place]
        let furtherStart = words.count
        let restWords = FlowTable.restWords(entry.keyBytes)
        if restWords > 1 { for index in 1..<restWords { words.append(table.restWord(index, of: entry)) } }
        return insert(
            Key(
                mark: table.mark(of: place, table.chunks.lines(of: place >> 4)), byteCount: UInt16(truncatingIfNeeded: entry.keyBytes),
                start: entry.keyStart, rest: restWords > 0 ? table.restWord(0, of: entry) : 0, furtherStart: furtherStart))
    }

    /// Adds a new key.
    /// - Parameter hash: the hash that flow tables use.
    mutating func insert(_ key: RawSpan, hash: UInt64) -> Int {
        let furtherStart = words.count
        for offset in stride(from: 16, to: key.byteCount, by: 8) { words.append(key.bigEndianWord(at: offset)) }
        let start = key.bigEndianWord(at: 0), rest = key.bigEndianWord(at: 8)
        return insert(
            Key(
                mark: FlowKeyIndex.mark(FlowTable.tag(hash), start, rest), byteCount: UInt16(truncatingIfNeeded: key.byteCount),
                start: start, rest: rest, furtherStart: furtherStart))
    }

    private mutating func insert(_ key: Key) -> Int {
        keys.append(key)
        if 2 * keys.count > slots.count {
            slots = Array(repeating: -1, count: 2 * slots.count)
            for number in keys.indices { enter(number) }
        } else {
            enter(keys.count - 1)
        }
        return keys.count - 1
    }

    private mutating func enter(_ number: Int) {
        var slot = firstSlot(keys[number].mark)
        while slots[slot] >= 0 { slot = (slot + 1) & (slots.count - 1) }
        slots[slot] = Int32(truncatingIfNeeded: number)
    }

    private func firstSlot(_ mark: UInt32) -> Int { FlowKeyIndex.slot(mark, of: slots.count) }

    /// The first slot to search for a key.
    @inline(__always)
    static func slot(_ mark: UInt32, of count: Int) -> Int { Int(mark ^ mark >> 16) & (count - 1) }

    @inline(__always)
    private func isKey(_ key: Key, of entry: FlowTable.Entry, in table: borrowing FlowTable) -> Bool {
        guard entry.keyBytes == Int(key.byteCount), entry.keyStart == key.start else { return false }
        let restWords = FlowTable.restWords(Int(key.byteCount))
        guard restWords > 0 else { return true }
        guard table.restWord(0, of: entry) == key.rest else { return false }
        for index in 1..<max(1, restWords) where table.restWord(index, of: entry) != words[key.furtherStart + index - 1] {
            return false
        }
        return true
    }
}
