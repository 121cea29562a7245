// The counting rules: their inference from sparse and from arbitrary evidence, and their timeline.

import Bytes
import SeededRandom
import SFlow
import Testing
import Wire

@testable import AgentRecords
@testable import CountingAnalysis
@testable import PacketCounting

private struct Sample {
    var agent: UInt32
    var port: UInt32
    var isIngress = true
    var scale = 1_000
    var observation = FlowObservation()

    init(agent: UInt32, port: UInt32, source: UInt32, ttl: UInt8, flow: UInt32, mac: UInt32) {
        self.agent = agent
        self.port = port
        observation.packet.source = source
        observation.packet.sourceNetwork = 1
        observation.packet.destinationNetwork = 1
        observation.packet.flow = flow
        observation.packet.sourceMAC = mac
        observation.packet.destinationMAC = 10_000 + agent
        observation.packet.position = PathPosition(ttl: ttl, tunnelTTL: nil)
    }
}

private func evidence(_ samples: some Sequence<Sample>) -> CountingEvidence {
    var evidence = CountingEvidence()
    for var sample in samples {
        let source = DataSource(classNumber: 0, index: sample.port)
        let id = ObservationPoint(agent: IPAddress(v4: sample.agent), source: source, isIngress: sample.isIngress)
        sample.observation.point = evidence.index(of: id, scale: sample.scale, CountingEvidence.Point(id))
        evidence.add(sample.observation, samples: 1, packets: UInt64(sample.scale))
    }
    return evidence
}

/// In samples.
private func bounds(_ samples: [Sample], _ known: KnownPorts = KnownPorts()) -> ClosedRange<Double> {
    let all = evidence(samples)
    let mixes = CountingRules(inferredFrom: all, known).verdicts(at: all)
    return mixes.reduce(0) { $0 + $1.low } / 1_000...mixes.reduce(0) { $0 + $1.high } / 1_000
}

@Suite struct CountingInferenceTests {
    /// 5,000 hosts at 125 leaves, of which most have no sample at their own port.
    private func sparseFabric() -> [Sample] {
        var random = SeededGenerator(seed: 1)
        return (1...6_000).map { (flow: UInt32) in
            let host = UInt32.random(in: 40..<5_040, using: &random)
            let leaf = host / 40
            return flow.isMultiple(of: 2)
                ? Sample(agent: leaf, port: 1 + host % 40, source: host, ttl: 64, flow: flow, mac: host)
                : Sample(agent: 1_000 + flow % 8, port: leaf, source: host, ttl: 63, flow: flow, mac: 10_000 + leaf)
        }
    }

    /// By chance, a few hosts have many samples at the spines and none at their leaf.
    @Test func aSparseFabricNeedsFewExceptions() {
        let found = bounds(sparseFabric())
        #expect(found.lowerBound >= 3_000 && found.upperBound <= 3_000 * (1 + CountingRules.resolution))
        let rules = CountingRules(inferredFrom: evidence(sparseFabric()), KnownPorts())
        #expect(rules.byAgent.values.joined().count < 30)
    }

    @Test func leavesWithoutSamplingWidenTheRange() {
        #expect(bounds(sparseFabric().filter { $0.agent > 30 }).contains(3_000))
    }

