// Detects Weir's own outages. An outage is one problem, whatever the number of switches that it hides, and `Liveness`
// must not count it as their silence.
//
// Each poll passes through `update`:
//
//     1. Record what is over already: a suspension (`Suspension`), or the gap before this leader (`Handover`).
//     2. Follow the ingest nodes (`IngestNodes`), and compare the status with the previous one (`CollectorPoll`).
//     3. Interrupt `Liveness` if datagrams may have been lost.
//     4. Decide whether Weir is healthy.
//     5. Note each `OutageCause` that applies. `OutageLog` joins them into outages.

internal import AgentCoverage
internal import Bytes
internal import JSON

struct CollectorHealth: Sendable {
    private enum State {
        /// Before the first poll.
        case starting
        /// Datagrams are being lost, or some shards do not respond.
        case impaired
        /// All datagrams are received, and all shards respond.
        case healthy(since: Int64)
    }

    /// Restarts and failovers take less time than this, and should not page anybody.
    static let delay: Int64 = 15 * second
    /// How long Weir must be healthy before an outage is over. Interruptions that are closer are one outage.
    static let hold: Int64 = 10 * second

    private var state: State = .starting
    private var previous: CollectorStatus = CollectorStatus()
    /// The latest poll that interrupted `Liveness` for a cause within Weir. The first poll always does.
    private var lastInterruption: Int64 = 0
    private var suspension: Suspension = .settled
    private var handover: Handover = .settled
    private var ingestNodes: IngestNodes = IngestNodes()
    private var outages: OutageLog = OutageLog()

    /// Since when all datagrams are received and all shards respond; nil during an outage.
    var healthySince: Int64? {
        guard case .healthy(let since) = state else { return nil }
        return since
    }

    /// The latest few outages that were over before they could be reported.
    var pastOutages: [FabricProblem.Past] { outages.past }

    func check(_ liveness: Liveness, at now: Int64) -> CheckResult {
        if let problem = outages.problem { return .failing(problem) }
        guard case .healthy(let since) = state, now - since >= Self.hold else { return .unknown }
        // Only a datagram proves that Weir receives, unless no switch is expected to send one.
        let hasReceived: Bool = liveness.newestArrival >= since
        return hasReceived || liveness.expectedIntervals.isEmpty ? .healthy(since: since) : .unknown
    }

    /// Whether a shard has lost its state since the last update.
    func hasLostShard(_ status: CollectorStatus) -> Bool { status.hasLostShard(since: previous) }

    // MARK: Storing

    /// The names of the ingest nodes that the next leader should expect.
    var record: JSONValue { .array(ingestNodes.expectedNames.map(JSONValue.string)) }

    /// - Parameters:
    ///   - record: an earlier `record`.
    ///   - lastListening: the last time at which the previous process or leader is known to have been healthy.
    mutating func restore(ingestNodes record: JSONValue?, lastListening: Int64?, at now: Int64) {
        ingestNodes.expect((record?.elements ?? []).compactMap(\.text), at: now)
        handover = Handover(lastListening: lastListening)
    }

    // MARK: Polling

    /// - Parameter oldestArrival: the first datagram that any shard remembers; nil if the shards have no agents.
    mutating func update(_ status: CollectorStatus, _ liveness: inout Liveness, oldestArrival: Int64?, at now: Int64) {
        suspension.update(pause: status.pause, &outages, at: now)
        // A missing shard may be the one that has outlived the previous leader.
        if status.isComplete { handover.settle(oldestArrival: oldestArrival, liveness, &outages, at: now) }

        ingestNodes.update(status.ingestNodes, liveness, at: now)
        let poll = CollectorPoll(status, after: previous, isFirst: isStarting, ingestNodes)
        interrupt(&liveness, after: poll, at: now)

        if poll.hasDrops { suspension.attributeDrops(&outages, at: now) }
        let isFabricSilent: Bool = checkFabricSilence(&liveness, at: now)
        let isImpaired: Bool = poll.isLosingDatagrams || isFabricSilent || !status.isComplete
        let hasGap: Bool = poll.hasLostShard || liveness.listeningSince == now
        state = nextState(isImpaired: isImpaired, hasGap: hasGap, at: now)

        if expectsDatagrams(poll, liveness) { noteCauses(in: poll, liveness, at: now) }
        outages.closeIfOver(at: now)
        previous = status
    }

