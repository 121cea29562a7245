// Combines the topology's names with the agents and interfaces found for them, and writes the answers about the topology.

internal import AgentRecords
internal import Bytes
internal import FlowLanguage
internal import HTTPRouter
internal import JSON
internal import NetworkTopology
internal import Queries
internal import QueryScope
internal import ShardEngine

/// The interfaces at the ends of links.
struct LinkEnds {
    private var ports: [Topology.LinkEnd: PortSummary] = [:]
    /// The interfaces that have a link, their own or their LAG's, by its name.
    private var portsOfLink: [String: [PortSummary]] = [:]

    /// - Parameter ports: sorted; if several interfaces belong to one port, the first of the node's preferred agent counts.
    init(_ ports: [PortSummary], _ agents: NodeAgents) {
        for port in ports {
            guard let link = port.link, let rank = agents.rank(of: port.agent, at: port.node) else { continue }
            portsOfLink[link, default: []].append(port)
            guard let end = port.port.map({ Topology.LinkEnd(node: port.node, port: $0) }) else { continue }
            if self.ports[end].flatMap({ agents.rank(of: $0.agent, at: $0.node) }) ?? .max > rank { self.ports[end] = port }
        }
    }

    func port(at end: Topology.LinkEnd) -> PortSummary? { ports[end] }

    /// The interfaces in the same LAG as an end of a link that are not ends of links themselves.
    func restOfLAG(at port: PortSummary, _ link: Topology.Link) -> [PortSummary] {
        let ends = [link.end1, link.end2].compactMap(self.port(at:))
        return (portsOfLink[link.name] ?? []).filter { $0.agent == port.agent && $0.node == port.node && !ends.contains($0) }
    }

    func status(_ link: Topology.Link) -> String {
        LinkEnds.status(isUp1: port(at: link.end1)?.isUp, isUp2: port(at: link.end2)?.isUp)
    }

    static func status(isUp1: Bool?, isUp2: Bool?) -> String {
        guard let isUp1, let isUp2 else { return "unmonitored" }
        return isUp1 && isUp2 ? "up" : "down"
    }
}

/// The agents of the topology's nodes.
struct NodeAgents {
    /// The agents of each node that have not been replaced, the preferred one first.
    private var agents: [String: [AgentSummary]] = [:]
    private var ranks: [String: [IPAddress: Int]] = [:]
    /// Agents that belong to no node.
    private(set) var unknown: [AgentSummary] = []

    /// If several agents belong to one node, the one with the node's address is preferred, then the one that reported last.
    init(_ found: [AgentSummary], _ topology: Topology) {
        var candidates: [String: [AgentSummary]] = [:]
        for agent in found {
            let names = topology.nodeNames(of: agent.address, hostName: agent.hostName)
            if names.isEmpty { unknown.append(agent) }
            for name in names { candidates[name, default: []].append(agent) }
        }
        for (name, all) in candidates {
            let address = topology.node(named: name)?.agent
            let live = all.withoutReplaced.ordered {
                $1.address != address && ($0.address == address || AgentSummary.reportedEarlier($1, $0))
            }
            agents[name] = live
            ranks[name] = Dictionary(live.enumerated().map { ($1.address, $0) }, uniquingKeysWith: min)
        }
    }

    func agent(_ node: String) -> AgentSummary? { agents[node]?.first }

    /// 0 for the node's preferred agent; nil for one that has been replaced.
    func rank(of agent: IPAddress, at node: String) -> Int? { ranks[node]?[agent] }

    func status(_ node: String) -> String {
        agent(node).map { $0.flow.samples > 0 ? "flows" : "noflows" } ?? "unmonitored"
    }
}

extension Topology {
    /// Selects all agents that may belong to these nodes.
    func selector(ofNodes names: [String]) -> AgentSelector {
        .listed(addresses: Set(names.compactMap { node(named: $0)?.agent }), names: Set(names))
    }
}

func write(_ node: Topology.Node, _ agents: NodeAgents, _ topology: Topology, _ json: inout JSONWriter) {
    json.object { json in
        if let agent = agents.agent(node.name)?.address ?? node.agent { json.member("agent", agent.description) }
        if let name = agents.agent(node.name)?.hostName { json.member("hostName", name) }
        json.member("status", agents.status(node.name))
        json.member("links") { json in
            json.array { json in for link in topology.links(of: node.name) { json.element { $0.string(link.name) } } }
        }
        json.tags(node.tags)
    }
}

func write(_ link: Topology.Link, _ ends: LinkEnds, _ json: inout JSONWriter) {
    json.object { json in
        for (number, end) in [(1, link.end1), (2, link.end2)] {
            json.member("node\(number)", end.node)
            json.member("port\(number)", end.port)
            guard let port = ends.port(at: end) else { continue }
            json.member("agent\(number)", port.agent.description)
            json.member("ifindex\(number)", String(port.ifIndex))
        }
        json.member("status", ends.status(link))
        json.tags(link.tags)
    }
}

func write(_ port: PortSummary, _ topology: Topology, _ json: inout JSONWriter) {
    json.object { json in
        json.member("agent", port.agent.description)
        json.member("ifindex", String(port.ifIndex))
        if let name = port.interfaceName { json.member("ifname", name) }
        json.member("node", port.node)
        if let name = port.port { json.member("port", name) }
        json.member("class", port.portClass == .core ? "core" : "edge")
        guard let name = port.link else { return }
        json.member("link", name)
        // For a link between two ports of one node, the other port is the other end.
        guard let link = topology.link(named: name) else { return }
        let own = Topology.LinkEnd(node: port.node, port: port.port ?? "")
        let remote = link.end2 == own ? link.end1 : link.end(oppositeTo: port.node) ?? link.end1
        json.member("remotenode", remote.node)
        json.member("remoteport", remote.port)
    }
}

func write(
    _ location: HostLocation, _ vendors: any VendorNames, _ instant: Instant, _ json: inout JSONWriter
) {
    let host = location.host
    json.object { json in
        json.member("mac", host.mac.description)
        if let vendor = vendors.name(ofVendor: UInt32(truncatingIfNeeded: host.mac.bits >> 24)) {
            json.member("ouiname", vendor)
        }
        if let node = location.node { json.member("node", node) }
        if let port = location.port { json.member("port", port) }
        json.member("agent", location.agent.description)
        json.member("ifindex", String(host.ifIndex))
        if let vlan = host.vlan { json.member("vlan", vlan) }
        if let address = host.ipv4 { json.member("ipaddress", address.description) }
        if let address = host.ipv6 { json.member("ip6address", address.description) }
        if let aggregate = location.aggregate { json.member("agg_attachedaggid", aggregate) }
        if let partner = location.partner { json.member("agg_partneropersystemid", partner) }
        json.member("lastUpdate", instant.age(of: host.arrival))
    }
}

extension JSONWriter {
    /// Writes the tags as defined; nothing without any.
    fileprivate mutating func tags(_ tags: JSONObject) {
        if tags.count > 0 { member("tags") { $0.raw(JSONValue.object(tags).text(indent: 0)) } }
    }

    /// Writes numbers by name, sorted by name.
    mutating func counts(_ counts: [String: Int]) {
        object { json in for (name, count) in counts.sorted(by: { $0.key < $1.key }) { json.member(name, count) } }
    }
}
