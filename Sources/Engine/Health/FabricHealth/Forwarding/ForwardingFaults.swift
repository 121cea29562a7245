// Loops, storms and black holes, in which every link stays up: their problems, their effects and their recovery.

internal import AgentRecords
internal import Alerts
internal import Bytes

package struct ForwardingFaults: Sendable {
    package var floods = Floods()
    package var routingLoops = RoutingLoops()
    package var blackHoles = BlackHoles()
    private var standby = StandbyPorts()

    /// Incidents store their subjects, and a large loop has hundreds of ports.
    private static let portsMax: Int = 64

    private var investigations: [Investigation] {
        [floods.investigation, routingLoops.investigation, blackHoles.investigation]
    }

    mutating func note(_ devices: [DeviceState], in report: FabricReport) {
        let now: Int64 = report.time
        for index in devices.indices {
            guard let signs = devices[index].signs, !report.survey.isServer(devices[index].agent) else { continue }
            floods.investigation.suspects.note(signs.floods, of: devices[index].agent, at: now)
            routingLoops.investigation.suspects.note(signs.circulation, of: devices[index].agent, at: now)
            blackHoles.investigation.suspects.note(signs.discards, of: devices[index].agent, at: now)
        }
        blackHoles.noteStoppedLinks(in: report)
        standby.update(in: report, floods: floods.investigation.suspects, unneeded: blackHoles.unneeded)
    }

    // MARK: Recovery

    /// Has the next scans look at the site of an open incident, whatever the signs are.
    package mutating func recheck(_ kind: FabricProblem.Kind, at site: FaultSite, start: Int64, now: Int64) {
        switch kind {
        case .bridgingLoop, .broadcastStorm: floods.investigation.recheck(site, start: start, at: now)
        case .routingLoop: routingLoops.investigation.recheck(site, start: start, at: now)
        case .blackHole: blackHoles.investigation.recheck(site, start: start, at: now)
        default: break
        }
    }

    func check(_ check: Check, at port: SwitchPort) -> CheckResult {
        let site = FaultSite(port, vlan: check.magnitude?.vlan)
        return switch check.kind {
        case .routingLoop: routingLoops.investigation.check(site, since: check.since)
        case .blackHole: blackHoles.investigation.check(site, since: check.since)
        default: floods.investigation.check(site, since: check.since)
        }
    }

    // MARK: Problems

    /// Its own problems, and the others with their causes.
    func adding(to others: [FabricProblem], in report: FabricReport) -> [FabricProblem] {
        let faults: [ForwardingFault] = investigations.flatMap(\.faults)
        var byAgent: [IPAddress: [ForwardingFault]] = [:]
        for fault in faults {
            for agent in fault.agents.union([fault.peer?.agent].compactMap(\.self)) {
                byAgent[agent, default: []].append(fault)
            }
        }
        let flooding: [ForwardingFault] = floods.investigation.faults
        let own: [FabricProblem] = faults.filter { !$0.hasEnded }.map { Self.problem(of: $0, in: report) }
        return (own + others).map { problem in
            guard let agent = problem.location.agent else { return problem }
            let nearby: [ForwardingFault] = byAgent[agent] ?? []
            guard let cause = (nearby + flooding).first(where: { explains(problem, by: $0, in: report) }) else {
                return weighed(problem, at: agent, near: nearby, in: report)
            }
            var symptom: FabricProblem = problem
            symptom.subjects = Self.subjects(of: cause, in: report)
            symptom.isSymptom = true
            return symptom
        }
    }

    private static func problem(of fault: ForwardingFault, in report: FabricReport) -> FabricProblem {
        let rate: String = "\(fault.rate.brief) packets per second"
        let summary: String =
            fault.kind == .blackHole
            ? "\(fault.description); the link carried \(rate)" : "\(fault.description) at \(rate)"
        var problem = FabricProblem(
            fault.kind, .critical, at: report.location(of: fault.site.port), variant: fault.site.vlan.map(String.init),
            start: fault.start, summary,
            evidence: [
                "packetsPerSecond": fault.rate, "vlan": (fault.vlan ?? fault.site.vlan).map(Double.init) ?? .nan,
            ])
        problem.peer = fault.peer.map(report.location(of:))
        if let link = report.survey.link(at: fault.site.port), link.peer == fault.peer { problem.link = link.name }
        problem.subjects = subjects(of: fault, in: report)
        problem.vlan = fault.vlan
        problem.harm = fault.isFlood ? Harm(endangeredPerSecond: fault.rate) : Harm(lostPerSecond: fault.rate)
        problem.involved = fault.ports.subtracting([fault.site.port]).ordered().prefix(portsMax).map(
            report.location(of:))
        if fault.isFlood {
            problem.involved += fault.agents.ordered().prefix(portsMax).map { report.location(agent: $0, ifIndex: nil) }
        }
        return problem
    }

    private static func subjects(of fault: ForwardingFault, in report: FabricReport) -> [AlertSubject] {
        let site: NetworkLocation = report.location(of: fault.site.port)
        guard fault.kind == .blackHole else {
            // The same for a storm and for the loop that it turns out to be, and on a new leader.
            let ports: [SwitchPort] = [fault.site.port] + fault.ports.subtracting([fault.site.port]).ordered()
            return ports.prefix(portsMax).map { Subject.forwarding($0, isFlood: fault.isFlood) }
        }
        let ends: [NetworkLocation] = [site] + [fault.peer.map(report.location(of:))].compactMap(\.self)
        return ends.map(Subject.signal) + [Subject.congestion(site)]
    }

    // MARK: Effects

    private func explains(_ problem: FabricProblem, by fault: ForwardingFault, in report: FabricReport) -> Bool {
        let rule: CauseRule = fault.isFlood ? .storm : fault.kind == .routingLoop ? .routingLoop : .blackHole
        guard rule.explains(problem.kind, by: fault.kind), let agent = problem.location.agent else { return false }
        let period: Int64 = report.liveness.pollingInterval(agent)
        let end: Int64 = max(fault.start, fault.hasEnded ? fault.seen : report.time)
        let onset: ClosedRange<Int64> = rule.onset(ofEffectsOf: fault.start...end, period: period)
        guard onset.contains(problem.start), report.time - end <= rule.aftermath.length(period: period) else {
            return false
        }
        if fault.isFlood {
            guard fault.canCause(problem, in: report) else { return false }
            return fault.agents.contains(agent) || floods.mayHaveReached(agent, since: onset.lowerBound)
        }
        if [.ecmpImbalance, .lagImbalance].contains(problem.kind) { return fault.agents.contains(agent) }
        let ends: [SwitchPort] = [problem.location, problem.peer].compactMap { end in
            end?.agent.flatMap { agent in end?.ifIndex.map { SwitchPort(agent, $0) } }
        }
        return ends.contains { fault.ports.contains($0) || $0 == fault.peer }
    }

    /// For a problem that no fault explains.
    private func weighed(
        _ problem: FabricProblem, at agent: IPAddress, near faults: [ForwardingFault], in report: FabricReport
    )
        -> FabricProblem
    {
        guard problem.severity > .info, !problem.isSymptom else { return problem }
        if problem.kind == .linkDown, faults.contains(where: { $0.isEnded(by: problem) }) {
            return problem.harmless("it closed a bridging loop")
        }
        if problem.kind == .discards, problem.affectsOutput == false, let ifIndex = problem.location.ifIndex,
            standby.contains(SwitchPort(agent, ifIndex))
        {
            return problem.harmless("it is a standby port")
        }
        return mayBeExplained(problem, at: agent, in: report)
            ? problem.postponed("its cause is not known yet") : problem
    }

    /// Whether the page for some congestion waits for a fault that is about to be confirmed.
    private func mayBeExplained(_ problem: FabricProblem, at agent: IPAddress, in report: FabricReport) -> Bool {
        guard problem.kind.isCongestion else { return false }
        let age: Int64 = report.time - problem.start
        let mayBeFlooded: Bool =
            floods.investigation.suspects.awaitsScan(agent) || floods.investigation.isEmerging(at: agent)
        if mayBeFlooded, age < CauseRule.storm.wait.length() { return true }
        guard age < 2 * report.scanWindow(of: agent) else { return false }
        if routingLoops.investigation.isEmerging(at: agent) { return true }
        guard problem.kind == .discards, let ifIndex = problem.location.ifIndex else { return false }
        let port = SwitchPort(agent, ifIndex)
        // The poll during which a port returns to standby also has the traffic that it forwarded.
        let isFirstPoll: Bool = age < 2 * report.liveness.pollingInterval(agent)
        if isFirstPoll, problem.affectsOutput == false, standby.hasContained(port) { return true }
        guard report.hasStoppedLink(at: port) else { return false }
        let holes: Investigation = blackHoles.investigation
        return holes.isEmerging(at: agent) || holes.suspects.awaitsScan(agent)
    }
}

