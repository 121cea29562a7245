// Four routers sample inbound packets whose TTLs vary. Nothing but the samples shows how they are connected.

import Bytes
import SeededRandom
import SFlow
import Testing

@testable import CountingAnalysis
@testable import PacketCounting

struct InboundTraffic: CustomTestStringConvertible {
    enum TTLs: CaseIterable { case equal, twoPaths, rareShortcut, fewHops, bell, belowInitial, random }

    let ttls: TTLs
    let sourceCount: UInt32
    /// Whether each source has one flow, as a reflector has.
    let hasFixedPorts: Bool
    /// If set, each source has its own distance of 6 to 20 routers, and its TTLs vary by up to this.
    var jitter: UInt8?
    var samplesPerRouter = 1_000.0

    static let all: [InboundTraffic] = TTLs.allCases.flatMap { ttls in
        [1, 40, 1_000, 1 << 22].flatMap { count in
            [false, true].map { InboundTraffic(ttls: ttls, sourceCount: count, hasFixedPorts: $0) }
        }
    }

    var testDescription: String { "\(ttls), \(sourceCount) sources, fixed ports: \(hasFixedPorts)" }

    private func ttl(of source: UInt32, using random: inout SeededGenerator) -> UInt8 {
        if let jitter { return 58 - UInt8(source % 15) - .random(in: 0...jitter, using: &random) }
        return switch ttls {
        case .equal: 56
        case .twoPaths: .random(in: 54...55, using: &random)
        case .rareShortcut: Int.random(in: 0..<50, using: &random) == 0 ? 56 : 54
        case .fewHops: .random(in: 50...58, using: &random)
        case .bell: (0..<4).reduce(42) { sum, _ in sum + .random(in: 0...4, using: &random) }
        case .belowInitial: .random(in: 40...64, using: &random)
        case .random: .random(in: 20..<250, using: &random)
        }
    }

    /// - Parameter routersBefore: for each router, how many more its packets have passed than those of the first.
    /// - Returns: in units of one router's traffic.
    func count(routersBefore: [UInt8]) -> (total: Double, low: Double, high: Double) {
        var random = SeededGenerator(seed: 1)
        var evidence = CountingEvidence()
        for (router, before) in routersBefore.enumerated() {
            let agent = IPAddress(v4: 1 + UInt32(router))
            let id = ObservationPoint(agent: agent, source: DataSource(classNumber: 0, index: 1), isIngress: true)
            for _ in 0..<Int(samplesPerRouter) {
                let number = UInt32.random(in: 0..<sourceCount, using: &random)
                let source = IPAddress(v4: 0x6440_0000 + (jitter == nil ? number : number << 16))
                var one = FlowObservation()
                one.point = evidence.index(of: id, scale: 1_000, CountingEvidence.Point(id))
                one.output = 6
                one.packet = PacketIdentity(
                    from: source, to: IPAddress(v4: 0xC633_6407), ttl: ttl(of: number, using: &random) - before,
                    tunnelTTL: nil)
                one.packet.add(
                    ports: hasFixedPorts ? 1 : .random(in: 0...(jitter == nil ? UInt32.max : 40), using: &random),
                    from: MACAddress(100 + UInt64(router)), to: MACAddress(200 + UInt64(router)))
                evidence.add(one, samples: 1, packets: 1_000)
            }
        }
        let rules = CountingRules(inferredFrom: evidence, KnownPorts())
        var (all, counted) = (VerdictMix(), 0.0)
        for (one, amount) in evidence.observations {
            let exceptions = rules.exceptions(of: evidence.agent(of: one))
            let verdict = rules.verdict(for: one.packet, at: evidence.ingressPort(of: one), exceptions)
            all.add(verdict, packets: Double(amount.samples))
            if verdict.isCounted { counted += Double(amount.samples) }
        }
        return (counted / samplesPerRouter, all.low / samplesPerRouter, all.high / samplesPerRouter)
    }
}

@Suite struct VaryingTTLTests {
    @Test(arguments: InboundTraffic.all) func parallelRoutersAllCount(traffic: InboundTraffic) {
        let found = traffic.count(routersBefore: [0, 0, 0, 0])
        #expect(found.total > 3.9 && found.high > 3.95, "\(found)")
        // The same flow at two routers with the same TTL may have passed both.
        guard !traffic.hasFixedPorts, ![.random, .belowInitial].contains(traffic.ttls) else { return }
        #expect(found.low > 3.9, "\(found)")
    }

    @Test(arguments: InboundTraffic.all) func routersInSeriesCountOnce(traffic: InboundTraffic) {
        let found = traffic.count(routersBefore: [0, 1, 2, 3])
        #expect(found.low < 1.05 && found.high > 0.95, "\(found)")
        guard ![.random, .belowInitial].contains(traffic.ttls) else { return }
        #expect(abs(found.total - 1) < 0.05, "\(found)")
    }

    @Test(arguments: [0, 1, 3, 8] as [UInt8], [200.0, 1_500, 8_000])
    func sourcesAtManyDistancesCountOnce(jitter: UInt8, samples: Double) {
        let traffic = InboundTraffic(
            ttls: .equal, sourceCount: 300, hasFixedPorts: false, jitter: jitter, samplesPerRouter: samples)
        for routersBefore: [UInt8] in [[0, 1, 2, 3], [0, 2, 4, 6]] {
            let found = traffic.count(routersBefore: routersBefore)
            #expect(found.low < 1.05 && found.high > 0.95, "\(routersBefore): \(found)")
            // Few samples do not show a shift of one router, and a TTL below 33 looks like that of a nearby source.
            let isVisible = samples > 200 || routersBefore[1] > 1
            guard isVisible, 20 + jitter + routersBefore[3] < 32 else { continue }
            #expect(abs(found.total - 1) < 0.1, "\(routersBefore): \(found)")
        }
        let parallel = traffic.count(routersBefore: [0, 0, 0, 0])
        #expect(parallel.total > 3.8, "\(parallel)")
    }

    /// Their samples are those of routers in series, unless each flow has one TTL and shows up at only one of them.
    @Test(arguments: InboundTraffic.all.filter { !$0.hasFixedPorts || ![.equal, .rareShortcut].contains($0.ttls) })
    func providersAtDifferentDistancesAreWithinTheRange(traffic: InboundTraffic) {
        let found = traffic.count(routersBefore: [2, 0, 3, 0])
        #expect(found.high > 3.9, "\(found)")
    }
}
