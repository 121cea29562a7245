// What each port leads to: as the operator states it, or else as far as links, counters and samples show.

package import Bytes
internal import NetworkTopology
internal import ShardEngine

extension NetworkGraph {
    /// The switch at the other end of a configured or discovered link at a port or its LAG.
    package func neighbor(of agent: IPAddress, _ ifIndex: UInt32) -> IPAddress? {
        guard let port = inventory.endpoint(agent, ifIndex) else { return nil }
        // The links of a LAG may be known for its members only.
        let peer = ([port] + (inventory.lags[port] ?? [])).lazy.compactMap(peerDevice).first
        return peer.flatMap { inventory.devices[$0].isHost ? nil : inventory.devices[$0].agent }
    }

    package func kind(of end: Endpoint) -> PortKind {
        let device = inventory.devices[end.device]
        if let stated = statedKinds[device.agent]?[end.ifIndex] { return stated }
        if inventory.lags[end] != nil || device.facts?.aggregates.contains(end.ifIndex) == true { return .lag }
        if let peer = peerDevice(end) { return device.isHost || inventory.devices[peer].isHost ? .host : .fabric }
        if device.facts?.virtualPorts.contains(end.ifIndex) == true { return .virtual }
        guard let port = inventory[end] else { return .unknown }
        let isDown = port.counters.status == .down || port.counters.status == .disabled
        let wasUsed = port.counters.hasChanged || usedPorts[device.agent]?.contains(end.ifIndex) == true
        if isDown, !wasUsed, linkAt[end] == nil { return .unused }
        let facesServer = port.frames.isPointToPoint && serverAddresses.contains(port.frames.pair.remote)
        return device.isHost || facesServer || port.frames.comeFromOneHost ? .host : .unknown
    }

    /// Evidence takes precedence over the configuration, which may be miscabled.
    private func peerDevice(_ port: Endpoint) -> Int? {
        let candidates = [
            confirmedLink(at: port), linkAt[port].map { links[$0] }, rememberedAt[port].map { remembered[$0] },
        ]
        for case let link? in candidates {
            if link.ends.count == 2 { return link.ends[link.ends[0].device == port.device ? 1 : 0].device }
            if let far = agents(of: link).dropFirst().first.flatMap({ inventory.indexOfAgent[$0] }) { return far }
        }
        return nil
    }
}

extension Inventory {
    /// What a LAG is said to lead to also applies to its members.
    func statedKinds(in topology: Topology) -> [IPAddress: [UInt32: PortKind]] {
        let nodes = topology.nodes.filter { node in node.ports.contains { $0.kind != nil } }
        guard !nodes.isEmpty else { return [:] }
        let devicesOfNode = Dictionary(grouping: devices, by: \.node)
        var stated: [IPAddress: [UInt32: PortKind]] = [:]
        for node in nodes {
            for agent in Set((devicesOfNode[node.name] ?? []).map(\.agent) + [node.agent].compactMap(\.self)) {
                let byName = Dictionary(grouping: indexOfAgent[agent].map { devices[$0].ports } ?? [], by: \.name)
                for port in node.ports {
                    guard let kind = port.kind.flatMap(PortKind.init) else { continue }
                    for ifIndex in port.ifIndex.map({ [$0] }) ?? (byName[port.name] ?? []).map(\.ifIndex) {
                        stated[agent, default: [:]][ifIndex] = kind
                    }
                }
            }
        }
        for (lag, members) in lags {
            let agent = devices[lag.device].agent
            guard let kind = stated[agent]?[lag.ifIndex], kind != .lag else { continue }
            for member in members where stated[agent]?[member.ifIndex] == nil { stated[agent]?[member.ifIndex] = kind }
        }
        return stated
    }
}
