// Infers the role of each observation point from the evidence of all agents.
//
// The points on a packet's path are ordered by its TTL, and where that is equal, as between bridges, by one ranking of all points. A
// packet is counted at the first. Any ranking counts it once; a good one makes few points first for only a part of their packets.
// Each sample votes on whether its point is first, and a point has a role if nearly all votes agree.

internal import Bytes
internal import Queries
internal import SFlow

struct RoleInference {
    private enum Vote {
        case edge, transit
        /// Its source has the same TTL at an earlier point, of another agent or of the same one: a bridge before it, or a parallel link.
        case tie, localTie
        /// Its source has too few samples for their absence upstream to mean anything.
        case rare
    }

    private struct Votes {
        var edge = 0, transit = 0, ties = 0, localTies = 0, rare = 0
        var hasOnlyInitialTTLs = true
    }

    /// A point on a path.
    private struct Stop {
        let position: UInt32, point: Int, mac: UInt32
    }

    private let evidence: RoleEvidence
    /// By point: the number of packets and of source MAC addresses, and the index in the ranking.
    private(set) var packets: [Double]
    private var macCounts: [Int], ranks: [Int]
    /// By point: whether a configured link leads to a node that samples.
    private let isLinked: [Bool]
    /// By flow and time slot, and by source.
    private var firstInSlot: [UInt64: Stop] = [:], firstOfSource: [UInt32: Stop] = [:]
    /// By flow: the first point in any slot, and its number of samples.
    private var firstOfFlow: [UInt64: (stop: Stop, count: Int)] = [:]
    /// By source and point.
    private var sources: [UInt64: (position: UInt32, count: Int)] = [:]
    /// For the samples of rare sources, by destination and position: the first point, and its number of them.
    private var firstOfDestination: [UInt64: (point: Int, count: Int)] = [:]

    /// With this many samples of a source, or of one flow, an earlier point would have had some too: with 98 % and 99.7 %.
    private static let sourceSamplesMin = 4, flowSamplesMin = 6.0

    init(_ evidence: RoleEvidence) {
        self.evidence = evidence
        let points = evidence.points, nodes = Set(points.compactMap(\.node))
        isLinked = points.map { $0.id.isIngress && $0.peer.map(nodes.contains) == true }
        var samples = Array(repeating: 0, count: points.count), macs: Set<UInt64> = []
        macCounts = samples
        ranks = samples
        for (observation, count) in evidence.observations {
            samples[Int(observation.point)] += Int(count)
            if macs.insert(pair(observation.mac, observation.point)).inserted { macCounts[Int(observation.point)] += 1 }
        }
        packets = zip(samples, points).map { Double($0) * Double($1.scale) }
        for (rank, point) in points.indices.ordered(by: ranksBefore).enumerated() { ranks[point] = rank }
        findFirstPoints()
    }

    /// A host's port has fewer MAC addresses than a trunk, and all of the host's packets.
    private func ranksBefore(_ a: Int, _ b: Int) -> Bool {
        func key(_ point: Int) -> (Int, Int, Double, ObservationPoint) {
            let id = evidence.points[point].id
            return (isLinked[point] ? 2 : id.isIngress ? 0 : 1, macCounts[point], -packets[point], id)
        }
        return key(a) < key(b)
    }

    private func precedes(_ a: Stop, _ b: Stop) -> Bool { (b.position, ranks[a.point], a.mac) < (a.position, ranks[b.point], b.mac) }

    /// Whether the agent sampled the packet on egress, and also samples the port at which it arrived.
    private func repeatsIngress(_ observation: FlowObservation) -> Bool {
        guard observation.input != 0 else { return false }
        let agent = evidence.points[Int(observation.point)].id.agent, source = DataSource(classNumber: 0, index: observation.input)
        return evidence.indexOfPoint[ObservationPoint(agent: agent, source: source, isIngress: true)] != nil
    }

    private mutating func findFirstPoints() {
        let comparable = evidence.observations.lazy.filter { $0.key.flow != 0 }
        for (observation, count) in comparable where !repeatsIngress(observation) {
            let stop = Stop(position: observation.position, point: Int(observation.point), mac: observation.mac)
            let flow = pair(observation.source, observation.flow), key = pair(observation.source, observation.point),
                known = sources[key] ?? (0, 0)
            if firstInSlot[observation.flowInSlot].map({ precedes(stop, $0) }) ?? true { firstInSlot[observation.flowInSlot] = stop }
            if firstOfFlow[flow].map({ precedes(stop, $0.stop) }) ?? true { firstOfFlow[flow] = (stop, 0) }
            if firstOfSource[observation.source].map({ precedes(stop, $0) }) ?? true { firstOfSource[observation.source] = stop }
            sources[key] = (max(known.position, observation.position), known.count + Int(count))
        }
        for (observation, count) in comparable where !repeatsIngress(observation) {
            let flow = pair(observation.source, observation.flow)
            if firstOfFlow[flow]?.stop.point == Int(observation.point) { firstOfFlow[flow]?.count += Int(count) }
            guard !observation.isTunneled, sources[pair(observation.source, observation.point)]?.count ?? 0 < RoleInference.sourceSamplesMin
            else {
                continue
            }
            let key = pair(observation.destination, observation.position), point = Int(observation.point)
            let known = firstOfDestination[key] ?? (point, 0)
            if ranks[point] <= ranks[known.point] {
                firstOfDestination[key] = (point, Int(count) + (known.point == point ? known.count : 0))
            }
        }
    }