extension ForwardingFault {
    /// A port is seen to be down at its next poll.
    private static let pollingDelayMax: Int64 = 120 * second

    fileprivate var isFlood: Bool { kind == .bridgingLoop || kind == .broadcastStorm }

    /// Unit: bits.
    private static let largestFrame: Double = 12_000
    /// A storm that cannot fill this share of a port is not what congests it.
    private static let congestingShareMin: Double = 0.01

    /// For a flood. A loop also disturbs the unicasts of its VLAN, whatever its rate is.
    fileprivate func canCause(_ problem: FabricProblem, in report: FabricReport) -> Bool {
        if problem.kind == .blackHole {
            return kind == .bridgingLoop && (problem.blockedVLAN == nil || problem.blockedVLAN == vlan)
        }
        guard kind == .broadcastStorm, let end = report.endpoint(problem.location) else { return true }
        guard let speed = report.port(end)?.counters.speed, speed.isFinite else { return true }
        return rate * Self.largestFrame >= Self.congestingShareMin * Double(speed)
    }

    /// Whether an operator has pulled the cable that closed this loop.
    fileprivate func isEnded(by outage: FabricProblem) -> Bool {
        guard let agent = outage.location.agent, let ifIndex = outage.location.ifIndex else { return false }
        guard newPorts.contains(SwitchPort(agent, ifIndex)) else { return false }
        return outage.start >= start && outage.start - seen <= Self.pollingDelayMax
    }
}