    /// Source 1 is a guest at an MLAG of leaf 1 and a leaf without sampling, which has port 2 of both spines.
    @Test(arguments: [false, true]) func allUplinksOfAnUnsampledLeafAreWithinTheRange(isFirstSampledInTransit: Bool) {
        var samples: [Sample] = []
        func add(_ count: Int, agent: UInt32, port: UInt32, source: UInt32 = 1, ttl: UInt8) {
            for _ in 0..<count {
                let flow = UInt32(samples.count + 1)
                let mac = agent == 1 ? source : 20 + port
                samples.append(Sample(agent: agent, port: port, source: source, ttl: ttl, flow: flow, mac: mac))
            }
        }
        add(100, agent: 1, port: 1, ttl: 63)
        add(50, agent: 10, port: 1, ttl: 62)
        add(50, agent: 11, port: 1, ttl: 62)
        add(260, agent: 10, port: 2, ttl: 62)
        add(100, agent: 11, port: 2, ttl: 62)
        // Traffic within the leaf hides the excess in the totals.
        add(1_000, agent: 1, port: 2, source: 2, ttl: 64)
        add(100, agent: 1, port: 1, source: 3, ttl: 63)
        if isFirstSampledInTransit { add(1, agent: 10, port: 1, ttl: 64) }
        var known = KnownPorts()
        for spine: UInt32 in [10, 11] { known.neighbors[IPAddress(v4: spine)] = [1: IPAddress(v4: 1)] }
        known.monitoredPorts.ifIndexes[IPAddress(v4: 1)] = [1, 2]
        #expect(bounds(samples, known).contains(1_560))
    }

    @Test func aRoundRobinBondIsWithinTheRange() {
        let samples = (0..<200).map { Sample(agent: 1, port: 1 + $0 % 2, source: 1, ttl: 64, flow: 1, mac: 1) }
        #expect(bounds(samples) == 100...200)
    }

    /// Port 1 of the agents 1 and 2 is one MLAG, and that of 3 and 4 another.
    private var twoMLAGs: KnownPorts {
        var known = KnownPorts()
        for agent: UInt32 in 1...4 { known.unlinkedLAGs[IPAddress(v4: agent)] = [1: (agent + 1) / 2] }
        return known
    }

    @Test(arguments: [(64, nil), (63, 64), (63, 63)] as [(UInt8, UInt8?)])
    func bothHalvesOfAnMLAGCount(ttl: UInt8, tunnelTTL: UInt8?) {
        let samples = (1...200).map { (number: UInt32) in
            var sample = Sample(agent: 1 + number % 2, port: 1, source: 1, ttl: ttl, flow: 1, mac: 1)
            sample.observation.packet.destinationMAC = 2
            sample.observation.packet.position = PathPosition(ttl: ttl, tunnelTTL: tunnelTTL)
            return sample
        }
        #expect(bounds(samples, twoMLAGs) == 200...200)
    }

    @Test func tenantsWithOneAddressCountAtBothOfTheirMLAGs() {
        let samples = (1...400).map { (flow: UInt32) in
            var sample = Sample(agent: 1 + flow % 4, port: 1, source: 1, ttl: 64, flow: flow, mac: 1 + flow % 4 / 2)
            sample.observation.packet.destinationMAC = 9
            return sample
        }
        #expect(bounds(samples, twoMLAGs) == 400...400)
    }

    @Test func aHeaderThatEndsInATunnelIsNoNewPacket() {
        let native = (1...100).map { Sample(agent: 1, port: 1, source: 1, ttl: 64, flow: $0, mac: 1) }
        let tunneled = (101...200).map { (flow: UInt32) in
            var sample = Sample(agent: 2, port: 49, source: 2, ttl: 63, flow: flow, mac: 2)
            sample.observation.packet.sourceNetwork = 2
            sample.observation.packet.isTruncated = true
            return sample
        }
        let all = evidence(native + tunneled)
        let mixes = CountingRules(inferredFrom: all, KnownPorts()).verdicts(at: all)
        #expect(mixes.map(\.verdict) == [.first, .probablyRepeated])
    }