    private func vote(_ observation: FlowObservation, count: Int) -> Vote {
        if repeatsIngress(observation) { return .transit }
        let point = Int(observation.point)
        guard let flow = firstInSlot[observation.flowInSlot], let first = firstOfSource[observation.source],
            let own = sources[pair(observation.source, observation.point)]
        else { return .rare }
        // A bridge changes neither the TTL nor the addresses. If only these differ, the flow may be spread over parallel links.
        if flow.point != point { return flow.position > observation.position || flow.mac == observation.mac ? .transit : .tie }
        if first.point == point { return own.count >= RoleInference.sourceSamplesMin || entersWithOthers(observation) ? .edge : .rare }
        // A source may enter at several points: a multihomed host, an anycast address, or the same address of two tenants.
        let earlier = evidence.points[first.point], here = evidence.points[point]
        let unmatched = firstOfFlow[pair(observation.source, observation.flow)].flatMap { $0.stop.point == point ? $0.count : nil } ?? count
        if Double(unmatched) * Double(here.scale) >= RoleInference.flowSamplesMin * Double(max(here.scale, earlier.scale)) { return .edge }
        if first.position > own.position || macCounts[point] >= 3 * macCounts[first.point] { return .transit }
        // A server sends what its switch receives.
        if !here.id.isIngress, earlier.id.isIngress, first.mac == observation.mac { return .transit }
        return earlier.id.agent == here.id.agent && earlier.id.isIngress == here.id.isIngress ? .localTie : .tie
    }

    /// Each source of a spoofed flood is sampled once. Upstream, packets to their destination would have had a slightly higher TTL.
    private func entersWithOthers(_ observation: FlowObservation) -> Bool {
        guard let first = firstOfDestination[pair(observation.destination, observation.position)], first.point == Int(observation.point),
            first.count >= 2 * RoleInference.sourceSamplesMin
        else { return false }
        return (1...3).allSatisfy {
            firstOfDestination[pair(observation.destination, observation.position + $0 * FlowObservation.hop)] == nil
        }
    }

    /// By point.
    var roles: [PortRole] {
        let points = evidence.points
        var votes = Array(repeating: Votes(), count: points.count)
        for (observation, samples) in evidence.observations {
            let point = Int(observation.point), count = Int(samples), vote = vote(observation, count: count)
            // Only evidence overrides a configured link: its other end may not sample all of its ports.
            switch isLinked[point] && vote != .edge ? .transit : vote {
            case .edge: votes[point].edge += count
            case .transit: votes[point].transit += count
            case .tie: votes[point].ties += count
            case .localTie: votes[point].localTies += count
            case .rare: votes[point].rare += count
            }
            if !observation.hasInitialTTL { votes[point].hasOnlyInitialTTLs = false }
        }
        let found = votes.map(role)
        // A port without a link is an edge port only in a topology that shows no sign of being partial.
        let isComplete =
            isLinked.contains(true)
            && points.indices.allSatisfy { points[$0].node != nil && (isLinked[$0] || !points[$0].id.isIngress || votes[$0].transit == 0) }
        let isAlone = points.allSatisfy { $0.id.agent == points[0].id.agent } && votes.allSatisfy { $0.transit == 0 }
        let samplesIngress = points.contains(where: \.id.isIngress)
        return points.indices.map { point in
            let isFirstByDefault = points[point].id.isIngress ? isComplete || isAlone : isAlone && !samplesIngress
            return found[point] ?? (isFirstByDefault ? .edge : .unknown)
        }
    }

    /// nil if there are too few votes.
    private func role(_ votes: Votes) -> PortRole? {
        // A packet enters an agent twice only if that has several bridges, and then some flow shows it.
        let edge = votes.edge + (votes.transit == 0 ? votes.localTies : 0), ties = votes.ties + (votes.transit == 0 ? 0 : votes.localTies)
        let cast = edge + votes.transit
        guard cast > 0 else {
            return ties == 0 && votes.hasOnlyInitialTTLs && votes.rare < 2 * RoleInference.sourceSamplesMin ? .edge : nil
        }
        if 10 * edge >= 9 * cast { return 8 * cast >= ties + votes.rare ? .edge : nil }
        if 10 * votes.transit >= 9 * cast { return 32 * cast >= ties + 4 * votes.rare ? .transit : nil }
        return .unknown
    }
}

extension FlowObservation {
    fileprivate var flowInSlot: UInt64 { pair(source ^ slot, flow) }
}

private func pair(_ high: UInt32, _ low: UInt32) -> UInt64 { UInt64(high) << 32 | UInt64(low) }
