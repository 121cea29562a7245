// Whether the flows of an observation were also sampled earlier on their source's paths. Long flows are sampled at
// every port that they pass, so this tells ports in a row from parallel ones, such as those of an MLAG.

internal import PacketCounting

struct FlowRecurrence {
    private var flowCount = 0
    private var matchCount = 0
    /// The evidence, in bits, against an earlier port having had the unmatched flows without sampling them.
    /// It is separate for destinations that an earlier port has, and for new ones.
    private var flowSurprise = 0.0
    private var destinationSurprise = 0.0
    private var knownDestinationCount = 0
    private var packets = 0.0
    private var newDestinationPackets = 0.0
    /// The packets of the flows that are conclusive on their own.
    private var longPackets = 0.0
    private var newPackets = 0.0
    private var newSurprise = 0.0
    /// Whether an earlier port has the source with the same TTL and source MAC address, and with both MAC addresses.
    private(set) var sharesSourceMAC = false
    private(set) var sharesMACPair = false

    /// A probability of 0.1 %.
    private static let conclusiveSurprise = 10.0
    /// Short flows have the same ports now and then.
    private static let flowsPerChanceMatch = 32
    private static let newShareMin = 0.9
    /// For ports in a row, chance yields less than one bit on average.
    private static let chanceSurprisePerKnownDestination = 4.0

    /// Of a host's many peers, some are sampled twice at one port by chance. Others are then sampled at both ports.
    private var surprise: Double {
        let byChance = Self.chanceSurprisePerKnownDestination * Double(knownDestinationCount)
        return flowSurprise + max(0, destinationSurprise - byChance)
    }

    var isMatched: Bool {
        matchCount > 0 && (matchCount * Self.flowsPerChanceMatch >= flowCount || newPackets < longPackets)
    }
    var isDistinct: Bool {
        !isMatched && hasOnlyNewPackets && surprise >= Self.conclusiveSurprise * Double(1 + matchCount)
    }
    /// A new destination says nothing about short flows to known ones.
    private var hasOnlyNewPackets: Bool {
        flowSurprise >= Self.conclusiveSurprise || newDestinationPackets >= Self.newShareMin * packets
    }
    var isConclusive: Bool { isMatched || isDistinct || newPackets > 0 }
    /// The share of the packets that no earlier port has. Among many flows, one seems new by chance.
    var newShare: Double { newSurprise >= 2 * Self.conclusiveSurprise ? newPackets / longPackets : 0 }

    static func += (a: inout FlowRecurrence, b: FlowRecurrence) {
        a.flowCount += b.flowCount
        a.matchCount += b.matchCount
        a.destinationSurprise += b.destinationSurprise
        a.knownDestinationCount += b.knownDestinationCount
        a.flowSurprise += b.flowSurprise
        a.packets += b.packets
        a.newDestinationPackets += b.newDestinationPackets
        a.longPackets += b.longPackets
        a.newSurprise += b.newSurprise
        a.newPackets += b.newPackets
    }

    /// By observation.
    static func all(in traffic: SampledTraffic, order: [Int]) -> [FlowRecurrence] {
        var all = Array(repeating: FlowRecurrence(), count: traffic.observations.count)
        for source in traffic.sources where source.count > 1 {
            guard traffic.packet(of: traffic.observations[source.lowerBound]).hasHeader else { continue }
            var earlier = EarlierObservations()
            for index in order[source] { all[index] = earlier.add(traffic.observations[index], of: traffic) }
        }
        return all
    }

    private struct Flow {
        var volume = Volume()
        /// A bit for each time slot.
        var slots: UInt32 = 0

        /// With enough samples on both sides, it has moved if they are from different times.
        func overlaps(_ other: Flow) -> Bool {
            slots & other.slots != 0 || min(volume.samples, other.volume.samples) < 2 * SampledTraffic.conclusiveSamples
        }
    }

    private struct EarlierObservations {
        private var flows: [UInt32: Flow] = [:]
        private var destinations: Set<UInt32> = []
        private var scale = 0.0
        private var position: PathPosition?
        private var sourceMACs: Set<UInt32> = []
        private var macPairs: Set<UInt64> = []

        mutating func add(_ observation: SampledTraffic.SourceObservation, of traffic: SampledTraffic) -> FlowRecurrence
        {
            var result = FlowRecurrence()
            if observation.position != position {
                position = observation.position
                sourceMACs = []
                macPairs = []
            }
            let rows = traffic.rows[observation.rows]
            result.sharesSourceMAC = rows.contains { sourceMACs.contains($0.packet.sourceMAC) }
            result.sharesMACPair = rows.contains { macPairs.contains($0.packet.macPair) }
            var flow = Flow()
            var toNewDestination = Volume()
            for index in rows.indices {
                let packet = rows[index].packet
                sourceMACs.insert(packet.sourceMAC)
                macPairs.insert(packet.macPair)
                flow.volume += rows[index].volume
                flow.slots |= 1 &<< rows[index].slot
                guard index + 1 == rows.endIndex || rows[index + 1].packet.flow != packet.flow else { continue }
                let known = flows[packet.flow]
                if destinations.contains(packet.destination) {
                    result.add(flow.volume, isMatched: known?.overlaps(flow) ?? false, earlierScale: scale)
                } else {
                    toNewDestination += flow.volume
                }
                flow.slots |= known?.slots ?? 0
                flows[packet.flow] = flow
                flow = Flow()
                guard index + 1 == rows.endIndex || rows[index + 1].packet.destination != packet.destination else {
                    continue
                }
                if !destinations.insert(packet.destination).inserted {
                    result.knownDestinationCount += 1
                } else if scale > 0 {
                    // Short flows to one destination are as good as a long one.
                    result.add(toNewDestination, isMatched: false, isNewDestination: true, earlierScale: scale)
                }
                toNewDestination = Volume()
            }
            scale = max(scale, observation.volume.scale)
            return result
        }
    }

    private mutating func add(_ flow: Volume, isMatched: Bool, isNewDestination: Bool = false, earlierScale: Double) {
        // Each sample after the first was taken here rather than there with a probability that the two rates give.
        let odds = 1 + flow.scale / earlierScale
        // Its binary logarithm, with linear interpolation between powers of two.
        let evidence = Double(flow.samples - 1) * (Double(odds.exponent) + odds.significand - 1)
        flowCount += 1
        packets += flow.packets
        if isMatched {
            matchCount += 1
        } else if isNewDestination {
            newDestinationPackets += flow.packets
            destinationSurprise += evidence
        } else {
            flowSurprise += evidence
        }
        guard evidence >= Self.conclusiveSurprise else { return }
        longPackets += flow.packets
        guard !isMatched else { return }
        newPackets += flow.packets
        newSurprise += evidence
    }
}
