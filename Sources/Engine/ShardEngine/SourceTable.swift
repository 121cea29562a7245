// An agent's data sources, found by name. Every agent has such a table, mostly with some fifty sources. A dictionary would need
// a tenth of the memory of their counters.

internal import AgentRecords
internal import Bytes

/// Open addressing with linear probing (Knuth, The Art of Computer Programming, volume 3, section 6.4, algorithm L). Names are
/// never removed. At most half of the slots are taken. Complexity: O(1) expected.
struct SourceTable: Sendable {
    /// All names in order of appearance.
    private(set) var names: [SourceName] = []
    /// Index + 1 of a name, or 0 for a free slot. The number of slots is a power of two.
    private var slots: [UInt16] = Array(repeating: 0, count: 8)

    func place(of name: SourceName) -> Int? {
        let found = slots[slot(of: name)]
        return found == 0 ? nil : Int(found) - 1
    }

    mutating func prefetchName(_ place: Int) {
        names.prefetchHeader()
        names.prefetch(place)
    }

    /// Adds a new name and returns its index.
    /// - Precondition: there are fewer than `Limits.sourcesPerAgent`.
    mutating func add(_ name: SourceName) -> Int {
        if names.count == names.capacity { names.reserveCapacity(grownCapacity(after: names.count)) }
        names.append(name)
        if names.count * 2 > slots.count {
            slots = Array(repeating: 0, count: slots.count * 2)
            for place in names.indices { insert(place) }
        } else {
            insert(names.count - 1)
        }
        return names.count - 1
    }

    private mutating func insert(_ place: Int) { slots[slot(of: names[place])] = UInt16(clamping: place + 1) }

    /// The slot of a name, or the free one where it belongs. Hashes are seeded: agents choose the names and must not be able to
    /// choose collisions.
    private func slot(of name: SourceName) -> Int {
        var slot = name.hashValue & (slots.count - 1)
        while slots[slot] != 0, names[Int(slots[slot]) - 1] != name { slot = (slot + 1) & (slots.count - 1) }
        return slot
    }
}
