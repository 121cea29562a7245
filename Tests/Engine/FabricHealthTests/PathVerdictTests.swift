// Traffic runs from swp1 to swp2 of the switches a and b.

import AgentRecords
import Bytes
import NetworkTopology
import Testing

@testable import FabricHealth

extension PortTimeline {
    /// An hour of 8 Gb/s, in polls of 10 seconds.
    /// - Parameter polls: those that have the given values. The others are healthy.
    init(discards: Double = 0, errors: Double = 0, utilization: Double = 10, at polls: [Int] = Array(0..<360)) {
        self.init(during: 0..<hour, step: 10 * second)
        func series(_ value: Double, else healthy: Double) -> [Double?] {
            var values: [Double?] = Array(repeating: healthy, count: 360)
            for poll in polls { values[poll] = value }
            return values
        }
        means = [
            .pkts: series(1e6, else: 1e6), .octets: series(1e9, else: 1e9), .discards: series(discards, else: 0),
            .errors: series(errors, else: 0), .utilization: series(utilization, else: 10),
        ]
        maxima = means
    }
}

@Suite struct PathVerdictTests {
    private let survey: FabricSurvey
    private let a: IPAddress, b: IPAddress
    private let healthy = PortTimeline()

    init() throws {
        var network = Network()
        for time in [0.0, 10, 20] { network.switches("ab", at: time) }
        network.cable(("a", 2), ("b", 1), macs: (1, 2))
        survey = network.report(topology: try Topology(links: ["ab": "a:swp2 b:swp1"])).survey
        a = try #require(network.agents["a"])
        b = try #require(network.agents["b"])
    }

    private func samples(at agent: IPAddress, count: Int = 100, bitsPerSecond: Double = 1e9) -> PathSamples {
        PathSamples(
            agent: agent, input: 1, output: 2, isIngress: true, ttl: agent == a ? 64 : 63, bitsPerSecond: bitsPerSecond,
            samples: count)
    }

    private func unchecked(sampledAt agents: [IPAddress], samples count: Int = 100) -> PathVerdict {
        let path = FlowPath(agents.map { samples(at: $0, count: count) }, drops: [], survey)
        return PathVerdict(path, source: [], destination: [], during: 0..<hour)
    }

    private func verdict(atLastPort counters: PortTimeline) -> PathVerdict {
        var verdict = unchecked(sampledAt: [a, b])
        verdict.checkCounters { $0.agent == b && $0.isOutput ? counters : healthy }
        return verdict
    }

    private func drops(_ reason: String, perSecond: Double, at agent: IPAddress, output: UInt32 = 0) -> [Drop] {
        var drop = Drop(agent: agent, input: 1, output: output, reason: reason, flow: .unknown)
        drop.estimate = perSecond
        return [drop]
    }

    private func concluded(_ verdict: PathVerdict) -> [FabricProblem] {
        var verdict = verdict
        verdict.conclude()
        return verdict.findings
    }

    @Test func onlyCheckedPathsAreHealthy() {
        #expect(verdict(atLastPort: healthy).status == .ok)
        #expect(unchecked(sampledAt: [a, b]).status == .unknown)
        #expect(unchecked(sampledAt: []).status == .unknown)
    }

    @Test func countersHaveTheLimitsOfIncidents() {
        func kinds(discards: Double = 0, errors: Double = 0, utilization: Double = 10) -> [FabricProblem.Kind] {
            verdict(atLastPort: PortTimeline(discards: discards, errors: errors, utilization: utilization)).findings
                .map(\.kind)
        }
        #expect(kinds(discards: 99, errors: 0.9, utilization: 89).isEmpty)
        #expect(kinds(discards: 101, errors: 1.1, utilization: 91) == [.discards, .errors, .saturation])
        #expect(kinds(utilization: 400).isEmpty, "the speed is wrong")
    }

    @Test(arguments: [(19, PathVerdict.Status.ok), (20, .unknown)])
    func onlyASmallFlowMaySkipAHop(samples: Int, status: PathVerdict.Status) {
        var verdict = unchecked(sampledAt: [a], samples: samples)
        verdict.checkCounters { _ in healthy }
        #expect(verdict.status == status)
        #expect(verdict.unchecked.contains("No packet of this traffic was sampled at b"))
    }

    private func fault(_ kind: FabricProblem.Kind, at ifIndex: UInt32?, isOutput: Bool = false) -> FabricProblem {
        FabricProblem(
            kind, .critical, at: survey.inventory.location(agent: a, ifIndex: ifIndex),
            variant: isOutput ? "out" : "in", start: 150, "A fault")
    }

