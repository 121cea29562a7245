// Thresholds with `aggMode`, and those on fabric-wide flows. No shard knows their value, so coordinators poll it.
// Followers do so too, without generating events: they can serve `/triggered` without a leader, and after a failover
// they know which events the former leader has generated.

internal import Bytes
internal import Clocks
internal import Definitions
package import EventLogs
internal import FlowLanguage
internal import History
package import Queries
internal import QueryDistribution
internal import QueryScope
package import RecordStorage
package import ShardEngine
package import Supervision
internal import Synchronization

package actor FabricThresholds {
    /// The triggered states of one threshold. A change of either definition resets them.
    private struct ThresholdState {
        let threshold: ThresholdDefinition
        let flow: FlowDefinition?
        /// When all shards were last read, or else when the threshold was defined; 0 if that was before this process
        /// started. Unit: nanoseconds since the Unix epoch.
        var lastChecked: Int64
        /// Whether the latest aggregate was computed from all shards.
        var isMeasured = false
        /// The values that were above the level in the latest evaluation, by flow key.
        var confirmedValues: [String?: Double] = [:]
        /// By flow key; the only key is nil without `byFlow`.
        var states: [String?: State] = [:]
        /// The latest re-arming, or else the first reading that could have re-armed it.
        var rearming: Rearming?

        var isAggregate: Bool { threshold.isAggregate(on: flow) }
        var mayLackStates: Bool { !isMeasured && (threshold.byFlow || states.isEmpty) }
    }

    private struct State {
        /// The event, until it is in the log.
        var pending: ThresholdEvent?
        /// The earliest time at which the value can have crossed the level. Unit: nanoseconds since the Unix epoch.
        let earliestCrossing: Int64
        /// Since when the value is at or below the level. Unit: nanoseconds since the Unix epoch.
        var belowSince: Int64?
    }

    private let events: EventLog
    private let leader: LeaderStatus
    private let logEvents: @Sendable ([ThresholdEvent]) async -> Void
    package nonisolated let traffic: TrafficService
    private var watches: [String: ThresholdState] = [:]
    /// The definitions that `watches` were derived from.
    private var followed = (DefinitionSet.empty.flows, DefinitionSet.empty.thresholds)
    /// The version of the definitions, if they have no fabric-wide threshold.
    private let idleVersion = Mutex<UInt64?>(nil)
    /// Whether the stored definitions have been loaded, so that any further threshold is a new one.
    private var hasDefinitions = false
    /// Where the events of this coordinator's latest leader term begin in the log.
    private var ownEvents: (term: Int, firstID: Int64)?
    /// The cluster's store; nil in a single server.
    private let records: RecordBackend?
    /// What that store has, once it was read in a leader term.
    private var stored: StoredRearmings?

    private static let aggregatesPause = Duration.seconds(2)
    /// Per threshold. Beyond it, flows that are below the level re-arm before their timeout.
    private static let statesMax = 100_000
    /// How much earlier the leader may have seen the same crossing. Unit: nanoseconds.
    private static let leaderAdvanceMax: Int64 = 2_000_000_000

    package init(
        traffic: TrafficService, events: EventLog, leader: LeaderStatus, records: RecordBackend? = nil,
        logEvents: @escaping @Sendable ([ThresholdEvent]) async -> Void
    ) {
        self.traffic = traffic
        self.events = events
        self.leader = leader
        self.records = records
        self.logEvents = logEvents
    }

    package nonisolated var job: Job {
        var job = Job("fabric-thresholds", every: .milliseconds(200), .followsData) {
            await self.evaluate(at: Instant(nanoseconds: $0.dataTime()))
        }
        job.isIdle = { [self] in idleVersion.withLock { $0 } == traffic.definitions().version }
        return job
    }

    /// These take a query each, which may scan the history, so they have a slower job of their own.
    package nonisolated var aggregatesJob: Job {
        var job = Job("aggregate-thresholds", every: Self.aggregatesPause, .followsData) {
            try await self.evaluateAggregates(on: $0)
        }
        // Many thresholds take at most a quarter of the time.
        job.pause = { max(Self.aggregatesPause, ($0.lastDuration ?? .zero) * 3) }
        return job
    }

    /// A separate job, because a slow store must not delay the thresholds.
    package nonisolated var rearmingJob: Job? {
        guard let records else { return nil }
        return Job("threshold-rearming", every: Self.aggregatesPause, .leaderOnly) { _ in
            try await self.storeRearmings(in: records)
        }
    }

    private func storeRearmings(in records: RecordBackend) async throws {
        guard !watches.isEmpty, let term = await leader.term() else { return }
        if stored?.term != term {
            stored = StoredRearmings(try await records.read(StoredRearmings.key) ?? [], term: term)
        }
        guard let record = stored?.dueRecord(watches.mapValues(\.rearming), at: .now) else { return }
        try await records.write(StoredRearmings.key, record)
        stored?.noteWritten(record, at: .now)
    }

    /// The thresholds with `aggMode` whose value is known. Nothing shows that the others have recovered.
    package var measured: Set<String> { Set(watches.filter(\.value.isMeasured).keys) }

    /// The values that are known to exceed each threshold, by flow key. A lower bound is enough for that.
    package var confirmedValues: [String: [String?: Double]] { watches.mapValues(\.confirmedValues) }

    /// The thresholds with `aggMode` that may be exceeded where they are not triggered.
    package var unknown: [String] {
        let set = traffic.definitions()
        let aggregates = set.thresholds.filter { set.isAggregate($0.value) }.map(\.key)
        return aggregates.filter { name in watches[name]?.mayLackStates ?? true }
    }

    private func evaluateAggregates(on clock: JobClock) async throws {
        follow(traffic.definitions(), at: clock.dataTime())

        var failure: JobError?
        let aggregates = watches.filter(\.value.isAggregate)
        for (name, watch) in aggregates.ordered(by: { $0.key < $1.key }) {
            let instant = Instant(nanoseconds: clock.dataTime())
            let completeness = Completeness()
            var reading: ThresholdReading?
            do {
                reading = try await traffic.reader(as: .job, completeness: completeness).aggregates(
                    of: watch.threshold, at: instant)
            } catch {
                let cause = (error as? QueryError)?.message ?? "\(error)"
                failure = JobError("cannot evaluate the threshold \(name): \(cause)")
            }
            guard watches[name]?.threshold == watch.threshold, watches[name]?.flow == watch.flow else { continue }
            let isComplete = completeness.hasAllState
            watches[name]?.isMeasured = isComplete && reading?.canRearm(watch.threshold) == true
            watches[name]?.confirmedValues = [:]
            guard let reading, isComplete || (watch.threshold.aggregation ?? .edge).growsWithSources else { continue }
            update(name, reading, isComplete: isComplete, at: instant.nanoseconds)
        }
        await report()
        if let failure { throw failure }
    }

    private func evaluate(at instant: Instant) async {
        let set = traffic.definitions()
        follow(set, at: instant.nanoseconds)
        idleVersion.withLock { [isIdle = watches.isEmpty] in $0 = isIdle ? set.version : nil }
        guard !watches.isEmpty else { return }
        let ofFlows = watches.filter { !$0.value.isAggregate }.mapValues(\.threshold)
        for (flow, watching) in Dictionary(grouping: ofFlows, by: \.value.metric) {
            let query = ActiveFlowsQuery(
                agents: .all, flow: flow,
                maxFlows: watching.contains { $0.value.byFlow } ? ActiveFlowsQuery.maxFlowsMax : 1,
                minValue: watching.map(\.value.value).min() ?? 0)
            let completeness = Completeness()
            let reader: TrafficReader = traffic.reader(as: .job, completeness: completeness)
            let found = try? await reader.queries.activeFlows(query, at: instant)
            guard let found = found.map(ThresholdReading.init) else { continue }
            for (name, threshold) in watching where watches[name]?.threshold == threshold {
                update(name, found, isComplete: completeness.hasAllState, at: instant.nanoseconds)
            }
        }
        await report()
    }

    /// The states that are triggered, as `TriggeredQuery` finds them in shards.
    package func triggered(_ query: TriggeredQuery, onlyExceeded: Bool = false) -> [TriggeredSource] {
        guard query.agents.mayInclude(Place.fabric.agent) else { return [] }
        guard query.agents != .core else { return [] }
        let set = traffic.definitions()
        return watches.filter { query.thresholds.isEmpty || query.thresholds.contains($0.key) }
            .filter { set.thresholds[$0.key] == $0.value.threshold }
            .flatMap { name, watch in
                watch.states.filter { !onlyExceeded || $0.value.belowSince == nil }.keys
                    .map {
                        TriggeredSource(threshold: name, metric: watch.threshold.metric, place: .fabric, flowKey: $0)
                    }
            }
    }

    private func follow(_ set: DefinitionSet, at now: Int64) {
        let definedAt = hasDefinitions ? now : 0
        hasDefinitions = set.version > 0
        defer { followed = (set.flows, set.thresholds) }
        guard followed != (set.flows, set.thresholds) else { return }
        let before = watches
        watches = [:]
        for (name, threshold) in set.thresholds {
            let flow = set.flows[threshold.metric]
            if threshold.isTestedInShards(on: flow) { continue }
            let known = before[name].flatMap { $0.threshold == threshold && $0.flow == flow ? $0 : nil }
            watches[name] = known ?? ThresholdState(threshold: threshold, flow: flow, lastChecked: definedAt)
        }
    }

    /// - Parameter isComplete: a partial sum is a lower bound, so it can trigger a threshold but not re-arm it.
    private func update(_ name: String, _ reading: ThresholdReading, isComplete: Bool, at now: Int64) {
        guard var watch = watches.removeValue(forKey: name) else { return }
        defer { watches[name] = watch }
        let threshold = watch.threshold
        let timeout = Int64((threshold.timeout ?? 0) * 1e9)
        var above: [String?: Double] = [:]
        for value in reading.values.prefix(threshold.byFlow ? .max : 1) where value.number > threshold.value {
            let key = threshold.byFlow ? value.flowKey : nil
            above[key] = value.number
            let event = ThresholdEvent(
                time: now, threshold: name, metric: threshold.metric, level: threshold.value, value: value.number,
                agent: Place.fabric.agent,
                source: Place.fabric.source, flowKey: value.flowKey, values: value.others)
            let new = State(pending: event, earliestCrossing: min(watch.lastChecked, now))
            watch.states[key, default: new].belowSince = nil
        }
        if isComplete { watch.lastChecked = now }
        watch.confirmedValues = above
        let isFull = watch.states.count > FabricThresholds.statesMax
        guard isComplete && reading.canRearm(threshold) || isFull else { return }
        let formerCount: Int = watch.states.count
        for (key, state) in watch.states where above[key] == nil {
            let since = state.belowSince ?? now
            watch.states[key]?.belowSince = since
            if isFull || now - since >= timeout { watch.states[key] = nil }
        }
        guard watch.rearming == nil || watch.states.count < formerCount else { return }
        guard watch.states.count <= Rearming.triggeredMax else { return }
        watch.rearming = Rearming(time: now, triggered: Set(watch.states.keys.map { $0 ?? "" }))
    }

    /// The leader logs the pending events; a follower waits until it finds them in its copy of the log.
    ///
    /// Another leader's event counts as the same crossing, unless this coordinator has seen the value below the level
    /// since then, or a leader has recorded that the threshold re-armed.
    private func report() async {
        guard watches.values.contains(where: { $0.states.values.contains { $0.pending != nil } }) else { return }
        let term = await leader.term()
        let isLeader = term != nil
        if ownEvents?.term != term { ownEvents = term.map { ($0, events.events.nextID) } }
        let firstOwnID = ownEvents?.firstID ?? .max
        let ofOtherLeaders = events.events.kept.filter { $0.id < firstOwnID && $0.record.agent == Place.fabric.agent }
        let logged = Dictionary(grouping: ofOtherLeaders.map(\.record), by: \.threshold)
        var due: [ThresholdEvent] = []
        for (name, watch) in watches {
            let times = (logged[name] ?? [])
                .filter { $0.metric == watch.threshold.metric && $0.level == watch.threshold.value }
                .reduce(into: [String?: Int64]()) { $0[watch.threshold.byFlow ? $1.flowKey : nil] = $1.time }
            for (key, state) in watch.states {
                guard let event = state.pending else { continue }
                var isLogged = times[key].map { $0 >= state.earliestCrossing - Self.leaderAdvanceMax } ?? false
                if isLogged, isLeader, records != nil, let time = times[key] {
                    guard let stored, stored.term == term else { continue }
                    isLogged = stored.inherited[name]?.follows(eventAt: time, key: key) != true
                }
                if !isLogged, isLeader { due.append(event) }
                if isLogged || isLeader { watches[name]?.states[key]?.pending = nil }
            }
        }
        await logEvents(due.ordered { ($0.threshold, $0.flowKey ?? "") < ($1.threshold, $1.flowKey ?? "") })
    }
}

extension Completeness {
    /// A shard that has lost its state responds, but its agents have no rates yet.
    fileprivate var hasAllState: Bool {
        missingIngestNodes == 0 && share.map { $0.isComplete && $0.warming == 0 } ?? true
    }
}
