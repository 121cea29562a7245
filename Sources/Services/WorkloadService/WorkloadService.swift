// Owns the table of workloads on a single server or the leading coordinator: applies changes, stores them, and sends
// them to the workers.

internal import Bytes
package import Clocks
internal import ClusterRPC
package import Logging
package import RecordStorage
package import Supervision
package import Transport
internal import Wire
package import Workloads

package actor WorkloadService: PersistentService {
    package struct Status: Sendable {
        package let bytesMax: Int, isDurable: Bool
        /// False if stored assignments were unreadable.
        package fileprivate(set) var isComplete = true
        /// Ended assignments that this process has removed at the memory limit.
        package fileprivate(set) var evicted = 0
    }

    package var persistence: Persistence
    package nonisolated let current: CurrentWorkloads
    package private(set) var status: Status
    private let backend: RecordBackend
    private let shrinkingBackend: RecordBackend
    private let clock: JobClock
    private let logger: Logger
    private var journal: WorkloadJournal?
    /// Numbers of changes: applied, stored, and confirmed on each worker's stream.
    private var version = 0, storedVersion = 0, confirmed: [ObjectIdentifier: Int] = [:]
    private var isStopped = false
    /// After a failed eviction: how much it could have freed, and until when that is assumed without reading all
    /// assignments again.
    private var evictable: (byteCount: Int, until: ContinuousClock.Instant)?
    private let changes = ChangeSignal(), confirmations = ChangeSignal()

    /// - Parameter forShrinking: the same records, accepting writes when the store is nearly full.
    package init(
        _ current: CurrentWorkloads, records: RecordBackend, forShrinking: RecordBackend? = nil, bytesMax: Int,
        leader: LeaderStatus, clock: JobClock, logger: Logger
    ) {
        self.current = current
        persistence = Persistence(of: "the workloads", leader: leader)
        self.clock = clock
        self.logger = logger
        backend = records
        shrinkingBackend = forShrinking ?? records
        status = Status(bytesMax: bytesMax, isDurable: records.isDurable)
    }

    /// The current table, after the stored one has been loaded.
    package func table() async throws -> WorkloadTable {
        try await load()
        return current.table
    }

    /// Applies all of a change or nothing. It is stored within a second.
    @discardableResult package func update(
        _ change: @Sendable (inout WorkloadTable) throws -> Void
    ) async throws -> Persistence.Term {
        let term = try await load()
        var table = current.table
        try change(&table)
        if table.byteCount > max(status.bytesMax, current.table.byteCount) { try makeRoom(in: &table) }
        publish(table)
        return term
    }

    /// Returns when all changes are stored, and in use on all workers that respond. Simultaneous callers share a write.
    /// - Parameter term: the result of `update`.
    package func commit(_ term: Persistence.Term) async throws {
        let wanted = version
        try await flush()
        try confirm(term)
        await confirmations.wait(atMost: .seconds(2), on: clock) { confirmed.values.allSatisfy { $0 >= wanted } }
        // A worker that has missed the deadline delays no other request until it confirms again.
        if !Task.isCancelled { confirmed = confirmed.filter { $0.value >= wanted } }
    }

    private func publish(_ table: WorkloadTable) {
        current.table = table
        version += 1
        changes.notify()
    }

    // MARK: Storage

    package nonisolated var job: Job {
        var job = Job("workloads", every: .seconds(1), .leaderOnly) { _ in
            try await self.load()
            try await self.flush()
        }
        job.onStandby = { await self.endOutdatedTerm() }
        job.onStop = { await self.stop() }
        return job
    }

    /// Also ends the workers' streams, which would delay the shutdown.
    private func stop() async {
        try? await flush(limitedBy: clock)
        isStopped = true
        endTerm()
    }

    package func readStored() async throws -> () -> Void {
        guard !isStopped else { throw JobError("this process is stopping; try again") }
        let journal = WorkloadJournal(backend, forShrinking: shrinkingBackend)
        let stored = try await journal.load(retained: current.table, logger: logger)
        return { [self] in
            self.journal = journal
            status.isComplete = stored.isComplete
            publish(stored.table)
        }
    }

    package func writeChanges() async throws {
        guard let journal, storedVersion < version else { return }
        let written = version
        try await journal.store(current.table)
        storedVersion = written
    }

    package func unloadStorage() {
        journal = nil
        changes.notify()
    }

    // MARK: Replication

    /// Sends a worker the table, and then its changes until the leader term ends. A slow worker gets fewer, larger
    /// updates.
    package func replicate(on stream: MessageStream) async throws {
        stream.accept()
        let term = try await load()
        let id = ObjectIdentifier(stream)
        defer {
            confirmed[id] = nil
            confirmations.notify()
        }
        var sent = WorkloadTable()
        confirmed[id] = 0
        while persistence.term == term, !Task.isCancelled {
            let table = current.table
            let sending = version
            guard try await WorkloadService.send(table, since: sent, on: stream) else { return }
            (sent, confirmed[id]) = (table, sending)
            confirmations.notify()
            // An empty update shows whether the worker is still there.
            await changes.wait(atMost: .seconds(10), on: clock) { version > sending || persistence.term != term }
        }
    }

    /// - Returns: whether the worker has confirmed it.
    private static func send(_ table: WorkloadTable, since old: WorkloadTable, on stream: MessageStream) async throws
        -> Bool
    {
        for message in WorkloadUpdate.messages(from: old, to: table) { try await stream.send(message, compress: true) }
        return try await stream.receive(Bool.self) != nil
    }

    // MARK: Retention

    /// - Parameter historyStart: the oldest time of the history, whose assignments are retained too.
    package nonisolated func retentionJob(
        _ retention: Duration, historyStart: @escaping @Sendable () async throws -> Int64?
    ) -> Job {
        Job("workload-retention", every: min(retention, .seconds(600)), .leaderOnly) { clock in
            // A machine may boot with a clock that is ahead.
            let clockGrace = min(retention, .seconds(3600))
            guard clock.elapsed() >= clockGrace else { return }
            let limit = clock.dataTime() - retention.nanoseconds
            guard !self.current.table.ended(before: limit).isEmpty else { return }
            let cutoff = min(limit, try await historyStart() ?? limit)
            try await self.update { $0.removeEnded(before: cutoff, downTo: 0) }
        }
    }

    /// Frees a tenth more than necessary, because this reads all assignments.
    private func makeRoom(in table: inout WorkloadTable) throws {
        let count = table.count
        let byteCount = table.byteCount
        let start = ContinuousClock.now
        let full = WorkloadError(
            .full, "the active workloads would exceed \(status.bytesMax) bytes: end some, or raise --workloads-memory")
        if let evictable, start < evictable.until, byteCount - evictable.byteCount > status.bytesMax { throw full }
        table.removeEnded(before: clock.dataTime(), downTo: status.bytesMax / 10 * 9)
        guard table.byteCount <= status.bytesMax else {
            evictable = (byteCount - table.byteCount, .now + min(start.duration(to: .now) * 20, .seconds(10)))
            throw full
        }
        evictable = nil
        status.evicted += count - table.count
        logger.warning(
            "Evicted the oldest ended workloads: raise --workloads-memory",
            metadata: ["count": "\(count - table.count)"])
    }
}

extension WorkloadTable {
    fileprivate func ended(before time: Int64) -> [(end: Int64, workload: Workload)] {
        all.map { (end: effectiveEnd(of: $0), workload: $0) }.filter { $0.end <= time }
    }

    /// The oldest first.
    fileprivate mutating func removeEnded(before time: Int64, downTo bytesMax: Int) {
        var nested: [Workload] = []
        for (_, workload) in ended(before: time).ordered(by: { $0.end < $1.end }) where byteCount > bytesMax {
            if supersedesAnother(workload) { nested.append(workload) } else { remove(workload.id) }
        }
        // These can be removed after those that they supersede, which precede them in the order of the index.
        let outermostFirst = nested.ordered { ($0.start, $0.name, $0.instance) < ($1.start, $1.name, $1.instance) }
        for workload in outermostFirst where byteCount > bytesMax {
            if !supersedesAnother(workload) { remove(workload.id) }
        }
    }
}