    @Test func faultsCountOnlyInTheirTime() {
        func periods(during interval: Range<Int64>) -> [Range<Int64>] {
            var past = fault(.linkDown, at: 2)
            past.end = 170
            var verdict = verdict(atLastPort: healthy)
            verdict.add([past], during: interval)
            return verdict.findings.map(\.period)
        }
        #expect(periods(during: 100..<200) == [150..<170])
        #expect(periods(during: 160..<200) == [160..<170])
        #expect(periods(during: 100..<150).isEmpty)
        #expect(periods(during: 171..<200).isEmpty)
    }

    @Test func anOutagePrecedesItsEffects() {
        var verdict = unchecked(sampledAt: [a, b])
        verdict.checkCounters { $0.agent == a && $0.isOutput ? PortTimeline(discards: 1e5, at: [1]) : healthy }
        verdict.add(drops("unknown", perSecond: 1e3, at: b), during: 0..<hour)
        var flapping = past(.linkFlapping, seconds: 10..<11)
        flapping.severity = .warning
        verdict.add([past(.discards, seconds: 20..<60), flapping], during: 0..<hour)
        let findings = concluded(verdict)
        #expect(findings.map(\.kind) == [.linkFlapping, .drops, .discards])
        #expect(findings.last?.severity == .critical, "as its incident is")
        #expect(findings.last?.period == 10 * second..<20 * second, "as its polls show")
    }

    @Test func repeatsAreOneFindingWithTheirTimesAndHarm() throws {
        let findings = concluded(verdict(atLastPort: PortTimeline(errors: 50, at: [3, 4, 6, 100])))
        let finding = try #require(findings.first)
        #expect(findings.count == 1)
        #expect(finding.period == 30 * second..<1_010 * second)
        #expect(finding.occurrences.map(\.seconds) == [40, 10])
        #expect(finding.cost(in: finding.seconds).rounded() == 2_000)
    }

    @Test(arguments: [([5], FabricProblem.Severity.warning), ([5, 6, 7], .critical)])
    func onlyALossThatContinuesIsCritical(polls: [Int], severity: FabricProblem.Severity) {
        #expect(verdict(atLastPort: PortTimeline(errors: 2_000, at: polls)).findings.map(\.severity) == [severity])
    }

    /// The traffic has an eighth of the link.
    @Test(arguments: [(4.0, FabricProblem.Kind.silentLoss), (4_000, .drops)])
    func theFaultThatCostsTheTrafficMostIsFirst(dropRate: Double, first: FabricProblem.Kind) {
        var verdict = verdict(atLastPort: healthy)
        verdict.add(drops("no_buffer_space", perSecond: dropRate, at: b, output: 2), during: 0..<hour)
        var loss = past(.silentLoss, seconds: 100..<220)
        loss.harm = Harm(lostPerSecond: 370_000)
        verdict.add([loss], during: 0..<hour)
        #expect(concluded(verdict).first?.kind == first)
    }

    /// Its share of the port suggests 125,000 of the discards, and of the loss 50,000.
    @Test(arguments: [(0.0, FabricProblem.Kind.drops), (1, .silentLoss)])
    func samplesMeasureThePartInThePortsDiscards(sampled: Double, first: FabricProblem.Kind) {
        var verdict = verdict(atLastPort: PortTimeline(discards: 1e5, at: [50]))
        var own = drops("no_buffer_space", perSecond: 1, at: b, output: 2)
        own[0].packetsPerSecond = sampled
        verdict.add(own, during: 0..<hour)
        var loss = past(.silentLoss, seconds: 100..<200)
        loss.harm = Harm(lostPerSecond: 4_000)
        verdict.add([loss], during: 0..<hour)
        #expect(concluded(verdict).first?.kind == first)
    }

    @Test(arguments: [([2], FabricProblem.Kind.linkDown), ([2, 3], .errors)] as [([UInt32], FabricProblem.Kind)])
    func anOutageWithADetourCostsLittle(outputs: [UInt32], first: FabricProblem.Kind) throws {
        var network = Network()
        for time in [0.0, 10, 20] { network.switches("ab", at: time) }
        let links = try Topology(links: ["one": "a:swp2 b:swp1", "two": "a:swp3 b:swp3"])
        let survey = network.report(topology: links).survey
        let hops = outputs.map {
            PathSamples(agent: a, input: 1, output: $0, isIngress: true, ttl: 64, bitsPerSecond: 1e9, samples: 10)
        }
        var verdict = PathVerdict(FlowPath(hops, drops: [], survey), source: [], destination: [], during: 0..<hour)
        verdict.checkCounters { $0.agent == a && !$0.isOutput ? PortTimeline(errors: 1e5, at: [90]) : healthy }
        var outage = past(.linkDown, seconds: 10..<20)
        outage.peer = survey.inventory.location(agent: b, ifIndex: 1)
        verdict.add([outage], during: 0..<hour)
        #expect(concluded(verdict).first?.kind == first)
    }

