// Runs the scans of one process, each on a thread of its own at a low priority, so that they delay neither ingest nor
// live queries. They also give way to live data in memory: few run at a time, and they are aborted before anything is
// evicted.

internal import Clocks
internal import Datagrams
internal import Glibc
package import History
internal import Synchronization

package final class ScanThreads: Sendable {
    private struct State {
        /// Scans that are running or waiting.
        var count = 0
        /// Those of them that need memory.
        var largeCount = 0
        /// The further threads that they have borrowed.
        var lentCount = 0
        /// By the monotonic clock.
        var lastEnd: Int64?
        var isSuspended = false
    }

    private let state = Mutex(State())
    private let disk: DiskActivity
    private let slots = Semaphore()
    /// A further slot, for background jobs only, so that long queries cannot keep the detectors from running.
    private let jobSlot = Semaphore()
    /// Threads are lent only up to this total, so that new scans find a free slot.
    private let lendingLimit: Int
    /// Incremented to abort all scans.
    private let generation = Atomic(0)

    /// From all coordinators together.
    private static let countMax = (QueryClass.allCases.count + 1) * HistoryCoordinator.queriesMax
    /// Jobs are admitted even if other requests have reached that limit.
    private static let jobCountMax = countMax + HistoryCoordinator.queriesMax
    private static let slotsMax = 16
    /// With the default history, the table of a scan takes up to 100 MB. Few scans fill it.
    private static let memoryPerScan = 256 << 20
    /// How long the result of a scan stays in memory while its response is written. Unit: nanoseconds.
    private static let resultLifetime: Int64 = 500_000_000

    /// Notifications wait for their queries, so these must not wait long for another scan. Unit: nanoseconds.
    private static let waitMax: Int64 = 5_000_000_000

    /// - Parameter processMemoryMax: the limit of the process in bytes.
    init(processMemoryMax: Int, cores: Int, disk: DiskActivity = DiskActivity()) {
        self.disk = disk
        let slotCount = min(max(1, processMemoryMax / ScanThreads.memoryPerScan), ScanThreads.slotsMax)
        lendingLimit = min(cores, slotCount / 2)
        for _ in 0..<slotCount { slots.signal() }
        jobSlot.signal()
    }

    package var isDiskStalled: Bool { disk.isStalled }

    /// Lends idle cores to running scans.
    /// - Parameter measure: runs the work of each further thread.
    package func parallelism(measure: @escaping @Sendable (() -> Void) -> Void) -> ScanParallelism {
        ScanParallelism { [self] countMax in
            let count = state.withLock { state in
                let idle = max(0, lendingLimit - state.largeCount - state.lentCount)
                let count = (0..<min(countMax - 1, idle)).count { _ in slots.wait(atMost: .zero) }
                state.lentCount += count
                return count
            }
            return Loan(of: count, from: self, measure: measure)
        }
    }

    private final class Loan: ParallelWork {
        private let owner: ScanThreads
        private let pool: ThreadPool
        private let measure: @Sendable (() -> Void) -> Void

        init(of count: Int, from owner: ScanThreads, measure: @escaping @Sendable (() -> Void) -> Void) {
            self.owner = owner
            self.measure = measure
            pool = ThreadPool(named: "weir-scan", threadCount: 1 + count)
        }

        deinit {
            for _ in 1..<threadCount { owner.slots.signal() }
            owner.state.withLock { $0.lentCount -= threadCount - 1 }
        }

        var threadCount: Int { pool.threadCount }

        func run(count: Int, _ body: @escaping @Sendable (Int) -> Void) {
            pool.run(count: count) { [measure] index in
                DiskActivity.$isForQuery.withValue(true) { index == 0 ? body(index) : measure { body(index) } }
            }
        }
    }

    /// Runs a scan as soon as there is memory for it.
    /// - Parameters:
    ///   - needsMemory: false for a small request, which neither waits nor is aborted.
    ///   - body: gets a function that says whether to stop.
    /// - Throws: `HistoryError.busy` if there are too many scans, or if this one was aborted; ``AbandonedScan``.
    package func run<Response: Sendable>(
        as queryClass: QueryClass, needsMemory: Bool,
        _ body: @escaping @Sendable (_ isCancelled: @escaping @Sendable () -> Bool) throws -> Response
    ) async throws -> Response {
        // A replay waits for its step anyway, and a thread costs more than a small request.
        if !needsMemory, ReservedExecutor.ofStep != nil { return try body { false } }
        let isForJob = queryClass == .job
        let countMax = isForJob ? ScanThreads.jobCountMax : ScanThreads.countMax
        let admitted = try state.withLock { state in
            guard state.count < countMax, !(needsMemory && state.isSuspended) else { throw HistoryError.busy }
            state.count += 1
            if needsMemory { state.largeCount += 1 }
            return generation.load(ordering: .relaxed)
        }
        defer {
            state.withLock { state in
                state.count -= 1
                if needsMemory { (state.largeCount, state.lastEnd) = (state.largeCount - 1, monotonicNow) }
            }
        }
        let scan = RunningScan<Response>()
        let isCancelled: @Sendable () -> Bool = { [self] in
            scan.shouldStop() || (needsMemory && generation.load(ordering: .relaxed) != admitted)
        }
        let response = try await scan.result(on: disk) {
            startThread(named: "weir-scan") { [self] in
                lowerThreadPriority()
                if needsMemory {
                    guard let slot = takeSlot(isForJob: isForJob, unless: isCancelled) else {
                        return scan.finish(with: .failure(HistoryError.busy))
                    }
                    scan.hold(slot)
                }
                scan.finish(with: DiskActivity.$isForQuery.withValue(true) { Result { try body(isCancelled) } })
            }
        }
        // A scan that was stopped returns a partial result.
        try Task.checkCancellation()
        guard !isCancelled() else { throw HistoryError.busy }
        return response
    }

    /// - Returns: the semaphore to signal after the scan; nil if no slot became free.
    private func takeSlot(isForJob: Bool, unless isCancelled: () -> Bool) -> Datagrams.Semaphore? {
        let usable = isForJob ? [jobSlot, slots] : [slots]
        let deadline = monotonicNow + ScanThreads.waitMax
        while !isCancelled(), monotonicNow < deadline {
            if let free = usable.first(where: { $0.wait(atMost: .zero) }) { return free }
            if usable[0].wait(atMost: .milliseconds(50)) { return usable[0] }
        }
        return nil
    }

    /// Aborts the scans at the memory limit, and refuses new ones until ``resume()``: they could postpone eviction
    /// indefinitely.
    /// - Returns: whether scans may still hold memory that they are about to release.
    package func suspend() -> Bool {
        state.withLock { state in
            generation.add(1, ordering: .relaxed)
            state.isSuspended = true
            return state.largeCount > 0 || state.lastEnd.map { monotonicNow - $0 < ScanThreads.resultLifetime } == true
        }
    }

    var isSuspended: Bool { state.withLock { $0.isSuspended } }

    package func resume() { state.withLock { $0.isSuspended = false } }
}

func lowerThreadPriority() {
    // On Linux this affects only the calling thread.
    let thread = __priority_which_t(PRIO_PROCESS.rawValue)
    setpriority(thread, 0, min(19, getpriority(thread, 0) + 5))
}
