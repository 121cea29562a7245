// The devices of the network, their ports, and the links between them. `GraphBuilder` maintains it.

package import AgentRecords
package import Bytes
package import NetworkTopology

package struct NetworkGraph: Sendable {
    /// When it was last updated. Unit: nanoseconds since the Unix epoch.
    package internal(set) var time: Int64 = 0
    package internal(set) var inventory = Inventory([])
    package internal(set) var topology = Topology.empty
    /// The links for which there is evidence now, and the other links of the stored inventory.
    package internal(set) var known = LinkTable()
    /// The links of the topology that have a monitored end.
    var configured = LinkTable()
    /// The kinds of ports in the configured topology, by agent and ifIndex.
    package internal(set) var statedKinds: [IPAddress: [UInt32: PortKind]] = [:]
    /// The switches of the configured topology, also those that do not report.
    package internal(set) var agentOfNode: [String: IPAddress] = [:]
    package internal(set) var usedPorts: [IPAddress: Set<UInt32>] = [:]
    var serverAddresses: Set<MACAddress> = []

    package static let empty = NetworkGraph()

    /// The configured links, or the known ones if none are configured.
    package var links: LinkTable { topology.links.isEmpty ? known : configured }
    package var confirmed: [FabricLink] { known.filter { !$0.isRemembered } }

    /// Evidence vanishes while a link is down. One that is up without evidence may lead elsewhere by now.
    package var discovered: [FabricLink] {
        known.filter { link in
            guard link.isRemembered else { return true }
            return link.ends.flatMap(inventory.physicalPorts).contains { inventory.counters($0)?.status != .up }
        }
    }

    package mutating func noteArrival(of device: DeviceState, withPollingInterval: Bool) {
        guard let index = inventory.indexOfAgent[device.agent] else { return }
        inventory.devices[index].lastArrival = device.lastArrival
        guard withPollingInterval, device.pollingInterval > 0 else { return }
        inventory.devices[index].pollingInterval = device.pollingInterval
    }

    package mutating func replacePorts(of device: DeviceState) {
        if let index = inventory.indexOfAgent[device.agent] { inventory.devices[index].ports = device.ports }
    }

    /// Releases the packet counts, which a shard in this process would otherwise have to copy at its next poll.
    package mutating func removeSeries() {
        for device in inventory.devices.indices { inventory.devices[device].series = [] }
        inventory.farSeries = [:]
    }

    package func hasConfirmedLink(at port: Endpoint) -> Bool { known.isConfirmed(at: port) }

    package func confirmedLink(at port: Endpoint) -> FabricLink? {
        known[at: port].flatMap { $0.isRemembered ? nil : $0 }
    }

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
        links[at: port].map { link in
            (link.name, links.peer(of: port) ?? link.ends.first { $0.device != port.device })
        }
    }
}