    @Test func aLossWithoutPacketCountsHasNoShare() {
        var counters = PortTimeline(discards: 20)
        counters.maxima[.pkts] = nil
        let findings = verdict(atLastPort: counters).findings
        #expect(findings.map(\.summary) == ["b swp2 had up to 20 output discards per second"])
        #expect(findings.map(\.severity) == [.warning])
    }

    @Test func aStormPrecedesTheDiscardsThatItCauses() {
        var verdict = verdict(atLastPort: PortTimeline(discards: 1e5, at: [11, 12]))
        var loop = FabricProblem(
            .bridgingLoop, .critical, at: survey.inventory.location(agent: a, ifIndex: 4), start: 100 * second, "A loop"
        )
        loop.harm = Harm(endangeredPerSecond: 1e5)
        verdict.add([loop], during: 0..<hour)
        #expect(concluded(verdict).map(\.kind) == [.discards], "its port is not on the path")
        loop.restoreInvolved(from: [Subject.forwarding(SwitchPort(a, 4), isFlood: true)], in: survey)
        verdict.add(drops("unknown", perSecond: 5, at: b), during: 0..<hour)
        verdict.add([loop], during: 0..<hour)
        #expect(concluded(verdict).map(\.kind) == [.bridgingLoop, .discards])
    }

    @Test(arguments: [
        (3, false, 0, false), (3, true, 0, true), (20, false, 0, true), (200, false, 7, true), (200, false, 150, false),
        (8, false, 1, false),
    ])
    func trafficStopsShort(sent: Int, isFlooded: Bool, arrived: Int, stopsShort: Bool) {
        var first = samples(at: a, count: sent, bitsPerSecond: Double(sent))
        first.isFlooded = isFlooded
        let last = arrived > 0 ? [samples(at: b, count: arrived, bitsPerSecond: Double(arrived))] : []
        #expect(FlowPath([first] + last, drops: [], survey).stopsShort(of: [b]) == stopsShort)
    }

    @Test func problemsOfEqualSeverityAreRankedByHarm() {
        var (brief, lasting) = (past(.errors, seconds: 90..<100), past(.discards, seconds: 0..<100))
        brief.harm = Harm(lostPerSecond: 50)
        lasting.harm = Harm(lostPerSecond: 10)
        let ranked = [brief, lasting, fault(.linkDown, at: 2)].rankedByHarm(at: 100 * second)
        #expect(ranked.map(\.kind) == [.linkDown, .discards, .errors])
    }

    private func past(_ kind: FabricProblem.Kind, seconds: Range<Int64>) -> FabricProblem {
        var problem = fault(kind, at: 2, isOutput: true)
        problem.start = seconds.lowerBound * second
        problem.end = seconds.upperBound * second
        return problem
    }

    @Test func eachOutageHasItsOwnPeriod() {
        var verdict = verdict(atLastPort: healthy)
        let outages: [Range<Int64>] = [10..<20, 500..<520, 505..<530]
        verdict.add(outages.map { past(.linkDown, seconds: $0) }, during: 0..<hour)
        let seconds: [Int] = verdict.findings.map(\.period).map { $0.count / Int(second) }
        #expect(seconds == [10, 30])
    }

    @Test(arguments: [(Int64(15), FabricProblem.Kind.linkDown), (900, .errors)])
    func anOutageExplainsOnlyTheFindingsOfItsTime(start: Int64, first: FabricProblem.Kind) {
        var verdict = verdict(atLastPort: healthy)
        var outage = past(.linkDown, seconds: 10..<20)
        outage.severity = .warning
        var errors = past(.errors, seconds: start..<start + 100)
        errors.harm = Harm(lostPerSecond: 5e5)
        verdict.add([outage, errors], during: 0..<hour)
        #expect(concluded(verdict).first?.kind == first)
    }

    @Test func anOutageOfWeirIsNotHealthy() {
        func status(missing: Int64, of seconds: Int64) -> PathVerdict.Status {
            var verdict = verdict(atLastPort: healthy)
            verdict.add(collectorOutages: [0..<missing * second], during: 0..<seconds * second)
            #expect(verdict.unchecked.contains("Weir did not receive all sFlow for \(missing) s of this interval"))
            return verdict.status
        }
        #expect(status(missing: 15, of: 200) == .unknown)
        #expect(status(missing: 179, of: 3_600) == .ok)
        #expect(status(missing: 301, of: 86_400) == .unknown)
        #expect(status(missing: 181, of: 3_600) == .unknown)
        #expect(status(missing: 60, of: 600) == .unknown)
        #expect(status(missing: 5, of: 8) == .unknown)
        #expect(status(missing: 5, of: 600) == .ok)
    }

