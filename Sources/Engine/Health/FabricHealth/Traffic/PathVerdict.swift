// Whether the network harms the traffic on a path: its own drops, the counters of its ports, and the faults that are
// known there. Whatever could not be checked is listed, because a path without findings is not always a healthy one.

package import AgentRecords
package import Bytes
package import HostLocation
package import JSON
internal import NetworkModel

package struct PathVerdict: Sendable {
    package enum Status: String, Sendable { case ok, unknown, problem }

    /// One direction of a physical port.
    package struct Port: Hashable, Sendable {
        package let agent: IPAddress
        package let ifIndex: UInt32
        package let isOutput: Bool

        package init(agent: IPAddress, ifIndex: UInt32, isOutput: Bool) {
            self.agent = agent
            self.ifIndex = ifIndex
            self.isOutput = isOutput
        }

        /// nil for an input.
        package var output: SwitchPort? { isOutput ? SwitchPort(agent, ifIndex) : nil }
    }

    /// The highest polls of the interval; nil if unknown. Units: per second, and percent.
    package typealias Peaks = (packets: Double?, discards: Double?, errors: Double?, utilization: Double?)

    let survey: FabricSurvey
    private var portSet: Set<Port> = []
    /// The switches of each hop, and those whose ports on the path have counters.
    private let switchesOfHops: [[IPAddress]]
    private var checked: Set<IPAddress> = []
    private var isPartial = false
    /// Whether the path cannot be followed through a switch, because that does not sample all its ports.
    private var isUntraceable = false
    private var isOfLink = false
    /// A switch that should have sampled the traffic, but has not.
    package private(set) var deadEnd: IPAddress?
    /// A switch on the path whose sampled headers may not show the traffic.
    private var blindSwitch: IPAddress?
    /// The traffic's own tunnel, if that switch has it inside another one.
    package var nestedTunnel: Tunnel?
    /// The smallest silent loss that is ruled out on all links; nil if one could not be measured.
    package internal(set) var detectableLossShare: Double?
    /// Why the path cannot be called healthy, even without findings.
    var silence: String?
    /// In the order of the hops.
    package private(set) var ports: [Port] = []
    /// The traffic's own drops come first.
    package var findings: [Finding] = []
    package var unchecked: [String] = []

    private static let findingsMax = 50
    private let isTruncated: Bool

    private static let congestionReasons = ["no_buffer_space": "queue full", "red": "early drop (WRED)"]
    private static let otherReasons = [
        "acl": "denied by an ACL", "ttl_exceeded": "TTL exceeded", "pkt_too_big": "larger than the MTU",
    ]

    /// - Parameters source, destination: where other packets of the hosts were received. Their ports are checked even
    ///   if no packet of this traffic was sampled there, as with a small flow or an unplugged cable.
    package init(_ path: FlowPath, source: [HostAttachment], destination: [HostAttachment]) {
        survey = path.survey
        isTruncated = path.isTruncated
        let steps = path.steps
        let hops = Set(steps.map(\.hop))
        let agents = Set(steps.map(\.agent))
        let inventory = survey.inventory
        switchesOfHops = Dictionary(grouping: steps.filter { !path.survey.isServer($0.agent) }, by: \.hop).values.map {
            $0.map(\.agent)
        }
        var unsampled: [Int] = []
        var uncompared: [String] = []
        for step in steps {
            let isServer = survey.isServer(step.agent)
            for (ifIndex, isOutput) in [(step.input, false), (step.output, true)] {
                guard (1..<0x3FFF_FFFF).contains(ifIndex) else { continue }
                guard let end = inventory.endpoint(step.agent, ifIndex) else {
                    add(Port(agent: step.agent, ifIndex: ifIndex, isOutput: isOutput))
                    continue
                }
                add(end, isOutput: isOutput)
                let peer = survey.link(at: end)?.peer
                if let peer {
                    // A small flow is not sampled at every hop, but it has passed both ends of this link.
                    if inventory.lags[peer] == nil || !agents.contains(inventory.devices[peer.device].agent) {
                        add(peer, isOutput: !isOutput)
                    }
                    let device = inventory.devices[peer.device]
                    if !device.isHost, !agents.contains(device.agent) {
                        unsampled.append(peer.device)
                        if isOutput, step.samples >= LossLimits.samplesMin, !survey.lacksSampling(at: peer) {
                            deadEnd = device.agent
                        }
                    }
                }
                if !isOutput, !isServer, step.hop > 1, survey.switchLinkEnd(at: end) == nil {
                    uncompared.append(inventory.location(end).description)
                }
            }
        }
        for (attachments, isOutput) in [(source, false), (destination, true)] {
            let ends = attachments.accessPorts.compactMap { inventory.endpoint($0.agent, $0.ifIndex) }.ordered()
            if isOutput, ends.isEmpty, !steps.isEmpty {
                unchecked.append("The destination's port is unknown, so the traffic may not arrive there")
            }
            guard
                !ends.contains(where: {
                    portSet.contains(
                        Port(agent: inventory.devices[$0.device].agent, ifIndex: $0.ifIndex, isOutput: isOutput))
                })
            else { continue }
            for end in ends {
                add(end, isOutput: isOutput)
                guard !agents.contains(inventory.devices[end.device].agent) else { continue }
                unsampled.append(end.device)
                if isOutput, !inventory.devices[end.device].lacksSampling,
                    steps.contains(where: { $0.samples >= LossLimits.samplesMin })
                {
                    deadEnd = deadEnd ?? inventory.devices[end.device].agent
                }
            }
        }
        isPartial = !unsampled.isEmpty || hops.count < hops.max() ?? 0
        // Without a destination, the path may go on in a tunnel that the sampled headers do not reach into.
        let isOpen =
            destination.isEmpty && !steps.contains { path.survey.deliversToHost(SwitchPort($0.agent, $0.output)) }
        let lastSwitches = isOpen ? steps.suffix(1).compactMap { inventory.indexOfAgent[$0.agent] } : []
        let blind = (unsampled + lastSwitches).filter { inventory.devices[$0].facts?.headerDefect != nil }
        blindSwitch = blind.first.map { inventory.devices[$0].agent }
        let untraced = switchesWithOneDirection.subtracting(agents)
        isUntraceable = ports.contains { port in
            guard untraced.contains(port.agent), let end = inventory.endpoint(port.agent, port.ifIndex) else {
                return false
            }
            let device = inventory.devices[end.device]
            return !device.isHost && (port.isOutput ? device.lacksSampling : path.survey.lacksSampling(at: end))
        }
        let forwarding = Set(steps.filter { $0.output != 0 }.map(\.agent) + path.drops.map(\.agent))
        let portless = agents.subtracting(forwarding).filter { !survey.isServer($0) }.map {
            inventory.location(agent: $0, ifIndex: nil).node
        }
        if isTruncated {
            unchecked.append("This traffic takes too many paths, so only the largest were checked")
        } else {
            note(
                "No switch has sampled this traffic at hop",
                (1...max(1, hops.max() ?? 1)).filter { !hops.isEmpty && !hops.contains($0) }.map { "\($0)" })
            note("No packet of this traffic was sampled at", unsampled.map { inventory.names[$0] })
        }
        note("The samples name no output port at", portless)
        note(Self.unmeasuredLoss, uncompared)
        // Samples and notifications are about the same drops, and may not both name the port.
        let located = Set(path.drops.filter { $0.port != nil }.map { "\($0.agent) \($0.reason)" })
        let distinct = path.drops.filter { $0.port != nil || !located.contains("\($0.agent) \($0.reason)") }
        // The largest come first.
        let groups = distinct.groups { "\($0.agent) \($0.port ?? 0) \($0.reason)" }
        for drops in groups.prefix(PathVerdict.findingsMax) { add(drops) }
        if groups.count > PathVerdict.findingsMax {
            unchecked.append(
                "Only the largest \(PathVerdict.findingsMax) of \(groups.count) causes of drops were checked")
        }
    }

    /// Has both directions of a link's ports, and no traffic of its own.
    package init(_ link: LinkDetails, _ survey: FabricSurvey) {
        self.survey = survey
        switchesOfHops = []
        isTruncated = false
        isOfLink = true
        if link.name != nil, link.ends.count == 1 { unchecked.append("No agent reports the other end of this link") }
        for port in link.ends.flatMap(\.ports) {
            guard let agent = port.location.agent, let ifIndex = port.location.ifIndex else { continue }
            for isOutput in [true, false] { add(Port(agent: agent, ifIndex: ifIndex, isOutput: isOutput)) }
        }
    }

    /// The switches at which only the traffic's input or only its output is known.
    private var switchesWithOneDirection: Set<IPAddress> {
        let entered: Set<IPAddress> = Set(ports.filter { !$0.isOutput }.map(\.agent))
        return entered.symmetricDifference(ports.filter(\.isOutput).map(\.agent))
    }

    private mutating func add(_ port: Port) { if portSet.insert(port).inserted { ports.append(port) } }

    private mutating func add(_ end: Endpoint, isOutput: Bool) {
        for member in survey.inventory.physicalPorts(end) {
            add(Port(agent: survey.inventory.devices[end.device].agent, ifIndex: member.ifIndex, isOutput: isOutput))
        }
    }

    mutating func note(_ text: String, _ names: [String]) {
        if !names.isEmpty { unchecked.append("\(text) \(Self.list(names))") }
    }

    static func list(_ names: [String]) -> String {
        let names = Set(names).ordered()
        let listed = names.prefix(5)
        let rest: String = names.count > listed.count ? " and \(names.count - listed.count) more" : ""
        return listed.joined(separator: ", ") + rest
    }

    private func congestion(at port: Port) -> (port: Port, ifIndexes: [UInt32]) {
        let lag = survey.inventory.endpoint(port.agent, port.ifIndex).flatMap {
            survey.inventory[$0]?.aggregation?.ifIndex
        }
        return (port, [port.ifIndex] + (lag.map { [$0] } ?? []))
    }

    static func cause(_ reason: String) -> String {
        congestionReasons[reason] ?? otherReasons[reason] ?? String(reason.map { $0 == "_" ? " " : $0 })
    }

    private mutating func add(_ drops: [Drop]) {
        let drop = drops[0]
        let location = survey.inventory.location(agent: drop.agent, ifIndex: drop.port)
        let cause = PathVerdict.cause(drop.reason)
        guard drop.reason != "ttl_exceeded" || drops.estimate >= 1 else {
            return unchecked.append("A few packets exceeded their TTL at \(location), as those of a traceroute do")
        }
        // Less than this may be TCP probing for bandwidth.
        var finding = Finding(
            kind: "drops", severity: drops.estimate >= 1 ? .critical : .warning, location: location,
            summary: "Drops at \(location): \(cause)",
            reason: drop.reason, packetsPerSecond: drops.estimate)
        if PathVerdict.congestionReasons[drop.reason] != nil, let ifIndex = drop.port {
            finding.congested = congestion(at: Port(agent: drop.agent, ifIndex: ifIndex, isOutput: drop.isEgress))
        }
        findings.append(finding)
    }

    /// Checks the recorded counters, so that the result does not depend on an incident.
    package mutating func checkCounters(during interval: Range<Int64>, _ peaks: (Port) -> Peaks) {
        var missing: [String] = []
        for port in ports {
            let location = survey.inventory.location(agent: port.agent, ifIndex: port.ifIndex)
            for (kind, result) in survey.checkCounters(of: port, during: interval, peaks(port)) {
                if kind == .discards, result != .unknown { checked.insert(port.agent) }
                switch result {
                case .failing(let problem):
                    var found: Finding = finding(problem)
                    found.packetsPerSecond = problem.evidence.first?.value
                    findings.append(found)
                case .healthy(_, let reason?): unchecked.append(reason)
                case .healthy: break
                case .unknown: missing.append(location.description)
                }
            }
        }
        note("Discards, errors or utilization are not known for", missing)
    }

    private func finding(_ problem: FabricProblem) -> Finding {
        var finding = Finding(
            kind: problem.kind.rawValue, severity: problem.severity, location: problem.location,
            summary: problem.summary, affectsOutput: problem.affectsOutput)
        guard let agent = problem.location.agent, let ifIndex = problem.location.ifIndex else { return finding }
        guard problem.kind.isCongestion, let isOutput = problem.affectsOutput else { return finding }
        // Input discards are rarely a full queue.
        guard isOutput || problem.kind == .saturation else { return finding }
        finding.congested = congestion(at: Port(agent: agent, ifIndex: ifIndex, isOutput: isOutput))
        return finding
    }

    package mutating func add(_ bursts: [PortBurst], at port: Port) {
        for burst in bursts {
            guard let problem = survey.check(burst, at: SwitchPort(port.agent, port.ifIndex)).problem else { continue }
            let undated = findings.firstIndex {
                $0.congested?.port == port && $0.kind == problem.kind.rawValue && $0.period == nil
            }
            if let undated {
                findings[undated].period = burst.period
                continue
            }
            var found: Finding = finding(problem)
            found.period = burst.period
            found.isBurst = true
            findings.append(found)
        }
    }

    /// A burst adds nothing to the drops that it has caused, unless it is a collision.
    package mutating func removeExplainedBursts() {
        let others = findings.filter { !$0.isBurst }
        findings.removeAll { burst in
            guard burst.isBurst, burst.kind == "saturation", let period = burst.period else { return false }
            return others.contains {
                $0.congested?.port == burst.congested?.port && $0.period?.overlaps(period) == true
            }
        }
    }

    /// Adds those of the current and past problems that affect the path.
    package mutating func add(_ problems: [FabricProblem], during interval: Range<Int64>) {
        let inputs: Set<SwitchPort> = Set(ports.filter { !$0.isOutput }.map { SwitchPort($0.agent, $0.ifIndex) })
        let known: Findings = Findings(problems.filter { $0.severity > .info }, during: interval, survey)
        for problem in known.affecting(inputs: inputs, outputs: Set(ports.compactMap(\.output))) {
            if problem.kind == .switchSilent { silence = "\(problem.summary), so the path cannot be checked" }
            guard CauseRule.trafficPath.causes.contains(problem.kind) else { continue }
            let index: Int = findings.firstIndex { $0.describes(problem) } ?? findings.count
            if index == findings.count { findings.append(finding(problem)) }
            findings[index].merge(problem, during: interval)
        }
    }

    /// Call it after the last check. A stray drop is less likely to be the cause than a faulty port.
    package mutating func rank() {
        assert(ports.count == portSet.count, "BUG: a port was checked twice")
        // The traffic's own drops are a part of their queue's discards, and say more.
        let criticalQueues: Set<Port> = Set(findings.filter { $0.severity == .critical }.compactMap(\.congested?.port))
        for (index, finding) in findings.enumerated() where finding.kind == "drops" {
            if let port = finding.congested?.port, criticalQueues.contains(port) {
                findings[index].severity = .critical
            }
        }
        let outages: [Finding] = Array(findings.filter(\.isOutage).prefix(PathVerdict.findingsMax))
        let ranks = findings.map { $0.rank(beside: outages, pollingInterval: pollingInterval(at: $0.location)) }
        if findings.count > PathVerdict.findingsMax {
            unchecked.append("Only the first \(PathVerdict.findingsMax) of \(findings.count) findings are listed")
        }
        let order: [Int] = findings.indices.ordered { ranks[$0] == ranks[$1] ? $0 < $1 : ranks[$0] < ranks[$1] }
        findings = order.prefix(PathVerdict.findingsMax).map { findings[$0] }
    }

    private var checkedHopCount: Int { switchesOfHops.count { $0.allSatisfy(checked.contains) } }

    package var status: Status {
        guard findings.isEmpty else { return .problem }
        let isFollowed = deadEnd == nil && blindSwitch == nil && !isTruncated && !isUntraceable
        let isConclusive = isFollowed && silence == nil && survey.isComplete
        let hasCounters = isOfLink ? !checked.isEmpty : checkedHopCount > 0
        return hasCounters && isConclusive ? .ok : .unknown
    }

    package var summary: String {
        let count = switchesOfHops.count
        let hops = "\(count) hop\(count == 1 ? "" : "s")"
        if let first = findings.first { return first.summary }
        if !survey.isComplete { return "Some shards do not respond, so the path cannot be checked" }
        if let silence { return silence }
        if isTruncated { return "No loss or congestion found on the largest paths; select fewer hosts to check all" }
        if count == 0 { return "No packets of this traffic were sampled at a switch, so its path is unknown" }
        func name(_ agent: IPAddress) -> String { survey.inventory.location(agent: agent, ifIndex: nil).node }
        if let deadEnd = deadEnd.map(name), let tunnel = nestedTunnel {
            return
                "A second tunnel hides this traffic at \(deadEnd); check the path from \(tunnel.source) to \(tunnel.destination)"
        }
        if let blind = blindSwitch.map(name) {
            return "The sampled headers of \(blind) are too short or unreadable, so the path cannot be followed"
        }
        if let deadEnd = deadEnd.map(name) {
            return "The traffic is not seen at \(deadEnd): it is lost on the way, or that switch does not sample it"
        }
        if checkedHopCount == 0 { return "No drops were reported on \(hops), but there are no port counters to check" }
        let share = checkedHopCount < count ? "\(checkedHopCount) of " : ""
        return
            "No loss or congestion found on \(share)\(hops)\(isPartial ? ", but part of the path was not sampled" : "")"
    }

    /// Whether any switch has sampled the traffic.
    package var hasHops: Bool { !switchesOfHops.isEmpty }

    package var findingsJSON: JSONValue { .array(findings.map(\.json)) }
}

extension DeviceState {
    /// Whether it is known to forward packets that it cannot have sampled.
    fileprivate var lacksSampling: Bool { facts.map { !$0.hasPacketSamples || !unsampledPorts.isEmpty } ?? false }
}

extension FabricSurvey {
    fileprivate func lacksSampling(at end: Endpoint) -> Bool {
        guard let facts = inventory.devices[end.device].facts else { return false }
        let unsampled = inventory.devices[end.device].unsampledPorts
        return !facts.hasPacketSamples || inventory.physicalPorts(end).contains { unsampled.contains($0.ifIndex) }
    }
}
