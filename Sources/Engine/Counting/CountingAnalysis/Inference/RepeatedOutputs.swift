// Finds the ports near hosts that receive the same conversations, in the same amount, as an output of another agent
// sends. This orders ports that have a packet with the same TTL and MAC addresses, such as those of a hypervisor and
// its switch. A match is not a link: every output on a quiet path has the same packets, so the sender is not reported.

internal import Bytes
internal import PacketCounting

struct RepeatedOutputs {
    private typealias Observation = SampledTraffic.SourceObservation

    private struct Candidate: Hashable {
        let output: SampledTraffic.Output
        let port: Int

        /// The other direction of the link; nil if it is not sampled.
        func reversed(in traffic: SampledTraffic) -> Candidate? {
            let own = traffic.ports[port]
            guard let ifIndex = own.ingressPort.ifIndex, let far = traffic.port(output.ifIndex, of: output.agent) else {
                return nil
            }
            return Candidate(output: SampledTraffic.Output(agent: own.agent, ifIndex: ifIndex), port: far)
        }
    }

    /// By pair of addresses, and by flow.
    private struct Conversations {
        var volumes: [UInt64: Volume] = [:]
        var total = Volume()
        /// By pair of addresses.
        var latest: [UInt64: PathPosition] = [:]
        var macPairs: Set<UInt64> = []

        mutating func add(_ row: SampledTraffic.Row) {
            let addresses = UInt64(row.packet.source) << 32 | UInt64(row.packet.destination)
            volumes[addresses, default: Volume()] += row.volume
            latest[addresses] = min(row.packet.position, latest[addresses] ?? row.packet.position)
            macPairs.insert(row.packet.macPair)
            volumes[UInt64(row.packet.flow), default: Volume()] += row.volume
            total += row.volume
        }

        /// TTLs do not increase. A device that leaves them as they are is a bridge, and leaves the MAC addresses too.
        func mayFollow(_ sent: Conversations) -> Bool {
            let changes = latest.compactMap { key, after in sent.latest[key].map { (before: $0, after: after) } }
            let increases = changes.count { ($0.after.tunnelTTL == nil ? $0.after.decapsulated : $0.after) > $0.before }
            guard 2 * increases <= changes.count else { return false }
            return !macPairs.isDisjoint(with: sent.macPairs) || changes.contains { $0.before != $0.after }
        }

        func resembles(_ other: Conversations) -> Bool { !exceeds(other) && !other.exceeds(self) }

        /// Chi-squared minus its degrees of freedom: about 0 for samples of the same packets.
        func distance(to other: Conversations) -> Double {
            guard total.samples > 0, other.total.samples > 0 else { return 0 }
            return Set(volumes.keys).union(other.volumes.keys).ordered().reduce(0) { sum, key in
                let own = volumes[key]?.packets ?? 0
                let theirs = other.volumes[key]?.packets ?? 0
                let variance = own * other.total.scale + theirs * total.scale
                return sum + (own - theirs) * (own - theirs) / variance - 1
            }
        }

        func exceeds(_ other: Conversations) -> Bool {
            if total.exceeds(other.total, deviations: RepeatedOutputs.deviations) { return true }
            let scales = total.scale + other.total.scale
            return volumes.contains { key, own in
                let theirs = other.volumes[key]?.packets ?? 0
                let mean = (own.packets * other.total.scale + theirs * total.scale) / scales
                return own.packets - theirs > RepeatedOutputs.deviations * (mean * scales).squareRoot()
            }
        }
    }

    /// The ports that repeat an output. Ports with a link in the graph are not examined.
    private(set) var ports: Set<Int> = []
    /// The ports that were compared with all outputs that send their sources, and resemble none.
    private(set) var portsWithoutSampledUpstream: Set<Int> = []

    private static let deviations = 3.5
    /// If only one of two ports seems to feed the other, their volumes have less to prove.
    private static let oneWayDeviations = 2.0
    /// An output has one link. The ports of an MLAG resemble it too, but by this much less.
    private static let distanceMargin = 10.0
    /// This keeps the number of comparisons linear.
    private static let outputsMax = 32

