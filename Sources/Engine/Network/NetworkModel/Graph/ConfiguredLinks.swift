// Matches the configured topology with the ports of the devices that have changed.

internal import AgentRecords
internal import Bytes
internal import NetworkTopology

struct ConfiguredLinks: Sendable {
    /// The agents that have reported ports of each node. Some may no longer do so.
    private var agentsOfNode: [String: Set<IPAddress>] = [:]
    /// The nodes that name their agent, and state the kind of a port.
    private var statingNodes: [IPAddress: [Topology.Node]] = [:]

    /// Call `update` for all devices next.
    mutating func adopt(_ topology: Topology, in graph: inout NetworkGraph) {
        self = ConfiguredLinks()
        for node in topology.nodes where node.ports.contains(where: { $0.kind != nil }) {
            if let agent = node.agent { statingNodes[agent, default: []].append(node) }
        }
        graph.topology = topology
        graph.statedKinds = statingNodes.compactMapValues { graph.inventory.statedKinds(of: nil, in: $0) }
    }

    /// - Returns: the ends of the links that were removed or added.
    mutating func update(_ devices: Set<Int>, in graph: inout NetworkGraph) -> [Endpoint] {
        let inventory = graph.inventory
        var names: Set<String> = []
        var ends: [Endpoint] = []
        for index in devices {
            let device = inventory.devices[index]
            let named = device.node.flatMap(graph.topology.node(named:)).map { [$0] } ?? []
            let nodes = named + statingNodes[device.agent, default: []]
            graph.statedKinds[device.agent] = inventory.statedKinds(of: index, in: nodes)
            for link in graph.configured.all(at: index) {
                graph.configured.remove(startingAt: link.first)
                names.insert(link.name)
                ends += link.ends
            }
            guard let node = device.node else { continue }
            for node in [node] + device.ports.compactMap(\.node) {
                agentsOfNode[node, default: []].insert(device.agent)
            }
            let reported = device.ports.compactMap(\.link)
            names.formUnion(reported)
            let hasOtherVersion = reported.contains { graph.topology.link(named: $0) == nil }
            if hasOtherVersion { names.formUnion(graph.topology.links(of: node).map(\.name)) }
        }
        for name in names {
            guard let configured = graph.topology.link(named: name) else { continue }
            guard let link = inventory.monitored(configured, of: graph.topology, agentsOfNode: agentsOfNode) else {
                continue
            }
            // It may have had only its far end so far.
            for case let old? in link.ends.map({ graph.configured[at: $0] }) where old.name == name {
                graph.configured.remove(startingAt: old.first)
            }
            graph.configured.insert(link, inventory)
            ends += link.ends
        }
        return ends
    }
}