    /// Only the ports with tunnels are selected. Each of three leaves sends over the spines 10 and 11 to the others,
    /// and routes half of those packets. Leaf 3 also has the internet.
    @Test(arguments: [false, true], [false, true]) func tunnelsCountAtTheSpines(inheritsTTL: Bool, isNested: Bool) {
        var random = SeededGenerator(seed: 1)
        let samples = (0..<6_000).map { (number: UInt32) in
            let isFromInternet = Int.random(in: 0..<8, using: &random) == 0
            let from: UInt32 = isFromInternet ? 3 : .random(in: 1...3, using: &random)
            let flow = UInt32.random(in: 0..<32, using: &random)
            let (to, spine) = (1 + (from + flow % 2) % 3, 10 + flow / 2 % 2)
            let source = isFromInternet ? 1_000 + number : 10 * from + flow / 8
            let ttl: UInt8 = isFromInternet ? .random(in: 50...55, using: &random) : 64 - UInt8(flow / 4 % 2)
            let isAtSpine = number.isMultiple(of: 2)
            var sample = Sample(
                agent: isAtSpine ? spine : to, port: isAtSpine ? from : spine, source: source, ttl: ttl,
                flow: 100 * source + flow, mac: 10_000 + (isAtSpine ? from : spine))
            let tunnelTTL: UInt8 = (inheritsTTL ? ttl : 64) - (isAtSpine ? 0 : 1)
            sample.observation.packet.position = PathPosition(ttl: ttl, tunnelTTL: tunnelTTL)
            sample.observation.packet.sourceNetwork = isFromInternet ? source : 1
            sample.observation.packet.destination = 10 * to + flow % 8 / 4
            sample.observation.packet.isTruncated = isNested && !isFromInternet
            return sample
        }
        var known = KnownPorts()
        known.isSubset = true
        #expect(bounds(samples, known) == 3_000...3_000)
    }

    @Test func aOneArmedBalancerReturnsPacketsThatHaveCounted() {
        let samples = (1...600).map { (source: UInt32) in
            // At the border, at the leaf's uplink, and from the balancer.
            let hop = Int(source % 3)
            var sample = Sample(
                agent: [1, 2, 2][hop], port: [32, 49, 9][hop], source: source, ttl: [50, 49, 49][hop], flow: source,
                mac: 1 + source % 3)
            sample.observation.packet.sourceNetwork = 1 + source
            sample.observation.packet.destination = 1_000
            sample.observation.output = [1, 9, 1][hop]
            return sample
        }
        var known = KnownPorts()
        known.neighbors = [IPAddress(v4: 1): [1: IPAddress(v4: 2)], IPAddress(v4: 2): [49: IPAddress(v4: 1)]]
        known.monitoredPorts.ifIndexes = [IPAddress(v4: 1): [1, 32], IPAddress(v4: 2): [1, 9, 49]]
        #expect(bounds(samples, known) == 200...200)
    }

    @Test func aSecondEntryThatLooksLikeTheNextHopIsWithinTheRange() {
        let samples = (1...200).map { (flow: UInt32) in
            Sample(agent: 1 + flow % 2, port: 1, source: 1, ttl: 50 - UInt8(flow % 2), flow: flow, mac: 1 + flow % 2)
        }
        #expect(bounds(samples) == 100...200)
    }

    /// The shared source has a small and a large share of the port.
    @Test(arguments: [3, 12]) func aSharedSourceDoesNotHideTheOtherHostsOfItsPort(sharedSamples: Int) {
        func samples(_ count: Int, agent: UInt32, source: UInt32) -> [Sample] {
            var sample = Sample(agent: agent, port: 1, source: source, ttl: 64, flow: source, mac: 1)
            sample.observation.packet.destinationMAC = 2
            return Array(repeating: sample, count: count)
        }
        let shared = samples(100, agent: 1, source: 1) + samples(sharedSamples, agent: 2, source: 1)
        let others = (2...5).flatMap { samples(3, agent: 2, source: $0) }
        let rules = CountingRules(inferredFrom: evidence(shared + others), KnownPorts())
        #expect(rules.verdicts(at: evidence(others)).map(\.verdict.isCounted) == [true])
        #expect(bounds(shared + others).contains(112))
    }

