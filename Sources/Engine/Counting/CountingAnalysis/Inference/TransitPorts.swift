// Finds the ports that receive over a link from a switch that samples all it forwards. They come from the graph, so
// they include the many ports of a large fabric that have no sample in the evidence. Samples can only object.

internal import AgentRecords
internal import Bytes
internal import PacketCounting

struct TransitPorts {
    /// The packets that a switch has sampled on their way to its links, and those that have arrived over them.
    private struct Balance {
        var sent = Volume()
        var delivered = Volume()

        var excessDeviations: Double {
            let scale = max(sent.weightedScale, delivered.weightedScale)
            return delivered.samples > 0 ? delivered.deviations(above: sent.packets, sampledAt: scale) : 0
        }
    }

    private struct Sender {
        var overall = Balance()
        var bySlot: [UInt32: Balance] = [:]
        var packets = 0.0
        /// To ports that send neither counters nor samples, and probably receive packets too.
        var toUnmonitoredPorts = 0.0
    }

    private let known: KnownPorts
    private let isDownsampled: Bool
    private var senders: [IPAddress: Sender] = [:]

    /// A large fabric gets 10,000 of the first test, and 30 times as many of the second.
    private static let deviations = (overall: 4.0, slot: 5.0)
    /// Downsampling selects whole datagrams, which have about nine samples.
    private static let downsamplingFactor = 3.0
    /// Switches without a sample are like the others, unless more than this share of those is refuted.
    private static let refutedShareMax = 0.1

    init(_ known: KnownPorts, _ traffic: SampledTraffic, isDownsampled: Bool) {
        self.known = known
        self.isDownsampled = isDownsampled
        guard !known.monitoredPorts.ifIndexes.isEmpty else { return }
        let neighbors = traffic.agents.map { known.neighbors[$0] ?? [:] }
        let monitored = traffic.agents.map { known.monitoredPorts[$0] }
        var sampled = traffic.agents.map { _ in Sender() }
        for row in traffic.rows {
            let agent = traffic.agent(of: row)
            sampled[agent].packets += row.volume.packets
            let isUnmonitored = row.outputPort == nil && !monitored[agent].includes(row.output)
            // Samples may name a tunnel interface instead of the link, but not for packets that have come over one.
            let isFromLink = traffic.port(of: row).ingressPort.input.flatMap { neighbors[agent][$0] } != nil
            if row.output == 0 || neighbors[agent][row.output] != nil || isUnmonitored && !isFromLink {
                sampled[agent].overall.sent += row.volume
                sampled[agent].bySlot[row.slot, default: Balance()].sent += row.volume
            } else if isUnmonitored {
                sampled[agent].toUnmonitoredPorts += row.volume.packets
            }
        }
        senders = Dictionary(uniqueKeysWithValues: zip(traffic.agents, sampled))
        // Switches replicate multicast packets.
        for row in traffic.rows where !row.packet.isMulticast {
            let port = traffic.port(of: row)
            guard let ifIndex = port.ingressPort.input, let sender = neighbors[port.agent][ifIndex] else { continue }
            senders[sender, default: Sender()].overall.delivered += row.volume
            senders[sender]?.bySlot[row.slot, default: Balance()].delivered += row.volume
        }
    }

    var ports: PortsByAgent {
        let counting = countingSwitches
        var found = PortsByAgent()
        for (agent, neighbors) in known.neighbors {
            let stated = known.statedKinds[agent] ?? [:]
            let ports = neighbors.filter { counting.contains($0.value) && stated[$0.key]?.isEdge != true }
            if !ports.isEmpty { found.ifIndexes[agent] = ports.keys.ordered() }
        }
        return found
    }

    private var countingSwitches: Set<IPAddress> {
        let all = Set(known.monitoredPorts.ifIndexes.keys)
        let refuted = all.filter { senders[$0].map(missesPackets) ?? false }
        let sampled = all.filter { senders[$0]?.packets ?? 0 > 0 }
        let trustsAbsent = isDownsampled && Double(refuted.count) <= Self.refutedShareMax * Double(sampled.count)
        return (trustsAbsent ? all : sampled).subtracting(refuted)
    }

    private func missesPackets(_ sender: Sender) -> Bool {
        let factor = isDownsampled ? Self.downsamplingFactor : 1
        if sender.toUnmonitoredPorts > CountingRules.resolution * sender.packets { return true }
        if sender.overall.excessDeviations > factor * Self.deviations.overall { return true }
        return sender.bySlot.values.contains { $0.excessDeviations > factor * Self.deviations.slot }
    }
}
