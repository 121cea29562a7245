// Tells uplinks without sampling from edge ports without it. What arrives at an uplink was sampled where it entered the
// network, so the destinations of what leaves through it are sampled as sources at other switches.

package import AgentRecords
package import Bytes
internal import PacketCounting
internal import SFlow
package import Wire

package struct UplinkEvidence: Sendable {
    /// The sampled packets that leave through a port.
    private struct Output {
        var samples = 0, packets = 0.0
        /// For hosts that are sampled where they enter at another switch.
        var packetsForKnownHosts = 0.0
        var packetsForOtherNetworks = 0.0
        var destinations: Set<UInt32> = []
    }

    /// Only for the ports with enough samples to tell.
    private var verdicts: [SwitchPort: Bool] = [:]
    private var packets: [SwitchPort: Double] = [:]
    /// The egress samples of packets that have arrived at a port, and those of them for other networks.
    private var forwarded: [SwitchPort: (all: Int, outbound: Int)] = [:]
    /// The most packets that a sample of each agent stands for.
    private var scales: [IPAddress: Int] = [:]
    private var seconds = 0.0

    /// In a large network, most sources have no sample in the evidence.
    private static let knownShareMin = 0.1
    private static let outboundShareMin = 0.9
    /// More destinations in other networks are the internet, and not hosts of a network without sampling.
    private static let destinationsMax = 8
    /// A source is sampled at few ports, and this keeps the comparisons linear.
    private static let pointsPerSourceMax = 32
    private static let jumboFrameBits = 8.0 * 9_216
    /// How much less than its counters the samples of a port's output may show, since rates vary.
    private static let shortfallMax = 4.0

    package init() {}

    /// - Parameter ports: the ifIndexes in question.
    package init(_ evidence: CountingEvidence, _ slots: TimeSlots, ports: [IPAddress: Set<UInt32>]) {
        guard !ports.isEmpty, evidence.count > 0, !evidence.isOverLimit else { return }
        seconds = Double(slots.interval.count) / 1e9
        for point in evidence.points where ports[point.id.agent] != nil {
            scales[point.id.agent] = max(point.scale, scales[point.id.agent] ?? 1)
        }
        let sources = SampledSources(evidence, agents: Set(ports.keys), pointsMax: Self.pointsPerSourceMax)
        var outputs: [SwitchPort: Output] = [:]
        for (one, amount) in evidence.observations where !one.packet.isMulticast {
            let agent = evidence.agent(of: one)
            if evidence.ingressPort(of: one).sampling == .forwarded, ports[agent]?.contains(one.input) == true {
                let isOutbound = !sources.localNetworks.contains(one.packet.destinationNetwork)
                forwarded[SwitchPort(agent, one.input), default: (0, 0)].all += Int(amount.samples)
                if isOutbound { forwarded[SwitchPort(agent, one.input)]?.outbound += Int(amount.samples) }
            }
            guard ports[agent]?.contains(one.output) == true else { continue }
            var output = outputs.removeValue(forKey: SwitchPort(agent, one.output)) ?? Output()
            let volume = Volume(amount)
            output.samples += volume.samples
            output.packets += volume.packets
            output.destinations.insert(one.packet.destination)
            if sources.enters(one.packet.destination, elsewhereThan: agent) {
                output.packetsForKnownHosts += volume.packets
            } else if !sources.localNetworks.contains(one.packet.destinationNetwork) {
                output.packetsForOtherNetworks += volume.packets
            }
            outputs[SwitchPort(agent, one.output)] = output
        }
        for (port, output) in outputs {
            packets[port] = output.packets
            verdicts[port] = Self.isUplink(output, hasBorder: sources.hasBorder(elsewhereThan: port.agent))
        }
    }

    /// nil if the samples are too few.
    private static func isUplink(_ output: Output, hasBorder: Bool) -> Bool? {
        if output.packetsForKnownHosts >= knownShareMin * output.packets { return true }
        guard output.samples >= SampledTraffic.conclusiveSamples else { return nil }
        let isOutbound = 2 * output.packetsForOtherNetworks > output.packets
        if isOutbound, output.destinations.count > destinationsMax { return hasBorder }
        return output.samples >= 2 * output.destinations.count ? false : nil
    }

    /// nil if the samples do not show it.
    /// - Parameter port: the port with these counters, or its LAG.
    package func isUplink(_ port: SwitchPort, counters: PortPoll) -> Bool? {
        // All that a switch with sampled edge ports sends over an uplink has been sampled.
        let sent = Double(counters.outputRate) / Self.jumboFrameBits * seconds
        let tolerance = Double(SampledTraffic.conclusiveSamples) * Double(scales[port.agent] ?? .max)
        return sent > Self.shortfallMax * max(packets[port] ?? 0, tolerance) ? false : verdicts[port]
    }

    package func isOutput(_ port: SwitchPort) -> Bool { packets[port] != nil }

    /// Whether its input is sampled as it leaves, as at a border router that samples only its providers' ports.
    /// - Parameter isAlone: whether its switch has no other port without sampling, to which packets could go.
    package func isSampledOnEgress(_ port: SwitchPort, isAlone: Bool) -> Bool {
        guard let samples = forwarded[port], samples.all >= SampledTraffic.conclusiveSamples else { return false }
        return isAlone || Double(samples.outbound) >= Self.outboundShareMin * Double(samples.all)
    }
}

