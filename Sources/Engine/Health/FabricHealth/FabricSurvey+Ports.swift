// What the survey knows about single ports.

package import AgentRecords
package import Bytes
package import JSON
internal import Labels
package import NetworkModel

extension FabricSurvey {
    package func isServer(_ agent: IPAddress) -> Bool {
        inventory.indexOfAgent[agent].map { inventory.devices[$0].isHost } ?? false
    }

    /// The agents that forward nothing for the network, so that whatever they drop is their own.
    package var servers: Set<IPAddress> { attachedServers.union(inventory.devices.lazy.filter(\.isHost).map(\.agent)) }

    /// Whether a discovered link ends at the port or at its LAG.
    package func hasDiscoveredLink(_ agent: IPAddress, _ ifIndex: UInt32) -> Bool {
        graph.inventory.endpoint(agent, ifIndex).map { graph.hasConfirmedLink(at: $0) } ?? false
    }

    /// The switch at the other end of a configured or discovered link at the port or its LAG.
    package func neighbor(of agent: IPAddress, _ ifIndex: UInt32) -> IPAddress? { graph.neighbor(of: agent, ifIndex) }

    package var statedKinds: [IPAddress: [UInt32: PortKind]] { graph.statedKinds }

    /// The switches whose samples have never named an output port.
    package var switchesWithoutOutputs: [IPAddress] {
        inventory.devices.filter { device in
            !device.isHost && !device.ports.contains(where: \.isOutput)
                && device.ports.contains { $0.frames.samples >= Self.outputlessSamplesMin }
        }.map(\.agent)
    }

    /// A busy port that no sample names as its output, on a switch that does not sample all its ports.
    package func unobservedOutput(where isSelected: (SwitchPort) -> Bool) -> SwitchPort? {
        func isNamed(_ port: SwitchPort) -> Bool {
            inventory.endpoint(port.agent, port.ifIndex).flatMap { inventory[$0] }?.isOutput == true
        }
        for (index, device) in inventory.devices.enumerated() where !device.isHost {
            guard !inventory.unsampledPorts(of: index).isEmpty else { continue }
            for state in device.ports where !state.isOutput && state.counters.outputRate >= Self.busyRateMin {
                let port = SwitchPort(device.agent, state.ifIndex)
                if isSelected(port), !inventory.portsInSamples(of: port).contains(where: isNamed) { return port }
            }
        }
        return nil
    }

    /// More than the control traffic of a standby link. Unit: bits per second.
    private static let busyRateMin: Float = 1e6
    /// A few packets may have been flooded, or sent to the switch itself.
    private static let outputlessSamplesMin = 4

    /// The ports whose packet counts are compared with no others, because they face a host or belong to one.
    package func uncomparedPorts(of agents: [IPAddress]) -> [IPAddress: [UInt32]] {
        let links = links
        var found: [IPAddress: [UInt32]] = [:]
        for index in agents.compactMap({ inventory.indexOfAgent[$0] }) {
            let device = inventory.devices[index]
            let ports = device.ports
            let edge = ports.indices.filter { device.isHost || ports[$0].frames.cannotBeOfLink }.map {
                ports[$0].ifIndex
            }
            found[device.agent] = edge.filter { ifIndex in
                let end = Endpoint(device: index, ifIndex: ifIndex)
                return !links.hasLink(at: end) && !graph.hasConfirmedLink(at: end)
            }
        }
        return found
    }

    /// A page of the load-sharing groups, in the order of their rank.
    /// - Parameter node: the name or the address of their switch; nil for all.
    package func groups(of node: String?, _ page: ListPage) -> (listed: [LoadSharingGroup], count: Int, imbalanced: Int)
    {
        let address = node.flatMap { IPAddress($0) }
        let devices = inventory.devices.indices.filter { index in
            let agent = inventory.devices[index].agent
            let isSelected =
                node == nil || [inventory.names[index], inventory.ownNames[index]].contains(node) || address == agent
            return isSelected && page.scope.contains(agent) && page.matches([inventory.names[index], "\(agent)"])
        }
        let all = devices.flatMap { device in
            ranks(of: device, in: page.scope).map { (device: device, index: $0, rank: $1) }
        }
        var derived: [Int: [LoadSharingGroup]] = [:]
        let listed = page.part(of: all.ordered { $0.rank > $1.rank }).compactMap { device, index, _ in
            if derived[device] == nil { derived[device] = groups(of: device) }
            return derived[device]?.dropFirst(index).first
        }
        return (listed, all.count, all.count { $0.rank.imbalanced > 0 })
    }

    /// The ranks of a device's load-sharing groups that have a member in the scope.
    private func ranks(of device: Int, in scope: LabelScope) -> [(offset: Int, element: LoadSharingGroup.Rank)] {
        let all = Array(groupRanks(of: device).enumerated())
        guard let ports = scope.ports?[inventory.devices[device].agent], ports != .all else { return all }
        return zip(all, groups(of: device)).compactMap { rank, group in
            group.members.flatMap(\.ifIndexes).contains(where: ports.contains) ? rank : nil
        }
    }

    /// - Parameter agents: empty for all.
    package func portsJSON(agents: Set<IPAddress>, kind: PortKind?, areCached: Bool = false, _ page: ListPage)
        -> JSONValue
    {
        var listed: [JSONValue] = []
        var count = 0
        for (index, device) in inventory.devices.enumerated() where agents.isEmpty || agents.contains(device.agent) {
            guard page.scope.contains(device.agent) else { continue }
            let address = device.agent.description
            for slot in device.ports.indices {
                let end = Endpoint(device: index, ifIndex: device.ports[slot].ifIndex)
                let ownName: String? = device.ports[slot].name
                guard page.matches([inventory.names[index], address, ownName, inventory.assignedName(of: end)]) else {
                    continue
                }
                guard page.scope.contains(device.agent, port: end.ifIndex) else { continue }
                guard kind == nil || graph.kind(of: end) == kind else { continue }
                guard !areCached || device.ports[slot].counters.repeatedShare > 0 else { continue }
                defer { count += 1 }
                guard page.positions.contains(count) else { continue }
                var port = json(ofMember: end)
                if statedKinds[device.agent]?[end.ifIndex] != nil { port.set("stated", .bool(true)) }
                if let peer = neighbor(of: device.agent, end.ifIndex) { port.set("neighbor", .string("\(peer)")) }
                listed.append(.object(port))
            }
        }
        return .members(["count": .count(count), "ports": .array(listed)])
    }
}
