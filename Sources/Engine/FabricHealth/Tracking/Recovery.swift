// Decides whether a problem that is no longer reported is over. Its absence proves nothing: the agent, a shard or Weir
// itself may be away. Each kind has its own evidence.

package import Bytes
internal import NetworkTopology
internal import ShardEngine

package enum CheckState: Equatable, Sendable {
    case failing, unknown
    /// - Parameter reason: why it has ended, unless it has recovered.
    case ok(since: Int64, reason: String? = nil)
}

extension FabricReport {
    /// A flapping link must be stable for this long.
    private static let stableTime = 300 * second

    /// - Parameters:
    ///   - value: the problem's `magnitude`.
    ///   - lastFailing: when the problem was last reported. Only later polls count.
    ///   - isShutdown: whether the problem was only that the link is shut down.
    package func state(
        of kind: FabricProblem.Kind, agent: IPAddress?, ifIndex: UInt32?, value: Double?, lastFailing: Int64,
        isShutdown: Bool
    )
        -> CheckState
    {
        if kind == .collectorDown {
            if let value { return workers.state(expecting: value) }
            guard let since = listeningSince, time - since >= CollectorHealth.hold, collector.problem == nil,
                liveness.newestArrival >= since || liveness.expectedIntervals.isEmpty
            else { return .unknown }
            return .ok(since: since)
        }
        guard let agent else { return .unknown }
        if let reason = liveness.retirement(of: agent) { return .ok(since: time, reason: reason) }
        if kind.isOfSubAgent { return coverage.state(of: kind, at: agent, subAgent: value, now: time) }
        if kind == .switchSilent {
            guard !liveness.isSilent(agent), liveness.isReporting(agent, at: time), let heard = liveness.heard(agent)
            else {
                return .unknown
            }
            return .ok(since: heard.lowerBound)
        }
        guard let ifIndex, let end = survey.inventory.endpoint(agent, ifIndex) else { return .unknown }
        let ends = [end] + (survey.peers[end].map { [$0] } ?? [])
        // The configured far end of a miscabled port is not its far end.
        if ends.prefix(kind == .miscabling ? 1 : 2).contains(where: {
            liveness.inventory.isRetired(survey.inventory.devices[$0.device].agent, $0.ifIndex)
        }) {
            return .ok(since: time, reason: "the link was retired or replaced")
        }
        if kind == .samplingMismatch { return sampling.state(of: agent, ifIndex, lastFailing: lastFailing, at: time) }
        if kind == .hashCollision, survey.hasRDMA { return stateOfCollision(at: agent, lastFailing: lastFailing) }
        let polls = survey.inventory.physicalPorts(end).compactMap(survey.inventory.counters)
        if kind == .railMismatch, polls.contains(where: { $0.status == .down }) {
            return .ok(since: time, reason: "the port is down")
        }
        // A virtual port has been deleted, or a breakout changed.
        if ends.count == 1, polls.allSatisfy({ $0.polled <= lastFailing }), wouldHavePolled(agent, since: lastFailing),
            let heard = liveness.heard(agent),
            heard.upperBound - max(heard.lowerBound, lastFailing) > 2 * FabricReport.stableTime
        {
            return .ok(since: time, reason: "the port is no longer reported")
        }
        if kind == .linkDown || kind == .linkFlapping {
            return linkState(at: ends, wasFlapping: kind == .linkFlapping, wasShutDown: isShutdown, lastFailing)
        }
        guard let polled = polls.map(\.polled).max(), polled > lastFailing else { return .unknown }
        if ends.contains(where: { survey.inventory.counters($0)?.status == .disabled }) {
            return .ok(since: polled, reason: "the port was shut down")
        }
        let interval = liveness.pollingInterval(agent)
        let up = polls.filter { $0.status == .up }
        // Time in which the agent did not report proves nothing.
        let observedSince = max(lastFailing, liveness.heard(agent)?.lowerBound ?? time)
        // Two polls with rates, and a long wait if the agent does not count octets.
        let hasRates = up.allSatisfy {
            !$0.outputRate.isNaN && !$0.previousOutputRate.isNaN && $0.polled - $0.statusSince > interval / 2 * 3
        }
        guard !up.isEmpty,
            hasRates
                || interval > 0 && up.allSatisfy({ $0.polled - max($0.statusSince, observedSince) > 10 * interval }),
            showsRecovery(from: kind, at: end, value: value)
        else { return .unknown }
        // A checkpoint leaves a job's links idle for some polls, and an idle link has no errors.
        if survey.hasRDMA, [.errors, .discards, .pfcPause].contains(kind), polled - observedSince < 60 * second {
            return .unknown
        }
        // Cached counters make a saturated port seem less so at some polls.
        let isNearlySaturated = up.contains {
            max($0.outputRate + $0.previousOutputRate, 2 * $0.inputRate) > 2 * 0.75 * $0.speed
        }
        if kind == .saturation, isNearlySaturated, polled - observedSince < 10 * interval { return .unknown }
        if kind == .silentLoss, value != nil, let lastLoss = survey.lastLoss(towards: end) {
            return .ok(since: lastLoss)
        }
        return .ok(since: polled - 2 * interval)
    }

