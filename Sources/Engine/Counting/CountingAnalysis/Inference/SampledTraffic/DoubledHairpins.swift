// Finds the ports that sample a hairpin twice. A hairpin is a packet that leaves through the interface at which it
// arrived, as at a router on a stick.
//
// Its samples do not show their direction, so the other packets of the interface have to show that it samples in both.
// An interface without other packets is assumed to sample like the rest of its agent.

internal import PacketCounting

struct DoubledHairpins {
    private let traffic: SampledTraffic
    /// The agents that sample some packets in both directions.
    private let bidirectionalAgents: Set<Int>
    /// The interfaces through which those agents have sent packets other than hairpins.
    private var usedOutputs: Set<SampledTraffic.Output> = []
    /// The ones among `usedOutputs` that have duplicate egress samples.
    private var egressSampledOutputs: Set<SampledTraffic.Output> = []

    /// The indices of the ports that have hairpins and sample them twice, in no particular order.
    /// - Parameter traffic: has marked the ports that repeat ingress samples, and still has their rows.
    static func ports(in traffic: SampledTraffic) -> [Int] {
        var portsWithHairpins: Set<Int> = []
        for row in traffic.rows where traffic.isHairpin(row) { portsWithHairpins.insert(traffic.portIndex(of: row)) }
        guard !portsWithHairpins.isEmpty else { return [] }
        let hairpins = DoubledHairpins(traffic)
        return portsWithHairpins.filter(hairpins.samplesInBothDirections)
    }

    private init(_ traffic: SampledTraffic) {
        self.traffic = traffic
        bidirectionalAgents = Set(traffic.ports.lazy.filter(\.repeatsIngress).map(\.agent))
        for row in traffic.rows where bidirectionalAgents.contains(traffic.agent(of: row)) {
            guard !traffic.isHairpin(row) else { continue }
            usedOutputs.insert(traffic.output(of: row))
            if traffic.port(of: row).repeatsIngress { egressSampledOutputs.insert(traffic.output(of: row)) }
        }
    }

    private func samplesInBothDirections(_ index: Int) -> Bool {
        guard bidirectionalAgents.contains(traffic.ports[index].agent) else { return false }
        return !lacksIngressSampling(index) && !lacksEgressSampling(index)
    }

    /// Whether other packets that arrived at the interface were sampled only as they left the device.
    private func lacksIngressSampling(_ index: Int) -> Bool {
        // The port with the egress samples of those packets sorts directly after the one with the ingress samples.
        guard index + 1 < traffic.ports.count else { return false }
        let port: SampledTraffic.Port = traffic.ports[index]
        let next: SampledTraffic.Port = traffic.ports[index + 1]
        guard next.agent == port.agent else { return false }
        guard next.ingressPort == IngressPort(port: port.ingressPort.port, sampling: .forwarded) else { return false }
        return !next.repeatsIngress
    }

    /// Whether other packets have left through the interface, and none of them was sampled there for a second time.
    private func lacksEgressSampling(_ index: Int) -> Bool {
        let port: SampledTraffic.Port = traffic.ports[index]
        guard let ifIndex = port.ingressPort.ifIndex else { return false }
        let output = SampledTraffic.Output(agent: port.agent, ifIndex: ifIndex)
        return usedOutputs.contains(output) && !egressSampledOutputs.contains(output)
    }
}