extension UplinkEvidence: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(verdicts)
        writer.write(packets)
        writer.write(forwarded.mapValues(\.all))
        writer.write(forwarded.mapValues(\.outbound))
        writer.write(scales)
        writer.write(number: seconds)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        verdicts = try reader.value()
        packets = try reader.value()
        forwarded = try reader.value([SwitchPort: Int].self).mapValues { ($0, 0) }
        for (port, count) in try reader.value([SwitchPort: Int].self) { forwarded[port]?.outbound = count }
        scales = try reader.value()
        seconds = try reader.finiteNumber()
    }
}

/// Where each address is sampled as a source.
private struct SampledSources {
    private typealias PathPoint = (point: Int, position: PathPosition)

    private let points: [CountingEvidence.Point]
    private var pathOfSource: [UInt32: [PathPoint]] = [:]
    /// By point: the agents that have had any of its sources before it, or at the same time.
    private var earlierAgents: [Int: Set<IPAddress>] = [:]
    /// The points with the most packets from other networks.
    private var borders: [Int] = []
    private(set) var localNetworks: Set<UInt32> = []

    /// - Parameter agents: those for which it is queried.
    init(_ evidence: CountingEvidence, agents: Set<IPAddress>, pointsMax: Int) {
        points = evidence.points
        var all: [UInt32: [Int: PathPosition]] = [:]
        var inbound: [Int: Double] = [:]
        for (one, amount) in evidence.observations where one.packet.hasHeader {
            let position = one.packet.position
            let known = all[one.packet.sender]?[Int(one.point)] ?? position
            all[one.packet.sender, default: [:]][Int(one.point)] = max(known, position)
            if position.routersPassed <= 1 { localNetworks.insert(one.packet.sourceNetwork) }
            if position.routersPassed > PathJudge.nearbyRoutersMax {
                inbound[Int(one.point), default: 0] += Volume(amount).packets
            }
        }
        let points = points
        pathOfSource = all.mapValues { own in
            let ordered = own.ordered { ($1.value, points[$0.key].id) < ($0.value, points[$1.key].id) }
            return ordered.prefix(pointsMax).map { ($0.key, $0.value) }
        }
        for path in pathOfSource.values where path.count > 1 {
            for earlier in path where agents.contains(points[earlier.point].id.agent) {
                for later in path where later.position <= earlier.position {
                    earlierAgents[later.point, default: []].insert(points[earlier.point].id.agent)
                }
            }
        }
        let ranked = inbound.ordered { ($1.value, points[$0.key].id) < ($0.value, points[$1.key].id) }
        borders = ranked.prefix(pointsMax).map(\.key)
    }

    func enters(_ address: UInt32, elsewhereThan agent: IPAddress) -> Bool {
        pathOfSource[address]?.contains { isIndependent($0.point, of: agent) } ?? false
    }

    func hasBorder(elsewhereThan agent: IPAddress) -> Bool { borders.contains { isIndependent($0, of: agent) } }

    /// A port that receives from the agent also has the agent's unsampled hosts.
    private func isIndependent(_ point: Int, of agent: IPAddress) -> Bool {
        points[point].id.agent != agent && earlierAgents[point]?.contains(agent) != true
    }
}
