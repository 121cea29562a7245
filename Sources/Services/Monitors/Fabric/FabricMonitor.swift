// Polls the shards for fabric health, on a single server or the leading coordinator, and stores the inventory for its
// successor.
//
// Each poll has the faulty ports and a revision of each agent. The ports of agents that have changed are read at once.
// Comparing the counters of all ports is a survey, which a large fabric spreads over many polls.

internal import AgentCoverage
package import Bytes
internal import Clocks
internal import Definitions
package import FabricHealth
internal import History
package import Logging
package import NetworkModel
internal import NetworkTopology
package import QueryDistribution
package import QueryScope
package import RecordStorage
internal import SamplingScans
internal import ShardEngine
package import Supervision
internal import Synchronization

package actor FabricMonitor: PersistentService {
    struct Evaluation: Equatable {
        let surveys: Bool
        /// nil for the time at which the evaluation begins.
        var instant: Instant?
        /// Whether it is the job's rather than a request's.
        var isPeriodic = false
    }

    let queries: QueryCoordinator
    private let reportedNeighbors: @Sendable () async -> [PolledDevice]
    private let collector: @Sendable () -> CollectorStatus
    private let storage: InventoryStorage
    private let identities: KnownIdentities
    private var recordedPasts: [IPAddress: SwitchPast] = [:]
    private let catchingUp = Atomic(false)
    private let overloaded = Atomic(false)
    private var overload = OverloadPause()
    private let isDurable: Bool
    /// The agents that export the two directions of PFC frames reversed.
    package nonisolated let pfcReversed: PrefixSet
    private let evaluations = SharedComputation<Evaluation>()
    var tracker: FabricTracker
    /// The shards that contributed to the last evaluation.
    private(set) var share: Completeness.Share?
    /// The number of ingest nodes whose datagrams it may lack.
    private var missingIngestNodes = 0
    private var secondsSinceSurvey = Int.max / 2
    var schedule = ReadSchedule()
    /// Whether agents take turns instead of being surveyed together.
    var takesTurns = false
    /// When the last evaluation for a request ended.
    private var lastRequested: Duration?
    /// That of the job's latest run; nil unless this process leads.
    private(set) var clock: JobClock?
    /// When the last poll began, on both scales, and when it ended.
    private var lastPoll: (now: Int64, elapsed: Duration, end: Duration)?
    package var persistence: Persistence
    /// Whether the next write includes the collector's record, however recent the last one is.
    private var isCollectorRecordDue = false
    var samplingRotation = SamplingRotation()
    var rateCorrections = RateCorrectionLog()
    let mismatchStarts = Mutex<[IPAddress: Int64]>([:])

    static let intervalSeconds = 2
    /// Up to this number of ports, requests get a new survey.
    static let smallFabric = 2_000
    /// Requests that follow each other more closely share an evaluation, in a small and in a large fabric.
    private static let requestSpacing = (small: Duration.milliseconds(50), large: Duration.seconds(intervalSeconds))
    /// Beyond this number of ports, their packet counts are never read together, and requests use the last poll.
    static let hugeFabric = 100_000
    /// While links are being discovered, most records would otherwise be rewritten after each poll.
    private static let recordsPerWrite = (usual: 300, catchingUp: 30)
    /// Unit: nanoseconds.
    static let second: Int64 = 1_000_000_000
    /// A longer delay is a pause of the process, and a larger difference between the clocks is a step.
    private static let delayMax = Duration.seconds(5)

    /// - Parameters:
    ///   - collector: the ingest nodes and their counters.
    ///   - reportedNeighbors: LLDP neighbors from outside sFlow. It is called for each survey, and must not wait for
    ///     the network.
    package init(
        queries: QueryCoordinator, identities: KnownIdentities, records: RecordBackend, leader: LeaderStatus,
        collector: @escaping @Sendable () -> CollectorStatus, logger: Logger,
        pfcReversed: [AddressPrefix] = [], gradesLinksByImpact: Bool = false,
        reportedNeighbors: @escaping @Sendable () async -> [PolledDevice] = { [] }
    ) {
        self.queries = queries
        self.collector = collector
        self.pfcReversed = PrefixSet(pfcReversed)
        tracker = FabricTracker(gradesLinksByImpact: gradesLinksByImpact)
        storage = InventoryStorage(in: records, logger: logger)
        self.identities = identities
        persistence = Persistence(of: "the inventory", leader: leader)
        isDurable = records.isDurable
        self.reportedNeighbors = reportedNeighbors
    }

    /// The last evaluation.
    package var report: FabricReport { tracker.report }

    /// Other jobs wait for this, so that their catching up does not delay a new leader's first checks.
    var hasPolled: Bool { report.time > 0 }

    /// Whether polls follow each other without a pause. Less urgent jobs then leave the CPU to them.
    nonisolated var isCatchingUp: Bool { catchingUp.load(ordering: .relaxed) }

    /// Whether the kernel is dropping datagrams. Jobs that only analyze the history then leave the CPU to ingest.
    nonisolated var yieldsToIngest: Bool { overloaded.load(ordering: .relaxed) }

    /// One second per thousand ports.
    var surveySeconds: Int { min(max(report.survey.portCount / 1_000, FabricMonitor.intervalSeconds), 300) }

    package nonisolated var job: Job {
        var job = Job("fabric-health", every: .seconds(FabricMonitor.intervalSeconds), [.leaderOnly, .followsData]) {
            try await self.refresh(on: $0)
        }
        job.pause = { _ in self.isCatchingUp ? .zero : .seconds(FabricMonitor.intervalSeconds) }
        job.onStandby = {
            await self.reset()
            await self.storage.prefetch.advance()
        }
        job.onStop = { try? await self.storeNow() }
        return job
    }

    private func refresh(on clock: JobClock) async throws {
        self.clock = clock
        var hasBacklog = false
        defer { catchingUp.store(hasBacklog, ordering: .relaxed) }
        // Without the inventory, the links of a dead switch would look like unknown ones that have failed.
        try await waitForLoad(on: clock)
        let instant = Instant(nanoseconds: clock.dataTime())
        secondsSinceSurvey += FabricMonitor.intervalSeconds
        let surveys = !takesTurns && secondsSinceSurvey >= surveySeconds || isSurveyOutdated(at: instant)
        if surveys { secondsSinceSurvey = 0 }
        try await evaluate(Evaluation(surveys: surveys, instant: clock.isStepped ? instant : nil, isPeriodic: true))
        hasBacklog = schedule.isCatchingUp && report.survey.isComplete && takesTurns && !clock.isStepped
        writeBehind()
        try await reportStoreFailure(on: clock)
    }

    private func reset() {
        guard clock != nil || persistence.term != nil else { return }
        endTerm()
        identities.publish(nil)
        mismatchStarts.withLock { $0 = [:] }
        rateCorrections = RateCorrectionLog()
        publishRateCorrections()
        clock = nil
        lastPoll = nil
        lastRequested = nil
        tracker = FabricTracker(gradesLinksByImpact: report.gradesLinksByImpact)
        schedule = ReadSchedule()
        overloaded.store(false, ordering: .relaxed)
        catchingUp.store(false, ordering: .relaxed)
        takesTurns = false
        secondsSinceSurvey = .max / 2
    }

    /// The report for a request.
    /// - Parameters:
    ///   - completeness: receives that of the report.
    ///   - needsSurvey: whether the last survey is too old in any case.
    package func current(reportingTo completeness: Completeness?, needsSurvey: Bool = false) async -> FabricReport {
        let clock = clock ?? .machine
        if persistence.isAwaitingLoad(on: clock) {
            await waitForInventory()
            guard persistence.isLoaded else {
                completeness?.note(answered: 0, of: max(1, share?.all ?? 1), warming: 0)
                return report
            }
        }
        let instant = queries.now
        let isSmall = report.survey.portCount <= FabricMonitor.smallFabric
        let isOutdated = needsSurvey || isSurveyOutdated(at: instant)
        let spacing = isSmall ? FabricMonitor.requestSpacing.small : FabricMonitor.requestSpacing.large
        let age = abs(instant.nanoseconds - report.time)
        let followsRequest = !clock.isStepped && lastRequested.map { clock.elapsed() - $0 < spacing } ?? false
        // A storm of problems takes longer to evaluate than a request should wait.
        let isStorm = !isSmall && report.isComplete && report.problems.count >= 1_000
        let isRecent = age < spacing.nanoseconds + FabricMonitor.second
        let isPolled = self.clock != nil && report.survey.portCount > FabricMonitor.hugeFabric
        if isOutdated || !isPolled && (!isRecent || !(followsRequest || isStorm)) {
            // After a failure the report says that it is partial.
            try? await evaluate(Evaluation(surveys: isSmall || isOutdated))
            lastRequested = clock.elapsed()
        }
        if let share {
            completeness?.note(share)
            completeness?.note(missingIngestNodes: missingIngestNodes)
        }
        return report
    }

    /// Lets a request that arrives right after the start wait a moment for the stored inventory.
    func waitForInventory() async {
        let clock = clock ?? .machine
        // A replay has no time before its first datagram, and stored switches would look silent since 1970.
        guard persistence.isAwaitingLoad(on: clock), queries.now.nanoseconds > 0 else { return }
        await clock.wait(for: Task { _ = try? await load() }, atMost: .seconds(1))
    }

    private func evaluate(_ evaluation: Evaluation) async throws {
        try await evaluations.run(evaluation) {
            try await self.poll(at: evaluation.instant ?? self.queries.now, evaluation)
        }
    }

    private func poll(at instant: Instant, _ evaluation: Evaluation) async throws {
        let begin = clock?.elapsed()
        let now = clock?.now()
        let completeness = Completeness()
        let topology = queries.definitions().topology
        var found: (reading: FabricReading, shardCount: Int)?
        var failure: (any Error)?
        do {
            found = try await gather(at: instant, evaluation, queries.reporting(to: completeness))
        } catch {
            failure = error
        }
        // A cancelled query lacks shards that are well, and must not be recorded as a gap in the data.
        try Task.checkCancellation()
        share = completeness.share
        share?.answered = found?.shardCount ?? 0
        missingIngestNodes = completeness.missingIngestNodes
        var reading = found?.reading ?? FabricReading(agents: [])
        let devices = reading.agents
        let isComplete = share.map { $0.isComplete && $0.all > 0 } ?? false
        reading.assignedNames = queries.definitions().assignedNames
        let hasChanges = isComplete && report.survey.isComplete && (!reading.devices.isEmpty || hasOutdatedNames)
        if evaluation.surveys || hasChanges || takesTurns && found != nil {
            reading.reported = await reportedNeighbors()
            reading.isComplete = isComplete
            let applied = evaluation.surveys ? topology : report.survey.topology
            tracker.apply(reading, topology: applied, at: instant.nanoseconds)
        }
        var status = collector()
        status.isComplete = isComplete
        status.isWarming = share?.warming ?? 0 > 0
        status.hasInventory = persistence.isLoaded
        if let clock, !clock.isStepped, let begin, let now {
            noteInterruptions(in: &status, now: now, begin: begin, end: clock.elapsed())
            overloaded.store(overload.update(status, at: clock.elapsed()), ordering: .relaxed)
        }
        tracker.update(devices, status, at: instant.nanoseconds)
        publishIdentities()
        if let failure { throw failure }
    }

    private func noteInterruptions(in status: inout CollectorStatus, now: Int64, begin: Duration, end: Duration) {
        defer { lastPoll = (now, begin, end) }
        guard let last = lastPoll else { return }
        // Only a large fabric or a missing shard explains a long poll.
        let isQuick = status.isComplete && report.survey.portCount <= FabricMonitor.smallFabric
        let gap = (isQuick ? end : begin) - last.end
        if gap > .seconds(FabricMonitor.intervalSeconds) + FabricMonitor.delayMax { status.pause = gap.nanoseconds }
        status.hasClockJumped =
            abs(now - last.now - (begin - last.elapsed).nanoseconds) > FabricMonitor.delayMax.nanoseconds
    }

    package func note(_ findings: JobFindings) { tracker.note(findings) }

    // MARK: Drops

    package nonisolated var dropReasonsJob: Job {
        Job("drop-reasons", every: .seconds(4), [.leaderOnly, .followsData]) { _ in try await self.readDropReasons() }
    }

    private func readDropReasons() async throws {
        var failures = CheckFailures()
        let completeness = Completeness()
        let drops = ReportedDrops(history: queries.reporting(to: completeness).history, report: report)
        let explained = await failures.attempt("access lists") { try await drops.explainedPorts() }
        let isComplete = explained != nil && completeness.share?.isComplete != false
        let examined = isComplete ? drops.report.portsWithSustainedInputDiscards : nil
        let latest = await failures.attempt("recent drops") { try await drops.latestDrops() }
        tracker.note(filtering: explained?.filtering ?? [], examined: examined, latestDrops: latest ?? [:])
        if let explained { tracker.note(routingDrops: explained.routing) }
        try failures.report()
    }

    // MARK: Coverage

    package nonisolated var coverageJob: Job {
        Job("coverage-check", every: .seconds(10), [.leaderOnly, .followsData]) { _ in try await self.checkCoverage() }
    }

    private func checkCoverage() async throws {
        // The traffic of a switch with a new address is not missing. Each run repeats this, since a worker may have
        // been unreachable or have restarted.
        await queries.history.retire(vacated: report.vacatedAddresses)
        do {
            let statuses = try await queries.history.subAgentStatuses()
            tracker.note(statuses)
        } catch HistoryError.disabled {
            // Coverage is recorded with the history.
        } catch {
            try Task.checkCancellation()
            throw JobError("failed to read the coverage: \(error)")
        }
    }

    /// Accepts that a sub-agent is silent or sends no samples, until it does again.
    package func retire(subAgent: UInt32, of agent: IPAddress) async throws {
        await queries.history.retire(agent, subAgent: subAgent)
        try await checkCoverage()
        try? await evaluate(Evaluation(surveys: false))
    }

    // MARK: The inventory

    /// - Parameter pasts: the former addresses and ifIndexes in the dated facts, which outlast the inventory.
    func follow(recorded pasts: [IPAddress: String]) {
        recordedPasts = pasts.mapValues(SwitchPast.init(fact:))
        publishIdentities()
    }

    private func publishIdentities() {
        identities.publish(persistence.isLoaded ? report.liveness.inventory.identities(adding: recordedPasts) : nil)
    }

    /// Forgets a switch and its links until it reports again.
    /// - Returns: false if it is not in the inventory.
    package func retire(switch agent: IPAddress) async throws -> Bool {
        guard try await retire({ $0.retire(switch: agent) }) else { return false }
        await queries.history.retire(agent, subAgent: nil)
        return true
    }

    /// Forgets a link, and ignores its ports until they come up.
    /// - Returns: false if there is no such link.
    package func retire(link name: String) async throws -> Bool { try await retire { $0.retire(link: name) } }

    /// Ignores those of these ports that are down and have no link, until they come up.
    package func retire(edgePorts ports: [(agent: IPAddress, ifIndex: UInt32)]) async throws {
        // The last survey may be older than the incident.
        try? await evaluate(Evaluation(surveys: true))
        _ = try await retire { $0.retire(edgePorts: ports) }
    }

    /// Accepts that the cluster has fewer workers, or a single coordinator, now.
    package func retireLostNodes(areCoordinators: Bool) async {
        if areCoordinators { tracker.retireLostCoordinators() } else { tracker.retireLostWorkers() }
        try? await evaluate(Evaluation(surveys: false))
    }

    private func retire(_ change: (inout FabricTracker) -> Bool) async throws -> Bool {
        guard persistence.isLoaded else { throw JobError("the inventory is not loaded yet") }
        guard change(&tracker) else { return false }
        try? await evaluate(Evaluation(surveys: true))
        try await storeNow()
        return true
    }

    private func storeNow() async throws {
        guard persistence.isLoaded, isDurable else { return }
        isCollectorRecordDue = true
        try await flush(limitedBy: clock ?? .machine)
    }

    package func readStored() async throws -> () -> Void {
        let stored = try await storage.load()
        let corrections = try await storage.loadRateCorrections()
        return { [self] in
            rateCorrections = RateCorrectionLog(records: corrections)
            publishRateCorrections()
            tracker.restore(stored.switches, collector: stored.collector, at: queries.now.nanoseconds)
            secondsSinceSurvey = .max / 2
        }
    }

    package func loadProgress() async -> Int { await storage.pagesRead }

    package func writeChanges() async throws {
        let elapsed = isCollectorRecordDue ? nil : clock?.elapsed()
        let limit = isCatchingUp ? Self.recordsPerWrite.catchingUp : Self.recordsPerWrite.usual
        let changes = tracker.takeInventoryChanges(limit: isCollectorRecordDue ? .max : limit)
        isCollectorRecordDue = false
        let corrections = rateCorrections.takeChanges()
        guard isDurable else { return }
        await storage.stage(rateCorrections: corrections)
        try await storage.write(changes, collector: tracker.collectorRecord, at: elapsed)
    }

    package func unloadStorage() async { await storage.unload() }
}
