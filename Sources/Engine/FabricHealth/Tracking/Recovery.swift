// Repeats the check of a problem that is no longer reported. Its absence proves nothing: the agent, a shard or Weir
// itself may be away. This file only selects the check; the limits are beside those that found the problem.

package import Bytes
internal import NetworkTopology
internal import ShardEngine

/// The check of one object for one kind of problem, from `since` until the time of a report.
package struct Check: Sendable {
    package enum Object: Sendable {
        case collector
        case device(IPAddress, ifIndex: UInt32?)
        /// - Parameter troubledSince: distinguishes the job from earlier ones with its ID.
        case job(String, troubledSince: Int64)
    }

    let kind: FabricProblem.Kind
    let object: Object
    let since: Int64
    /// The `magnitude` of the problem to rule out. A small one takes more evidence.
    package var magnitude: Double?
    /// Whether that problem is only that the link is shut down.
    package var isShutdown: Bool = false

    package init(_ kind: FabricProblem.Kind, of object: Object, since: Int64) {
        self.kind = kind
        self.object = object
        self.since = since
    }
}

extension FabricReport {
    package func result(of check: Check) -> CheckResult {
        switch check.object {
        case .collector: check.magnitude.map(workers.check) ?? collector.check(liveness, at: time)
        case .job(let id, let start): jobs.check(check, job: id, start: start)
        case .device(let agent, let ifIndex): result(of: check, at: agent, ifIndex)
        }
    }

    private func result(of check: Check, at agent: IPAddress, _ ifIndex: UInt32?) -> CheckResult {
        if let reason = liveness.retirement(of: agent) { return .healthy(since: time, reason: reason) }
        if check.kind.isOfSubAgent { return coverage.check(check, at: agent, now: time) }
        if check.kind == .switchSilent {
            guard !liveness.isSilent(agent), liveness.isReporting(agent, at: time) else { return .unknown }
            return liveness.heard(agent).map { .healthy(since: $0.lowerBound) } ?? .unknown
        }
        guard let ifIndex, let end = survey.inventory.endpoint(agent, ifIndex) else { return .unknown }
        let ends: [Endpoint] = [end, survey.peers[end]].compactMap(\.self)
        // The configured far end of a miscabled port is not its far end.
        let cable: [SwitchPort] = (check.kind == .miscabling ? [end] : ends).map(survey.inventory.switchPort)
        if cable.contains(where: { liveness.inventory.isRetired($0.agent, $0.ifIndex) }) {
            return .healthy(since: time, reason: "the link was retired or replaced")
        }
        switch check.kind {
        case .samplingMismatch: return sampling.check(agent, ifIndex, since: check.since, at: time)
        case .hashCollision where survey.hasRDMA: return jobs.checkCollisions(at: agent, since: check.since, liveness)
        case .railMismatch where polls(at: end).contains(where: { $0.status == .down }):
            return .healthy(since: time, reason: "the port is down")
        case _ where ends == [end] && isRemoved(end, since: check.since):
            return .healthy(since: time, reason: "the port is no longer reported")
        case .linkDown, .linkFlapping: return checkStability(check, at: ends)
        default: return checkPolls(check, at: ends) { result(of: check, at: end, polledSince: $0) }
        }
    }

    private func result(of check: Check, at end: Endpoint, polledSince start: Int64) -> CheckResult {
        let isHealthy: Bool
        switch check.kind {
        case .silentLoss: return silentLoss.check(check, at: end, polledSince: start, in: survey)
        case .railMismatch: isHealthy = survey.rails.correct.contains(end)
        case .miscabling: isHealthy = survey.isCabledAsConfigured(end)
        case .ecmpImbalance, .lagImbalance: isHealthy = survey.isBalanced(check, at: end)
        default: isHealthy = !hasFault(check.kind, at: end)
        }
        return isHealthy ? .healthy(since: start) : .unknown
    }
}
