// A worker of a cluster: executors as in a single process, which receive datagrams from ingest nodes and answer coordinators.
// The leader assigns its shards.

internal import AgentRecords
internal import Clocks
package import ClusterRPC
internal import History
package import HistoryStorage
package import Logging
package import Membership
package import MetricCatalogue
internal import Queries
package import ShardEngine
package import Supervision
internal import Synchronization
internal import Transport
internal import Wire

package final class WorkerNode: Sendable {
    /// The parts that the surrounding program provides.
    package struct Parts: Sendable {
        /// Identifies this process.
        package var incarnation: UInt64
        /// Number of threads that own shards.
        package var executors: Int
        /// Limits for the process: number of agents, and memory in bytes.
        package var agentsMax: Int, memoryMax: Int
        package var catalogue: Catalogue
        package var peers: PeerDialer
        /// Called when the worker has joined; returns nil if no history is recorded.
        /// Follows the leader's.
        package var outbound: OutboundGate = OutboundGate(isOpen: nil)
        package var history: @Sendable () -> HistoryService? = { nil }
        /// Activates a definition document in a pool; throws an error for the leader if that is not possible.
        package var adoptDefinitions: @Sendable (_ document: [UInt8], ExecutorPool, Catalogue) async throws -> Void

        package init(
            incarnation: UInt64, executors: Int, agentsMax: Int, memoryMax: Int, catalogue: Catalogue, peers: PeerDialer,
            adoptDefinitions: @escaping @Sendable (_ document: [UInt8], ExecutorPool, Catalogue) async throws -> Void
        ) {
            self.incarnation = incarnation
            self.executors = executors
            (self.agentsMax, self.memoryMax) = (agentsMax, memoryMax)
            self.catalogue = catalogue
            self.peers = peers
            self.adoptDefinitions = adoptDefinitions
        }
    }

    private let parts: Parts
    private let supervisor: Supervisor
    let logger: Logger
    private let state = Mutex(State())
    private let readiness: Mutex<Readiness>
    private let welcome = ChangeSignal()
    let sources = IngestSources()

    private struct State {
        var deviceNames: DeviceDirectory = [:]
        var terms: ClusterTerms?
        var running: RunningShards?
        var fetch: ShardFetch?
        var definitionsVersion: UInt64 = 0
        var error: String?
        var isDraining = false
        var isReleased = false
        var link: MemberLink?
        var lastLoad = (load: MemberLoad(), at: monotonicNow)
        /// The executors' statistics when they were last asked.
        var books = ShardBooks()
        /// Samples counted by this process.
        var samples: UInt64 = 0
        var loads = ShardLoads()
        /// Loads for the next heartbeat.
        var loadsToTell: [UInt64: UInt64] = [:]
        var isCounting = false
    }

    /// - Parameter supervisor: gets the jobs that run beside the executors, when the worker has joined.
    package init(_ parts: Parts, supervisor: Supervisor, logger: Logger) {
        self.parts = parts
        self.supervisor = supervisor
        self.logger = logger
        readiness = Mutex(Readiness(incarnation: parts.incarnation))
    }

    /// Sets the link for reporting events. Must be called once, before the link runs.
    package func report(over link: MemberLink) { state.withLock { $0.link = link } }

    /// Asks the leader to move this worker's shards to others.
    package func drain() {
        let link = state.withLock { state in
            state.isDraining = true
            return state.link
        }
        link?.beat()
    }

    /// Whether others have taken over everything, so that this worker may end.
    package var isReleased: Bool { state.withLock { $0.isReleased } }

    /// Ends the executors' threads. Blocks until they are done.
    package func stop() { running?.pool.stop() }

    /// nil until the worker has joined.
    var running: RunningShards? { state.withLock { $0.running } }

    /// Waits until the worker has joined; nil if the task is cancelled before.
    func joined() async -> RunningShards? {
        while running == nil, !Task.isCancelled { await welcome.wait(atMost: .seconds(60)) { running != nil } }
        return running
    }
}

// MARK: Orders of the leader

