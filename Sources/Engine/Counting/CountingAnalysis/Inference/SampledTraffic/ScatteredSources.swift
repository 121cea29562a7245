// Finds the sources whose TTLs vary before they reach the sampled ports, because they are forged or the packets take
// paths of different lengths. The largest TTL of such a source at a port is chance: it shows neither which port comes
// first, nor that the source is nearby.

internal import PacketCounting

struct ScatteredSources {
    private typealias Observation = SampledTraffic.SourceObservation

    private let traffic: SampledTraffic
    /// The ports at which the rare sources have random TTLs.
    private var randomPorts: Set<Int> = []
    /// By port and source network: the samples of rare sources from beyond any site, and those that look nearby.
    private var networks: [UInt64: (distant: Int, nearby: Int)] = [:]

    /// The position that stands for an unknown one outside the site: 20 routers from the source.
    static let position = PathPosition(ttl: 44, tunnelTTL: nil)
    /// A nearby host has two TTLs at a port if only some of its packets are routed.
    private static let nearbyTTLsMax = 2
    private static let commonestShareMax = 0.6
    /// A port that has the TTL of the first one in so few of its packets may owe that to a rare shorter path.
    private static let outlierShareMax = 0.25

    /// The elements of ``SampledTraffic/sources`` that are scattered.
    static func all(in traffic: SampledTraffic) -> [Range<Int>] {
        let scattered = ScatteredSources(traffic)
        return traffic.sources.filter { scattered.variesAtFirstPort($0) || scattered.isRareAndForged($0) }
    }

    private init(_ traffic: SampledTraffic) {
        self.traffic = traffic
        let rare: [Range<Int>] = traffic.sources.filter(traffic.isRare)
        var byPort = Array(repeating: TTLDistribution.Plausibility(), count: traffic.ports.count)
        for observation in rare.lazy.flatMap({ traffic.observations[$0] }) {
            let (routers, samples) = (observation.position.routersPassed, observation.volume.samples)
            byPort[observation.port].add(routers: routers, samples: samples)
            if routers > TrafficClass.localRoutersMax { networks[key(observation), default: (0, 0)].distant += samples }
        }
        randomPorts = Set(byPort.indices.filter { byPort[$0].isRandom })
        guard !networks.isEmpty else { return }
        for observation in rare.lazy.flatMap({ traffic.observations[$0] })
        where observation.position.routersPassed <= PathJudge.nearbyRoutersMax {
            networks[key(observation)]?.nearby += observation.volume.samples
        }
    }

    private func key(_ observation: Observation) -> UInt64 {
        UInt64(observation.port) << 32 | UInt64(traffic.packet(of: observation).sourceNetwork)
    }

    /// Later ports have several TTLs whenever the source has several ways in.
    private func variesAtFirstPort(_ source: Range<Int>) -> Bool {
        let first: Observation? = traffic.observations[source].min {
            ($0.position.routersPassed, $1.volume.samples) < ($1.position.routersPassed, $0.volume.samples)
        }
        guard let first else { return false }
        let nearest: Int = first.position.routersPassed
        var found = false
        traffic.observations.forEachRun(in: source, by: \.port) { indices in
            let own: ArraySlice<Observation> = traffic.observations[indices]
            guard own.contains(where: { $0.position.routersPassed == nearest }) else { return }
            guard own.contains(where: { $0.lastPosition.routersPassed != nearest }) else { return }
            let isFirst: Bool = own.first?.port == first.port
            found = found || varies(own, nearest: nearest, nearestShareMax: isFirst ? 1 : Self.outlierShareMax)
        }
        return found
    }

    /// - Parameter observations: those of one source at one port.
    private func varies(_ observations: ArraySlice<Observation>, nearest: Int, nearestShareMax: Double) -> Bool {
        var byRouters: [Int: Double] = [:]
        var (all, distant) = (0.0, 0.0)
        for observation in observations {
            for row in traffic.rows[observation.rows] {
                let samples = Double(row.volume.samples)
                byRouters[row.packet.position.routersPassed, default: 0] += samples
                all += samples
                if traffic.origin(of: observation) == .remote, !row.packet.isFromNearby { distant += samples }
            }
        }
        guard byRouters[nearest, default: 0] <= nearestShareMax * all else { return false }
        // The public address of the site's NAT has the TTLs of all hosts behind it.
        let staysInSite: Bool = byRouters.keys.allSatisfy { $0 <= TrafficClass.localRoutersMax }
        if nearest <= PathJudge.nearbyRoutersMax, staysInSite { return false }
        let isSpread: Bool = byRouters.values.allSatisfy { $0 <= Self.commonestShareMax * all }
        return 2 * distant > all || byRouters.count > Self.nearbyTTLsMax && isSpread
    }

    /// One sample has one TTL, so the other sources of its network or its port have to show it.
    private func isRareAndForged(_ source: Range<Int>) -> Bool {
        guard !networks.isEmpty, traffic.isRare(source) else { return false }
        return traffic.observations[source].contains { observation in
            if let own = networks[key(observation)], own.nearby > 0, own.distant > own.nearby { return true }
            let isLocal: Bool = traffic.localNetworks.contains(traffic.packet(of: observation).sourceNetwork)
            return !isLocal && randomPorts.contains(observation.port)
        }
    }
}

extension SampledTraffic {
    /// Whether a source has too few samples at each port to show that the others lack it.
    func isRare(_ source: Range<Int>) -> Bool {
        observations[source].allSatisfy { $0.volume.samples < Self.conclusiveSamples }
    }
}
