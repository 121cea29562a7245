// The prefixes of one family, each with a value: sorted, in groups by their first bits, so that a change moves few
// others. This form is for changes; ``PrefixRanges`` is for lookups.

struct PrefixTable<Bits: FixedWidthInteger & UnsignedInteger & BitwiseCopyable & Sendable>: Sendable {
    struct Entry {
        var bits: Bits
        /// Path identifier (RFC 7911), which tells several routes to one prefix apart.
        var path: UInt32 = 0
        var value: UInt32
        var length: UInt8
        /// Whether it was announced in a session that has ended, and not since.
        var isStale = false

        fileprivate func precedes(_ key: Key) -> Bool {
            if bits != key.bits { return bits < key.bits }
            return length == key.length ? path < key.path : length < key.length
        }

        /// The last address in the prefix.
        var last: Bits { length == 0 ? .max : bits | ~(Bits.max << Bits(Bits.bitWidth - Int(length))) }

        func isSamePrefix(_ other: Entry) -> Bool { bits == other.bits && length == other.length }
    }

    struct Key {
        var bits: Bits
        var length: UInt8
        var path: UInt32 = 0
    }

    /// One for each value of 16 bits, and a last one for prefixes that are shorter than that, or outside of what is in
    /// use.
    private var groups = PagedLists<Entry>(count: groupCount + 1)
    private(set) var count = 0
    /// Where several are of one prefix, that counts once.
    private(set) var prefixCount = 0

    static var groupCount: Int { 1 << 16 }
    /// Leading bits that are the same everywhere: of IPv6 only an eighth is in use (2000::/3).
    static var skippedBits: Int { Bits.bitWidth == 32 ? 0 : 3 }

    @inline(__always)
    static func isUsual(_ address: Bits) -> Bool {
        skippedBits == 0 || address >> Bits(Bits.bitWidth - skippedBits) == 1
    }

    private static func group(of bits: Bits) -> Int {
        guard isUsual(bits) else { return groupCount }
        return Int(truncatingIfNeeded: (bits << Bits(skippedBits)) >> Bits(Bits.bitWidth - 16))
    }

    private static func group(of bits: Bits, _ length: UInt8) -> Int {
        Int(length) < 16 + skippedBits ? groupCount : group(of: bits)
    }

    /// Binary search: the index of an entry in its group, or the one at which to insert it.
    private func place(of key: Key, in group: Int) -> (index: Int, isThere: Bool) {
        var low = 0
        var high = groups[group].count
        while low < high {
            let middle = (low + high) / 2
            if groups[group][middle].precedes(key) { low = middle + 1 } else { high = middle }
        }
        guard low < groups[group].count else { return (low, false) }
        let entry = groups[group][low]
        return (low, entry.bits == key.bits && entry.length == key.length && entry.path == key.path)
    }

    /// - Returns: the value that the entry had.
    mutating func set(_ key: Key, to value: UInt32) -> UInt32? {
        let group = PrefixTable.group(of: key.bits, key.length)
        let (index, isThere) = place(of: key, in: group)
        let entry = Entry(bits: key.bits, path: key.path, value: value, length: key.length)
        guard isThere else {
            if !hasPrefix(of: entry, around: index, in: group) { prefixCount += 1 }
            groups[group].insert(entry, at: index)
            count += 1
            return nil
        }
        defer { groups[group][index] = entry }
        return groups[group][index].value
    }

    /// - Returns: the value that the entry had.
    mutating func remove(_ key: Key) -> UInt32? {
        let group = PrefixTable.group(of: key.bits, key.length)
        let (index, isThere) = place(of: key, in: group)
        guard isThere else { return nil }
        count -= 1
        let entry = groups[group].remove(at: index)
        if !hasPrefix(of: entry, around: index, in: group) { prefixCount -= 1 }
        return entry.value
    }

    /// Whether the entry at `index`, or the one before it, is of the same prefix.
    private func hasPrefix(of entry: Entry, around index: Int, in group: Int) -> Bool {
        index < groups[group].count && groups[group][index].isSamePrefix(entry)
            || index > 0 && groups[group][index - 1].isSamePrefix(entry)
    }

    /// Those of one prefix.
    func entries(_ bits: Bits, _ length: UInt8) -> ArraySlice<Entry> {
        let group = PrefixTable.group(of: bits, length)
        let first = place(of: Key(bits: bits, length: length), in: group).index
        let rest = groups[group][first...]
        return rest.prefix { $0.bits == bits && $0.length == length }
    }

    /// Calls `body` with all longer prefixes inside of one. Complexity: that of a group for prefixes with 16 bits or
    /// more, else of the table.
    func forEachInside(_ prefix: Entry, _ body: (Entry) -> Void) {
        let group = PrefixTable.group(of: prefix.bits, prefix.length)
        for group in group < PrefixTable.groupCount ? [group] : groups.usedIndices {
            for entry in groups[group] where entry.length > prefix.length && prefix.bits...prefix.last ~= entry.bits {
                body(entry)
            }
        }
    }

    /// All of them, those with the same value together.
    var entriesByValue: [Entry] { groups.usedIndices.flatMap { groups[$0] }.sorted { $0.value < $1.value } }

    /// By address; of those that begin at the same one the shortest first.
    func forEachInOrder(_ body: (Entry) -> Void) {
        var others = groups[PrefixTable.groupCount][...]
        for index in groups.usedIndices where index < PrefixTable.groupCount {
            let group = groups[index]
            let first = group[0]
            // None of the last group begins between two addresses of another one.
            while let other = others.first, other.bits <= first.bits { body(others.removeFirst()) }
            for entry in group { body(entry) }
        }
        for entry in others { body(entry) }
    }

    mutating func forEach(_ body: (inout Entry) -> Void) {
        for group in groups.usedIndices { for index in groups[group].indices { body(&groups[group][index]) } }
    }

    /// - Parameter removed: called with each.
    mutating func removeStale(_ removed: (Entry) -> Void) {
        for group in groups.usedIndices where groups[group].contains(where: \.isStale) {
            prefixCount -= PrefixTable.prefixCount(of: groups[group])
            for entry in groups[group] where entry.isStale {
                removed(entry)
                count -= 1
            }
            groups[group].removeAll(where: \.isStale)
            prefixCount += PrefixTable.prefixCount(of: groups[group])
        }
    }

    private static func prefixCount(of group: [Entry]) -> Int {
        group.indices.count { $0 == 0 || !group[$0].isSamePrefix(group[$0 - 1]) }
    }
}
