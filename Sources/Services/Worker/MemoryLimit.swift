// Keeps the process below its memory limit: close to it, the shards drop what is least useful, step by step, until
// there is room again. Far from it, nothing here has any effect.

internal import AgentRecords
internal import Datagrams
internal import History
internal import HistoryStorage
package import Logging
package import QueryScope
internal import ShardEngine
package import Supervision
internal import Synchronization

actor MemoryLimit {
    private let pool: ExecutorPool
    /// Unit: bytes.
    private let bytesMax: Int
    private let logger: Logger
    private var hasWarned = false

    /// Between two checks of the memory.
    private static let pause = Duration.milliseconds(200)

    init(_ pool: ExecutorPool, bytesMax: Int, logger: Logger) {
        self.pool = pool
        self.bytesMax = bytesMax
        self.logger = logger
    }

    nonisolated var job: Job {
        var job = Job("memory-limit", every: MemoryLimit.pause) { _ in await self.check() }
        // At most a fifth of one thread's time.
        job.pause = { max(MemoryLimit.pause, ($0.lastDuration ?? .zero) * 4) }
        return job
    }

    private func check() async {
        let dropped = await makeRoom()
        if dropped.isEmpty {
            hasWarned = hasWarned && pool.recentlyDropped != nil
        } else if !hasWarned {
            hasWarned = true
            logger.warning(
                "Memory limit reached (memory.max); evicting the least useful agents and flows",
                metadata: ["limitBytes": "\(bytesMax)", "agents": "\(dropped.agents)", "flows": "\(dropped.flows)"])
        }
    }

    /// Parts of the limit, in percent: from `resident` on, things are dropped. Free memory between used pieces counts
    /// as resident, and dropping more would not help against it, so `allocated` must be reached, too.
    private static let resident = 90, allocated = 60, residentMost = 97
    /// An agent takes less with its first datagrams. Unit: bytes.
    private static let agentBytes = 8_192
    /// New agents per check that may rely on free memory between used pieces, which cannot be measured.
    private static let admissibleMin = 16

    /// The history grows to its budget whatever is evicted, so the rest of that budget counts as used.
    private var residentBytes: Int { ProcessMemory.resident + (pool.history?.service.store.unusedBytes ?? 0) }
    /// The allocator does not count the history's blocks.
    private var allocatedBytes: Int { ProcessMemory.allocated + (pool.history?.service.store.blockBytesMax ?? 0) }

    private var isResidentReached: Bool { residentBytes > bytesMax / 100 * MemoryLimit.resident }
    private var isReached: Bool { isResidentReached && allocatedBytes > bytesMax / 100 * MemoryLimit.allocated }

    private var unusedBytes: Int { bytesMax / 100 * MemoryLimit.residentMost - residentBytes }

    private func makeRoom() async -> Dropped {
        var all = Dropped()
        if isResidentReached { ProcessMemory.release() }
        // A query must not cost live data: evict only if the limit is still reached without the scans.
        let scans = pool.history?.service.scans
        let isFull = isReached
        let hasScans = isFull && scans?.suspend() == true
        let hadResults = isFull && pool.history?.service.store.releaseScanResults() == true
        let awaitsScans = hasScans || hadResults
        defer { if !awaitsScans { scans?.resume() } }
        if isFull, !awaitsScans {
            pool.room.admit(0)
            for what in Droppable.allCases {
                let dropped = await pool.drop(what)
                guard !dropped.isEmpty else { continue }
                all.add(dropped)
                ProcessMemory.release()
                guard isReached else { break }
            }
        } else if !isFull, unusedBytes < 0 {
            // Under a small limit, the program's own code fills so much of it that `allocated` is reached too late.
            all = await pool.drop(.agentsHeardOnce)
        }
        pool.room.admit(admissible)
        return all
    }

    /// Number of new agents for which there is memory.
    private var admissible: Int {
        if isReached { return 0 }
        return max(unusedBytes / MemoryLimit.agentBytes, MemoryLimit.admissibleMin)
    }
}

extension ExecutorPool {
    fileprivate func drop(_ what: Droppable) async -> Dropped {
        var all = Dropped()
        for executor in executors { all.add(await executor.drop(what)) }
        drops.add(all, for: expiry)
        return all
    }

    /// Agents and flows that were dropped lately, and would else still be in answers; nil if none were.
    package var recentlyDropped: Dropped? { drops.recent }
}

/// What was dropped lately.
final class RecentDrops: Sendable {
    private let state = Mutex<(dropped: Dropped, end: ContinuousClock.Instant)?>(nil)

    var recent: Dropped? { state.withLock { $0.flatMap { $0.end > .now ? $0.dropped : nil } } }

    /// - Parameter expiry: says how long the values would have been visible.
    func add(_ dropped: Dropped, for expiry: Expiry) {
        guard !dropped.isEmpty else { return }
        state.withLock { state in
            var sum = state.flatMap { $0.end > .now ? $0.dropped : nil } ?? Dropped()
            sum.add(dropped)
            state = (sum, .now + .nanoseconds(expiry.maximum))
        }
    }
}

extension ExecutorPool {
    /// The jobs that run beside the executors.
    /// - Parameter memoryMax: the limit of the process in bytes.
    package func jobs(memoryMax: Int, logger: Logger) -> [Job] {
        [MemoryLimit(self, bytesMax: memoryMax, logger: logger).job, history?.namingJob, history?.expiryJob].compactMap(
            \.self)
    }
}
