// Stores the latest entries of the audit log, so that they survive restarts and failovers.

internal import Bytes
internal import Clocks
internal import JSON
package import Logging
package import RecordStorage
package import Supervision
internal import Synchronization

package actor AuditStorage: PersistentService {
    private struct Retained {
        var records: [(id: String, byteCount: Int)] = []
        var byteCount = 0
    }

    private let log: AuditLog
    private let store: RecordStore
    private let isDurable: Bool

    package var persistence: Persistence
    private var retained: [AuditLog.Category: Retained] = [:]
    /// The IDs of the first entries that were not yet added to `changes`, and not yet written.
    private var unappliedID = 0, unwrittenID = 0
    private var lastWrite: Duration?
    /// The log's next ID when the job last found all entries written; nil outside a leader term.
    private let savedID = Mutex<Int?>(nil)
    /// For the next write.
    private var changes: [(id: String, value: JSONValue?)] = []

    /// Scripts may change routes all the time, so their entries wait for each other.
    private static let scriptInterval = Duration.seconds(60)

    package init(_ log: AuditLog, in backend: RecordBackend, leader: LeaderStatus, logger: Logger) {
        self.log = log
        persistence = Persistence(of: "the audit log", leader: leader)
        store = RecordStore("audit", in: backend, logger: logger)
        isDurable = backend.isDurable
    }

    package nonisolated var job: Job {
        var job = Job("audit-log", every: .milliseconds(200), .leaderOnly) { clock in
            guard self.isDurable else { return }
            try await clock.withStoreLimit { try await self.save(at: clock.elapsed()) }
        }
        job.isIdle = { [self] in !isDurable || savedID.withLock { $0 } == log.nextID }
        job.onStandby = {
            self.savedID.withLock { $0 = nil }
            await self.endOutdatedTerm()
        }
        job.onStop = { await self.storePendingEntries() }
        return job
    }

    /// Merges the stored entries into the log, unless that has been done in this leader term.
    func completeLog() async throws {
        if isDurable { try await load() }
    }

    /// - Parameter now: nil to write even if only scripts have made changes.
    func save(at now: Duration?) async throws {
        savedID.withLock { $0 = nil }
        try await load()
        let entries = log.entries(fromID: unappliedID)
        let isDue = now.flatMap { now in lastWrite.map { now - $0 >= AuditStorage.scriptInterval } } ?? true
        if let last = entries.last, isDue || entries.contains(where: { !$0.category.isFrequent }) {
            unappliedID = last.id + 1
            lastWrite = now
            changes += entries.flatMap { [("\($0.id)", $0.stored)] + retain($0) }
        }
        try await flush()
        savedID.withLock { [unwrittenID] in $0 = unwrittenID }
    }

    package func readStored() async throws -> () -> Void {
        let records = try await store.load()
        let stored = records.compactMap { AuditLog.Entry(id: $0.id, stored: $0.value) }.ordered { $0.id < $1.id }
        return { [self] in
            unappliedID = log.restore(stored, keepingFromID: unwrittenID)
            unwrittenID = unappliedID
            lastWrite = nil
            retained = [:]
            changes = stored.flatMap { retain($0) }
        }
    }

    package func writeChanges() async throws {
        let flushedID = unappliedID
        await store.apply(exchange(&changes, with: []))
        try await store.flush()
        unwrittenID = flushedID
    }

    package func unloadStorage() async { await store.unload() }

    /// The server's log has the entries too, so an unavailable store is not worth a delay.
    package func storePendingEntries() async {
        guard persistence.isLoaded else { return }
        try? await JobClock.machine.withStoreLimit { try await self.save(at: nil) }
    }

    /// Accounts for a stored entry, and returns the removals that make room for it.
    private func retain(_ entry: AuditLog.Entry) -> [(id: String, value: JSONValue?)] {
        let byteCount = entry.stored.bytes(indent: 0).count
        let bytesMax = entry.category.isFrequent ? 200_000 : 900_000
        var ring = retained.removeValue(forKey: entry.category) ?? Retained()
        var removals: [(id: String, value: JSONValue?)] = []
        ring.records.append(("\(entry.id)", byteCount))
        ring.byteCount += byteCount
        while ring.records.count > AuditLog.entriesMax || ring.byteCount > bytesMax {
            let oldest = ring.records.removeFirst()
            ring.byteCount -= oldest.byteCount
            removals.append((oldest.id, nil))
        }
        retained[entry.category] = ring
        return removals
    }
}
