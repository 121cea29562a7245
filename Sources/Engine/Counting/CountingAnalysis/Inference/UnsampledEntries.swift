// Finds the ports at which packets arrive from a switch without sampling. In a large network, each source has too few
// samples to show that, and the totals hide it. But such a port carries more of its conversations than was counted.

internal import PacketCounting

struct UnsampledEntries {
    /// The conversations that a port does not count: their packets there, and at the ports that count them.
    private struct Balance {
        var carried = Volume()
        var counted = 0.0
    }

    private let traffic: SampledTraffic
    private let traits: PortTraits
    private let outbound: OutboundTraffic
    /// The observations of the site's sources that do not count, at ports that the graph does not decide.
    private(set) var uncounted: [Int] = []
    /// The balance of each port.
    private var balances: [Balance]
    private var allCounted = Volume()

    /// Chance exceeds this at one port in 4,000.
    private static let deviationsMin = 3.5
    /// A port with a larger share of new packets counts.
    private static let majorityShare = 0.5

    init(_ traffic: SampledTraffic, _ traits: PortTraits, _ outbound: OutboundTraffic, _ verdicts: [CountingVerdict]) {
        self.traffic = traffic
        self.traits = traits
        self.outbound = outbound
        balances = Array(repeating: Balance(), count: traffic.ports.count)
        for source in traffic.sources where outbound.isFromSite[source.lowerBound] { add(source, verdicts) }
    }

    /// The share of a port's uncounted packets that count nowhere else; 0 if chance explains the difference.
    func newShare(at port: Int) -> Double {
        let balance = balances[port]
        guard balance.carried.samples >= SampledTraffic.conclusiveSamples else { return 0 }
        let deviations = balance.carried.deviations(above: balance.counted, sampledAt: allCounted.weightedScale)
        return deviations > Self.deviationsMin ? 1 - balance.counted / balance.carried.packets : 0
    }

    /// The uncounted observations at the ports with mostly new packets that are nearest to the sources.
    var earliestObservations: [Int] {
        let candidates = uncounted.lazy.map { traffic.observations[$0] }.filter {
            !traits[$0.port].hasSampledUpstream && newShare(at: $0.port) > Self.majorityShare
        }
        guard let depth = candidates.map(\.position.depth).min() else { return [] }
        let ports = Set(candidates.filter { $0.position.depth == depth }.map(\.port))
        return uncounted.filter { ports.contains(traffic.observations[$0].port) }
    }

    private mutating func add(_ source: Range<Int>, _ verdicts: [CountingVerdict]) {
        for index in source where verdicts[index].isCounted { allCounted += traffic.observations[index].volume }
        let own = source.filter { !verdicts[$0].isCounted && traits[traffic.observations[$0].port].graphVerdict == nil }
        guard !own.isEmpty else { return }
        uncounted += own
        let counted = volumesByDestination(source.filter { verdicts[$0].isCounted })
        for index in own {
            let port = traffic.observations[index].port
            for (destination, volume) in volumesByDestination([index]) {
                // Conversations are selected by having a sample at the port. Omitting single samples cancels that bias.
                if volume.samples > 1 { balances[port].carried += volume }
                balances[port].counted += counted[destination]?.packets ?? 0
            }
        }
    }

    private func volumesByDestination(_ observations: [Int]) -> [UInt32: Volume] {
        var volumes: [UInt32: Volume] = [:]
        for index in observations {
            for row in traffic.observations[index].rows where traffic.rows[row].isConserved {
                volumes[outbound.destination(ofRow: row), default: Volume()] += traffic.rows[row].volume
            }
        }
        return volumes
    }
}
