// What loops, storms and black holes explain in a verdict. Traffic runs from swp1 to swp2 of the switches a and b.

import AgentRecords
import Bytes
import NetworkTopology
import Testing

@testable import FabricHealth

@Suite struct ForwardingVerdictTests {
    private let survey: FabricSurvey
    private let a: IPAddress, b: IPAddress
    private let faultTime: Range<Int64> = 100 * second..<200 * second

    init() throws {
        var network = Network()
        for time in [0.0, 10, 20] { network.switches("ab", at: time) }
        survey = network.report(topology: try Topology(links: ["ab": "a:swp2 b:swp1"])).survey
        a = try #require(network.agents["a"])
        b = try #require(network.agents["b"])
    }

    private func verdict(with problems: [FabricProblem]) -> PathVerdict {
        let samples: [PathSamples] = [a, b].map {
            PathSamples(agent: $0, input: 1, output: 2, isIngress: true, ttl: 64, bitsPerSecond: 1e9, samples: 100)
        }
        var verdict = PathVerdict(FlowPath(samples, drops: [], survey), source: [], destination: [], during: 0..<hour)
        verdict.add(problems, during: 0..<hour)
        return verdict
    }

    /// As it is read from its incident.
    private func past(_ kind: FabricProblem.Kind, rate: Double, vlan: Double = .nan) -> FabricProblem {
        var problem = FabricProblem(
            kind, .critical, at: survey.inventory.location(agent: a, ifIndex: 1), start: faultTime.lowerBound,
            "A fault", evidence: ["vlan": vlan])
        problem.end = faultTime.upperBound
        problem.forwardingRate = rate
        return problem
    }

    /// At the last port of the path.
    private func loss(_ kind: FabricProblem.Kind, rate: Double) -> FabricProblem {
        var problem = FabricProblem(
            kind, .warning, at: survey.inventory.location(agent: b, ifIndex: 2), variant: "out",
            start: faultTime.lowerBound, "A loss")
        problem.end = faultTime.upperBound
        problem.harm = Harm(lostPerSecond: rate)
        return problem
    }

    /// The conclusion if b also drops packets of the traffic.
    private func findings(_ problems: [FabricProblem], drops reason: String, rate: Double, during period: Range<Int64>)
        -> [FabricProblem]
    {
        var verdict = verdict(with: problems)
        let output: UInt32 = Drop.isOfFullQueue(reason) ? 2 : 0
        var drop = Drop(agent: b, input: 1, output: output, reason: reason, flow: .unknown)
        drop.estimate = rate * Double(period.count) / Double(hour)
        verdict.add([drop], during: 0..<hour)
        verdict.findings[verdict.findings.count - 1].narrow(to: period)
        verdict.conclude()
        return verdict.findings
    }

    @Test(arguments: [([10], [10]), ([30], []), ([10, 20], [10, 20]), ([], [10, 20])] as [([Int], [Int])])
    func aBlackHoleAffectsOnlyItsVLAN(sampled: [Int], blamed: [Int]) {
        var verdict = verdict(with: [past(.blackHole, rate: 50, vlan: 10), past(.blackHole, rate: 40, vlan: 20)])
        for finding in verdict.findings { verdict.dismiss(finding.fault, ifOutside: Set(sampled)) }
        verdict.conclude()
        #expect(verdict.findings.compactMap(\.vlan) == blamed)
    }

    @Test func aPastStormAffectsTheSwitchesThatItFlooded() throws {
        let origin: IPAddress = try #require(IPAddress("192.0.2.1"))
        var live = FabricProblem(
            .broadcastStorm, .critical, at: survey.inventory.location(agent: origin, ifIndex: 1), start: 0, "A storm")
        var stored: FabricProblem = live
        live.involved = [survey.inventory.location(agent: b, ifIndex: nil)]
        #expect(verdict(with: [stored]).findings.isEmpty)
        stored.restoreInvolved(
            from: [Subject.forwarding(SwitchPort(origin, 1), isFlood: true)], floodedAgents: live.floodedAgents,
            in: survey)
        #expect(verdict(with: [stored]).findings.map(\.kind) == [.broadcastStorm])
    }

    @Test func aPastStormHasItsHarm() {
        var verdict = verdict(with: [past(.broadcastStorm, rate: 200), loss(.silentLoss, rate: 30_000)])
        verdict.conclude()
        #expect(verdict.findings.map(\.kind) == [.silentLoss, .broadcastStorm])
        #expect(verdict.findings.last?.harm == Harm(endangeredPerSecond: 200))
    }

    @Test(arguments: [("unknown", 10_000.0, true), ("unknown", 3, false), ("acl", 300, true), ("acl", 3, false)])
    func onlyMinorDropsAreStray(reason: String, rate: Double, isFirst: Bool) {
        let found = findings([loss(.discards, rate: 1)], drops: reason, rate: rate, during: 0..<10 * second)
        #expect(found.map(\.kind) == (isFirst ? [.drops, .discards] : [.discards, .drops]))
    }

    @Test(arguments: [FabricProblem.Kind.bridgingLoop, .blackHole])
    func onlyTheFloodedCopiesOfAFaultAreOmitted(kind: FabricProblem.Kind) {
        func hasDrops(rate: Double, during period: Range<Int64>) -> Bool {
            findings([past(kind, rate: 50)], drops: "unknown", rate: rate, during: period).count == 2
        }
        #expect(!hasDrops(rate: 10, during: faultTime))
        #expect(hasDrops(rate: 10_000, during: faultTime))
        #expect(hasDrops(rate: 10, during: 900 * second..<910 * second))
    }

    @Test(arguments: [("no_buffer_space", 1_000.0, true), ("no_buffer_space", 50_000, false), ("acl", 1_000, false)])
    func aStormExplainsOnlyCongestionOfItsSize(reason: String, rate: Double, isEffect: Bool) {
        let found = findings([past(.broadcastStorm, rate: 200)], drops: reason, rate: rate, during: faultTime)
        #expect(found.map(\.kind) == (isEffect ? [.broadcastStorm, .drops] : [.drops, .broadcastStorm]))
    }

    @Test func dropsAreNoMoreSevereThanTheirQueue() {
        let found = findings([loss(.discards, rate: 1_000)], drops: "no_buffer_space", rate: 100, during: faultTime)
        #expect(found.map(\.kind) == [.drops])
        #expect((found + found.flatMap(\.portDiscards)).map(\.severity) == [.warning, .warning])
    }
}