extension WorkerNode: MemberDuties {
    package func follow(_ order: MemberOrder) async {
        switch order {
        case .welcome(let terms):
            begin(terms)
            welcome.notify()
        case .map(let map):
            guard let running else { return }
            for bytes in await running.adopt(map) { state.withLock { $0.link }?.report(bytes) }
            if !map.workers.contains(where: { $0.incarnation == parts.incarnation }) { sources.expectNothing() }
            readiness.withLock { $0.note(map, at: .now) }
            state.withLock { $0.fetch }?.wakeUp()
        case .definitions(let version, let document): await adopt(version, document)
        case .settled(let epoch):
            running?.settle(epoch)
            state.withLock { $0.fetch }?.wakeUp()
        case .deviceNames(let message):
            guard let update = try? message.decode(DeviceDirectoryUpdate.self) else { return }
            let names = state.withLock { state in
                update.apply(to: &state.deviceNames)
                return state.deviceNames
            }
            await running?.pool.setDeviceNames(names)
        case .dataPath(let order):
            sources.follow(order.ingestNodes)
            for bytes in running?.startReporting(order.reportedShards) ?? [] { state.withLock { $0.link }?.report(bytes) }
        case .outbound(let isAllowed): parts.outbound.set(isOpen: isAllowed)
        case .released: state.withLock { $0.isReleased = true }
        case .taken, .heard, .acting, .refused, .tenantPorts, .identity: break
        }
    }

    private func begin(_ terms: ClusterTerms) {
        state.withLock { state in
            if let old = state.terms {
                if (old.expiryMinimum, old.expiryMaximum, old.aliases) != (terms.expiryMinimum, terms.expiryMaximum, terms.aliases) {
                    logger.warning("The coordinator's metric settings changed after this worker joined; restart the worker")
                }
                return
            }
            state.terms = terms
            let catalogue = parts.catalogue.adding(aliases: terms.aliases)
            let history = parts.history()
            history?.store.setShardCount(terms.shardCount)
            sources.attach(history?.store)
            // The coordinators know only the previous number, and none of a directory that another cluster has written.
            for former in history?.store.unreadableShardCounts ?? [] {
                logger.error(
                    "History recorded with another number of shards is unreadable; restore that number with --shards",
                    metadata: ["recorded": "\(former)", "current": "\(terms.shardCount)"])
            }
            let pool = ExecutorPool(
                executors: parts.executors, shards: terms.shardCount,
                expiry: Expiry(minimum: terms.expiryMinimum, maximum: terms.expiryMaximum), catalogue: catalogue,
                room: AgentQuota(agentsMax: parts.agentsMax), events: self, history: history)
            let running = RunningShards(pool: pool, catalogue: catalogue, incarnation: parts.incarnation)
            let fetch = ShardFetch(running, peers: parts.peers, logger: logger) { [self] in self.state.withLock { $0.link }?.beat() }
            state.running = running
            state.fetch = fetch
            let transfers = Job(continuous: "shard-transfers") { _ in await fetch.run() }
            supervisor.start(pool.jobs(memoryMax: parts.memoryMax, logger: logger) + [transfers])
        }
    }

    private func adopt(_ version: UInt64, _ document: [UInt8]) async {
        guard let running else { return }
        do {
            try await parts.adoptDefinitions(document, running.pool, running.catalogue)
            state.withLock { state in
                state.definitionsVersion = version
                state.error = nil
            }
        } catch {
            logger.error("Failed to apply definitions", metadata: ["version": "\(version)", "error": "\(error)"])
            state.withLock { $0.error = "definitions \(version): \(error)" }
        }
    }

    package var ingestNodes: ConnectedIngestNodes { sources.connected }

    /// Includes an ingest node in `ingestNodes` while its stream is served.
    func withIngestNode(_ incarnation: UInt64, name: String, serve: () async throws -> Void) async rethrows {
        func count(_ change: Int) {
            sources.countStreams(change, of: incarnation, name: name)
            state.withLock { $0.link }?.beat()
        }
        count(1)
        defer { count(-1) }
        try await serve()
    }

