// The nodes, cables, addresses and routes of a rail-optimized fabric.
//
// Hosts form groups. NIC k of each host in a group connects to that group's leaf of rail k, at the host's slot. One
// more leaf has the storage servers. Every leaf has one link to every spine, and all switches route.
//
// Agents are 10.0.0.spine, 10.0.rail.group, 10.0.9.1 (the storage leaf), 10.1.group.slot and 10.2.0.server. NICs are
// 10.(100 + rail).group.slot and 10.200.0.server. In names and addresses, everything counts from 1.

internal import Bytes

struct RailFabric: Sendable {
    struct NIC: Sendable {
        let port: Int
        let address: IPAddress
        var mac: MACAddress { MACAddress(0x0200 << 32 | address.low & 0xFFFF_FFFF) }
    }

    struct Host: Sendable {
        let node: Int
        /// By rail.
        var nics: [NIC] = []
    }

    static let speedBitsPerSecond = 400_000_000_000

    /// Spines, then leaves, then hosts.
    var nodes: [FabricNode] = []
    var ports: [FabricPort] = []
    /// For each port, the one at the other end of its cable.
    private(set) var peers: [Int] = []
    /// Group by group.
    private(set) var hosts: [Host] = []
    private(set) var storage: [Host] = []
    let spines: Int

    init(_ configuration: GPUConfiguration, _ random: inout SplitMix64) {
        let (rails, groups, slots) = (configuration.rails, configuration.leavesPerRail, configuration.hostsPerLeaf)
        spines = slots
        for spine in 1...spines { addNode("spine\(spine)", .spine, address(0, 0, spine), &random) }
        for rail in 1...rails {
            for group in 1...groups { addNode("rail\(rail)-leaf\(group)", .leaf, address(0, rail, group), &random) }
        }
        let storageLeaf = addNode("storage-leaf", .leaf, address(0, 9, 1), &random)
        for leaf in spines...storageLeaf {
            for spine in 0..<spines { connect(leaf, max(32, slots) + spine + 1, to: spine, leaf - spines + 1) }
        }
        for group in 1...groups {
            for slot in 1...slots {
                var host = Host(node: addNode("gpu\(hosts.count + 1)", .host, address(1, group, slot), &random))
                for rail in 0..<rails {
                    let port = connect(host.node, rail + 2, to: spines + rail * groups + group - 1, slot)
                    host.nics.append(NIC(port: port, address: address(101 + rail, group, slot)))
                }
                hosts.append(host)
            }
        }
        for server in 1...min(slots, 2 + hosts.count / 64) {
            let node = addNode("storage\(server)", .host, address(2, 0, server), &random)
            let nic = NIC(port: connect(node, 2, to: storageLeaf, server), address: address(200, 0, server))
            storage.append(Host(node: node, nics: [nic]))
        }
    }

    private func address(_ second: Int, _ third: Int, _ fourth: Int) -> IPAddress {
        IPAddress(v4: [second, third, fourth].reduce(10) { $0 << 8 | UInt32($1) })
    }

    @discardableResult
    private mutating func addNode(
        _ name: String, _ role: FabricLayout.Role, _ agent: IPAddress, _ random: inout SplitMix64
    ) -> Int {
        nodes.append(
            FabricNode(
                name: name, role: role, agent: agent, mac: MACAddress(0x0201 << 32 | agent.low & 0xFFFF_FFFF),
                subAgent: role == .host ? 100_000 : 0, usesExpandedFormats: false,
                machine: SimulatedMachine(&random, isSwitch: role != .host)))
        return nodes.count - 1
    }

    /// - Returns: the port of the first node.
    @discardableResult
    private mutating func connect(_ node: Int, _ ifIndex: Int, to peer: Int, _ peerIfIndex: Int) -> Int {
        let first = ports.count
        for (node, ifIndex) in [(node, ifIndex), (peer, peerIfIndex)] {
            let name = nodes[node].role == .host ? "eth\(ifIndex - 2)" : "swp\(ifIndex)"
            ports.append(
                FabricPort(
                    node: node, ifIndex: UInt32(ifIndex), name: name, speedBitsPerSecond: RailFabric.speedBitsPerSecond)
            )
        }
        peers += [first + 1, first]
        return first
    }

    mutating func swapCables(_ first: Int, _ second: Int) {
        peers.swapAt(peers[first], peers[second])
        peers.swapAt(first, second)
    }

    func isOfSwitch(_ port: Int) -> Bool { nodes[ports[port].node].role != .host }
    func leaf(of nic: NIC) -> Int { ports[peers[nic.port]].node }
    private func uplink(of leaf: Int, to spine: Int) -> Int { 2 * ((leaf - spines) * spines + spine) }

    /// The egress port for a packet that has arrived at `input`; nil at the destination.
    func route(from input: Int, to destination: NIC, via spine: Int) -> Int? {
        guard input != destination.port else { return nil }
        let node = ports[input].node
        let last = leaf(of: destination)
        return node == last
            ? peers[destination.port] : node == spine ? peers[uplink(of: last, to: spine)] : uplink(of: node, to: spine)
    }

    /// The egress ports of a connection's data, beginning with the NIC.
    func path(of connection: RDMAConnection) -> [Int] {
        Array(
            sequence(first: connection.source.port) {
                route(from: peers[$0], to: connection.destination, via: connection.spine)
            })
    }

    var topology: FabricTopology {
        let portsByNode = Dictionary(grouping: ports, by: \.node)
        let switches = nodes.enumerated().filter { $0.element.role != .host }.map { index, node in
            FabricTopology.Node(
                name: node.name, agent: node.agent,
                ports: portsByNode[index, default: []].map { FabricTopology.Port(name: $0.name, ifIndex: $0.ifIndex) })
        }
        let links = ports.indices.filter { ports[$0].node < spines }.enumerated().map { number, port in
            let (leaf, spine) = (ports[peers[port]], ports[port])
            return FabricTopology.Link(
                name: "L\(number + 1)", node1: nodes[leaf.node].name, port1: leaf.name, node2: nodes[spine.node].name,
                port2: spine.name)
        }
        return FabricTopology(nodes: switches, links: links)
    }
}
