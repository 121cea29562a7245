// Finds the ports whose egress samples duplicate ingress samples of the same device. sFlow does not report in which
// directions an interface samples, so the samples have to show it.

internal import PacketCounting

struct EgressDuplicates {
    private struct PortSamples {
        /// The samples whose direction is known.
        var directed = 0
        /// The egress samples whose source address or source MAC address the agent has also sampled on ingress.
        var fromIngressSources = 0
    }

    /// The traffic of an agent by sampling direction, as far as that is known.
    private struct AgentVolumes {
        var ingress = Volume()
        /// The egress samples that name their input interface.
        var forwarded = Volume()
    }

    /// An IP or MAC source address at one agent. One word hashes faster than two.
    private struct AgentSource: Hashable {
        private let bits: UInt64

        init(_ address: UInt32, agent: Int) { bits = UInt64(agent) << 32 | UInt64(address) }
    }

    private let traffic: SampledTraffic
    private var samplesOfPort: [PortSamples]
    private var volumesOfAgent: [AgentVolumes]
    /// See ``EgressBalance``.
    private let balancedAgents: Set<Int>

    /// The share of a port's egress samples that must be exceeded by those from sources with ingress samples. The rest
    /// allows for rare sources, which lack an ingress sample by chance.
    private static let ingressSourcesPercent = 90
    /// An agent with fewer egress samples may have less than half as many ingress samples by chance.
    private static let comparableSamplesMin = 12

    /// The indices of the ports whose samples are all duplicates.
    static func ports(in traffic: SampledTraffic) -> [Int] {
        let duplicates = EgressDuplicates(traffic)
        return traffic.ports.indices.filter(duplicates.repeatsIngress)
    }

    private init(_ traffic: SampledTraffic) {
        self.traffic = traffic
        samplesOfPort = Array(repeating: PortSamples(), count: traffic.ports.count)
        volumesOfAgent = Array(repeating: AgentVolumes(), count: traffic.agents.count)
        balancedAgents = EgressBalance.agents(in: traffic)
        countSamplesByDirection()
        countSamplesFromIngressSources()
    }

    // MARK: Deciding

    private func repeatsIngress(_ index: Int) -> Bool {
        let port: SampledTraffic.Port = traffic.ports[index]
        switch port.ingressPort.sampling {
        case .ingress:
            return false
        case .egress:
            // The samples name no input interface, so only the agent as a whole can be compared.
            return balancedAgents.contains(port.agent)
        case .forwarded:
            if inputHasIngressSamples(index) { return true }
            // Ingress samples may name the members of a LAG, and egress samples the LAG.
            if sourcesHaveIngressSamples(index) { return true }
            // A quiet interface may lack ingress samples by chance, so it is assumed to sample like the agent's others.
            let isQuiet: Bool = samplesOfPort[index].directed < SampledTraffic.conclusiveSamples
            return isQuiet && mostlySamplesOnIngress(agent: port.agent)
        }
    }

    private func inputHasIngressSamples(_ index: Int) -> Bool {
        let port: SampledTraffic.Port = traffic.ports[index]
        guard let ifIndex = port.ingressPort.input else { return false }
        guard let input = traffic.port(ifIndex, of: port.agent) else { return false }
        return traffic.sampling(at: input) == .ingress && samplesOfPort[input].directed > 0
    }

    private func sourcesHaveIngressSamples(_ index: Int) -> Bool {
        let samples: PortSamples = samplesOfPort[index]
        return 100 * samples.fromIngressSources > Self.ingressSourcesPercent * samples.directed
    }

    private func mostlySamplesOnIngress(agent: Int) -> Bool {
        let volumes: AgentVolumes = volumesOfAgent[agent]
        guard volumes.ingress.samples > 0 else { return false }
        guard volumes.forwarded.samples >= Self.comparableSamplesMin else { return true }
        return volumes.ingress.packets > volumes.forwarded.packets / 2
    }

    // MARK: Counting samples

    private mutating func countSamplesByDirection() {
        for row in traffic.rows {
            let index: Int = traffic.portIndex(of: row)
            let port: SampledTraffic.Port = traffic.ports[index]
            // The direction of a sample is unknown if its packet leaves through the interface at which it arrived.
            if row.hasOutput, row.output == port.ingressPort.ifIndex { continue }
            samplesOfPort[index].directed += row.volume.samples
            switch port.ingressPort.sampling {
            case .ingress: volumesOfAgent[port.agent].ingress += row.volume
            case .forwarded: volumesOfAgent[port.agent].forwarded += row.volume
            case .egress: break
            }
        }
    }

    private mutating func countSamplesFromIngressSources() {
        let sources: Set<AgentSource> = ingressSources()
        guard !sources.isEmpty else { return }
        for row in traffic.rows where traffic.port(of: row).ingressPort.sampling == .forwarded {
            let address = AgentSource(row.packet.source, agent: traffic.agent(of: row))
            let macAddress = AgentSource(row.packet.sourceMAC, agent: traffic.agent(of: row))
            guard sources.contains(address) || sources.contains(macAddress) else { continue }
            samplesOfPort[traffic.portIndex(of: row)].fromIngressSources += row.volume.samples
        }
    }

    /// The sources of the ingress samples, at only those agents that have egress samples to compare with them.
    private func ingressSources() -> Set<AgentSource> {
        let agents = Set<Int>(traffic.ports.lazy.filter { $0.ingressPort.sampling == .forwarded }.map(\.agent))
        var sources: Set<AgentSource> = []
        for row in traffic.rows where row.packet.hasHeader {
            let agent: Int = traffic.agent(of: row)
            guard agents.contains(agent) else { continue }
            guard traffic.port(of: row).ingressPort.sampling == .ingress, !traffic.isHairpin(row) else { continue }
            sources.insert(AgentSource(row.packet.source, agent: agent))
            sources.insert(AgentSource(row.packet.sourceMAC, agent: agent))
        }
        return sources
    }
}
