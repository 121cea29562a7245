// Checks verdicts against the amounts of traffic. A packet reaches a router with each TTL at most once, and is
// delivered to a host once. If either has more packets than were counted, some have entered without being sampled.

internal import PacketCounting

struct Conservation {
    private let traffic: SampledTraffic
    private let traits: PortTraits
    private let outbound: OutboundTraffic
    /// By row: whether it stands for its packets among the routers of its depth.
    private let isAtRouter: [Bool]
    /// By port: whether the packets of hosts count there.
    private let isEdge: [Bool]
    /// Whether a switch has stopped or resumed sampling at about this time.
    var isNearInterruption = false

    /// Each network gets dozens of these tests, so an excess must be large unless it is expected.
    private static let deviations = (usual: 4.0, nearInterruption: 1.0)
    private static let slotDeviations = 5.0
    /// The unsampled packets are spread over paths of different lengths, so the excess shows only a part of them.
    private static let safetyFactor = 2.0
    private static let edgeShareMin = 0.9

    init(_ traffic: SampledTraffic, _ traits: PortTraits, _ outbound: OutboundTraffic, _ verdicts: [CountingVerdict]) {
        self.outbound = outbound
        isAtRouter = traffic.rows.map { row in
            let agent = traffic.agent(of: row)
            if traits[traffic.portClasses[row.portClass].port].returnsPackets { return false }
            if row.packet.position.isInitial { return traits.segments.router(with: row.packet.destinationMAC) == agent }
            return traits.segments.busiestObserver(of: row.packet) == agent
        }
        self.traffic = traffic
        self.traits = traits
        var counted = Array(repeating: 0.0, count: traffic.ports.count)
        for (observation, verdict) in zip(traffic.observations, verdicts) where verdict == .first {
            counted[observation.port] += observation.volume.packets
        }
        isEdge = zip(traits.ports, counted).map {
            $0.isExit && !$0.isInner || $0.leadsToHosts && $1 >= Self.edgeShareMin * $0.volume.packets
        }
    }

    private func isDelivered(_ row: SampledTraffic.Row) -> Bool { row.outputPort.map { isEdge[$0] } ?? false }

    /// The packets that have entered without being counted, as far as conversations show them.
    /// - Parameter sources: the observations of each.
    func excess(ofSources sources: [some Collection<Int>], _ verdicts: [CountingVerdict]) -> Double {
        var balance = ConversationBalance()
        var counted = Volume()
        for source in sources {
            let entries = source.filter { verdicts[$0].isCounted }.map { traffic.observations[$0].volume }
            guard let scale = entries.map(\.scale).max() else { continue }
            for volume in entries { counted += volume }
            balance.add(passages(of: source, verdicts), entryScale: scale)
        }
        return balance.excess(entryScale: counted.weightedScale)
    }

    private func passages(of observations: some Collection<Int>, _ verdicts: [CountingVerdict]) -> [Passage] {
        var passages: [Passage] = []
        for index in observations {
            let start = passages.count
            for number in traffic.observations[index].rows where traffic.rows[number].isConserved {
                let row = traffic.rows[number]
                let destination = outbound.destination(ofRow: number)
                func add(to layer: Passage.Layer) {
                    let new = Passage(destination: destination, layer: layer, volume: row.volume)
                    // Most rows are like the previous one, which has up to three layers.
                    if let same = passages[start...].suffix(3).firstIndex(where: { $0.key == new.key }) {
                        passages[same].volume += new.volume
                    } else {
                        passages.append(new)
                    }
                }
                add(to: verdicts[index].isCounted ? .counted : .portClass(row.portClass))
                if isDelivered(row) { add(to: .delivery) }
                if isAtRouter[number] { add(to: .routers(depth: row.packet.position.depth)) }
            }
        }
        return passages
    }

    /// Makes the uncounted ones among these observations as uncertain as their excess requires.
    /// - Parameters:
    ///   - observations: all of some sources.
    ///   - excess: what their conversations show.
    func check(_ observations: [Int], excess: Double = 0, _ verdicts: inout [CountingVerdict]) {
        var bySlot: [UInt32: Balance] = [:]
        for index in observations {
            let mayHaveNewPackets = !traits[traffic.observations[index].port].isTransit
            for number in traffic.observations[index].rows where !traffic.rows[number].packet.isTruncated {
                let row = traffic.rows[number]
                let depth = isAtRouter[number] ? row.packet.position.depth : nil
                bySlot[row.slot, default: Balance()].add(
                    row.volume, mayHaveNewPackets ? verdicts[index] : nil, isDelivered: isDelivered(row), depth: depth)
            }
        }
        let all = bySlot.values.reduce(into: Balance(), +=)
        // The rules must also hold for a part of the time, in which a switch may have stopped sampling.
        let worstSlot = bySlot.values.map { $0.missingShare(deviations: Self.slotDeviations) }.max() ?? 0
        let missing = Self.safetyFactor * excess
        let deviations = isNearInterruption ? Self.deviations.nearInterruption : Self.deviations.usual
        let share = max(all.missingShare(deviations: deviations), worstSlot, all.share(ofMissing: missing))
        for index in observations where share > 0 && !verdicts[index].isCounted {
            let uncertainty = verdicts[index].uncertainty
            verdicts[index] = verdicts[index].uncertain(byAtLeast: uncertainty + (1 - uncertainty) * share)
        }
    }

    private struct Balance {
        private(set) var counted = Volume()
        private var delivered = Volume()
        private var byDepth: [Int: Volume] = [:]
        /// The uncounted packets that may be new, and the others.
        private var allowed = 0.0
        private var excluded = 0.0

        mutating func add(_ volume: Volume, _ verdict: CountingVerdict?, isDelivered: Bool, depth: Int?) {
            if isDelivered { delivered += volume }
            if let depth { byDepth[depth, default: Volume()] += volume }
            guard let verdict else { return }
            guard !verdict.isCounted else {
                counted += volume
                return
            }
            // Sums of whole numbers do not depend on their order.
            let uncertain = (volume.packets * verdict.uncertainty).rounded()
            allowed += uncertain
            excluded += volume.packets - uncertain
        }

        static func += (a: inout Balance, b: Balance) {
            a.counted += b.counted
            a.delivered += b.delivered
            for (depth, volume) in b.byDepth { a.byDepth[depth, default: Volume()] += volume }
            a.allowed += b.allowed
            a.excluded += b.excluded
        }

        /// The share of the excluded packets that may be new after all.
        func missingShare(deviations: Double) -> Double {
            let excessive = (byDepth.values + [delivered]).filter { $0.exceeds(counted, deviations: deviations) }
            guard let most = excessive.map(\.packets).max() else { return 0 }
            return share(ofMissing: Conservation.safetyFactor * (most - counted.packets))
        }

        func share(ofMissing packets: Double) -> Double {
            excluded > 0 ? max(0, packets - allowed) / excluded : 0
        }
    }
}
