// Turns the evidence into rows, and finds the port and the port class of each. Counting rules select samples by these.

internal import Bytes
internal import PacketCounting

struct PortClassifier {
    typealias Row = SampledTraffic.Row
    typealias Port = SampledTraffic.Port
    typealias PortClass = SampledTraffic.PortClass

    private struct PortKey: Equatable {
        let agent: Int
        let ingressPort: IngressPort
    }

    /// Stands in for a row while sorting. The rows themselves stay in the order of the evidence.
    private struct SortKey {
        let port: PortKey
        let trafficClass: TrafficClass
        let row: Int

        /// The number of a traffic class begins with the sampling direction, so the keys of a port are consecutive.
        func precedes(_ other: SortKey) -> Bool {
            (port.agent, port.ingressPort.port, trafficClass.number)
                < (other.port.agent, other.port.ingressPort.port, other.trafficClass.number)
        }
    }

    let agents: [IPAddress]
    let indexOfAgent: [IPAddress: Int]
    let localNetworks: Set<UInt32>
    let foreignSubnets: Set<UInt32>
    let known: KnownPorts

    func classify(_ evidence: CountingEvidence) -> (ports: [Port], portClasses: [PortClass], rows: [Row]) {
        var (rows, keys) = rowsAndKeys(of: evidence)
        keys.sort { $0.precedes($1) }

        let lagsOfAgent: [[UInt32: UInt32]] = agents.map { known.unlinkedLAGs[$0] ?? [:] }
        let tunnelsInheritTTL = known.isSubset && PathPosition.tunnelsInheritTTL(at: rows.lazy.map(\.packet.position))
        var ports: [Port] = []
        var portClasses: [PortClass] = []
        keys.forEachRun(in: keys.indices, by: \.port) { keysOfPort in
            let port: PortKey = keys[keysOfPort.lowerBound].port
            let lag: UInt32? = port.ingressPort.input.flatMap { lagsOfAgent[port.agent][$0] }
            // A tunnel may start with any TTL at a server's LAG, and at the first ports of a part of the network.
            let mayInheritTTL: Bool = lag != nil || tunnelsInheritTTL

            keys.forEachRun(in: keysOfPort, by: \.trafficClass) { keysOfClass in
                var portClass = PortClass(port: ports.count, trafficClass: keys[keysOfClass.lowerBound].trafficClass)
                for index in keysOfClass {
                    let row: Int = keys[index].row
                    rows[row].portClass = portClasses.count
                    if mayInheritTTL { rows[row].packet.position.resetInheritedTTL() }
                    portClass.volume += rows[row].volume
                }
                portClasses.append(portClass)
            }
            ports.append(Port(agent: port.agent, ingressPort: port.ingressPort, lag: lag))
        }

        // In the order of the keys, consecutive searches read the same memory.
        for key in keys { rows[key.row].outputPort = ports.index(ofInput: rows[key.row].output, agent: key.port.agent) }
        return (ports, portClasses, rows)
    }

    private func rowsAndKeys(of evidence: CountingEvidence) -> (rows: [Row], keys: [SortKey]) {
        // Hashes an address for each observation point, and not for each row.
        let agentOfPoint: [Int] = evidence.points.map { index(ofAgent: $0.id.agent) }
        var rows: [Row] = []
        var keys: [SortKey] = []
        rows.reserveCapacity(evidence.count)
        keys.reserveCapacity(evidence.count)
        for (flow, amount) in evidence.observations {
            let port = PortKey(agent: agentOfPoint[Int(flow.point)], ingressPort: evidence.ingressPort(of: flow))
            let trafficClass = TrafficClass(
                of: flow.packet, port.ingressPort.sampling, localNetworks: localNetworks, foreignSubnets: foreignSubnets
            )
            keys.append(SortKey(port: port, trafficClass: trafficClass, row: rows.count))
            rows.append(
                Row(packet: flow.packet, output: flow.output, slot: flow.slot, amount: amount, agent: Int32(port.agent))
            )
        }
        return (rows, keys)
    }

    private func index(ofAgent address: IPAddress) -> Int {
        guard let index = indexOfAgent[address] else {
            preconditionFailure("BUG: an agent of the evidence has no index")
        }
        return index
    }
}
