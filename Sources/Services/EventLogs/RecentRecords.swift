// Recognises records that were reported before.

internal import Synchronization

final class RecentRecords: Sendable {
    /// Number of records to remember: far more than a replica can repeat (twenty seconds of its shards' reports).
    fileprivate static let countMax = 1 << 18

    private let state = Mutex(State())

    fileprivate struct State {
        /// Hashes of the records, seeded per process. With 64 bits, collisions are not expected.
        var known: Set<Int> = []
        var order: [Int] = []
        var oldest = 0
    }

    init() {}

    /// The records that were not reported before, without repetitions.
    func new<Record: Hashable & Sendable>(_ records: [Record]) -> [Record] {
        state.withLock { state in
            var here: Set<Int> = []
            return records.filter { !state.known.contains($0.hashValue) && here.insert($0.hashValue).inserted }
        }
    }

    /// Remembers records as reported.
    func note(_ records: [some Hashable & Sendable]) {
        state.withLock { state in for record in records { state.note(record.hashValue) } }
    }
}

extension RecentRecords.State {
    fileprivate mutating func note(_ hash: Int) {
        guard known.insert(hash).inserted else { return }
        if order.count < RecentRecords.countMax {
            order.append(hash)
        } else {
            known.remove(order[oldest])
            order[oldest] = hash
            oldest = (oldest + 1) % RecentRecords.countMax
        }
    }
}
