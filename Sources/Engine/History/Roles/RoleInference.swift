// Infers the role of each observation point from the evidence of all agents.
//
// The points on a packet's path are ordered by its TTL, and where that is equal, as between bridges, by one ranking of
// all points. A packet is counted at the first. Any ranking counts it once; a good one makes few points first for only
// a part of their packets. Each sample votes on whether its point is first, and a point has a role if nearly all votes
// agree.

internal import Bytes
internal import Queries
internal import SFlow

struct RoleInference {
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
    private var sources: [UInt64: SourceObservation] = [:]
    /// The keys of `sources` whose packets may all have passed the earlier points of their source.
    private var onPath: Set<UInt64> = []
    /// By point.
    private var votes: [RoleVotes] = []
    /// For the samples of rare sources, by destination and position: the first point, and its number of them.
    private var firstOfDestination: [UInt64: (point: Int, count: Int)] = [:]

    /// With this many samples of a source, or of one flow, an earlier point would have had some too: with 98 % and
    /// 99.7 %.
    private static let sourceSamplesMin = 4, flowSamplesMin = 6.0

    init(_ evidence: RoleEvidence) {
        self.evidence = evidence
        let points = evidence.points
        let nodes = Set(points.compactMap(\.node))
        isLinked = points.map { $0.id.isIngress && $0.peer.map(nodes.contains) == true }
        var samples = Array(repeating: 0, count: points.count)
        var macs: Set<UInt64> = []
        macCounts = samples
        ranks = samples
        for (observation, count) in evidence.observations {
            samples[Int(observation.point)] += Int(count)
            if macs.insert(pair(observation.mac, observation.point)).inserted { macCounts[Int(observation.point)] += 1 }
        }
        packets = zip(samples, points).map { Double($0) * Double($1.scale) }
        tally(preferring: [])
        improveRanking()
    }

    /// A hypervisor's port has more MAC addresses than a trunk that few of its VMs use, but only it has their local
    /// traffic.
    private mutating func improveRanking() {
        let mixed = Set(
            votes.indices.filter { votes[$0].isSignificant(votes[$0].certainlyFirst) && votes[$0].bridged > 0 })
        guard !mixed.isEmpty else { return }
        var alternative = self
        alternative.tally(preferring: mixed)
        if 2 * alternative.misfit < misfit { self = alternative }
    }

    /// The number of packets that do not fit the role of their point.
    private var misfit: Double {
        zip(votes, evidence.points).map { Double($0.misfit) * Double($1.scale) }.ordered().reduce(0, +)
    }

    /// Ranks the points, and lets all samples vote. A host's port has fewer MAC addresses than a trunk, and all of the
    /// host's packets.
    private mutating func tally(preferring preferred: Set<Int>) {
        let points = evidence.points
        func key(_ point: Int) -> (Int, Int, Int, Double, ObservationPoint) {
            let id = points[point].id
            return (
                isLinked[point] ? 2 : id.isIngress ? 0 : 1, preferred.contains(point) ? 0 : 1, macCounts[point],
                -packets[point], id
            )
        }
        for (rank, point) in points.indices.ordered(by: { key($0) < key($1) }).enumerated() { ranks[point] = rank }
        findFirstPoints()
        // Paths do not depend on the ranking.
        if votes.isEmpty { findPaths() }
        votes = Array(repeating: RoleVotes(), count: points.count)
        for (observation, samples) in evidence.observations {
            let point = Int(observation.point)
            let count = Int(samples)
            let vote = vote(observation, count: count)
            // Only evidence overrides a configured link: its other end may not sample all of its ports.
            votes[point].add(
                isLinked[point] && vote != .first && vote != .certainlyFirst ? .repeated : vote, count: count)
            if !observation.hasInitialTTL { votes[point].hasOnlyInitialTTLs = false }
        }
    }

    private mutating func findPaths() {
        var bySource: [UInt32: [SourceObservation]] = [:]
        for (key, atPoint) in sources { bySource[UInt32(key >> 32), default: []].append(atPoint) }
        for (source, atPoints) in bySource where atPoints.count > 1 {
            for point in SourceObservation.pointsOnPath(atPoints, evidence.points) {
                onPath.insert(pair(source, UInt32(point)))
            }
        }
    }

    private func precedes(_ a: Stop, _ b: Stop) -> Bool {
        (b.position, ranks[a.point], a.mac) < (a.position, ranks[b.point], b.mac)
    }

    /// Whether the agent sampled the packet on egress, and also samples the port at which it arrived.
    private func repeatsIngress(_ observation: FlowObservation) -> Bool {
        guard observation.input != 0 else { return false }
        let agent = evidence.points[Int(observation.point)].id.agent
        let source = DataSource(classNumber: 0, index: observation.input)
        return evidence.indexOfPoint[ObservationPoint(agent: agent, source: source, isIngress: true)] != nil
    }

