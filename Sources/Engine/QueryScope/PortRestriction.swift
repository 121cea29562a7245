// Limits a query to some ports of its agents. The leader resolves label selectors to it, so that all workers and all
// rounds of a query select the same ports.

package import Bytes
package import Labels
internal import Synchronization
package import Wire

package struct PortRestriction: Hashable, Sendable {
    /// By their current ifIndexes; nil if they are not listed.
    package var ports: [IPAddress: PortSet]? { list?.ports }
    package let attributes: RowFilter
    private let list: PortList?
    /// nil for all agents. A list has only the agents of the part.
    package let part: AgentPart?

    /// A further limit, for a past interval. Live tables apply its last state.
    package let dated: DatedSelection?

    package static let none = PortRestriction()

    package init(
        ports: [IPAddress: PortSet]? = nil, attributes: RowFilter = .none, part: AgentPart? = nil,
        dated: DatedSelection? = nil
    ) {
        self.dated = dated
        var ports = ports
        if let part { ports = ports?.filter { part.hashes.contains($0.key.stableHash) } }
        list = ports.map { PortList($0) }
        self.part = part
        self.attributes = attributes
    }

    /// - Parameter moves: the former and the current addresses of switches. Lists of agents have the current ones.
    package init(_ selected: DatedSelection, moves: [(former: IPAddress, current: IPAddress)]) {
        var agents = selected.ports.mapValues { _ in PortSet.all }
        for move in moves where selected.ports[move.former] != nil { agents[move.current] = .all }
        let followsMoves = moves.allSatisfy { selected.ports[$0.former] == selected.ports[$0.current] }
        let isListOfAgents = followsMoves && selected == DatedSelection(agents)
        self.init(ports: agents, dated: isListOfAgents ? nil : selected)
    }

    /// nil if the agent is not selected.
    package func ports(of agent: IPAddress) -> PortSet? {
        if let ports { return ports[agent] }
        return part?.hashes.contains(agent.stableHash) == false ? nil : .all
    }

    /// Whether it selects or excludes each agent with all of its data sources.
    package var isOfAgentsOnly: Bool {
        attributes == .none && dated == nil && ports?.values.allSatisfy { $0 == .all } ?? true
    }

    fileprivate func intersection(_ other: PortRestriction) -> PortRestriction {
        guard other != .none || ports?.values.contains(where: \.isEmpty) == true else { return self }
        let common = ports?.reduce(into: [IPAddress: PortSet]()) { common, agent in
            let shared = other.ports(of: agent.key)?.intersection(agent.value)
            if shared?.isEmpty == false { common[agent.key] = shared }
        }
        let conditions = attributes.conditions + other.attributes.conditions
        return PortRestriction(
            ports: common ?? other.ports, attributes: RowFilter(conditions: conditions), part: part ?? other.part,
            dated: dated ?? other.dated)
    }
}

extension AgentSelector {
    /// The selector without its restriction.
    package var base: AgentSelector { if case .restricted(let base, _) = self { base } else { self } }
    package var restriction: PortRestriction { if case .restricted(_, let ports) = self { ports } else { .none } }

    /// False if the address alone shows that an agent is not selected. Names must have been resolved.
    package func mayInclude(_ agent: IPAddress) -> Bool {
        if case .listed(let addresses, _) = base, !addresses.contains(agent) { return false }
        return restriction.ports(of: agent) != nil
    }

    /// The result is a list of agents where possible, because the history then reads only their entries.
    package func restricted(to further: PortRestriction) -> AgentSelector {
        guard further != .none else { return self }
        var combined = further.intersection(restriction)
        switch base {
        case .all: break
        case .listed(let addresses, let names) where names.isEmpty:
            let ports = combined.ports?.filter { addresses.contains($0.key) }
            combined = PortRestriction(
                ports: ports, attributes: combined.attributes, part: combined.part, dated: combined.dated)
        default: return .restricted(base, combined)
        }
        guard let agents = combined.ports?.keys, agents.count <= QueryLimits.agentsMax else {
            return .restricted(base, combined)
        }
        let listed = AgentSelector.listed(addresses: Set(agents), names: [])
        return combined.isOfAgentsOnly ? listed : .restricted(listed, combined)
    }
}

extension PortRestriction: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(list?.encoded)
        writer.write(attributes)
        writer.write(part)
        writer.write(dated)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let ports = try reader.value(EncodedMessage?.self)?.decode([IPAddress: PortSet].self)
        self.init(
            ports: ports, attributes: try reader.value(), part: try reader.value(),
            dated: try reader.value(DatedSelection?.self))
    }
}

/// Each round of a query sends it to each worker, so it is encoded only once.
private final class PortList: Hashable, Sendable {
    let ports: [IPAddress: PortSet]
    private let message = Mutex<EncodedMessage?>(nil)

    init(_ ports: [IPAddress: PortSet]) { self.ports = ports }

    var encoded: EncodedMessage {
        message.withLock { cached in
            let encoded = cached ?? EncodedMessage(ports)
            cached = encoded
            return encoded
        }
    }

    static func == (a: PortList, b: PortList) -> Bool { a.ports == b.ports }
    func hash(into hasher: inout Hasher) { hasher.combine(ports.count) }
}
