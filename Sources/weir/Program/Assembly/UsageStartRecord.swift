// Remembers in the cluster store since when workers have persisted usage. Without that, a cluster that has lost all its
// histories would look like a new one, and its next backup would replace the last one that has the bills.

internal import Bytes
internal import History
internal import QueryScope
internal import RecordStorage
internal import Supervision
internal import Synchronization

final class UsageStartRecord: Sendable {
    private let history: HistoryCoordinator
    private let records: RecordBackend
    private let isStored: Atomic<Bool> = Atomic(false)

    private static let key: String = "usage-start"

    init(_ history: HistoryCoordinator, records: RecordBackend) {
        self.history = history
        self.records = records
    }

    /// nil if there is none, or it is damaged. Unit: nanoseconds since the Unix epoch.
    static func read(from records: RecordBackend) async throws -> Int64? {
        try await records.read(key).flatMap { Int64(String(decoding: $0, as: UTF8.self)) }
    }

    var job: Job {
        Job("usage-start", every: .seconds(10), .leaderOnly) { [self] _ in
            do { try await storeOnce() } catch HistoryError.busy, HistoryError.disabled {
                // The next run tries again.
            }
        }
    }

    private func storeOnce() async throws {
        guard !isStored.load(ordering: .relaxed) else { return }
        let times: Intervals = try await history.persistedUsageTimes()
        guard times.duration >= BackupCompleteness.gapMin, let start = times.bounds?.lowerBound else { return }
        if try await Self.read(from: records) ?? .max > start {
            try await records.write(Self.key, Array(String(start).utf8))
        }
        isStored.store(true, ordering: .relaxed)
    }
}
