// The devices of the network, their ports, and the links between them. `GraphBuilder` maintains it.

package import Bytes
package import NetworkTopology
package import ShardEngine

package struct NetworkGraph: Sendable {
    /// When it was built. Its ports may be newer. Unit: nanoseconds since the Unix epoch.
    package let time: Int64
    package internal(set) var inventory: Inventory
    package let topology: Topology
    /// The links for which there is evidence now, and the other links of the stored inventory.
    package let confirmed: [FabricLink]
    package private(set) var remembered: [FabricLink] = []
    private(set) var confirmedAt: [Endpoint: Int] = [:], rememberedAt: [Endpoint: Int] = [:]
    /// Evidence vanishes while a link is down. One that is up without evidence may lead elsewhere by now.
    package private(set) var discovered: [FabricLink] = []
    /// The configured links, or the discovered ones if none are configured.
    package private(set) var links: [FabricLink] = []
    /// The index in `links` for each end and each member of an end.
    package private(set) var linkAt: [Endpoint: Int] = [:]
    package private(set) var peers: [Endpoint: Endpoint] = [:]
    /// Indices in `links`.
    package private(set) var linksOfSwitch: [IPAddress: [Int]] = [:]
    /// The kinds of ports in the configured topology, by agent and ifIndex.
    package let statedKinds: [IPAddress: [UInt32: PortKind]]
    /// The switches of the configured topology, also those that do not report.
    package let agentOfNode: [String: IPAddress]
    package let usedPorts: [IPAddress: Set<UInt32>]
    let serverAddresses: Set<MACAddress>

    package static let empty = NetworkGraph(
        Inventory([]), discovered: [], topology: .empty, stored: StoredInventory(), at: 0)

    init(_ inventory: Inventory, discovered: [FabricLink], topology: Topology, stored: StoredInventory, at now: Int64) {
        let devices = inventory.devices
        time = now
        self.inventory = inventory
        self.topology = topology
        statedKinds = inventory.statedKinds(in: topology)
        usedPorts = stored.switches.mapValues(\.usedPorts)
        serverAddresses = Set(devices.filter(\.isHost).flatMap(\.adapters).map(\.mac))
        agentOfNode = Dictionary(
            stored.switches.compactMap { agent, record in record.node.map { ($0, agent) } }, uniquingKeysWith: min)
        confirmed = discovered.filter { link in
            let isRetired = link.ends.contains { end in
                inventory.physicalPorts(end).allSatisfy { stored.isRetired(devices[end.device].agent, $0.ifIndex) }
            }
            return !isRetired && !stored.hasLAGLink(containing: link, inventory)
        }
        addRememberedLinks(of: stored)
        links =
            topology.links.isEmpty
            ? (confirmed + remembered).ordered { $0.ends[0] < $1.ends[0] } : inventory.configuredLinks(topology)
        for (index, link) in links.enumerated() {
            for end in link.ends { for port in [end] + (inventory.lags[end] ?? []) { linkAt[port] = index } }
            for end in link.ends { linksOfSwitch[devices[end.device].agent, default: []].append(index) }
            if link.ends.count == 2 { (peers[link.ends[0]], peers[link.ends[1]]) = (link.ends[1], link.ends[0]) }
        }
        assert(zip(devices, devices.dropFirst()).allSatisfy { $0.agent <= $1.agent }, "BUG: devices are out of order")
        assert(rememberedAt.keys.allSatisfy { confirmedAt[$0] == nil }, "BUG: a stored link contradicts the evidence")
    }

    private mutating func addRememberedLinks(of stored: StoredInventory) {
        for (index, link) in confirmed.enumerated() {
            for end in link.ends { for port in [end] + (inventory.lags[end] ?? []) { confirmedAt[port] = index } }
        }
        for (agent, record) in stored.switches {
            for (ifIndex, link) in record.links {
                let ends = [inventory.endpoint(agent, ifIndex), inventory.endpoint(link.peer, link.peerIfIndex)]
                    .compactMap(\.self)
                guard ends.count == 2,
                    ends.allSatisfy({ end in
                        ([end] + inventory.physicalPorts(end)).allSatisfy { confirmedAt[$0] == nil }
                    })
                else { continue }
                let evidence = [LinkEvidence(kind: .inventory, seen: link.lastSeen)]
                for port in ends + ends.flatMap(inventory.physicalPorts) { rememberedAt[port] = remembered.count }
                remembered.append(
                    FabricLink(name: FabricLink.name(ends.map(inventory.location)), ends: ends, evidence: evidence))
            }
        }
        let down = remembered.filter {
            $0.ends.flatMap(inventory.physicalPorts).contains { inventory.counters($0)?.status != .up }
        }
        discovered = down.isEmpty ? confirmed : (confirmed + down).ordered { $0.ends[0] < $1.ends[0] }
    }

    package mutating func noteArrival(of device: DeviceState) {
        guard let index = inventory.indexOfAgent[device.agent] else { return }
        inventory.devices[index].lastArrival = device.lastArrival
        if device.pollingInterval > 0 { inventory.devices[index].pollingInterval = device.pollingInterval }
    }

    package mutating func replacePorts(of device: DeviceState) {
        if let index = inventory.indexOfAgent[device.agent] { inventory.devices[index].ports = device.ports }
    }

    /// Releases the packet counts, which a shard in this process would otherwise have to copy at its next poll.
    package mutating func removeSeries() {
        for device in inventory.devices.indices { inventory.devices[device].series = [] }
    }

    package func confirmedLink(at port: Endpoint) -> FabricLink? { confirmedAt[port].map { confirmed[$0] } }

    /// A configured link has only one end while the other switch reports no ports, but the inventory knows that switch.
    package func agents(of link: FabricLink) -> [IPAddress] {
        let agents = link.ends.map { inventory.devices[$0.device].agent }
        guard agents.count == 1, let configured = topology.link(named: link.name) else { return agents }
        let named = [configured.end1.node, configured.end2.node].compactMap { node in
            topology.node(named: node)?.agent ?? agentOfNode[node]
        }
        return agents + named.filter { $0 != agents[0] }.prefix(1)
    }

    /// The link at a port or at its LAG, and the other end.
    package func link(at port: Endpoint) -> (name: String, peer: Endpoint?)? {
        linkAt[port].map { index in
            let ends = links[index].ends
            return (links[index].name, peers[port] ?? ends.first { $0.device != port.device })
        }
    }
}
