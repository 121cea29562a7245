// Finds links near hosts from the samples alone: a port receives the same conversations, in the same amount, as an
// output of another agent sends. This orders ports that have a packet with the same TTL and MAC addresses, such as
// those of a hypervisor and its switch.

struct SampledLinks {
    private struct Candidate: Hashable {
        let output: SampledTraffic.Output
        let port: Int

        /// The other direction of the link; nil if it is not sampled.
        func reversed(in traffic: SampledTraffic) -> Candidate? {
            let own = traffic.ports[port]
            guard let ifIndex = own.inlet.ifIndex, let far = traffic.port(output.ifIndex, of: output.agent) else {
                return nil
            }
            return Candidate(output: SampledTraffic.Output(agent: own.agent, ifIndex: ifIndex), port: far)
        }
    }

    /// By pair of addresses, and by flow.
    private struct Conversations {
        var volumes: [UInt64: Volume] = [:]
        var total = Volume()

        mutating func add(_ row: SampledTraffic.Row) {
            volumes[UInt64(row.packet.source) << 32 | UInt64(row.packet.destination), default: Volume()] += row.volume
            volumes[UInt64(row.packet.flow), default: Volume()] += row.volume
            total += row.volume
        }

        func resembles(_ other: Conversations) -> Bool { !exceeds(other) && !other.exceeds(self) }

        private func exceeds(_ other: Conversations) -> Bool {
            if total.exceeds(other.total, deviations: SampledLinks.deviations) { return true }
            let scales = total.scale + other.total.scale
            return volumes.contains { key, own in
                let theirs = other.volumes[key]?.packets ?? 0
                let mean = (own.packets * other.total.scale + theirs * total.scale) / scales
                return own.packets - theirs > SampledLinks.deviations * (mean * scales).squareRoot()
            }
        }
    }

    /// By port: the agent that sends to it.
    private(set) var neighbors: [Int: Int] = [:]
    /// The ports that were compared with all outputs that send their sources, and resemble none.
    private(set) var unfed: Set<Int> = []

    private static let deviations = 3.5
    /// Ports with more sources are ordered by their sizes. These limits keep the number of comparisons linear.
    private static let sourcesMax = 8
    private static let outputsMax = 32

    init(_ traffic: SampledTraffic, ports: [PortTraits.Port]) {
        let candidates = Self.candidates(traffic, ports)
        var sent: [SampledTraffic.Output: Conversations] = [:]
        var received: [Int: Conversations] = [:]
        for one in candidates + candidates.compactMap({ $0.reversed(in: traffic) }) {
            sent[one.output] = Conversations()
            received[one.port] = Conversations()
        }
        for row in traffic.rows {
            sent[traffic.output(of: row)]?.add(row)
            received[traffic.streams[row.stream].port]?.add(row)
        }
        func isBalanced(_ one: Candidate) -> Bool {
            guard let sent = sent[one.output], let received = received[one.port] else { return false }
            return sent.resembles(received)
        }
        var senders: [Int: Set<Int>] = [:]
        for one in candidates {
            let isLink = isBalanced(one) && one.reversed(in: traffic).map(isBalanced) ?? true
            senders[one.port, default: []].formUnion(isLink ? [one.output.agent] : [])
            if isLink, sent[one.output]?.total.samples ?? 0 >= SampledTraffic.conclusiveSamples {
                neighbors[one.port] = min(one.output.agent, neighbors[one.port] ?? .max)
            }
        }
        for (port, agents) in senders {
            if agents.isEmpty { unfed.insert(port) }
        }
    }

    private static func candidates(_ traffic: SampledTraffic, _ ports: [PortTraits.Port]) -> Set<Candidate> {
        var candidates: Set<Candidate> = []
        for source in traffic.sources where source.count > 1 {
            let nearby = traffic.sightings[source].filter {
                $0.position.routersPassed <= 1 && traffic.sampling(at: $0.port) != .egress
            }
            guard nearby.count <= outputsMax else { continue }
            for sighting in nearby where ports[sighting.port].sourceCount <= sourcesMax {
                guard ports[sighting.port].volume.samples >= SampledTraffic.conclusiveSamples else { continue }
                for earlier in nearby where earlier.position >= sighting.position {
                    guard traffic.agent(of: earlier) != traffic.agent(of: sighting) else { continue }
                    for row in traffic.rows[earlier.rows] {
                        candidates.insert(Candidate(output: traffic.output(of: row), port: sighting.port))
                    }
                }
            }
        }
        return candidates
    }
}
