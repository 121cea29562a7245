// Whether a port may receive what another agent has sampled, where no source recurs to show it, as in a spoofed flood.
// What remains are links, MAC addresses and the mean TTL. None of them proves that two ports are parallel.

internal import AgentRecords
internal import Bytes
internal import PacketCounting

struct PortOrder {
    /// The numbers of routers that the sampled packets of a port have passed.
    private struct Distances {
        private(set) var samples: Double = 0
        private var sum: Double = 0, squares: Double = 0

        mutating func add(_ position: PathPosition, samples count: Double) {
            let routers: Double = Double(position.routersPassed + position.tunnelRoutersPassed)
            samples += count
            sum += count * routers
            squares += count * routers * routers
        }

        var mean: Double { sum / samples }
        var variance: Double { squares / samples - mean * mean }
        /// Whether one router more would show only in thousands of samples.
        var areRandom: Bool { samples >= PortOrder.randomSamplesMin && variance > PortOrder.varianceMax }

        func mayBeOneRouter(behind other: Distances) -> Bool {
            // A few samples can be equal by chance.
            let variance: Double = max(1, variance, other.variance)
            let error: Double = (variance / samples + variance / other.samples).squareRoot()
            return abs(mean - other.mean - 1) <= max(PortOrder.tolerance, PortOrder.significance * error)
        }
    }

    private struct AtAgent: Hashable {
        let mac: UInt32
        let agent: IPAddress
    }

    private var distances: [SwitchPort: Distances] = [:]
    /// The ports with enough samples to be compared.
    private var busiest: [SwitchPort: Distances] = [:]
    /// The ports most of whose frames another agent has sent or bridged.
    private var chained: Set<SwitchPort> = []

    /// The distances of the Internet's sources vary less.
    private static let varianceMax: Double = 25
    private static let randomSamplesMin: Double = 4
    /// In standard deviations: two-sided, a probability of 0.1 %.
    private static let significance: Double = 3.3
    /// Other traffic joins a path and leaves it. Unit: routers.
    private static let tolerance: Double = 0.3
    /// Bounds the pairs of ports.
    private static let comparedPortsMax: Int = 256

    /// - Parameter port: the input port of an observation; nil for one that does not count.
    init(_ evidence: CountingEvidence, samplesMin: Double, port: (FlowObservation) -> SwitchPort?) {
        var frames: [SwitchPort: [UInt64: Double]] = [:]
        for (observation, amount) in evidence.observations {
            guard let port = port(observation) else { continue }
            distances[port, default: Distances()].add(observation.packet.position, samples: Double(amount.samples))
            guard observation.packet.sourceMAC != 0 else { continue }
            frames[port, default: [:]][observation.packet.macPair, default: 0] += Double(amount.samples)
        }
        let ranked = distances.filter { $0.value.samples >= samplesMin }.ordered {
            ($1.value.samples, $0.key) < ($0.value.samples, $1.key)
        }
        for (port, one) in ranked.prefix(Self.comparedPortsMax) { busiest[port] = one }
        findChains(in: frames)
    }

    /// Whether something suggests that another agent has sampled its packets, or more samples will soon tell.
    func mayFollowOtherAgent(_ port: SwitchPort) -> Bool {
        guard let own = distances[port], !chained.contains(port) else { return true }
        if own.areRandom { return false }
        guard busiest[port] != nil else { return true }
        return busiest.contains { $0.key.agent != port.agent && own.mayBeOneRouter(behind: $0.value) }
    }

    /// A router receives frames for its own address and never from it, and a bridge preserves both addresses.
    /// - Parameter frames: the samples of each port by `macPair`.
    private mutating func findChains(in frames: [SwitchPort: [UInt64: Double]]) {
        func source(_ pair: UInt64) -> UInt32 { UInt32(pair >> 32) }
        var sources: Set<AtAgent> = []
        var destinations: Set<AtAgent> = []
        // Of the agents with the same frames, any one may stand for all.
        var observers: [UInt64: IPAddress] = [:]
        for (port, pairs) in frames {
            for pair in pairs.keys {
                sources.insert(AtAgent(mac: source(pair), agent: port.agent))
                destinations.insert(AtAgent(mac: UInt32(truncatingIfNeeded: pair), agent: port.agent))
                observers[pair] = min(observers[pair] ?? port.agent, port.agent)
            }
        }
        let routers: Set<UInt32> = Set(destinations.subtracting(sources).map(\.mac))
        for (port, pairs) in frames {
            let repeated = pairs.filter { routers.contains(source($0.key)) || observers[$0.key] != port.agent }
            if 2 * repeated.values.reduce(0, +) > pairs.values.reduce(0, +) { chained.insert(port) }
        }
    }
}
