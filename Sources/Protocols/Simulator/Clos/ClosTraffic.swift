// The traffic of a three-tier fabric. Each host has eight constant flows of equal size: one within its rack, three
// within its pod and four beyond. Their paths follow from a hash, so millions of flows need no state.

struct ClosTraffic: Sendable {
    struct Crossing {
        let input: ClosLayout.Port, output: ClosLayout.Port
    }

    let layout: ClosLayout
    private let seed: UInt64
    /// By host: the packets per second of each of its flows, and the sum of that up to the host.
    private(set) var rates: [Int]
    private var cumulativeRates: [Int] = []
    /// The largest senders, largest first.
    let heavyHosts: [Int]

    static let hopsByFlow = [1, 3, 3, 3, 5, 5, 5, 5]
    static let hopsMax = 5
    static let frameOctets = 1_000
    /// 50 Mbit/s per host.
    static let meanRate = 781
    /// The heavy hosts send 15, 14, … 6 Gbit/s.
    private static let heavyRates = (6...15).reversed().map { $0 * 15_625 }

    init(_ layout: ClosLayout, _ random: inout SplitMix64) {
        self.layout = layout
        seed = random.next()
        rates = (0..<layout.hostCount).map { _ in 1 + Int(Double(ClosTraffic.meanRate) * random.nextExponential()) }
        let heavyCount = min(ClosTraffic.heavyRates.count, layout.hostCount / 2)
        heavyHosts = (0..<heavyCount).map { 1 + $0 * (layout.hostCount / heavyCount) }
        for (host, rate) in zip(heavyHosts, ClosTraffic.heavyRates) { rates[host] = rate }
        for rate in rates { cumulativeRates.append((cumulativeRates.last ?? 0) + rate) }
    }

    var packetsPerSecond: Int { cumulativeRates[rates.count - 1] * ClosTraffic.hopsByFlow.count }

    /// The link that faults take down: the first uplink of the first leaf.
    var faultyPort: ClosLayout.Port { ClosLayout.Port(node: 0, position: layout.hostsPerLeaf) }

    /// The source of a random packet.
    func randomHost(_ random: inout SplitMix64) -> Int {
        let point = random.next(below: cumulativeRates[rates.count - 1])
        var hosts = rates.indices
        while hosts.count > 1 {
            let middle = hosts.lowerBound + hosts.count / 2
            hosts = point < cumulativeRates[middle - 1] ? hosts.lowerBound..<middle : middle..<hosts.upperBound
        }
        return hosts.lowerBound
    }

    func hash(host: Int, flow: Int) -> UInt64 {
        SplitMix64.mix(seed &+ UInt64(host * ClosTraffic.hopsByFlow.count + flow))
    }

    func path(host: Int, flow: Int, isLinkDown: Bool) -> [Crossing] {
        let hash = hash(host: host, flow: flow)
        let plane = Int(hash % UInt64(layout.spines))
        let usual = path(host: host, flow: flow, plane: plane)
        guard isLinkDown, usual.first?.output == faultyPort || usual.last?.input == faultyPort else { return usual }
        return path(host: host, flow: flow, plane: 1 + Int(hash >> 32) % (layout.spines - 1))
    }

    /// All planes are wired alike, so the destination does not depend on the plane.
    private func path(host: Int, flow: Int, plane: Int) -> [Crossing] {
        let source = layout.port(ofHost: host)
        let hopCount = ClosTraffic.hopsByFlow[flow]
        var random = SplitMix64(seed: hash(host: host, flow: flow))
        var input = source
        var path: [Crossing] = []
        path.reserveCapacity(hopCount)
        func other(than index: Int, of count: Int) -> Int { (index + 1 + random.next(below: count - 1)) % count }
        func leave(at position: Int) {
            let output = ClosLayout.Port(node: input.node, position: position)
            path.append(Crossing(input: input, output: output))
            input = layout.peer(of: output) ?? output
        }
        if hopCount > 1 { leave(at: layout.hostsPerLeaf + plane) }
        if hopCount > 3 {
            leave(at: layout.leaves + random.next(below: layout.spines))
            var output = input
            while layout.peer(of: output).map({ layout.pod(of: $0.node) }) == layout.pod(of: source.node) {
                output = ClosLayout.Port(
                    node: input.node, position: random.next(below: layout.portCount(of: input.node)))
            }
            leave(at: output.position)
        }
        if hopCount > 1 { leave(at: other(than: layout.indexInPod(of: source.node), of: layout.leaves)) }
        leave(at: other(than: source.position, of: layout.hostsPerLeaf))
        return path
    }
}