    private mutating func findFirstPoints() {
        firstInSlot = [:]
        firstOfSource = [:]
        firstOfFlow = [:]
        firstOfDestination = [:]
        sources = [:]
        let comparable = evidence.observations.lazy.filter { $0.key.flow != 0 }
        for (observation, count) in comparable where !repeatsIngress(observation) {
            let stop = Stop(position: observation.position, point: Int(observation.point), mac: observation.mac)
            let flow = pair(observation.source, observation.flow)
            let key = pair(observation.source, observation.point)
            if firstInSlot[observation.flowInSlot].map({ precedes(stop, $0) }) ?? true {
                firstInSlot[observation.flowInSlot] = stop
            }
            if firstOfFlow[flow].map({ precedes(stop, $0.stop) }) ?? true { firstOfFlow[flow] = (stop, 0) }
            if firstOfSource[observation.source].map({ precedes(stop, $0) }) ?? true {
                firstOfSource[observation.source] = stop
            }
            sources[key, default: SourceObservation(point: stop.point)].add(observation, count: Int(count))
        }
        for (observation, count) in comparable where !repeatsIngress(observation) {
            let flow = pair(observation.source, observation.flow)
            if firstOfFlow[flow]?.stop.point == Int(observation.point) { firstOfFlow[flow]?.count += Int(count) }
            guard !observation.isTunneled,
                sources[pair(observation.source, observation.point)]?.count ?? 0 < RoleInference.sourceSamplesMin
            else {
                continue
            }
            let key = pair(observation.destination, observation.position)
            let point = Int(observation.point)
            let known = firstOfDestination[key] ?? (point, 0)
            if ranks[point] <= ranks[known.point] {
                firstOfDestination[key] = (point, Int(count) + (known.point == point ? known.count : 0))
            }
        }
    }

    private func vote(_ observation: FlowObservation, count: Int) -> RoleVotes.Vote {
        if repeatsIngress(observation) { return .repeated }
        let point = Int(observation.point)
        let key = pair(observation.source, observation.point)
        guard let flow = firstInSlot[observation.flowInSlot], let first = firstOfSource[observation.source],
            let own = sources[key]
        else { return .rare }
        if flow.point != point {
            // A bridge changes neither the TTL nor the addresses. If only these differ, the flow may be spread over
            // parallel links.
            return flow.position > observation.position ? .repeated : flow.mac == observation.mac ? .bridged : .flowTie
        }
        if first.point == point {
            if own.count >= RoleVotes.certainSamplesMin { return .certainlyFirst }
            return own.count >= RoleInference.sourceSamplesMin || entersWithOthers(observation) ? .first : .rare
        }
        // A source may enter at several points: a multihomed host, an anycast address, or the same address of two
        // tenants.
        let earlier = evidence.points[first.point]
        let here = evidence.points[point]
        let unmatched =
            firstOfFlow[pair(observation.source, observation.flow)].flatMap { $0.stop.point == point ? $0.count : nil }
            ?? count
        if Double(unmatched) * Double(here.scale) >= RoleInference.flowSamplesMin
            * Double(max(here.scale, earlier.scale))
        {
            return unmatched >= RoleVotes.certainSamplesMin ? .certainlyFirst : .first
        }
        if first.position > own.position { return onPath.contains(key) ? .downstream : .offPath }
        if macCounts[point] >= 3 * macCounts[first.point] { return .bridged }
        // A server sends what its switch receives.
        if !here.id.isIngress, earlier.id.isIngress, first.mac == observation.mac { return .repeated }
        return earlier.id.agent == here.id.agent && earlier.id.isIngress == here.id.isIngress ? .localTie : .tie
    }

    /// Each source of a spoofed flood is sampled once. Upstream, packets to their destination would have had a slightly
    /// higher TTL.
    private func entersWithOthers(_ observation: FlowObservation) -> Bool {
        guard let first = firstOfDestination[pair(observation.destination, observation.position)],
            first.point == Int(observation.point),
            first.count >= 2 * RoleInference.sourceSamplesMin
        else { return false }
        return (1...3).allSatisfy {
            firstOfDestination[pair(observation.destination, observation.position + $0 * FlowObservation.hop)] == nil
        }
    }

    /// By point.
    var roles: [PortRole] {
        let points = evidence.points
        let unlinked = points.indices.filter { !isLinked[$0] && points[$0].id.isIngress }
        let coversAgents = isLinked.contains(true) && points.allSatisfy { $0.node != nil }
        // A port without a link is an edge port only in a topology that shows no sign of being partial.
        let isComplete = coversAgents && !unlinked.contains { votes[$0].showsTransit }
        // TTLs alone do not prove a topology partial: a source may enter at two ports.
        let mayBeComplete = coversAgents && !unlinked.contains { votes[$0].showsTransitDirectly }
        let isAlone =
            points.allSatisfy { $0.id.agent == points[0].id.agent } && votes.allSatisfy { $0.transit + $0.offPath == 0 }
        let samplesIngress = points.contains(where: \.id.isIngress)
        return points.indices.map { index in
            let point = points[index]
            let role = votes[index].role
            guard point.id.isIngress else { return role ?? (isAlone && !samplesIngress ? .edge : .unknown) }
            if role == .transit, mayBeComplete, point.peer == nil { return .unknown }
            // A router without sFlow at the other end of the link would explain a gap in the TTLs.
            return role
                ?? (isAlone || isComplete && (point.peer == nil || votes[index].offPath == 0) ? .edge : .unknown)
        }
    }
}

extension FlowObservation {
    fileprivate var flowInSlot: UInt64 { pair(source ^ slot, flow) }
}

private func pair(_ high: UInt32, _ low: UInt32) -> UInt64 { UInt64(high) << 32 | UInt64(low) }
