// The packed keys of a table's flows: short ones in their entries, the rest of longer ones in the arena. The first byte is the
// highest of a word, so comparing words orders keys by their bytes.
//
// ```
// keyEnd   up to 15 bytes: the bytes after the eighth, the first one highest; the key's length in the lowest byte
//          longer: offset of the rest in the arena (32 bits), unused (8), the key's length (16), 255 (8)
// ```

internal import Bytes
internal import FlowLanguage

extension FlowTable.Entry {
    private static let long: UInt64 = 0xFF

    var isKeyLong: Bool { keyEnd & Self.long == Self.long }
    var keyBytes: Int { Int(isKeyLong ? keyEnd >> 8 & 0xFFFF : keyEnd & 0xFF) }
    /// Offset in the arena of a long key's rest.
    var run: UInt32 { UInt32(truncatingIfNeeded: keyEnd >> 32) }

    static func keyEnd(run: UInt32, byteCount: Int) -> UInt64 { UInt64(run) << 32 | UInt64(byteCount) << 8 | long }
}

extension FlowTable {
    /// Length of the longest key that its entry holds completely.
    static let keyBytesInEntry = 15

    /// The part of the key's hash that a place stores. The highest bit is always set, so that 0 marks a free place.
    @inline(__always)
    static func tag(_ hash: UInt64) -> UInt16 { UInt16(truncatingIfNeeded: hash) | 1 << 15 }

    /// - Parameter bytes: the key, which ends there or is followed by eight zeros; may be empty for a key that fits into its entry.
    @inline(always)
    func isKey(_ key: FlowKeyHead, _ bytes: RawSpan, in entry: Entry) -> Bool {
        guard entry.keyStart == key.start else { return false }
        if key.byteCount <= FlowTable.keyBytesInEntry { return entry.keyEnd == FlowTable.shortEnd(key) }
        return entry.isKeyLong && entry.keyBytes == key.byteCount && keys.equals(entry.run, bytes, key.byteCount)
    }

    /// The value of `keyEnd` for a new entry. Stores the rest of a long key in the arena, and frees that of the old entry.
    @inline(always)
    mutating func replaceKey(at room: PlaceAtHand, by key: FlowKeyHead, _ bytes: RawSpan) -> UInt64 {
        let old = room.lines[entry: room.place]
        guard old.isKeyLong || key.byteCount > FlowTable.keyBytesInEntry else { return FlowTable.shortEnd(key) }
        // The keys of a definition mostly have the same length.
        let fits = old.isKeyLong && FlowTable.restWords(old.keyBytes) == FlowTable.restWords(key.byteCount)
        if !fits || key.byteCount <= FlowTable.keyBytesInEntry {
            if old.isKeyLong { releaseRest(ofKeyAt: room.place) }
            if key.byteCount <= FlowTable.keyBytesInEntry { return FlowTable.shortEnd(key) }
        }
        let run = fits ? old.run : keys.take(FlowTable.restWords(key.byteCount))
        keys.store(bytes, key.byteCount, in: run)
        return Entry.keyEnd(run: run, byteCount: key.byteCount)
    }

    @inline(__always)
    private static func shortEnd(_ key: FlowKeyHead) -> UInt64 { key.next | UInt64(truncatingIfNeeded: key.byteCount) }

    /// Frees the rest of a flow's key in the arena, before the flow is removed.
    @inline(never)
    mutating func releaseRest(ofKeyAt place: Int) {
        let entry = chunks[entry: place]
        guard entry.isKeyLong else { return }
        keys.release(entry.run, byteCount: entry.keyBytes - 8)
        chunks[entry: place].keyEnd = 0
        if keys.isMostlyFree { compactKeys() }
    }

    mutating func compactKeys() {
        var compact = KeyArena()
        for place in chunks.allPlaces where chunks[tag: place] != 0 {
            let entry = chunks[entry: place]
            guard entry.isKeyLong else { continue }
            let run = compact.append(keys, entry.run, byteCount: entry.keyBytes - 8)
            chunks[entry: place].keyEnd = Entry.keyEnd(run: run, byteCount: entry.keyBytes)
        }
        keys = compact
    }

    /// Lexicographic order of the keys' bytes; a prefix comes first.
    func isKey(of a: Int, before b: Int) -> Bool {
        let (one, other) = (chunks[entry: a], chunks[entry: b])
        guard one.keyStart == other.keyStart else { return one.keyStart < other.keyStart }
        for index in 0..<FlowTable.restWords(min(one.keyBytes, other.keyBytes)) {
            let (left, right) = (restWord(index, of: one), restWord(index, of: other))
            if left != right { return left < right }
        }
        return one.keyBytes < other.keyBytes
    }

    func key(of place: Int) -> [UInt8] {
        let entry = chunks[entry: place]
        return (0..<entry.keyBytes).map { index in
            let word = index < 8 ? entry.keyStart : restWord(index / 8 - 1, of: entry)
            return UInt8(truncatingIfNeeded: word >> UInt64(56 - 8 * (index % 8)))
        }
    }

    /// Number of 64-bit words after the first eight bytes.
    static func restWords(_ keyBytes: Int) -> Int { max(0, keyBytes &- 1) &>> 3 }

    @inline(__always)
    func restWord(_ index: Int, of entry: Entry) -> UInt64 {
        guard entry.isKeyLong else { return index == 0 ? entry.keyEnd & ~0xFF : 0 }
        return keys.word(index, of: entry.run, byteCount: entry.keyBytes - 8)
    }
}

extension FlowKeyHead {
    init(_ key: RawSpan, hash: UInt64) {
        self.init(hash: hash, start: key.bigEndianWord(at: 0), next: key.bigEndianWord(at: 8), byteCount: key.byteCount)
    }
}