    package func heartbeat() async -> Heartbeat {
        var heartbeat = Heartbeat()
        let running = self.running
        let waiting = running?.waiting(at: .now)
        if let running { count(running) }
        heartbeat.ingestLinks = sources.reviewLinks()
        state.withLock { state in
            heartbeat.epoch = running?.epoch ?? 0
            heartbeat.definitionsVersion = state.definitionsVersion
            heartbeat.isDraining = state.isDraining
            heartbeat.error = state.error
            heartbeat.load.lostReports = state.link?.reportsLost ?? 0
            guard let running else { return }
            heartbeat.filled = running.filled
            heartbeat.load.dropped = running.refusedCount
            heartbeat.load.refusedMessages = running.malformedCount
            heartbeat.load.olderQuestions = running.olderQuestionCount
            heartbeat.load.queued = waiting?.datagrams ?? 0
            heartbeat.lagMilliseconds = waiting?.lag.milliseconds ?? 0
            heartbeat.load.datagrams = running.datagramCount
            heartbeat.load.samples = state.samples
            (heartbeat.shardLoads, state.loadsToTell) = (state.loadsToTell, [:])
            heartbeat.load.agents = state.books.agentCount
            heartbeat.load.setRates(since: &state.lastLoad, now: monotonicNow)
        }
        return heartbeat
    }

    /// Asks the executors for their statistics, for the next heartbeat. The current heartbeat does not wait for them: their
    /// queue may be long, and a busy worker would be taken for dead.
    private func count(_ running: RunningShards) {
        let isFirst = state.withLock { state in
            defer { state.isCounting = true }
            return !state.isCounting
        }
        guard isFirst else { return }
        Task {
            let books = await running.pool.books()
            let isDue = state.withLock { $0.loads.isDue(at: .now) }
            let samples = isDue ? await running.pool.samplesByShard() : []
            state.withLock { state in
                if isDue { state.loadsToTell = state.loads.rates(samples: samples, answered: running.answered, at: .now) }
                state.books = books
                // If a shard has just arrived, this number may be too low for a moment.
                let brought = min(running.samplesBrought, books.counters.samples)
                state.samples = max(state.samples, books.counters.samples - brought)
                state.isCounting = false
            }
        }
    }
}

// MARK: Reports of the shards

extension WorkerNode: EventSink {
    package func accept(_ outbox: Outbox, of shard: Int) {
        guard let running, let bytes = running.keepOrTake(outbox, of: shard) else { return }
        state.withLock { $0.link }?.report(bytes)
    }
}

// MARK: Shutdown

extension WorkerNode {
    /// The result of the readiness probe.
    package func checkReadiness() -> Bool {
        if readiness.withLock({ $0.endOverdueWait(at: .now) }) {
            logger.warning("Reporting readiness although shard handovers have not finished; check `handovers` in /cluster/json")
        }
        return readiness.withLock { $0.isReady }
    }

    /// Asks the leader to move the shards to others, and waits until that is done and all events are reported, or `limit` has passed.
    /// It does not wait if nobody can take them.
    package func drain(atMost limit: Duration) async {
        // A worker that never joined has no shards to move.
        guard let running, let link = state.withLock({ $0.link }) else { return }
        drain()
        let deadline = ContinuousClock.now + limit
        await link.waitForLeader(atMost: limit) { isReleased }
        if !isReleased { warnOfRemainingShards(running, link.isRejected ? "skipped: no coordinator accepts this worker" : "timed out") }
        if isReleased { await running.pool.closeLogs(running.answered) }
        await link.waitUntilReported(atMost: deadline - .now)
    }

    private func warnOfRemainingShards(_ running: RunningShards, _ outcome: String) {
        let (shards, lastCopies): (Int, Int) = running.remainingShardCounts
        guard shards > 0 else { return }
        logger.warning(
            "Shard handover \(outcome); the live state of shards without another copy is lost",
            metadata: ["shards": "\(shards)", "withoutAnotherCopy": "\(lastCopies)"])
    }
}
