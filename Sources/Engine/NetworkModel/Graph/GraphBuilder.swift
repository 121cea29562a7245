// Keeps the graph and the stored inventory up to date with what shards report.

package import Bytes
package import NetworkTopology
package import ShardEngine

package struct GraphBuilder: Sendable {
    private var discovered = DiscoveredLinks()
    /// The revision in which each agent's ports were last read.
    private var revisions: [IPAddress: UInt64] = [:]
    /// The agents whose ports were replaced since the last discovery.
    private var replaced: Set<IPAddress> = []
    /// Devices that are new or have other names or ports. They enter the graph with its next build.
    private var reshaped: [IPAddress: DeviceState] = [:]

    package init() {}

    /// Number of ports that the last discovery has examined.
    package var examinedPorts: Int { discovered.examinedPorts }
    package var hasChanges: Bool { !replaced.isEmpty || !reshaped.isEmpty }

    /// The agents whose ports must be read again.
    /// - Parameter devices: with their revisions.
    package func changedAgents(among devices: [DeviceState], stored: StoredInventory) -> [IPAddress] {
        let reporting = devices.lazy.filter { $0.revision != nil }
        return reporting.filter { $0.revision != revisions[$0.agent] || stored.unsettled[$0.agent] != nil }.map(\.agent)
    }

    /// Shows the new state of known ports at once. Links follow with `applyChanges`.
    package mutating func note(
        changed devices: [DeviceState], in graph: inout NetworkGraph, stored: StoredInventory, at now: Int64
    ) {
        for device in devices {
            revisions[device.agent] = device.revision
            let index = graph.inventory.indexOfAgent[device.agent]
            if index != nil, device.isSilent(at: now) { continue }
            let current = stored.withCurrentPorts(device)
            let isIdentityOpen =
                stored.unsettled[device.agent] != nil || stored.possibleSuccessors.contains(device.agent)
            guard let index, !isIdentityOpen, graph.inventory.devices[index].outline == current.outline else {
                reshaped[device.agent] = device
                continue
            }
            reshaped[device.agent] = nil
            graph.inventory.devices[index] = current
            replaced.insert(device.agent)
        }
    }

    /// Call it only while all shards respond.
    /// - Returns: the next graph; nil if the changes have left devices and links as they were.
    package mutating func applyChanges(
        to graph: NetworkGraph, stored: inout StoredInventory, reported: [PolledDevice], at now: Int64
    ) -> NetworkGraph? {
        if reshaped.isEmpty {
            let candidates = replaced.compactMap { graph.inventory.indexOfAgent[$0] }
            replaced = []
            let discovery = LinkDiscovery(graph.inventory, stored: stored, reported: reported, at: now)
            guard discovered.update(discovery, candidates: candidates) else { return nil }
        }
        let fresh = Array(reshaped.values)
        let devices = (graph.inventory.devices.filter { reshaped[$0.agent] == nil } + fresh).ordered {
            $0.agent < $1.agent
        }
        stored.followAddresses(of: devices, at: now)
        stored.followPorts(of: fresh, topology: graph.topology, at: now)
        let next = join(devices, after: graph, stored: &stored, topology: graph.topology, reported: reported, at: now)
        stored.remember(linksOf: next)
        return next
    }

    /// - Parameters:
    ///   - devices: all that shards have, with all their ports, ordered by agent.
    ///   - isComplete: whether all shards responded. A missing one may hide what makes a link or an identity ambiguous.
    package mutating func build(
        _ devices: [DeviceState], isComplete: Bool, after graph: NetworkGraph, stored: inout StoredInventory,
        topology: Topology, reported: [PolledDevice], at now: Int64
    ) -> NetworkGraph {
        revisions = devices.reduce(into: [:]) { $0[$1.agent] = $1.revision }
        if isComplete { stored.followAddresses(of: devices, at: now) }
        stored.followPorts(of: devices, topology: topology, at: now)
        let next = join(devices, after: graph, stored: &stored, topology: topology, reported: reported, at: now)
        if isComplete { stored.remember(linksOf: next) }
        return next
    }

    private mutating func join(
        _ devices: [DeviceState], after graph: NetworkGraph, stored: inout StoredInventory, topology: Topology,
        reported: [PolledDevice], at now: Int64
    ) -> NetworkGraph {
        replaced = []
        reshaped = [:]
        let current = devices.map(stored.withCurrentPorts)
        stored.admit(current, topology: topology, at: now)
        let all = withAbsentSwitches(current, previous: graph.inventory, stored: stored, at: now)
        let discovery = LinkDiscovery(Inventory(all, stored: stored), stored: stored, reported: reported, at: now)
        discovered.update(discovery, candidates: Array(all.indices))
        return NetworkGraph(
            discovery.inventory, discovered: discovered.links.map(discovery.described), topology: topology,
            stored: stored, at: now)
    }

    /// The names and ports of a switch expire before the switch does, so one that is not heard retains its last known
    /// state.
    private func withAbsentSwitches(
        _ devices: [DeviceState], previous: Inventory, stored: StoredInventory, at now: Int64
    ) -> [DeviceState] {
        func lastKnown(_ agent: IPAddress) -> DeviceState? { previous.indexOfAgent[agent].map { previous.devices[$0] } }
        let present = devices.compactMap { device -> DeviceState? in
            let hasLeft =
                stored.hasLeft(device.agent) && device.lastArrival <= stored.retired[device.agent]?.time ?? .min
            guard !hasLeft else { return nil }
            var current = device
            if device.isSilent(at: now) {
                guard stored.retired[device.agent] == nil else { return nil }
                current = lastKnown(device.agent).flatMap { $0.ports.isEmpty ? nil : $0 } ?? device
                current.lastArrival = device.lastArrival
            }
            current.hostName = current.hostName ?? stored.switches[device.agent]?.hostName
            return current
        }
        let agents = Set(devices.map(\.agent))
        let absent = stored.switches.filter { !agents.contains($0.key) }.map { agent, record in
            lastKnown(agent)
                ?? DeviceState(
                    agent: agent, firstArrival: record.firstSeen, lastArrival: record.lastSeen,
                    pollingInterval: record.pollingInterval,
                    hostName: record.hostName, node: record.node)
        }
        return absent.isEmpty ? present : (present + absent).ordered { $0.agent < $1.agent }
    }
}
