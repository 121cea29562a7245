// Checks verdicts against the amounts of traffic. A packet reaches a router with each TTL at most once, and is
// delivered to a host once. If either has more packets than were counted, some have entered without being sampled.

struct Conservation {
    private let traffic: SampledTraffic
    private let traits: PortTraits
    /// By port: whether the packets of hosts count there.
    private let isEdge: [Bool]

    private static let deviations = 3.0
    private static let slotDeviations = 5.0
    /// The unsampled packets are spread over paths of different lengths, so the excess shows only a part of them.
    private static let safetyFactor = 2.0
    private static let edgeShareMin = 0.9

    init(_ traffic: SampledTraffic, _ traits: PortTraits, _ verdicts: [CountingVerdict]) {
        self.traffic = traffic
        self.traits = traits
        var counted = Array(repeating: 0.0, count: traffic.ports.count)
        for (sighting, verdict) in zip(traffic.sightings, verdicts) where verdict == .first {
            counted[sighting.port] += sighting.volume.packets
        }
        isEdge = zip(traits.ports, counted).map {
            $0.isExit && !$0.isInner || $0.leadsToHosts && $1 >= Self.edgeShareMin * $0.volume.packets
        }
    }

    /// Makes the uncounted ones among these sightings as uncertain as their excess requires.
    /// - Parameter sightings: all of some sources.
    func check(_ sightings: [Int], _ verdicts: inout [CountingVerdict]) {
        var all = Balance()
        var bySlot: [UInt32: Balance] = [:]
        for index in sightings {
            let sighting = traffic.sightings[index]
            let agent = traffic.agent(of: sighting)
            for row in traffic.rows[sighting.rows] {
                let isDelivered = traffic.port(row.output, of: agent).map { isEdge[$0] } ?? false
                let isAtRouter =
                    !sighting.position.isInitial && traits.segments.busiestObserver(of: row.packet) == agent
                let depth = isAtRouter ? row.packet.position.depth : nil
                all.add(row.volume, verdicts[index], isDelivered: isDelivered, depth: depth)
                bySlot[row.slot, default: Balance()].add(
                    row.volume, verdicts[index], isDelivered: isDelivered, depth: depth)
            }
        }
        // The rules must also hold for a part of the time, in which a switch may have stopped sampling.
        let worstSlot = bySlot.values.map { $0.missingShare(deviations: Self.slotDeviations) }.max() ?? 0
        let share = max(all.missingShare(deviations: Self.deviations), worstSlot)
        for index in sightings where share > 0 && !verdicts[index].isCounted {
            let uncertainty = verdicts[index].uncertainty
            verdicts[index] = verdicts[index].uncertain(byAtLeast: uncertainty + (1 - uncertainty) * share)
        }
    }

    private struct Balance {
        private var counted = Volume()
        private var delivered = Volume()
        private var byDepth: [Int: Volume] = [:]
        /// The uncounted packets that may be new, and the others.
        private var allowed = 0.0
        private var excluded = 0.0

        mutating func add(_ volume: Volume, _ verdict: CountingVerdict, isDelivered: Bool, depth: Int?) {
            if isDelivered { delivered += volume }
            if let depth { byDepth[depth, default: Volume()] += volume }
            guard !verdict.isCounted else {
                counted += volume
                return
            }
            // Sums of whole numbers do not depend on their order.
            let uncertain = (volume.packets * verdict.uncertainty).rounded()
            allowed += uncertain
            excluded += volume.packets - uncertain
        }

        /// The share of the excluded packets that may be new after all.
        func missingShare(deviations: Double) -> Double {
            let excessive = (byDepth.values + [delivered]).filter { $0.exceeds(counted, deviations: deviations) }
            guard let most = excessive.map(\.packets).max(), excluded > 0 else { return 0 }
            return max(0, Conservation.safetyFactor * (most - counted.packets) - allowed) / excluded
        }
    }
}
