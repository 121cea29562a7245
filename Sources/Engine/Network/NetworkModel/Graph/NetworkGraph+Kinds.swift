// What each port leads to: as the operator states it, or else as far as links, counters and samples show.

package import AgentRecords
package import Bytes
internal import NetworkTopology

extension NetworkGraph {
    /// The switch at the other end of a configured or discovered link at a port or its LAG.
    package func neighbor(of agent: IPAddress, _ ifIndex: UInt32) -> IPAddress? {
        guard let port = inventory.endpoint(agent, ifIndex) else { return nil }
        // The links of a LAG may be known for its members only.
        let peer = peerDevice(port) ?? inventory.lags[port]?.lazy.compactMap(peerDevice).first
        return peer.flatMap { inventory.devices[$0].isHost ? nil : inventory.devices[$0].agent }
    }

    package func kind(of end: Endpoint) -> PortKind {
        // Labels call this for every port, so it copies neither the device nor the port.
        let agent = inventory.devices[end.device].agent
        let isHost = inventory.devices[end.device].isHost
        if let stated = statedKinds[agent]?[end.ifIndex] { return stated }
        if inventory.isLAG(end) { return .lag }
        if let peer = peerDevice(end) { return isHost || inventory.devices[peer].isHost ? .host : .fabric }
        if inventory.devices[end.device].facts?.virtualPorts.contains(end.ifIndex) == true { return .virtual }
        guard let index = inventory.index(of: end) else { return .unknown }
        let poll = inventory.devices[end.device].ports[index].counters
        if poll.status == .down || poll.status == .disabled {
            let wasUsed = poll.hasChanged || usedPorts[agent]?.contains(end.ifIndex) == true
            if !wasUsed, links[at: end] == nil { return .unused }
        }
        var frames = inventory.devices[end.device].ports[index].frames
        // Samples may name the LAG instead of its member.
        if frames.samples == 0, let lag = inventory.lag(of: end) { frames = inventory[lag]?.frames ?? frames }
        let facesServer = frames.isPointToPoint && serverAddresses.contains(frames.pair.remote)
        return isHost || facesServer || frames.comeFromOneHost ? .host : .unknown
    }

    /// Evidence takes precedence over the configuration, which may be miscabled.
    private func peerDevice(_ port: Endpoint) -> Int? {
        if topology.links.isEmpty { return known.peerDevice(at: port) }
        func peer(_ link: FabricLink?) -> Int? {
            guard let link else { return nil }
            if let second = link.second { return link.first.device == port.device ? second.device : link.first.device }
            return agents(of: link).dropFirst().first.flatMap { inventory.indexOfAgent[$0] }
        }
        let discovered = known[at: port]
        if let discovered, !discovered.isRemembered { return peer(discovered) }
        return peer(configured[at: port]) ?? peer(discovered)
    }
}

extension Inventory {
    /// What a LAG is said to lead to also applies to its members.
    /// - Parameter nodes: those of the topology that stand for the device.
    func statedKinds(of device: Int?, in nodes: [Topology.Node]) -> [UInt32: PortKind]? {
        let ports = nodes.flatMap { $0.ports.filter { $0.kind != nil } }
        guard !ports.isEmpty else { return nil }
        let byName = Dictionary(grouping: device.map { devices[$0].ports } ?? [], by: \.name)
        var stated: [UInt32: PortKind] = [:]
        for port in ports {
            guard let kind = port.kind.flatMap(PortKind.init) else { continue }
            let named = (byName[port.name] ?? []).map(\.ifIndex)
            let numbered = port.followsName && !named.isEmpty ? nil : port.ifIndex
            for ifIndex in numbered.map({ [$0] }) ?? named { stated[ifIndex] = kind }
        }
        for lag in device.map({ lagsOfDevice[$0] }) ?? [] {
            guard let kind = stated[lag.ifIndex], kind != .lag else { continue }
            for member in physicalPorts(lag) where stated[member.ifIndex] == nil { stated[member.ifIndex] = kind }
        }
        return stated.isEmpty ? nil : stated
    }
}