    @Test(arguments: [(Int64(29), PathVerdict.Status.ok), (31, .unknown)])
    func missingCountersCountLikeAnOutageOfWeir(seconds: Int64, status: PathVerdict.Status) {
        var verdict = verdict(atLastPort: healthy)
        verdict.add(
            timesWithoutCounters: [SwitchPort(a, 1): 0, SwitchPort(a, 2): seconds * second], during: 0..<600 * second)
        #expect(verdict.unchecked.last == "The counters of a swp2 are missing for \(seconds) s of this interval")
        #expect(verdict.status == status)
    }

    @Test(arguments: [UInt32(2), 0])
    func aBurstIsOneFinding(output: UInt32) throws {
        var verdict = verdict(atLastPort: PortTimeline(discards: 1e4, at: [5, 200]))
        verdict.add(drops("no_buffer_space", perSecond: 4, at: b, output: output), during: 52 * second..<57 * second)
        let findings = concluded(verdict)
        #expect(findings.map(\.kind) == [.drops, .discards])
        #expect(findings.map(\.period) == [52 * second..<57 * second, 2_000 * second..<2_010 * second])
        #expect(findings.first?.summary == "Drops at b swp2: queue full")
        #expect(findings.first?.portDiscards.map(\.period) == [50 * second..<60 * second])
    }

    @Test func fewSteadyInputDiscardsAreNoFinding() {
        func status(discards: (_ load: Double) -> Double) -> PathVerdict.Status {
            var counters = PortTimeline()
            let loads: [Double] = (0..<360).map { $0 < 180 ? 1_000 : 3_000 }
            counters.means[.pkts] = loads
            counters.means[.discards] = loads.map(discards)
            counters.maxima = counters.means
            var verdict = unchecked(sampledAt: [a, b])
            verdict.checkCounters { $0.agent == a && !$0.isOutput ? counters : healthy }
            return verdict.status
        }
        #expect(status { _ in 1.5 } == .ok)
        #expect(status { _ in 20 } == .problem)
        #expect(status { $0 / 1_000 } == .problem)
    }

    @Test func dropsHaveTheSeverityOfTheirQueue() {
        var verdict = verdict(atLastPort: healthy)
        var discards = past(.discards, seconds: 100..<200)
        discards.harm = Harm(lostPerSecond: 1e5)
        verdict.add([discards], during: 0..<hour)
        verdict.add(drops("no_buffer_space", perSecond: 0.1, at: a, output: 2), during: 0..<hour)
        let findings = concluded(verdict)
        #expect(findings.map(\.kind) == [.drops, .discards])
        #expect(findings.map(\.severity) == [.critical, .critical])
    }

    /// Two of 30 slots lose packets. The times of the polls explain the traffic of 15 seconds.
    @Test(arguments: [(1.0, true, true), (0.25, true, false), (1.0, false, false)])
    func aShortDeficitIsNotHealthy(lostShare: Double, lacksOctets: Bool, hasDeficit: Bool) throws {
        let interval: Range<Int64> = 0..<600 * second
        var verdict = verdict(atLastPort: healthy)
        var link = try #require(verdict.comparableLinks(despite: [], during: interval).first)
        link.measure(interval, read: interval, step: 20 * second, resolution: 0, gaps: []) { port, metric in
            if metric == "ifoperstatus" { return Array(repeating: 1, count: 30) }
            guard metric.hasSuffix("pkts") || metric.hasSuffix("octets") else { return [] }
            var means: [Double?] = Array(repeating: 1e6, count: 30)
            guard port.agent == b, metric == "ifinpkts" || metric == "ifinoctets" && lacksOctets else { return means }
            for slot in [14, 15] { means[slot] = (1 - lostShare) * 1e6 }
            return means
        }
        verdict.add(measured: [link], during: interval)
        #expect(link.hasDeficit == hasDeficit)
        #expect(verdict.status == (hasDeficit ? .unknown : .ok))
    }

    @Test func faultsCountOnlyOnThePath() {
        func status(_ kind: FabricProblem.Kind, at ifIndex: UInt32?, isOutput: Bool = false) -> PathVerdict.Status {
            var verdict = verdict(atLastPort: healthy)
            verdict.add([fault(kind, at: ifIndex, isOutput: isOutput)], during: 100..<200)
            return verdict.status
        }
        #expect(status(.discards, at: 2, isOutput: true) == .problem)
        #expect(status(.discards, at: 2) == .ok)
        #expect(status(.linkDown, at: 2) == .problem)
        #expect(status(.linkDown, at: 3) == .ok)
        #expect(status(.switchSilent, at: nil) == .unknown)
    }
}