    init(_ traffic: SampledTraffic, _ traits: PortTraits) {
        let candidates = Self.candidates(traffic, traits.ports)
        guard !candidates.isEmpty else { return }
        // An agent that samples on egress seems to sample hairpins on ingress, which splits an interface in two.
        let interfaces = traffic.ports.enumerated().map { index, port in
            guard port.ingressPort.sampling == .forwarded, let ifIndex = port.ingressPort.ifIndex else { return index }
            return traffic.port(ifIndex, of: port.agent) ?? index
        }
        var sent: [SampledTraffic.Output: Conversations] = [:]
        var received: [Int: Conversations] = [:]
        for one in candidates + candidates.compactMap({ $0.reversed(in: traffic) }) {
            sent[one.output] = Conversations()
            received[interfaces[one.port]] = Conversations()
        }
        for row in traffic.rows { sent[traffic.output(of: row)]?.add(row) }
        for observation in traffic.observations {
            guard let index = received.index(forKey: interfaces[observation.port]) else { continue }
            for row in traffic.rows[observation.rows] { received.values[index].add(row) }
        }
        func input(_ one: Candidate) -> Conversations { received[interfaces[one.port]] ?? Conversations() }
        func output(_ one: Candidate) -> Conversations { sent[one.output] ?? Conversations() }
        func isBalanced(_ one: Candidate) -> Bool { output(one).resembles(input(one)) }
        func isBalancedInReverse(_ one: Candidate) -> Bool {
            guard let back = one.reversed(in: traffic) else { return true }
            guard traits.hasUnsampledPorts[back.output.agent] else { return isBalanced(back) }
            // Its samples show only a part of what it sends.
            return !output(back).exceeds(received[back.port, default: Conversations()])
        }
        var senders: [Int: Set<Int>] = [:]
        let plausible = candidates.filter { one in
            let isFromPeer = traits.mlagPorts[one.port].contains { traffic.ports[$0].agent == one.output.agent }
            return !isFromPeer && isBalanced(one) && isBalancedInReverse(one) && input(one).mayFollow(output(one))
        }
        func directions(_ one: Candidate) -> [Candidate] { [one, one.reversed(in: traffic)].compactMap(\.self) }
        func distance(_ one: Candidate) -> Double {
            directions(one).reduce(0) { $0 + output($1).distance(to: input($1)) }
        }
        for one in candidates { senders[one.port] = [] }
        for rivals in Dictionary(grouping: plausible, by: \.output).values {
            let distances = rivals.count > 1 ? rivals.map(distance) : [0]
            let limit = (distances.min() ?? 0) + Self.distanceMargin
            for (one, distance) in zip(rivals, distances) where distance <= limit {
                senders[one.port]?.insert(one.output.agent)
                let samples = directions(one).reduce(0) { $0 + output($1).total.samples }
                if samples >= SampledTraffic.conclusiveSamples { ports.insert(one.port) }
            }
        }
        portsWithoutSampledUpstream = Set(senders.filter(\.value.isEmpty).keys)
        removeCycles(traffic, traits, senders: senders)
    }

    /// If two hosts talk only to each other, the port that delivers to one seems to feed the port of the other. A match
    /// is real only if a source of its port can have entered elsewhere.
    private mutating func removeCycles(_ traffic: SampledTraffic, _ traits: PortTraits, senders: [Int: Set<Int>]) {
        func feeds(_ sender: Observation, _ receiver: Observation) -> Bool {
            senders[receiver.port]?.contains(traffic.agent(of: sender)) ?? false
        }
        func mayPrecede(_ other: Observation, _ own: Observation) -> Bool {
            guard traffic.agent(of: other) != traffic.agent(of: own) else { return false }
            guard !traits.mlagPorts[own.port].contains(other.port) else { return false }
            guard other.position == own.position else { return other.position > own.position }
            if traits[other.port].sourceCount < traits[own.port].sourceCount { return true }
            guard traits[other.port].isSmall, feeds(other, own) || !ports.contains(other.port) else { return false }
            let isOneWay = feeds(other, own) && !feeds(own, other)
            let deviations = isOneWay ? Self.oneWayDeviations : Self.deviations
            if other.volume.exceeds(own.volume, deviations: deviations) { return true }
            guard traits[other.port].sourceCount == traits[own.port].sourceCount else { return false }
            // Two ports that seem to feed each other have the same packets, so either can count them.
            return !feeds(own, other) || other.port < own.port
        }
        var fedPorts: Set<Int> = []
        for source in traffic.sources where source.count > 1 && !ports.isEmpty {
            let nearby = Self.nearbyObservations(of: source, traffic).filter { !traits[$0.port].isReceiver }
            for own in nearby where ports.contains(own.port) && nearby.contains(where: { mayPrecede($0, own) }) {
                fedPorts.insert(own.port)
            }
        }
        ports = ports.filter { fedPorts.contains($0) || traits[$0].isReceiver }
    }

    private static func nearbyObservations(of source: Range<Int>, _ traffic: SampledTraffic) -> [Observation] {
        let nearby = traffic.observations[source].filter {
            $0.position.routersPassed <= 1 && traffic.sampling(at: $0.port) != .egress
        }
        return nearby.count <= outputsMax ? nearby : []
    }

    private static func candidates(_ traffic: SampledTraffic, _ ports: [PortTraits.Port]) -> Set<Candidate> {
        var candidates: Set<Candidate> = []
        for source in traffic.sources where source.count > 1 {
            let nearby = nearbyObservations(of: source, traffic)
            for observation in nearby where ports[observation.port].isSmall && ports[observation.port].neighbor == nil {
                guard ports[observation.port].volume.samples >= SampledTraffic.conclusiveSamples else { continue }
                for earlier in nearby where earlier.position >= observation.position {
                    if ports[earlier.port].isReceiver { continue }
                    guard traffic.agent(of: earlier) != traffic.agent(of: observation) else { continue }
                    var previous: UInt32?
                    for row in traffic.rows[earlier.rows] where row.output != previous {
                        previous = row.output
                        candidates.insert(Candidate(output: traffic.output(of: row), port: observation.port))
                    }
                }
            }
        }
        return candidates
    }
}