    private var isStarting: Bool {
        if case .starting = state { true } else { false }
    }

    /// Keeps `Liveness` from counting time in which Weir may have missed a switch's datagrams.
    private mutating func interrupt(_ liveness: inout Liveness, after poll: CollectorPoll, at now: Int64) {
        liveness.partialOutageSince = partialOutageStart(after: poll, previous: liveness.partialOutageSince, at: now)
        guard poll.isLosingDatagrams || poll.isDiscontinuous else { return }
        lastInterruption = now
        liveness.interrupt(at: now)
    }

    /// Since when the same ingest nodes are missing while the others receive everything; nil unless some are missing
    /// and some receive.
    private func partialOutageStart(after poll: CollectorPoll, previous: Int64?, at now: Int64) -> Int64? {
        guard ingestNodes.isAnyReceiving, let latestLoss = ingestNodes.latestLoss else { return nil }
        let isAnyAgentAffected: Bool = poll.isDiscontinuous || poll.mayMissAnyAgent
        if isAnyAgentAffected { return now }
        guard let previous else { return max(latestLoss, now) }
        return max(latestLoss, previous)
    }

    /// Notes an outage if no switch is heard although all of Weir's processes run: the path to Weir is a likelier cause
    /// than the failure of all switches.
    /// - Returns: whether that is the case.
    private mutating func checkFabricSilence(_ liveness: inout Liveness, at now: Int64) -> Bool {
        let since: Int64 = max(liveness.newestArrival, lastInterruption)
        // No switch has a lower limit, so the intervals need not be sorted at each poll.
        guard now - since > silenceLimit(0) else { return false }
        let intervals: [Int64] = liveness.expectedIntervals
        guard intervals.count >= Liveness.quorum else { return false }
        let isQuorumOverdue: Bool = now - since > silenceLimit(intervals[Liveness.quorum - 1])
        guard isQuorumOverdue else { return false }
        liveness.interrupt(at: now)
        outages.note(.noDatagrams(switchCount: intervals.count), since: since, at: now)
        return true
    }

    /// - Parameter hasGap: whether data was lost since the previous poll, even if all is well again.
    private func nextState(isImpaired: Bool, hasGap: Bool, at now: Int64) -> State {
        if isImpaired { return .impaired }
        guard case .healthy(let since) = state, !hasGap else { return .healthy(since: now) }
        // The clock may have been set back.
        return .healthy(since: min(since, now))
    }

    /// False for a new installation, which has nothing to miss.
    private func expectsDatagrams(_ poll: CollectorPoll, _ liveness: Liveness) -> Bool {
        !liveness.contacts.isEmpty || ingestNodes.isAnyMissing || !poll.lossyLinks.isEmpty || outages.isOpen
    }

    /// An outage shows the cause that was noted last. Unresponsive shards come last, because a missing worker also
    /// holds up the ingest nodes.
    private mutating func noteCauses(in poll: CollectorPoll, _ liveness: Liveness, at now: Int64) {
        if poll.hasLostShard { outages.note(.lostShardState, at: now) }
        // The drops of a suspended process are no overload.
        if poll.isOverloaded, poll.status.pause == 0 { outages.note(.overload, at: now) }
        if poll.isOfCluster { ingestNodes.noteOutage(in: &outages, liveness, previous: previous, at: now) }
        if !poll.lossyLinks.isEmpty { outages.note(.lossyLinks(poll.lossyLinks), at: now) }
        if !poll.status.isComplete { outages.note(.unresponsiveShards, at: now) }
    }
}
