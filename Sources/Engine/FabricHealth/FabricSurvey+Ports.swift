// What the survey knows about single ports.

package import Bytes
package import JSON
internal import ShardEngine

extension FabricSurvey {
    package func isServer(_ agent: IPAddress) -> Bool {
        inventory.indexOfAgent[agent].map { inventory.devices[$0].isHost } ?? false
    }

    /// Whether a discovered link ends at the port or at its LAG.
    package func hasDiscoveredLink(_ agent: IPAddress, _ ifIndex: UInt32) -> Bool {
        inventory.endpoint(agent, ifIndex).flatMap(confirmedLink) != nil
    }

    /// The switch at the other end of a configured or discovered link at the port or its LAG.
    package func neighbor(of agent: IPAddress, _ ifIndex: UInt32) -> IPAddress? { graph.neighbor(of: agent, ifIndex) }

    package var statedKinds: [IPAddress: [UInt32: PortKind]] { graph.statedKinds }

    /// The ports whose packet counts are compared with no others, because they face a host or belong to one.
    package var uncomparedPorts: [IPAddress: [UInt32]] {
        var found: [IPAddress: [UInt32]] = [:]
        for (index, device) in inventory.devices.enumerated() {
            let edge = device.ports.filter { device.isHost || $0.frames.comeFromOneHost }.map(\.ifIndex)
            found[device.agent] = edge.filter { ifIndex in
                let end = Endpoint(device: index, ifIndex: ifIndex)
                return linkAt[end] == nil && confirmedLink(at: end) == nil
            }
        }
        return found
    }

    /// - Parameters:
    ///   - agents: empty for all.
    ///   - positions: the part of the selected ports that is listed.
    package func portsJSON(agents: Set<IPAddress>, kind: PortKind?, positions: Range<Int>) -> JSONValue {
        var listed: [JSONValue] = []
        var count = 0
        for (index, device) in inventory.devices.enumerated() where agents.isEmpty || agents.contains(device.agent) {
            for end in device.ports.map({ Endpoint(device: index, ifIndex: $0.ifIndex) }) {
                guard kind == nil || graph.kind(of: end) == kind else { continue }
                defer { count += 1 }
                guard positions.contains(count) else { continue }
                var port = json(ofMember: end)
                if statedKinds[device.agent]?[end.ifIndex] != nil { port.set("stated", .bool(true)) }
                if let peer = neighbor(of: device.agent, end.ifIndex) { port.set("neighbor", .string("\(peer)")) }
                listed.append(.object(port))
            }
        }
        return .members(["count": .count(count), "ports": .array(listed)])
    }
}
