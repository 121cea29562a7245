// Maintains the counting rules of the network model. The leader infers those of the whole network once per epoch, and
// stores them when they change. Those of the last minutes, of a part of the network, and of times without stored rules
// are inferred when a query needs them, and shared between queries.

internal import AgentCoverage
internal import Bytes
internal import Clocks
internal import CountingAnalysis
package import CountingScans
internal import Definitions
internal import FabricHealth
internal import History
internal import JSON
package import Logging
internal import NetworkModel
internal import NetworkTopology
package import PacketCounting
package import QueryDistribution
package import QueryScope
package import RecordStorage
internal import ShardEngine
package import Supervision

package actor CountingMonitor: PersistentService {
    private struct Request: Equatable {
        let scope: CountingScope
        let window: Range<Int64>
        let topologyVersion: UInt64
        let identities: IdentityHistory
        let usesDatedLinks: Bool

        var includesPresent: Bool { window.upperBound == .max }
    }

    private struct UnsampledSearch {
        let agents: AgentSelector
        let absence: SamplingAbsence
        let result: UnsampledTraffic
        let expiry = ContinuousClock.now + CountingMonitor.searchLifetime
    }

    /// Work for a request uses that of the request instead.
    let jobQueries: QueryCoordinator
    let fabric: FabricMonitor
    private let store: RecordStore
    private let logger: Logger
    private let isReplay: @Sendable () -> Bool
    package var persistence: Persistence
    private var timeline = CountingTimeline()
    private var stored: [CountingPeriod] = []
    /// The starts of the stored periods that are wrong if the network has LAGs, until the inventory shows that.
    private var lagUnawareStarts: Set<Int64> = []
    /// The recent epochs whose evidence was read, and the topology that applied.
    private var examined: [Range<Int64>] = []
    private var topologyVersion: UInt64?
    private let inferences: ResultCache<Request, InferredRules> = ResultCache(countMax: 32)
    private var searches: [UnsampledSearch] = []
    /// The time for which the job has last prepared the rules.
    private var prepared: Int64?
    /// Past windows that the job skips. One with a gap cannot be reused, and would be inferred with every run.
    private var unreusableWindows: [Range<Int64>] = []
    /// One at a time, which bounds the memory. nil stands for an update of the timeline.
    private let computations = SharedComputation<Request?>()
    /// Live queries must not wait for those of the past.
    private let presentComputations = SharedComputation<Request?>()

    private static let period = Duration.seconds(30)
    private static let searchesMax = 32
    /// The number of ports above which an inference takes about a second.
    private static let largeFabric = 10_000
    /// A replay whose time stands still for so long has ended.
    private static let replayPauseMax = Duration.seconds(2)
    /// The longest range with which a console page opens: one day. Unit: nanoseconds.
    private static let preparedLength: Int64 = 86_400_000_000_000
    private static let presentReuse: Reuse = Reuse(factor: 20, atMost: .seconds(60), costMin: .milliseconds(25))
    private static let pastReuse: Reuse = Reuse(factor: 1_000, atMost: .seconds(3_600), costMin: .milliseconds(25))
    private static let searchLifetime: Duration = .seconds(60)

    package init(
        queries: QueryCoordinator, fabric: FabricMonitor, records: RecordBackend, leader: LeaderStatus, logger: Logger,
        isReplay: @escaping @Sendable () -> Bool
    ) {
        jobQueries = queries
        self.fabric = fabric
        self.logger = logger
        self.isReplay = isReplay
        store = RecordStore("counting", in: records, logger: logger)
        persistence = Persistence(of: "the counting rules", leader: leader)
    }

    private var dataTime: Int64 { max(0, jobQueries.now.nanoseconds) }

    /// Queries enter a new epoch when its rules are ready, unless the job is late.
    private var now: Int64 { recentlyPrepared ?? dataTime }

    private var recentlyPrepared: Int64? {
        prepared.flatMap { (0..<CountingTimeline.epoch / 2).contains(dataTime - $0) ? $0 : nil }
    }

    // MARK: Queries

    /// The rules for an interval.
    /// - Parameter mayBeStale: whether the client accepts rules that lag behind the present.
    /// - Throws: `HistoryError`.
    package func schedule(
        for scope: CountingScope, in interval: Range<Int64>, mayBeStale: Bool = false, _ queries: QueryCoordinator
    ) async throws -> CountingSchedule {
        let now = now
        if scope == .network { try await updateTimeline(at: now, queries) }
        let identities = await queries.history.identities()
        let known = scope == .network ? timeline : CountingTimeline()
        var schedule = CountingSchedule()
        schedule.periods = known.periods.filter { $0.interval.overlaps(interval) }.map {
            $0.withCurrentAddresses(identities)
        }
        let windows =
            scope == .network
            ? CountingTimeline.windows(at: now).reversed().map { CountingWindow(times: $0, evidence: $0) }
            : CountingWindow.ofPart(during: interval, at: now)
        for window in windows where !known.covers(window.times.clamped(to: interval)) {
            if mayBeStale, let rules = await provisionalRules(for: window.times, known, queries) {
                schedule.windows.append(CountingPeriod(window.times, rules))
                continue
            }
            let inferred = try await rules(scope, window.evidence, queries)
            schedule.windows += window.applicable(inferred.periods).filter { $0.interval.overlaps(interval) }
        }
        return schedule
    }

    /// Inferring the present all the time would cost a large fabric a twentieth of a core. So its first visitor gets
    /// the rules of the previous epoch while those of the present are inferred.
    private func provisionalRules(for window: Range<Int64>, _ known: CountingTimeline, _ queries: QueryCoordinator)
        async -> CountingRules?
    {
        guard window.upperBound == .max, await isLargeFabric else { return nil }
        guard let previous = known.periods.last, previous.interval.upperBound == window.lowerBound else { return nil }
        let request = await request(.network, window, queries)
        guard inferences[request]?.isUsable() != true else { return nil }
        Task { try? await refresh(request, queries) }
        return previous.withCurrentAddresses(await queries.history.identities()).rules
    }

    private var isLargeFabric: Bool { get async { await fabric.report.survey.portCount > Self.largeFabric } }

    /// nil if all ports of the selected switches have sampled.
    /// - Throws: `HistoryError`.
    package func unsampledTraffic(among agents: AgentSelector, in interval: Range<Int64>, _ queries: QueryCoordinator)
        async throws
        -> UnsampledTraffic?
    {
        await fabric.waitForInventory()
        let stored = await fabric.report.liveness.inventory
        func isSelected(_ agent: IPAddress) -> Bool { agents.selects(agent, in: stored) }
        let absence = stored.samplingAbsence(overlapping: interval, isSelected: isSelected)
        guard !absence.isEmpty else { return nil }
        searches.removeAll { $0.expiry < .now }
        if let known = searches.first(where: { $0.agents == agents && $0.absence == absence }) { return known.result }
        // What a port leads to rarely changes, so the last minutes also serve for the past.
        let uplinks =
            absence.hasPorts
            ? try await rules(CountingScope(agents: agents), presentWindow, queries).uplinks : UplinkEvidence()
        let survey = await fabric.surveyed().survey
        let result = UnsampledTraffic(absence, in: survey.graph, uplinks: uplinks, isSelected: isSelected)
        if survey.portCount > DeviceReader.pageSize, searches.count < Self.searchesMax {
            searches.append(UnsampledSearch(agents: agents, absence: absence, result: result))
        }
        return result
    }

    private var presentWindow: Range<Int64> { CountingTimeline.windows(at: now)[0] }

    /// Of the last five to ten minutes.
    package func roles(in scope: CountingScope = .network, _ queries: QueryCoordinator) async throws -> RoleSurvey {
        guard let roles = try await rules(scope, presentWindow, queries).roles else {
            throw HistoryError.invalidResponse
        }
        return roles
    }

    // MARK: Inference

    private func rules(_ scope: CountingScope, _ window: Range<Int64>, _ queries: QueryCoordinator) async throws
        -> InferredRules
    {
        try await inference(scope, window, queries).value
    }

    private func inference(
        _ scope: CountingScope, _ window: Range<Int64>, _ queries: QueryCoordinator, isForJob: Bool = false
    ) async throws -> ResultCache<Request, InferredRules>.Entry {
        let request: Request = await request(scope, window, queries)
        if let known = inferences[request], known.isFresh || (known.isUsable() && !isForJob) {
            let isPrepared: Bool = scope == .network && request.includesPresent && recentlyPrepared != nil
            let isLeftToJob: Bool = isPrepared && known.isUsable(for: Self.period)
            if !known.isFresh, !isLeftToJob { Task { try? await refresh(request, queries) } }
            return known
        }
        try await refresh(request, queries)
        guard let inference = inferences[request] else { throw HistoryError.busy }
        return inference
    }

    private func request(_ scope: CountingScope, _ window: Range<Int64>, _ queries: QueryCoordinator) async -> Request {
        let moves = await queries.history.identities().filter { $0.hasMoved && $0.affects(window) }
        return Request(
            scope: scope, window: window, topologyVersion: queries.definitions().topology.version, identities: moves,
            usesDatedLinks: scope.agents.dependsOnLinks && queries.context.facts != nil)
    }

    private func refresh(_ request: Request, _ queries: QueryCoordinator) async throws {
        let isLive = CountingWindow.isLive(evidence: request.window, at: now)
        let queue = isLive ? presentComputations : computations
        let reuse: Reuse = request.includesPresent || isReplay() ? Self.presentReuse : Self.pastReuse
        try await queue.run(request) { [inferences] in
            try await inferences.result(for: request) {
                let (collected, rules) = try await self.inferRules(request.scope, request.window, queries)
                return (rules, collected.isFinal ? reuse : .never)
            }
        }
    }

    @concurrent
    private nonisolated func inferRules(
        _ scope: CountingScope, _ window: Range<Int64>, previous: CountingRules? = nil, _ queries: QueryCoordinator
    ) async throws -> (CollectedEvidence, InferredRules) {
        // Gaps here are not those of the request that happened to start the inference.
        let history: HistoryCoordinator = queries.reporting(to: nil).history
        let collected = try await history.countingEvidence(of: scope.agents, source: scope.source, in: window)
        let known = collected.count > 0 ? await knownPorts(in: scope, during: window) : KnownPorts()
        let isPresent = window.upperBound == .max
        var options = InferenceOptions()
        options.previousRules = previous
        options.needsRoles = isPresent
        if isPresent { options.unsampledPorts = await unsampledPorts(since: collected.start) }
        return (collected, try await history.inferRules(of: window, collected, known, options))
    }

    // MARK: The timeline

    package nonisolated var job: Job {
        var job = Job("counting-rules", every: Self.period, .leaderOnly) { clock in
            try await self.load()
            do {
                if await self.mayPrepare(on: clock), !self.fabric.yieldsToIngest, await self.fabric.hasPolled {
                    try await self.prepare()
                }
            } catch is HistoryError {
                // The history is disabled or busy. Queries report that.
            }
            if await self.persistence.isFailing { await self.writeBehind() }
            try await self.reportStoreFailure(on: clock)
        }
        job.onStandby = { await self.endOutdatedTerm() }
        return job
    }

    /// The time of a fast replay runs ahead of its workers until it stands still, and then only a large fabric gains
    /// from prepared rules.
    private func mayPrepare(on clock: JobClock) async -> Bool {
        guard isReplay() else { return true }
        guard await isLargeFabric else { return false }
        let before = dataTime
        await clock.sleep(Self.replayPauseMax)
        return dataTime == before
    }

    private func prepare() async throws {
        let now = dataTime
        try await updateTimeline(at: now, jobQueries)
        // In a huge fabric an inference takes seconds, for which no page should wait.
        guard await fabric.report.isComplete, await fabric.report.survey.portCount > FabricMonitor.hugeFabric else {
            return
        }
        let windows = CountingTimeline.windows(at: now)
        _ = try await inference(.network, windows[0], jobQueries, isForJob: true)
        let recent = max(0, now - Self.preparedLength)..<now
        let past = windows.dropFirst().filter { !timeline.covers($0.clamped(to: recent)) }
        unreusableWindows.removeAll { !past.contains($0) }
        for window in past where !unreusableWindows.contains(window) {
            guard let inference = try? await inference(.network, window, jobQueries, isForJob: true) else { continue }
            if !inference.isUsable() { unreusableWindows.append(window) }
        }
        prepared = now
    }

    private func unexaminedEpochs(at now: Int64) -> [Range<Int64>] {
        CountingTimeline.recentEpochs(at: now).filter { !timeline.covers($0) && !examined.contains($0) }
    }

    private func updateTimeline(at now: Int64, _ queries: QueryCoordinator) async throws {
        // A coordinator that does not lead, or cannot reach its store, infers all that it needs.
        if !persistence.isLoaded, !persistence.isFailing {
            await JobClock.machine.wait(for: Task { _ = try? await load() }, atMost: .seconds(1))
        }
        if !lagUnawareStarts.isEmpty { discardLAGUnawareRules(given: await fabric.surveyed().liveness.inventory) }
        let version = queries.definitions().topology.version
        guard version != topologyVersion || !unexaminedEpochs(at: now).isEmpty else { return }
        try await computations.run(nil) { try await self.addEpochs(topologyVersion: version, at: now, queries) }
    }

    /// Their times are then inferred from the history.
    private func discardLAGUnawareRules(given inventory: StoredInventory) {
        guard !inventory.switches.isEmpty else { return }
        let starts = exchange(&lagUnawareStarts, with: [])
        guard !starts.isEmpty, inventory.hasLAGCounters else { return }
        logger.notice("Discarded the counting rules of an earlier release, which mishandled LAGs; inferring them again")
        timeline = CountingTimeline(stored: timeline.periods.filter { !starts.contains($0.interval.lowerBound) })
        writeBehind()
    }

    private func addEpochs(topologyVersion version: UInt64, at now: Int64, _ queries: QueryCoordinator) async throws {
        let recent = CountingTimeline.recentEpochs(at: now)
        // Whoever corrects the topology expects to see the effect on the last minutes.
        if version != topologyVersion ?? version, let start = recent.first?.lowerBound {
            timeline.forget(from: start)
            examined = []
        }
        topologyVersion = version
        defer { if timeline.periods != stored { writeBehind() } }
        for epoch in unexaminedEpochs(at: now) {
            let identities = await queries.history.identities()
            let previous = timeline.periods.last { $0.interval.upperBound == epoch.lowerBound }
            let periods = try await lastingPeriods(
                of: epoch, previous: previous?.withCurrentAddresses(identities).rules, queries)
            // The evidence may have the addresses from before or after a move that was recognized meanwhile.
            guard await queries.history.identities().filter(\.hasMoved) == identities.filter(\.hasMoved) else { return }
            for period in periods {
                timeline.add(period.withAddressesOfItsEnd(identities))
                if !timeline.covers(period.interval) {
                    logger.notice("The counting rules are too large to store; queries infer them from the history")
                }
            }
            examined = examined.suffix(recent.count) + [epoch]
        }
    }

    /// With the previous rules if they still fit. Empty if better evidence may become available.
    @concurrent
    private nonisolated func lastingPeriods(
        of epoch: Range<Int64>, previous: CountingRules?, _ queries: QueryCoordinator
    ) async throws -> [CountingPeriod] {
        let (collected, rules) = try await inferRules(.network, epoch, previous: previous, queries)
        return collected.isFinal ? rules.periods : []
    }

    // MARK: Storage

    package func readStored() async throws -> () -> Void {
        var periods: [CountingPeriod] = []
        var unaware: Set<Int64> = []
        for (id, value) in try await store.load() {
            guard let period = CountingPeriod(record: value) else {
                logger.error(
                    "Skipped damaged counting rules; they are inferred from the history", metadata: ["id": "\(id)"])
                continue
            }
            periods.append(period)
            if !CountingPeriod.isLAGAware(record: value) { unaware.insert(period.interval.lowerBound) }
        }
        return { [self] in
            stored = periods
            lagUnawareStarts = unaware
            timeline = CountingTimeline(stored: periods)
            examined = []
            topologyVersion = nil
        }
    }

    package func writeChanges() async throws {
        func byStart(_ periods: [CountingPeriod]) -> [Int64: CountingPeriod] {
            Dictionary(periods.map { ($0.interval.lowerBound, $0) }) { $1 }
        }
        let old = byStart(stored)
        let new = byStart(timeline.periods)
        let changed = Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }.ordered()
        stored = timeline.periods
        await store.apply(changed.map { ("\($0)", new[$0]?.record) })
        try await store.flush()
    }

    package func unloadStorage() async { await store.unload() }
}

extension ResultCache.Entry {
    /// Expired rules serve queries for another lifetime, while the next ones are inferred.
    fileprivate func isUsable(for duration: Duration = .zero) -> Bool { timeLeft + lifetime > duration }
}