    private func linkState(at ends: [Endpoint], wasFlapping: Bool, wasShutDown: Bool, _ lastFailing: Int64)
        -> CheckState
    {
        let agents = ends.map { survey.inventory.devices[$0.device].agent }
        let polls = zip(ends, agents).map { end, agent in (agent: agent, poll: port(end)?.counters ?? PortPoll.unknown)
        }
        let current = polls.filter { $0.poll.status != .unknown && liveness.isReporting($0.agent, at: time) }.map(
            \.poll)
        if !wasShutDown, let shut = current.first(where: { $0.status == .disabled }) {
            return .ok(since: shut.statusSince, reason: "the port was shut down")
        }
        if current.contains(where: { $0.status != .up }) { return .failing }
        if ends.contains(where: survey.inventory.isBlockedByLACP) { return .failing }
        // A link that flaps is up at some polls.
        let peer = survey.link(at: ends[0])?.peer.map { survey.inventory.devices[$0.device].agent }
        let interval = max(liveness.pollingInterval(agents[0]), peer.map(liveness.pollingInterval) ?? 0)
        // Four more polls, so that a slow flap continues the incident of its first outage.
        let hold = wasFlapping ? FabricReport.stableTime : interval / 2 * 7
        let isUp = polls.allSatisfy { agent, poll in
            if poll.status == .unknown { return wouldHavePolled(agent, since: lastFailing) }
            // It may have been down while its agent was not heard.
            let watched = max(poll.statusSince, liveness.heard(agent)?.lowerBound ?? .max)
            return poll.status == .up && poll.polled > lastFailing && poll.polled - watched > hold
        }
        // Which member of a LAG is at the other end is unknown, so only as many may have changed lately there as here.
        func unstableMembers(of lag: Endpoint?) -> Int {
            (lag.map(survey.inventory.physicalPorts) ?? []).compactMap { port($0)?.counters }.count {
                $0.hasChanged && $0.polled - $0.statusSince <= interval / 2 * 3
            }
        }
        let farLAG = ends.count == 1 ? survey.link(at: ends[0])?.peer : nil
        let isFarStable = unstableMembers(of: farLAG) <= unstableMembers(of: farLAG.flatMap { survey.peers[$0] })
        guard isUp, isFarStable, hold > 0, let since = current.map(\.statusSince).max() else { return .unknown }
        // A LAG member that LACP had blocked was up all the time.
        let hasChangedSince = wasFlapping || since > lastFailing - hold
        return .ok(since: hasChangedSince ? since : lastFailing)
    }

    /// Whether the check that found a problem could have found it again.
    private func showsRecovery(from kind: FabricProblem.Kind, at end: Endpoint, value: Double?) -> Bool {
        let inventory = survey.inventory
        switch kind {
        case .silentLoss where value == nil:
            let isLosing = survey.lossWindows[end]?.first.map { $0.lost > $0.detectable } ?? false
            let isSentTo = survey.peers[end].flatMap(inventory.counters)?.outputRate != 0
            let isDead = survey.peers[end] != nil && isSentTo && inventory.counters(end)?.inputRate == 0
            let isCutOff = cutOff.contains(inventory.devices[end.device].agent)
            return !isLosing && !isDead && !isCutOff && blackHoles.isForwarding(end, in: survey)
        case .silentLoss:
            return (survey.lossWindows[end] ?? []).showsRecovery(from: (value ?? 0) / 100)
        case .railMismatch: return survey.rails.correct.contains(end)
        case .miscabling:
            let names = survey.confirmedLink(at: end)?.ends.map(inventory.configuredLinkNames)
            return survey.topology.links.isEmpty || names.map { $0[0].contains(where: $0[1].contains) } ?? false
        case .ecmpImbalance, .lagImbalance:
            let location = inventory.location(end)
            if let group = survey.groups(of: end.device).first(where: {
                $0.members.count > 1 && $0.members.contains { $0.location == location }
                    && $0.isLAG == (kind == .lagImbalance)
            }) {
                return group.hasRecovered(from: (value ?? 0) / 100)
            }
            // Its group may be gone for good, or only until another member reports again.
            return inventory.physicalPorts(end).compactMap(inventory.counters).allSatisfy {
                !($0.outputRate >= 0.45 * $0.speed)
            }
        default:
            // The fault may be hidden, because the other end reports it or the agent is not heard.
            let peer = kind == .pfcPause || kind == .saturation ? survey.link(at: end)?.peer : nil
            let ports = [end] + (peer.map(inventory.physicalPorts) ?? [])
            return !ports.contains { port in
                let faults = inventory[port]?.faults?.active.filter { $0.kind.problemKind == kind } ?? []
                return faults.contains { harmlessReason(of: $0, at: port) == nil }
            }
        }
    }
}
