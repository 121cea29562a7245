// What a collector should find in the three-tier fabric.

internal import Bytes

extension ClosSimulator {
    private static let busiestCount = 10, ordinaryCount = 8, flowCount = 4

    private var allPorts: [ClosLayout.Port] { (0..<layout.nodeCount).flatMap(layout.ports(of:)) }

    package func topology() -> FabricTopology {
        let nodes = (0..<layout.nodeCount).map { node in
            let ports = layout.ports(of: node).map { FabricTopology.Port(name: $0.name, ifIndex: $0.ifIndex) }
            return FabricTopology.Node(name: layout.name(of: node), agent: layout.agent(of: node), ports: ports)
        }
        var links: [FabricTopology.Link] = []
        for port in allPorts {
            guard let peer = layout.peer(of: port), port.node < peer.node else { continue }
            links.append(
                FabricTopology.Link(
                    name: "L\(links.count + 1)", node1: nodes[port.node].name, port1: port.name,
                    node2: nodes[peer.node].name, port2: peer.name))
        }
        return FabricTopology(nodes: nodes, links: links)
    }

    /// Lines of `kind name=value…`: the busiest ports, some hosts with about the mean rate, some large flows between
    /// pods, the link that faults take down, and the totals.
    package var truthText: String {
        func text(_ port: ClosLayout.Port) -> String { "agent=\(layout.agent(of: port.node)) ifindex=\(port.ifIndex)" }
        let ports = allPorts.map { (port: $0, rate: inputRate(of: $0)) }
        var lines = ports.sorted { $0.rate > $1.rate }.prefix(ClosSimulator.busiestCount).map {
            "port \(text($0.port)) ifinoctets=\($0.rate)"
        }
        let ordinary = traffic.rates.indices.filter {
            abs(traffic.rates[$0] - ClosTraffic.meanRate) < ClosTraffic.meanRate / 10
        }
        let hostCount = min(ordinary.count, ClosSimulator.ordinaryCount)
        for number in 0..<hostCount {
            let port = layout.port(ofHost: ordinary[number * ordinary.count / hostCount])
            lines.append("host address=\(layout.address(ofHostAt: port)) \(text(port))")
        }
        for host in traffic.heavyHosts.suffix(ClosSimulator.flowCount) {
            let path = traffic.path(host: host, flow: ClosTraffic.hopsByFlow.count - 1, isLinkDown: false)
            let source = layout.address(ofHostAt: path[0].input)
            let destination = layout.address(ofHostAt: path[path.count - 1].output)
            let agents = path.map { layout.agent(of: $0.input.node).description }.joined(separator: ",")
            lines.append("flow source=\(source) destination=\(destination) agents=\(agents)")
        }
        lines.append("link \(text(traffic.faultyPort))")
        let size =
            "switches=\(layout.nodeCount) ports=\(ports.count) links=\(layout.linkCount) hosts=\(layout.hostCount)"
        let atPorts = ports.reduce(0) { $0 + $1.rate }
        lines.append(
            "fabric \(size) bytesPerSecond=\(traffic.packetsPerSecond * ClosTraffic.frameOctets) ifinoctets=\(atPorts)")
        return lines.joined(separator: "\n") + "\n"
    }
}
