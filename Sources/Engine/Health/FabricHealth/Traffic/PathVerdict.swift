// Whether the network harms the traffic on a path: its own drops, the counters of its ports, and the faults that are
// known there. Whatever could not be checked is listed, because a path without findings is not always a healthy one.

package import AgentRecords
package import Bytes
package import HostLocation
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

    let survey: FabricSurvey
    private var portSet: Set<Port> = []
    /// The switches and servers of each hop, and those whose ports on the path have counters.
    private let agentsOfHops: [[IPAddress]]
    var checked: Set<IPAddress> = []
    var timelines: [Port: PortTimeline] = [:]
    /// The rate of the traffic; nil for a link, all of whose traffic counts.
    private(set) var bitsPerSecond: Double?
    /// Both ends of the links by which the traffic may reach or leave the switch of a host, if no sample shows which.
    private(set) var approaches: Set<SwitchPort> = []
    private var isPartial = false
    /// Whether the path cannot be followed through a switch, because that does not sample all its ports.
    private var isUntraceable = false
    private var isOfLink: Bool { bitsPerSecond == nil }
    /// A switch that should have sampled the traffic, but has sampled little or none.
    package private(set) var deadEnd: IPAddress?
    /// The switches between which the traffic takes links that are unknown.
    private var unlinkedSwitches: Set<IPAddress> = []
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
    /// Each has an `end`. The worst comes first once the verdict is concluded.
    package var findings: [FabricProblem] = []
    package var unchecked: [String] = []

    private let isTruncated: Bool

    private static let linkAdvice: String = "enable LLDP and SNMP, or define the links with PUT /topology/json"

    /// - Parameters source, destination: where other packets of the hosts were received. Their ports are checked even
    ///   if no packet of this traffic was sampled there, as with a small flow or an unplugged cable.
    package init(
        _ path: FlowPath, source: [HostAttachment], destination: [HostAttachment], during interval: Range<Int64>
    ) {
        survey = path.survey
        bitsPerSecond = path.bitsPerSecond
        isTruncated = path.isTruncated
        let steps = path.steps
        let hops = Set(steps.map(\.hop))
        let agents = Set(steps.map(\.agent))
        let inventory = survey.inventory
        agentsOfHops = Dictionary(grouping: steps, by: \.hop).values.map { $0.map(\.agent) }
        var unsampled: [Int] = []
        var uncompared: [String] = []
        let firstSwitchHop: Int = steps.first { !path.survey.isServer($0.agent) }?.hop ?? 1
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
                if !isOutput, !isServer, step.hop > firstSwitchHop, survey.switchLinkEnd(at: end) == nil {
                    uncompared.append(inventory.location(end).description)
                }
            }
        }
        var hostSwitches: Set<IPAddress> = []
        for (attachments, isOutput) in [(source, false), (destination, true)] {
            let ends = attachments.accessPorts.compactMap { inventory.endpoint($0.agent, $0.ifIndex) }.ordered()
            if isOutput, ends.isEmpty, !steps.isEmpty {
                unchecked.append("The destination's port is unknown, so the traffic may not arrive there")
            }
            let switches = ends.map { inventory.devices[$0.device].agent }
            hostSwitches.formUnion(switches)
            let areSampling = ends.allSatisfy { !inventory.lacksSampling($0.device) }
            if isOutput, !ends.isEmpty, areSampling, !isTruncated, path.stopsShort(of: Set(switches)) {
                deadEnd = deadEnd ?? switches[0]
            }
            guard
                !ends.contains(where: {
                    portSet.contains(
                        Port(agent: inventory.devices[$0.device].agent, ifIndex: $0.ifIndex, isOutput: isOutput))
                })
            else { continue }
            for end in ends {
                add(end, isOutput: isOutput)
                if !agents.contains(inventory.devices[end.device].agent) { unsampled.append(end.device) }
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
        for port in untraced.intersection(hostSwitches).flatMap(survey.linkedPorts) {
            approaches.formUnion([port, survey.link(at: port)?.peer].compactMap(\.self).flatMap(survey.members))
        }
        isUntraceable = ports.contains { port in
            guard untraced.contains(port.agent), let end = inventory.endpoint(port.agent, port.ifIndex) else {
                return false
            }
            let device = inventory.devices[end.device]
            guard !device.isHost else { return false }
            return port.isOutput ? path.survey.inventory.lacksSampling(end.device) : path.survey.lacksSampling(at: end)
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
        findUnknownLinks(of: path, source: source, destination: destination)
        // Samples and notifications are about the same drops, and may not both name the port.
        let located = Set(path.drops.filter { $0.port != nil }.map { "\($0.agent) \($0.reason)" })
        let distinct = path.drops.filter { $0.port != nil || !located.contains("\($0.agent) \($0.reason)") }
        // The largest come first.
        let groups = distinct.groups { "\($0.agent) \($0.port ?? 0) \($0.reason)" }
        for drops in groups.prefix(PathVerdict.findingsMax) {
            add(drops, during: interval, recordedSeconds: path.recordedSeconds)
        }
        if groups.count > PathVerdict.findingsMax {
            unchecked.append(
                "Only the largest \(PathVerdict.findingsMax) of \(groups.count) causes of drops were checked")
        }
    }

    /// Has both directions of a link's ports, and no traffic of its own.
    package init(_ link: LinkDetails, _ survey: FabricSurvey) {
        self.survey = survey
        agentsOfHops = []
        isTruncated = false
        if link.name != nil, link.ends.count == 1 { unchecked.append("No agent reports the other end of this link") }
        for port in link.ends.flatMap(\.ports) {
            guard let agent = port.location.agent, let ifIndex = port.location.ifIndex else { continue }
            for isOutput in [true, false] { add(Port(agent: agent, ifIndex: ifIndex, isOutput: isOutput)) }
        }
    }

    private mutating func findUnknownLinks(of path: FlowPath, source: [HostAttachment], destination: [HostAttachment]) {
        let (sources, destinations) = (Set(source.accessPorts.map(\.agent)), Set(destination.accessPorts.map(\.agent)))
        let ends: [SwitchPort] = path.unlinkedPorts(sources: sources, destinations: destinations)
        guard !ends.isEmpty else { return }
        unlinkedSwitches = Set(ends.map(\.agent))
        // The other end is at the switch of a host, which has not sampled the traffic.
        if unlinkedSwitches.count == 1 { unlinkedSwitches.formUnion(sources.union(destinations)) }
        let names: [String] = ends.map {
            survey.inventory.location(agent: $0.agent, ifIndex: $0.ifIndex == 0 ? nil : $0.ifIndex).description
        }
        unchecked.append("No link is known at \(Self.list(names)): \(Self.linkAdvice)")
    }

    /// Whether a switch or a link between the hosts is missing.
    package var hasGap: Bool { deadEnd != nil || !unlinkedSwitches.isEmpty }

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

    private var switchesOfHops: [[IPAddress]] {
        agentsOfHops.map { agents in agents.filter { !survey.isServer($0) } }.filter { !$0.isEmpty }
    }

    private var hasCheckedSwitches: Bool { switchesOfHops.contains { $0.allSatisfy(checked.contains) } }

    package var status: Status {
        guard findings.isEmpty else { return .problem }
        let isFollowed = !hasGap && blindSwitch == nil && !isTruncated && !isUntraceable
        let isConclusive = isFollowed && silence == nil && survey.isComplete
        let hasCounters = isOfLink ? !checked.isEmpty : hasCheckedSwitches
        return hasCounters && isConclusive ? .ok : .unknown
    }

    package var summary: String {
        let count = agentsOfHops.count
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
            let part = switchesOfHops.joined().map(name).contains(deadEnd) ? "Most of the traffic" : "The traffic"
            return "\(part) is not seen at \(deadEnd): it is lost on the way, or that switch does not sample it"
        }
        if !unlinkedSwitches.isEmpty {
            let names: String = unlinkedSwitches.map(name).ordered().enumeration
            return "The links between \(names) are unknown, so they cannot be checked for loss: \(Self.linkAdvice)"
        }
        if !hasCheckedSwitches { return "No drops were reported on \(hops), but there are no port counters to check" }
        let checkedHopCount: Int = agentsOfHops.count { $0.allSatisfy(checked.contains) }
        let share = checkedHopCount < count ? "\(checkedHopCount) of " : ""
        return
            "No loss or congestion found on \(share)\(hops)\(isPartial ? ", but part of the path was not sampled" : "")"
    }

    /// Whether any switch has sampled the traffic.
    package var hasHops: Bool { !switchesOfHops.isEmpty }
}

extension Inventory {
    /// Whether a device is known to forward packets that it cannot have sampled.
    fileprivate func lacksSampling(_ device: Int) -> Bool {
        devices[device].facts.map { !$0.hasPacketSamples || !unsampledPorts(of: device).isEmpty } ?? false
    }
}

extension FabricSurvey {
    fileprivate func lacksSampling(at end: Endpoint) -> Bool {
        guard let facts = inventory.devices[end.device].facts else { return false }
        let unsampled = inventory.unsampledPorts(of: end.device)
        return !facts.hasPacketSamples || inventory.physicalPorts(end).contains { unsampled.contains($0.ifIndex) }
    }
}
