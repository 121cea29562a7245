// Finds the ports at which packets arrive from a switch without sampling. In a large network, each source has too few
// samples to show that, and the totals hide it. But such a port carries more of its conversations than was counted,
// alone or together with the links from the switches that count them, as where one half of an MLAG has no agent.

internal import PacketCounting

struct UnsampledEntries {
    /// The conversations that a port does not count: their packets there, and at the ports that count them.
    private struct Balance {
        var carried = Volume()
        var counted = 0.0
        /// Their packets on known links that are parallel to the port.
        var parallel = Volume()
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
        var together: Volume = balance.carried
        together += balance.parallel
        // What the links alone have in excess has entered elsewhere.
        let explained: Double = max(balance.counted, balance.parallel.packets)
        let packets: Double = max(
            excess(of: balance.carried, over: balance.counted), excess(of: together, over: explained))
        return packets / balance.carried.packets
    }

    private func excess(of volume: Volume, over packets: Double) -> Double {
        let deviations: Double = volume.deviations(above: packets, sampledAt: allCounted.weightedScale)
        return deviations > Self.deviationsMin ? volume.packets - packets : 0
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
        let linked: [Int] = source.filter { traits[traffic.observations[$0].port].isTransit }
        for index in own {
            let port = traffic.observations[index].port
            let parallel: [UInt32: Volume] = volumes(beside: index, among: linked)
            for (destination, volume) in volumesByDestination([index]) {
                // Conversations are selected by having a sample at the port. Omitting single samples cancels that bias.
                if volume.samples > 1 { balances[port].carried += volume }
                balances[port].counted += counted[destination]?.packets ?? 0
                balances[port].parallel += parallel[destination] ?? Volume()
            }
        }
    }

    /// By destination: what other routers have sent with the same TTL, which an observation cannot have too.
    private func volumes(beside index: Int, among linked: [Int]) -> [UInt32: Volume] {
        let own: SampledTraffic.SourceObservation = traffic.observations[index]
        guard !own.position.isInitial, own.position == own.lastPosition, !traits[own.port].hasSampledUpstream else {
            return [:]
        }
        let numbers: [Int] = linked.flatMap { traffic.observations[$0].rows }.filter {
            traffic.rows[$0].packet.position == own.position
        }
        guard !numbers.isEmpty else { return [:] }
        let senders: Set<UInt32> = Set(traffic.rows[own.rows].map(\.packet.sourceMAC))
        let flows: Set<UInt32> = Set(traffic.rows[own.rows].map(\.packet.flow))
        var volumes: [UInt32: Volume] = [:]
        for number in numbers {
            let row: SampledTraffic.Row = traffic.rows[number]
            guard row.isConserved, !senders.contains(row.packet.sourceMAC) else { continue }
            // Some firewalls route without changing the TTL.
            guard !flows.contains(row.packet.flow) else { continue }
            guard traits.segments.busiestObserver(of: row.packet) == traffic.agent(of: row) else { continue }
            volumes[outbound.destination(ofRow: number), default: Volume()] += row.volume
        }
        return volumes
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
