// What the analysis of GPU jobs needs to know about hosts and ports.

package import AgentRecords
package import Bytes

extension FabricSurvey {
    /// The speed and output rate of the port, or of a LAG's members that are up; nil if it is down or unknown. Unit:
    /// bits per second.
    package func load(of port: SwitchPort) -> (speed: Double, output: Double)? {
        let up = reportingEnds(of: port).compactMap { inventory.counters($0) }.filter { $0.status == .up }
        let speed = up.reduce(0) { $0 + Double($1.speed) }
        return speed > 0 ? (speed, up.reduce(0) { $0 + Double($1.outputRate) }) : nil
    }

    /// The highest rate at any interface of a server, in either direction. Unit: bits per second.
    package func highestRate(ofServer agent: IPAddress, polledAfter start: Int64) -> Double {
        guard let index = inventory.indexOfAgent[agent], !inventory.devices[index].isSilent(at: time) else { return 0 }
        let polls = inventory.devices[index].ports.map(\.counters).filter { $0.polled > start }
        let rates = polls.flatMap { [$0.inputRate, $0.outputRate] }
        return Double(rates.reduce(0, Float.maximum))
    }

    /// Whether either end of a port's link has sampled RDMA.
    func carriesRDMA(_ end: Endpoint) -> Bool {
        guard hasRDMA else { return false }
        let ports = [end] + (link(at: end)?.peer.map(inventory.physicalPorts) ?? [])
        return ports.contains { inventory[$0]?.frames.traits.contains(.rdma) == true }
    }

    /// The link at a port, unless it leads to a server.
    package func link(at port: SwitchPort) -> (name: String, peer: SwitchPort?)? {
        guard let end = graph.inventory.endpoint(port.agent, port.ifIndex), let link = graph.link(at: end) else {
            return nil
        }
        guard let peer = link.peer else { return (link.name, nil) }
        let device = inventory.devices[peer.device]
        return device.isHost ? nil : (link.name, SwitchPort(device.agent, peer.ifIndex))
    }

    /// The ends of a switch's links.
    package func linkedPorts(of agent: IPAddress) -> [SwitchPort] {
        let device = inventory.indexOfAgent[agent]
        return (linksOfSwitch[agent] ?? []).flatMap { links[$0].ends }.filter { $0.device == device }.map {
            SwitchPort(agent, $0.ifIndex)
        }
    }

    /// The members of a LAG, or else the port itself.
    package func members(of port: SwitchPort) -> [SwitchPort] {
        inventory.endpoint(port.agent, port.ifIndex).map {
            inventory.physicalPorts($0).map { SwitchPort(port.agent, $0.ifIndex) }
        } ?? [
            port
        ]
    }

    /// The `members(of:)` a port, unless its agent is silent.
    package func reportingMembers(of port: SwitchPort) -> [SwitchPort] {
        reportingEnds(of: port).map { inventory.switchPort($0) }
    }

    private func reportingEnds(of port: SwitchPort) -> [Endpoint] {
        guard let end = inventory.endpoint(port.agent, port.ifIndex) else { return [] }
        return inventory.isSilent(end.device, at: graph.time) ? [] : inventory.physicalPorts(end)
    }
}
