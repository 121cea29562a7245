// Selects the check of an object. A report lists the results that are failing; an incident ends only when the same
// check is healthy, because the absence of a problem proves nothing: the agent, a shard or Weir itself may be away.

internal import AgentRecords
package import Bytes
internal import NetworkTopology

/// The check of one object for one kind of problem, from `since` until the time of a report.
package struct Check: Sendable {
    package enum Object: Sendable {
        case collector
        /// The redundancy of the coordinators.
        case coordinators
        /// The links between Weir's own nodes.
        case clusterLinks
        /// The machines of the shards' replicas.
        case placement
        case device(IPAddress, ifIndex: UInt32?)
        /// - Parameter troubledSince: distinguishes the job from earlier ones with its ID.
        case job(String, troubledSince: Int64)
    }

    let kind: FabricProblem.Kind
    let object: Object
    let since: Int64
    /// The `magnitude` of the problem to rule out. A small one takes more evidence.
    package var magnitude: Magnitude?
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
        case .collector: checkCollector(check)
        case .coordinators: coordinators.result
        case .clusterLinks: clusterLinks.check(at: time)
        case .placement: placement.check(at: time)
        case .job(let id, let start): jobs.check(check, job: id, start: start)
        case .device(let agent, let ifIndex): result(of: check, at: agent, ifIndex)
        }
    }

    private func checkCollector(_ check: Check) -> CheckResult {
        guard case .expectedWorkers(let count) = check.magnitude else { return collector.check(liveness, at: time) }
        return workers.check(expecting: count, at: time)
    }

    private func result(of check: Check, at agent: IPAddress, _ ifIndex: UInt32?) -> CheckResult {
        if let reason = liveness.retirement(of: agent) { return .healthy(since: time, reason: reason) }
        if check.kind.isOfSubAgent { return coverage.check(check, at: agent, in: self) }
        if check.kind == .switchSilent { return checkSilence(of: agent) }
        guard let ifIndex, let end = survey.inventory.endpoint(agent, ifIndex) else { return .unknown }
        let ends: [Endpoint] = [end, survey.peers[end]].compactMap(\.self)
        // The configured far end of a miscabled port is not its far end.
        let cable: [SwitchPort] = (check.kind == .miscabling ? [end] : ends).map(survey.inventory.switchPort)
        if cable.contains(where: { liveness.inventory.isRetired($0.agent, $0.ifIndex) }) {
            return .healthy(since: time, reason: "the link was retired or replaced")
        }
        let port: SwitchPort = SwitchPort(agent, ifIndex)
        // Harmless bursts must not keep the incident of a fault open.
        if let burst = bursts.check(port, at: time).problem, burst.kind == check.kind, burst.severity > .info {
            return .failing(burst)
        }
        switch check.kind {
        case .samplingMismatch: return sampling.check(port, since: check.since, in: self)[0]
        case .hashCollision where survey.hasRDMA: return jobs.checkCollisions(at: port, since: check.since, liveness)
        case .railMismatch where polls(at: end).contains(where: { $0.status == .down }):
            return .healthy(since: time, reason: "the port is down")
        case _ where ends == [end] && isRemoved(end, since: check.since):
            return .healthy(since: time, reason: "the port is no longer reported")
        case _ where check.kind.isOfForwarding: return forwarding.check(check, at: port)
        case .linkDown, .linkFlapping: return checkCable(check, at: ends)
        default: return checkPolls(check, at: ends) { result(of: check, at: end, polledSince: $0) }
        }
    }

    private func result(of check: Check, at end: Endpoint, polledSince start: Int64) -> CheckResult {
        switch check.kind {
        case .silentLoss: silentLoss.check(check, at: end, polledSince: start, in: survey)
        case .railMismatch: survey.rails.check(survey.inventory.switchPort(end), since: start)
        case .miscabling: survey.checkCabling(at: end, since: start)
        case .ecmpImbalance, .lagImbalance: survey.checkBalance(check, at: end, polledSince: start)
        default: PortProblems(self).check(check.kind, at: end, polledSince: start)
        }
    }

    func checkSilence(of agent: IPAddress, linksDown: Int = 0) -> CheckResult {
        guard let record = liveness.inventory.switches[agent], record.isSilent else {
            guard liveness.isReporting(agent, at: time), let heard = liveness.heard(agent) else { return .unknown }
            return .healthy(since: heard.lowerBound)
        }
        let location: NetworkLocation = location(agent: agent, ifIndex: nil)
        let links: String = linksDown > 0 ? ", and its neighbors report \(linksDown) of its links down" : ""
        // Switches that share a name are listed by their addresses.
        let sharedName: String? = location.node == agent.description ? record.hostName : nil
        let name: String = sharedName.map { "\($0) (\(agent))" } ?? location.description
        var problem = FabricProblem(
            .switchSilent, .critical, at: location, start: record.lastSeen,
            "\(name) has stopped sending sFlow\(links)",
            evidence: [
                "pollingSeconds": (Double(record.pollingInterval) / 1e9).rounded(), "linksDown": Double(linksDown),
            ])
        problem.subjects = [Subject.device(agent)]
        return .failing(problem)
    }
}
