// Finds the `EgressOnlyPorts`.

internal import Bytes
internal import PacketCounting

extension SampledTraffic {
    private static let egressOnlyShareMin = 0.9

    var egressOnlyPorts: EgressOnlyPorts {
        let samplingOnIngress = Set<Int>(ports.lazy.filter { $0.ingressPort.sampling == .ingress }.map(\.agent))
        let unrepeated: [Double] = packetsWithoutIngressSamples()
        var all = Array(repeating: 0.0, count: ports.count)
        for portClass in portClasses { all[portClass.port] += portClass.volume.packets }
        var found = EgressOnlyPorts()
        for (index, port) in ports.enumerated() where samplingOnIngress.contains(port.agent) && !port.repeatsIngress {
            guard let ifIndex = port.ingressPort.ifIndex else { continue }
            if port.ingressPort.sampling == .forwarded {
                found.inputs.ifIndexes[agents[port.agent], default: []].append(ifIndex)
            } else if unrepeated[index] >= Self.egressOnlyShareMin * all[index] {
                found.outputs.ifIndexes[agents[port.agent], default: []].append(ifIndex)
            }
        }
        return found
    }

    /// By port, for egress samples without an input: the packets of busy sources that have no other samples there.
    private func packetsWithoutIngressSamples() -> [Double] {
        var packets = Array(repeating: 0.0, count: ports.count)
        for source in sources {
            let sent: [SourceObservation] = observations[source].filter {
                sampling(at: $0.port) == .egress && $0.volume.samples >= Self.conclusiveSamples
            }
            guard !sent.isEmpty else { continue }
            let received: [SourceObservation] = observations[source].filter { sampling(at: $0.port) != .egress }
            let receivers = Set<Int>(received.map { agent(of: $0) })
            for one in sent where !receivers.contains(agent(of: one)) { packets[one.port] += one.volume.packets }
        }
        return packets
    }
}
