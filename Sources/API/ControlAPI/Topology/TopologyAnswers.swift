// Writes the responses about the topology.

internal import AgentRecords
internal import Bytes
internal import FlowLanguage
internal import HTTPRouter
internal import JSON
internal import NetworkTopology
internal import Queries
internal import QueryScope
internal import ShardEngine
internal import TrafficQueries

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