    /// The rack's own traffic makes the spine's total smaller than the leaf's.
    @Test func aConversationShowsTheUnsampledSwitchOfAnMLAG() {
        let samples = (1...900).map { (flow: UInt32) in
            var sample =
                flow <= 600
                ? Sample(agent: 1, port: 1, source: 1, ttl: 64, flow: flow, mac: 1)
                : Sample(agent: 2, port: 1, source: 1, ttl: 62, flow: flow, mac: 2)
            sample.observation.packet.destination = flow <= 450 ? 2 : 3
            return sample
        }
        #expect(bounds(samples).contains(750))
    }

    @Test(arguments: 0..<100 as Range<UInt64>)
    func anyEvidenceGivesTheSameRulesHoweverItIsSplit(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        func small() -> UInt32 { .random(in: 0..<5, using: &random) }
        let ttls: [UInt8] = [64, 63, 62, 50, 0]
        let samples = (0..<4 * seed).map { _ in
            var sample = Sample(
                agent: small(), port: small(), source: small(), ttl: ttls[Int(small())], flow: small(), mac: small())
            sample.isIngress = small() > 1
            sample.scale = 1 << (4 * small())
            sample.observation.input = sample.isIngress ? 0 : small()
            sample.observation.output = small()
            sample.observation.packet.destination = small()
            sample.observation.packet.destinationNetwork = sample.observation.packet.destination
            sample.observation.packet.destinationMAC = small()
            return sample
        }
        var merged = CountingEvidence()
        // The samples of one agent are on several workers, as after its shard has moved.
        for part in Dictionary(grouping: samples.reversed(), by: { $0.agent == 1 ? small() : $0.agent }).values {
            merged.merge(try CountingEvidence(wireBytes: evidence(part).encoded(.tagged), .tagged))
        }
        let rules = CountingRules(inferredFrom: evidence(samples), KnownPorts())
        #expect(merged.count == evidence(samples).count)
        #expect(merged.points.count == evidence(samples).points.count)
        #expect(CountingRules(inferredFrom: merged, KnownPorts()) == rules)
        #expect(try CountingRules(wireBytes: rules.encoded(.tagged), .tagged) == rules)
        #expect(rules.verdicts(at: merged).allSatisfy { $0.low <= $0.high && $0.high <= $0.packets })
    }
}

@Suite struct CountingByTheGraphTests {
    private let leaves: Range<UInt32> = 1..<126, spines: Range<UInt32> = 1_000..<1_008

    /// Half of the packets are from containers, and reach their leaf with the TTL that the others have at the spine.
    private func samples(seed: UInt64) -> [Sample] {
        var random = SeededGenerator(seed: seed)
        return (1...8_000).map { (flow: UInt32) in
            let host = UInt32.random(in: 40..<5_040, using: &random)
            let container = Bool.random(using: &random) ? UInt32.random(in: 1...16, using: &random) : 0
            let (leaf, source) = (host / 40, host + container << 16)
            let ttl: UInt8 = container > 0 ? 63 : 64
            return flow.isMultiple(of: 2)
                ? Sample(agent: leaf, port: 1 + host % 40, source: source, ttl: ttl, flow: flow, mac: host)
                : Sample(
                    agent: 1_000 + flow / 2 % 8, port: leaf, source: source, ttl: ttl - 1, flow: flow,
                    mac: 20_000 + leaf)
        }
    }

    private var known: KnownPorts {
        var known = KnownPorts()
        for agent in [leaves, spines].joined() { known.monitoredPorts.ifIndexes[IPAddress(v4: agent)] = Array(leaves) }
        for spine in spines {
            for leaf in leaves { known.neighbors[IPAddress(v4: spine), default: [:]][leaf] = IPAddress(v4: leaf) }
        }
        return known
    }

    @Test func containersCountAtTheirLeafAlsoInOtherSamples() throws {
        let rules = CountingRules(inferredFrom: evidence(samples(seed: 1)), known)
        let mixes = rules.verdicts(at: evidence(samples(seed: 2)))
        #expect(mixes.reduce(0) { $0 + $1.low } == 4_000_000 && mixes.reduce(0) { $0 + $1.high } == 4_000_000)
        #expect(rules.byAgent.isEmpty && rules.encoded(.tagged).count < 300)
        #expect(try CountingRules(wireBytes: rules.encoded(.tagged), .tagged) == rules)
    }

