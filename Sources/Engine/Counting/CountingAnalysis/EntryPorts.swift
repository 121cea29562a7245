// The ports whose samples DDoS detection may add up: those at which the lower bound of the counting rules has nearly
// all packets. A sum that is too high would be a false attack, so a verdict that may rest on chance is left out. Ports
// that the rules leave undecided are added if nothing suggests an earlier one, but that sum is never certain.

internal import AgentRecords
package import Bytes
package import PacketCounting
package import Wire

package struct EntryPorts: Equatable, Sendable {
    /// The input ifIndexes of each agent, in ascending order.
    package typealias Ports = [IPAddress: [UInt32]]

    package private(set) var all: Ports = [:]
    /// Subsets that need no inference: the stated edge ports, and the ports that are equally far from their sources.
    package private(set) var parallel: [Ports] = []

    private typealias Port = SwitchPort

    private struct Traffic {
        var verdicts: VerdictMix = VerdictMix()
        /// The largest number of packets that a sample stood for.
        var scale: Double = 1
        /// The packets that have passed no router.
        var attached: Double = 0
        /// The smallest `PathPosition.depth`, and the packets that have it.
        var nearest: (depth: Int, packets: Double) = (.max, 0)

        var isEntry: Bool { verdicts.low >= (1 - CountingRules.resolution) * verdicts.packets }
        /// Forged TTLs make a few packets look repeated.
        var mayBeEntry: Bool { verdicts.high >= 0.9 * verdicts.packets }

        mutating func add(_ position: PathPosition, _ verdict: CountingVerdict, packets: Double) {
            verdicts.add(verdict, packets: packets)
            if position.isInitial { attached += packets }
            if position.depth < nearest.depth { nearest = (position.depth, 0) }
            if position.depth == nearest.depth { nearest.packets += packets }
        }
    }

    /// An earlier port misses so many samples of a later one with a probability of 0.05 %.
    private static let conclusiveSamples: Double = 11
    /// In place of a depth.
    private static let stated: Int = -1

    package init() {}

    package init(_ evidence: CountingEvidence, _ rules: CountingRules, _ known: KnownPorts) {
        guard !evidence.isOverLimit else { return }
        let inputPort: (FlowObservation) -> Port? = Self.inputPorts(in: evidence)
        let candidates: [Port: Traffic] = Self.traffic(in: evidence, rules, at: inputPort).filter(\.value.mayBeEntry)
        let order: PortOrder = PortOrder(evidence, samplesMin: Self.conclusiveSamples, port: inputPort)
        let sent: [Port: Double] = Self.samplesByOutput(in: evidence)
        let coarsest: Double = candidates.values.filter(\.isEntry).map(\.scale).max() ?? 1
        var byDepth: [Int: Ports] = [:]
        for (port, traffic) in candidates.ordered(by: { $0.key < $1.key }) {
            // Behind a router, the nearest sources are further away. A few samples have equal depths by chance, and so
            // have random TTLs, which include the initial ones.
            let hasKnownDepth: Bool =
                traffic.nearest.depth > 0 && traffic.nearest.packets >= Self.conclusiveSamples * coarsest
            let isStated: Bool = known.statedKinds[port.agent]?[port.ifIndex]?.isEdge == true
            // The rules find borders by the packets that leave through them, and hosts by their initial TTLs.
            let hasBothDirections: Bool = sent[port, default: 0] >= Self.conclusiveSamples
            let hasHosts: Bool = 2 * traffic.attached > traffic.verdicts.packets
            let isUnexplained: Bool = !hasBothDirections && known.neighbors[port.agent]?[port.ifIndex] == nil
            let seemsFirst: Bool = isUnexplained && !order.mayFollowOtherAgent(port)
            let isShown: Bool = traffic.isEntry && (isStated || hasKnownDepth || hasBothDirections || hasHosts)
            guard isShown || seemsFirst else { continue }
            all[port.agent, default: []].append(port.ifIndex)
            guard isShown, isStated || hasKnownDepth else { continue }
            let depth: Int = isStated ? Self.stated : traffic.nearest.depth
            byDepth[depth, default: [:]][port.agent, default: []].append(port.ifIndex)
        }
        parallel = byDepth.ordered { $0.key < $1.key }.map(\.value).filter { $0.count > 1 }
    }

    /// Like detection, it reads the egress samples only of agents that take no others.
    private static func inputPorts(in evidence: CountingEvidence) -> (FlowObservation) -> Port? {
        let ingressAgents: Set<IPAddress> = Set(evidence.points.lazy.filter(\.id.isIngress).map(\.id.agent))
        return { observation in
            let point: ObservationPoint = evidence.points[Int(observation.point)].id
            guard let input = evidence.ingressPort(of: observation).input, input != 0 else { return nil }
            return point.isIngress || !ingressAgents.contains(point.agent) ? Port(point.agent, input) : nil
        }
    }

    private static func traffic(
        in evidence: CountingEvidence, _ rules: CountingRules, at inputPort: (FlowObservation) -> Port?
    ) -> [Port: Traffic] {
        let exceptions: [CountingRules.Exceptions] = evidence.points.map { rules.exceptions(of: $0.id.agent) }
        var ports: [Port: Traffic] = [:]
        for (observation, amount) in evidence.observations {
            let point: CountingEvidence.Point = evidence.points[Int(observation.point)]
            let ingressPort: IngressPort = evidence.ingressPort(of: observation)
            guard let port = inputPort(observation) else { continue }
            let verdict: CountingVerdict = rules.verdict(
                for: observation.packet, at: ingressPort, exceptions[Int(observation.point)])
            var traffic: Traffic = ports[port] ?? Traffic()
            traffic.add(observation.packet.position, verdict, packets: Double(amount.packets))
            traffic.scale = max(traffic.scale, Double(point.scale))
            ports[port] = traffic
        }
        return ports
    }

    private static func samplesByOutput(in evidence: CountingEvidence) -> [Port: Double] {
        var samples: [Port: Double] = [:]
        for (observation, amount) in evidence.observations where observation.output != 0 {
            let port: Port = Port(evidence.agent(of: observation), observation.output)
            samples[port, default: 0] += Double(amount.samples)
        }
        return samples
    }
}

extension EntryPorts: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(all)
        writer.write(parallel)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        all = try reader.value()
        parallel = try reader.value()
    }
}
