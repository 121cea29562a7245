// Numbers records in order of arrival and keeps the newest ones. Pure: no locks, no waiting.

/// A record with its number.
package struct Numbered<Record: Sendable>: Sendable {
    package let id: Int64
    package let record: Record

    package init(id: Int64, record: Record) {
        self.id = id
        self.record = record
    }
}

extension Numbered: Equatable where Record: Equatable {}

package struct NumberedRing<Record: Sendable>: Sendable {
    /// A circular buffer. Numbers increase from the oldest record on, by one unless `nextID` was set meanwhile.
    private var slots: [Numbered<Record>] = []
    private var oldest = 0
    private let capacity: Int
    /// Number of the next record; they start at 0.
    package var nextID: Int64 = 0

    /// - Parameter capacity: number of records to keep, at least one.
    package init(capacity: Int) { self.capacity = max(1, capacity) }

    package mutating func append(_ record: Record) {
        let numbered = Numbered(id: nextID, record: record)
        if slots.count < capacity {
            slots.append(numbered)
        } else {
            slots[oldest] = numbered
            oldest = (oldest + 1) % capacity
        }
        nextID += 1
    }

    /// All records, oldest first.
    package var kept: [Numbered<Record>] { Array(slots[oldest...] + slots[..<oldest]) }

    /// Records that are kept, newest first.
    /// - Parameters:
    ///   - id: only records with a higher number; if there are more than `limit`, the oldest of them, so that a client that
    ///     continues from the last number it has seen misses none; nil for the newest records. A number that was never used
    ///     counts as -1: the client has seen an earlier run of the server, and would otherwise wait for ever.
    ///   - limit: largest number of records; nil for all.
    package func records(after id: Int64?, limit: Int?, where isWanted: (Record) -> Bool) -> [Numbered<Record>] {
        let limit = limit ?? .max
        var found: [Numbered<Record>] = []
        guard let id else {
            for index in slots.indices.reversed() where isWanted(self[index].record) {
                guard found.count < limit else { break }
                found.append(self[index])
            }
            return found
        }
        let after = id >= nextID ? -1 : id
        // Search from the newest record: a client that continues has seen nearly all.
        var index = slots.count
        while index > 0, self[index - 1].id > after { index -= 1 }
        while index < slots.count, found.count < limit {
            if isWanted(self[index].record) { found.append(self[index]) }
            index += 1
        }
        return found.reversed()
    }

    /// Access by age; 0 is the oldest record.
    private subscript(index: Int) -> Numbered<Record> { slots[(oldest + index) % slots.count] }
}
