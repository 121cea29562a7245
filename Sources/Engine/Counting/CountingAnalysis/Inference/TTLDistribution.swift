// The distances that the TTLs of some samples show at one port, and whether they put it after another port. Each port
// samples other packets, so two distributions differ by chance, and their extremes most of all.

internal import PacketCounting

struct TTLDistribution {
    enum Order { case later, same, unknown }

    /// Whether TTLs can be the initial ones less the routers of real paths.
    struct Plausibility {
        private var samples = 0
        private var implausible = 0

        /// Few paths in the internet have more routers.
        private static let routersMax = 24
        /// Random TTLs have at least 20 %.
        private static let implausibleShareMax = 0.15

        mutating func add(routers: Int, samples count: Int) {
            samples += count
            if routers > Self.routersMax { implausible += count }
        }

        var isRandom: Bool {
            implausible >= SampledTraffic.conclusiveSamples
                && Double(implausible) > Self.implausibleShareMax * Double(samples)
        }
    }

    /// The samples by their number of hops, which includes those of a tunnel.
    private var samplesByHops: [Int: Int] = [:]
    private var plausibility = Plausibility()
    /// The flows with several samples, and those of them with several TTLs.
    private var longFlows = 0
    private var unsteadyFlows = 0
    /// The samples of the other flows after their first.
    private var steadySamples = 0
    /// Sums of whole numbers do not depend on their order.
    private var count = 0.0, sum = 0.0, sumOfSquares = 0.0

    private static let deviationsMin = 3.0
    private static let chanceMax = 0.003
    /// Two samples of a flow can have the same TTL by chance.
    private static let steadySamplesMin = 3
    private static let unsteadyShareMax = 0.25

    mutating func add(_ observation: SampledTraffic.SourceObservation, of traffic: SampledTraffic) {
        traffic.rows.forEachRun(in: observation.rows, by: \.packet.flow) { add(flow: traffic.rows[$0]) }
    }

    private mutating func add(flow rows: ArraySlice<SampledTraffic.Row>) {
        var all = 0
        for row in rows {
            let (position, samples) = (row.packet.position, row.volume.samples)
            let hops: Int = position.routersPassed + (position.tunnelTTL == nil ? 0 : 1 + position.tunnelRoutersPassed)
            samplesByHops[hops, default: 0] += samples
            plausibility.add(routers: position.routersPassed, samples: samples)
            sum += Double(samples * hops)
            sumOfSquares += Double(samples * hops * hops)
            all += samples
        }
        count += Double(all)
        guard all > 1 else { return }
        longFlows += 1
        let isSteady: Bool = rows.allSatisfy { $0.packet.position == rows.first?.packet.position }
        if isSteady { steadySamples += all - 1 } else { unsteadyFlows += 1 }
    }

    /// Whether each flow seems to take one path. Only then does a flow at two ports show that it passes both.
    var hasSteadyFlows: Bool {
        steadySamples >= Self.steadySamplesMin && Double(unsteadyFlows) <= Self.unsteadyShareMax * Double(longFlows)
    }

    private var mean: Double { sum / count }
    private var varianceOfMean: Double { max(0, sumOfSquares / count - mean * mean) / count }
    private var nearest: (hops: Int, samples: Int) { samplesByHops.min { $0.key < $1.key }.map { ($0, $1) } ?? (0, 0) }

    func order(after other: TTLDistribution) -> Order {
        let found: Order = apparentOrder(after: other)
        // A router turns random TTLs into random TTLs. A shift still counts, because long paths look random too.
        let mayBeRandom: Bool = plausibility.isRandom || other.plausibility.isRandom
        return mayBeRandom && found == .same ? .unknown : found
    }

    private func apparentOrder(after other: TTLDistribution) -> Order {
        let shift: Double = mean - other.mean
        let margin: Double = Self.deviationsMin * (varianceOfMean + other.varianceOfMean).squareRoot()
        let hasEqualMeans: Bool = abs(shift) + margin < 1 && abs(shift) <= margin
        let (own, theirs) = (nearest, other.nearest)
        if own.hops == theirs.hops, min(own.samples, theirs.samples) >= SampledTraffic.conclusiveSamples {
            // Nearer sources are judged apart, which gives all ports the same nearest ones.
            let isCutOff: Bool = own.hops == PathJudge.nearbyRoutersMax + 1
            return !isCutOff || hasEqualMeans ? .same : .unknown
        }
        if lacksNearestSamples(of: other) { return .later }
        guard min(count, other.count) >= Double(SampledTraffic.conclusiveSamples) else { return .unknown }
        if hasEqualMeans { return .same }
        return shift > margin ? .later : .unknown
    }

    /// Whether the other port has too many samples that are nearer than all of these for the ports to be alike.
    private func lacksNearestSamples(of other: TTLDistribution) -> Bool {
        let own: Int = nearest.hops
        let nearer: Int = other.samplesByHops.reduce(0) { $0 + ($1.key < own ? $1.value : 0) }
        var chance = 1.0
        for drawn in 0..<nearer where chance > Self.chanceMax {
            chance *= (other.count - Double(drawn)) / (other.count + count - Double(drawn))
        }
        return chance <= Self.chanceMax
    }
}
