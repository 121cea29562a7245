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

package struct NumberedRing<Record: LoggedRecord>: Sendable {
    /// Numbers increase from the oldest record on, by one unless `nextID` was set or a loss has taken one.
    private var slots: [Numbered<Record>] = []
    /// The slots before this one are discarded. They are removed in batches, because that moves all others.
    private var oldest = 0
    private var byteCount = 0
    private let retention: Retention
    package var discarded = DiscardedRecords()
    /// Number of the next record; they start at 0.
    package var nextID: Int64 = 0

    /// The newest record is retained in any case.
    package init(_ retention: Retention) { self.retention = retention }

    private var count: Int { slots.count - oldest }

    package mutating func append(_ record: Record) {
        slots.append(Numbered(id: nextID, record: record))
        nextID += 1
        byteCount += Self.size(of: record)
        while exceedsRetention { discardOldest() }
        guard oldest > count / 16 else { return }
        slots.removeFirst(oldest)
        oldest = 0
    }

    private var exceedsRetention: Bool {
        guard count > 1 else { return false }
        if count > retention.countMax { return true }
        return byteCount > retention.bytesMax
    }

    private mutating func discardOldest() {
        discarded.add(slots[oldest])
        byteCount -= Self.size(of: slots[oldest].record)
        oldest += 1
    }

    package mutating func appendLoss(of subjects: LostSubjects) {
        discarded.add(loss: Numbered(id: nextID, record: subjects))
        nextID += 1
    }

    private static func size(of record: Record) -> Int { MemoryLayout<Numbered<Record>>.stride + record.heapBytes }

    /// All records, oldest first.
    package var kept: [Numbered<Record>] { slots[oldest...].map(\.self) }

    /// The ID after which a new client begins in a full ring. The oldest records are about to be discarded, so its first
    /// `limit` records must take it to the newer half, or its second request would already find a gap.
    package func safeStart(limit: Int?) -> Int64 {
        let skipped: Int = count / 2 - (limit ?? count)
        guard skipped > 0 else { return -1 }
        return slots[oldest + skipped - 1].id
    }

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
            for index in (oldest..<slots.count).reversed() where isWanted(slots[index].record) {
                guard found.count < limit else { break }
                found.append(slots[index])
            }
            return found
        }
        var index = firstIndex(after: id >= nextID ? -1 : id)
        while index < slots.count, found.count < limit {
            if isWanted(slots[index].record) { found.append(slots[index]) }
            index += 1
        }
        return found.reversed()
    }

    private func firstIndex(after id: Int64) -> Int {
        var (low, high) = (oldest, slots.count)
        while low < high {
            let middle = (low + high) / 2
            if slots[middle].id > id { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