    @Test(arguments: [false, true]) func aSwitchWithoutSamplesHasNotCountedUnlessTheyWereDownsampled(
        isDownsampled: Bool
    ) {
        var partial = evidence(samples(seed: 1).filter { $0.agent != 7 })
        partial.isDownsampled = isDownsampled
        let ports = CountingRules(inferredFrom: partial, known).transitPorts[IPAddress(v4: 1_000)]
        #expect(ports == leaves.filter { isDownsampled || $0 != 7 })
    }

    @Test func aStatedKindOverridesALink() {
        var known = known
        known.statedKinds[IPAddress(v4: 1_000)] = [7: .external]
        #expect(
            !CountingRules(inferredFrom: evidence(samples(seed: 1)), known).transitPorts[IPAddress(v4: 1_000)].contains(
                7))
    }
}

@Suite struct CountingTimelineTests {
    @Test(arguments: [0, 1, CountingTimeline.epoch, 1_700_000_000_000_000_000, Int64.max - 1])
    func windowsDivideAllTime(now: Int64) {
        let windows = CountingTimeline.windows(at: now)
        #expect(windows[0].contains(now) && windows.last?.lowerBound == 0 && windows.count < 16)
        #expect(zip(windows, windows.dropFirst()).allSatisfy { $0.lowerBound == $1.upperBound })
    }

    @Test func aPeriodLastsUntilTheRulesChange() {
        var timeline = CountingTimeline()
        for start: Int64 in [0, 10, 30] { timeline.add(CountingPeriod(start..<start + 10, .countingAll)) }
        timeline.add(CountingPeriod(40..<50, CountingRules()))
        #expect(timeline.periods.map(\.interval) == [0..<20, 30..<40, 40..<50])
        #expect(timeline.covers(35..<45) && !timeline.covers(15..<35))
        #expect(CountingTimeline(stored: timeline.periods.reversed()).periods == timeline.periods)
        timeline.forget(from: 35)
        #expect(timeline.periods.map(\.interval) == [0..<20, 30..<35])
    }

    @Test func transitPortsTakeAboutOneBytePerSwitch() throws {
        var rules = CountingRules()
        for number: UInt32 in 0..<10_000 {
            rules.transitPorts.ifIndexes[IPAddress(v4: 0x0A00_0000 + number)] = [1 + number % 3, 49]
        }
        rules.transitPorts.ifIndexes[IPAddress(v4: .max)] = [7]
        rules.transitPorts.ifIndexes[IPAddress(v6High: 1, low: 1)] = [7]
        #expect(rules.encoded(.tagged).count < 10_500)
        #expect(try CountingRules(wireBytes: rules.encoded(.tagged), .tagged) == rules)
    }

    @Test func aRuleForAnUnknownTrafficClassIsRejected() {
        for number in [-1, 0, TrafficClass.all.count - 1, TrafficClass.all.count] {
            let selector = CountingRules.Selector(classNumber: number)
            let decoded = try? CountingRules.Selector(wireBytes: selector.wireBytes)
            #expect((decoded != nil) == TrafficClass.all.indices.contains(number))
        }
    }

    @Test func windowsFillTheTimesBetweenPeriods() {
        var schedule = CountingSchedule(always: CountingRules())
        schedule.periods = [CountingPeriod(10..<20, .countingAll), CountingPeriod(30..<40, .countingAll)]
        #expect(
            [5, 10, 20, 39, 40].map { schedule.period(at: $0).interval } == [
                0..<10, 10..<20, 20..<30, 30..<40, 40..<Int64.max,
            ])
        #expect(schedule.period(at: 25).rules == CountingRules())
    }
}
