// Finds the ports by which hosts are attached to both switches of an MLAG. Without LAG records, a pair looks like two
// ports in a row. But devices in a row exchange all their hosts over one link, and the switches of an MLAG have a pair
// of ports for each.

internal import PacketCounting

struct MLAGPeerPorts {
    private struct Pair: Hashable {
        let first: Int
        let second: Int
    }

    /// By port.
    private var peerPorts: [Int: [Int]] = [:]
    /// By agent.
    private(set) var peers: [Int: Set<Int>] = [:]

    /// A link gives two pairs: one for each direction.
    private static let pairsMin = 3
    /// This keeps the number of pairs linear.
    private static let portsPerSourceMax = 16
    /// More than there can be real ones, each of which takes two observations.
    private static let pairsMax = CountingEvidence.observationsMax

    init() {}

    init(_ traffic: SampledTraffic, ports: [PortTraits.Port]) {
        let alike = Self.sharedSourceCounts(traffic, ports).filter { pair, count in
            2 * count > max(ports[pair.first].sourceCount, ports[pair.second].sourceCount)
        }
        let byAgents = Dictionary(grouping: alike.keys) {
            Pair(first: traffic.ports[$0.first].agent, second: traffic.ports[$0.second].agent)
        }
        for (agents, pairs) in byAgents {
            guard min(Set(pairs.map(\.first)).count, Set(pairs.map(\.second)).count) >= Self.pairsMin else { continue }
            peers[agents.first, default: []].insert(agents.second)
            peers[agents.second, default: []].insert(agents.first)
            for pair in pairs {
                peerPorts[pair.first, default: []].append(pair.second)
                peerPorts[pair.second, default: []].append(pair.first)
            }
        }
        let lags = Dictionary(grouping: ports.indices) { traffic.ports[$0].lag }
        for (lag, members) in lags where lag != nil && members.count <= Self.portsPerSourceMax {
            for port in members { peerPorts[port] = members.filter { $0 != port } }
        }
    }

    subscript(port: Int) -> [Int] { peerPorts[port] ?? [] }

    private static func sharedSourceCounts(_ traffic: SampledTraffic, _ ports: [PortTraits.Port]) -> [Pair: Int] {
        func follows(_ later: SampledTraffic.SourceObservation, _ earlier: SampledTraffic.SourceObservation) -> Bool {
            earlier.position.isInitial && !later.position.isInitial && traffic.sampling(at: later.port) == .ingress
        }
        var counts: [Pair: Int] = [:]
        var nearby: [SampledTraffic.SourceObservation] = []
        for source in traffic.sources where source.count > 1 {
            nearby.removeAll(keepingCapacity: true)
            for observation in traffic.observations[source] where observation.port != nearby.last?.port {
                guard ports[observation.port].isSmall, traffic.mayBeAtFirstSwitch(observation) else { continue }
                guard !ports[observation.port].isInner, ports[observation.port].volume.samples > 1 else { continue }
                nearby.append(observation)
            }
            guard nearby.count <= portsPerSourceMax else { continue }
            for first in nearby {
                for second in nearby where traffic.agent(of: first) < traffic.agent(of: second) {
                    guard !follows(first, second), !follows(second, first) else { continue }
                    let pair = Pair(first: first.port, second: second.port)
                    if counts.count < pairsMax || counts[pair] != nil { counts[pair, default: 0] += 1 }
                }
            }
        }
        return counts
    }
}
