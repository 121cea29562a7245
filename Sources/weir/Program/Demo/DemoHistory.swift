// The five weeks before the demo's recent past. A history is recorded in order of time, and the console must not wait
// for weeks, so a second engine records them in the background. Its history then joins the queries as another node,
// like that of an earlier server. It is only in memory, and no detector sees it being recorded.

internal import AgentRecords
internal import Clocks
internal import DataFiles
internal import History
internal import HistoryStorage
internal import Ingest
internal import Logging
internal import Settings
internal import Simulator
internal import Supervision
internal import Synchronization
internal import Worker

final class DemoHistory: Sendable {
    /// A part of the history, which is the finer the more likely somebody zooms into it. Units: seconds.
    private struct Period {
        /// The time from its end to that of the history.
        let age: Int64
        let step: Int64
        let pollingInterval: Int
        let samplingRate: Int
    }

    private static let second: Int64 = 1_000_000_000, hour: Int64 = 3600, day = 24 * hour
    /// Unit: nanoseconds.
    static let length = 35 * day * second
    private static let periods = [
        Period(age: 8 * day, step: 30, pollingInterval: 300, samplingRate: 16_000_000),
        Period(age: 26 * hour, step: 10, pollingInterval: 300, samplingRate: 1_000_000),
        Period(age: 5, step: 5, pollingInterval: 300, samplingRate: 250_000),
        // All ports are polled at the very end, so that no gap remains.
        Period(age: 0, step: 5, pollingInterval: 5, samplingRate: 250_000),
    ]
    private static let bytesMax = 64 << 20

    private let scenario: DemoScenario
    private let live: LocalHistoryNode
    private let logger: Logger
    private let recorded = Mutex<(any HistoryNode)?>(nil)

    /// nil if the scenario has no such history.
    init?(_ scenario: DemoScenario, before live: LocalHistoryNode?, logger: Logger) {
        guard scenario.isComplete, let live else { return nil }
        (self.scenario, self.live, self.logger) = (scenario, live, logger)
    }

    /// Empty until all of it is recorded.
    var nodes: [any HistoryNode] { recorded.withLock { $0.map { [$0] } ?? [] } }

    /// The console recognizes the demo by this job.
    var job: Job {
        var job = Job("demo-history", every: .seconds(60)) { _ in if self.nodes.isEmpty { try await self.record() } }
        job.isIdle = { !self.nodes.isEmpty }
        return job
    }

    private func record() async throws {
        guard let recentStart = live.service.store.seen?.lowerBound else { throw JobError("the demo has no datagrams") }
        // The last datagrams arrive just before the first ones of the recent past.
        let start = recentStart - 1 - Self.length
        let networks = [
            try DemandSimulator.fabric(scenario.fabric, epoch: start),
            scenario.edge(epoch: start, recentStart: recentStart),
        ]
        let memoryMax = min(Self.bytesMax, historyMemory(scenario.settings))
        let service = try HistoryService(
            HistoryService.Configuration(memoryMax: memoryMax, executors: 1), logger: logger)
        service.store.beginOwnershipOfAllShards()
        let pool = ExecutorPool(
            executors: 1, shards: 1, expiry: Expiry(minimum: Self.hour * Self.second, maximum: Self.hour * Self.second),
            catalogue: standardCatalogue(scenario.settings), history: service)
        let wasCompleted = await simulate(networks, start: start, into: pool, service)
        await pool.history?.updateNames()
        service.store.endOwnership([0])
        await onFileThread { () throws(Never) in
            pool.stop()
            service.stop()
        }
        guard wasCompleted else { return }
        let node = live.node(ofEnded: service.store)
        recorded.withLock { $0 = node }
        logger.notice("Simulated five weeks of history")
    }

    /// - Returns: false if the task was cancelled.
    private func simulate(
        _ networks: [DemandSimulator], start: Int64, into pool: ExecutorPool, _ service: HistoryService
    ) async -> Bool {
        var networks = networks
        var filler = BatchFiller(sink: pool, counters: IngestCounters())
        var elapsed: Int64 = 0
        for period in Self.periods {
            for index in networks.indices {
                networks[index].configureAgents(
                    samplingRate: period.samplingRate, pollingIntervalSeconds: period.pollingInterval)
            }
            let periodEnd = Self.length - period.age * Self.second
            while elapsed < periodEnd {
                guard !Task.isCancelled else { return false }
                // One run of the maintenance rolls up little more than an hour.
                let pause = min(periodEnd, elapsed + Self.hour * Self.second)
                while elapsed < pause {
                    elapsed = min(pause, elapsed + period.step * Self.second)
                    for index in networks.indices {
                        networks[index].advance(to: elapsed)
                        filler.add(datagramsOf: networks[index], start: start)
                    }
                }
                filler.flush()
                await pool.drain()
                await onFileThread { () throws(Never) in service.maintain() }
            }
        }
        return true
    }
}
