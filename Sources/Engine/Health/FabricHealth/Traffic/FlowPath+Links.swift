// Finds the links that a path has passed, but that the graph lacks. A port without a link may face a host, so a link is
// missing only if the traffic leaves one switch through such a port, and enters another one through such a port.

internal import AgentRecords
internal import Bytes
internal import NetworkModel

/// What a port leads to.
package enum PortSide: Sendable {
    /// A host or another network.
    case edge
    /// Another switch.
    case transit
    case unknown
}

extension FlowPath {
    /// Where the traffic comes from or goes to a place that is unknown. The ifIndex is 0 if no sample names a cable.
    private typealias LooseEnd = (port: SwitchPort, hop: Int)

    /// Whether the roles of ports can change the result: a switch that no link leads to may follow another one, and
    /// a hypervisor may precede or follow its switch.
    package var dependsOnRoles: Bool {
        let forwarded: [Ports] = branches.map(\.ports).filter { $0.input != 0 && $0.output != 0 }
        if forwarded.contains(where: { survey.isServer($0.agent) }) { return true }
        let atSwitches: [Branch] = branches.filter { !survey.isServer($0.ports.agent) }
        let all: [LooseEnd] = atSwitches.map { (SwitchPort($0.ports.agent, $0.ports.input), $0.hop) }
        return !Self.inputs(all.filter { !hasLink($0.port.agent, $0.port.ifIndex) }, following: all).isEmpty
    }

    /// The ends of the missing links.
    /// - Parameters sources, destinations: the switches of the hosts. A small flow may not be sampled there.
    func unlinkedPorts(sources: Set<IPAddress>, destinations: Set<IPAddress>) -> [SwitchPort] {
        let (inputs, outputs) = (looseEnds(isOutput: false), looseEnds(isOutput: true))
        func reversed(_ ends: [LooseEnd]) -> [LooseEnd] { ends.map { ($0.port, -$0.hop) } }
        var found: [LooseEnd] = Self.inputs(inputs, following: outputs)
        found += Self.inputs(reversed(outputs), following: reversed(inputs))
        let agents = Set(branches.map(\.ports.agent))
        let hops: [Int] = branches.filter { !survey.isServer($0.ports.agent) }.map(\.hop)
        for (hosts, ends, outermost) in [(sources, inputs, hops.min()), (destinations, outputs, hops.max())] {
            guard !hosts.isEmpty, hosts.isDisjoint(with: agents) else { continue }
            found += ends.filter { $0.hop == outermost && $0.port.ifIndex != 0 }
        }
        return Set(found.map(\.port)).ordered()
    }

    /// The inputs that the traffic from an output may reach: those of other switches that are not earlier.
    private static func inputs(_ inputs: [LooseEnd], following outputs: [LooseEnd]) -> [LooseEnd] {
        let firstHops = Dictionary(outputs.map { ($0.port.agent, $0.hop) }, uniquingKeysWith: min)
        // At most one of them is the input's own switch.
        let earliest = firstHops.ordered { $0.value < $1.value }.prefix(2)
        return inputs.filter { input in earliest.contains { $0.key != input.port.agent && $0.value <= input.hop } }
    }

    private func looseEnds(isOutput: Bool) -> [LooseEnd] {
        var named: [LooseEnd] = []
        var unnamed: [LooseEnd] = []
        // The switches whose ports in this direction are known, also by the samples at the other end of a link.
        var known: Set<IPAddress> = []
        for branch in branches where !survey.isServer(branch.ports.agent) {
            let agent: IPAddress = branch.ports.agent
            let (ifIndex, opposite) =
                isOutput ? (branch.ports.output, branch.ports.input) : (branch.ports.input, branch.ports.output)
            if let neighbor = survey.neighbor(of: agent, opposite) { known.insert(neighbor) }
            let side: PortSide = isOutput ? branch.sides.output : branch.sides.input
            if side == .edge || hasLink(agent, ifIndex) {
                known.insert(agent)
            } else if isPhysical(agent, ifIndex) {
                known.insert(agent)
                named.append((SwitchPort(agent, ifIndex), branch.hop))
            } else {
                unnamed.append((SwitchPort(agent, 0), branch.hop))
            }
        }
        return named + unnamed.filter { !known.contains($0.port.agent) }
    }

    /// Includes a configured link to a device without an agent.
    func hasLink(_ agent: IPAddress, _ ifIndex: UInt32) -> Bool {
        link(agent, ifIndex) != nil || survey.neighbor(of: agent, ifIndex) != nil
    }
}

extension FabricSurvey {
    /// - Parameter roles: what the counting rules show.
    func side(of port: SwitchPort, roles: [SwitchPort: PortSide]) -> PortSide {
        guard port.ifIndex != 0 else { return .unknown }
        if neighbor(of: port.agent, port.ifIndex) != nil { return .transit }
        if let stated = statedKinds[port.agent]?[port.ifIndex], [.host, .external].contains(stated) { return .edge }
        // Samples may name a LAG, and have its members as their data sources.
        let cables: [SwitchPort] = members(of: port)
        if let role = ([port] + cables).compactMap({ roles[$0] }).first { return role }
        // The frames of a trunk can look like those of a host, so they count only where nothing else is known.
        return cables.contains(where: deliversToHost) ? .edge : .unknown
    }
}
