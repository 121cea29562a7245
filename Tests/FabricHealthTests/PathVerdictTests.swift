// Traffic runs from swp1 to swp2 of the switches a and b.

import AgentRecords
import Bytes
import NetworkTopology
import Testing

@testable import FabricHealth

@Suite struct PathVerdictTests {
    private let survey: FabricSurvey
    private let a: IPAddress, b: IPAddress
    private let healthy: PathVerdict.Peaks = (packets: 1e6, discards: 0, errors: 0, utilization: 10)

    init() throws {
        var network = Network()
        for time in [0.0, 10, 20] { network.switches("ab", at: time) }
        network.cable(("a", 2), ("b", 1), macs: (1, 2))
        survey = network.report(topology: try Topology(links: ["ab": "a:swp2 b:swp1"])).survey
        a = try #require(network.agents["a"])
        b = try #require(network.agents["b"])
    }

    private func unchecked(sampledAt agents: [IPAddress], samples: Int = 100) -> PathVerdict {
        let hops = agents.enumerated().map { hop, agent in
            PathSamples(
                agent: agent, input: 1, output: 2, isIngress: true, ttl: 64 - hop, bitsPerSecond: 1e9, samples: samples)
        }
        return PathVerdict(FlowPath(hops, drops: [], survey), source: [], destination: [])
    }

    private func verdict(atLastPort peaks: PathVerdict.Peaks) -> PathVerdict {
        var verdict = unchecked(sampledAt: [a, b])
        verdict.checkCounters(during: 100..<200) { $0.agent == b && $0.isOutput ? peaks : healthy }
        return verdict
    }

    @Test func onlyCheckedPathsAreHealthy() {
        #expect(verdict(atLastPort: healthy).status == .ok)
        #expect(unchecked(sampledAt: [a, b]).status == .unknown)
        #expect(unchecked(sampledAt: []).status == .unknown)
    }

    @Test func countersHaveTheLimitsOfIncidents() {
        func kinds(discards: Double = 0, errors: Double = 0, utilization: Double = 10) -> [String] {
            verdict(atLastPort: (1e6, discards, errors, utilization)).findings.map(\.kind)
        }
        #expect(kinds(discards: 99, errors: 0.9, utilization: 89).isEmpty)
        #expect(kinds(discards: 101, errors: 1.1, utilization: 91) == ["discards", "errors", "saturation"])
        #expect(kinds(utilization: 400).isEmpty, "the speed is wrong")
    }

    @Test(arguments: [(19, PathVerdict.Status.ok), (20, .unknown)])
    func onlyASmallFlowMaySkipAHop(samples: Int, status: PathVerdict.Status) {
        var verdict = unchecked(sampledAt: [a], samples: samples)
        verdict.checkCounters(during: 100..<200) { _ in healthy }
        #expect(verdict.status == status)
        #expect(verdict.unchecked.contains("No packet of this traffic was sampled at b"))
    }

    private func fault(_ kind: FabricProblem.Kind, at ifIndex: UInt32?, isOutput: Bool = false) -> FabricProblem {
        FabricProblem(
            kind, .critical, at: survey.inventory.location(agent: a, ifIndex: ifIndex),
            variant: isOutput ? "out" : "in", start: 150, "A fault")
    }

    @Test func faultsCountOnlyInTheirTime() {
        func periods(during interval: Range<Int64>) -> [Range<Int64>?] {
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
        let elsewhere = survey.inventory.location(agent: b, ifIndex: 1)
        verdict.findings = [
            PathVerdict.Finding(kind: "drops", severity: .critical, location: elsewhere, summary: "", reason: "unknown")
        ]
        verdict.checkCounters(during: 100..<200) { $0.agent == a && $0.isOutput ? (1e6, 1e5, 0, 10) : healthy }
        var flapping = fault(.linkFlapping, at: 2)
        flapping.severity = .warning
        verdict.add([fault(.discards, at: 2, isOutput: true), flapping], during: 100..<200)
        verdict.rank()
        #expect(verdict.findings.map(\.kind) == ["link_flapping", "drops", "discards"])
        #expect(verdict.findings.last?.severity == .critical, "as its incident is")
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
        let seconds: [Int] = verdict.findings.compactMap(\.period).map { $0.count / Int(second) }
        #expect(seconds == [10, 30])
    }

    @Test(arguments: [(Int64(15), "link_down"), (900, "errors")])
    func anOutageExplainsOnlyTheFindingsOfItsTime(start: Int64, first: String) {
        var verdict = verdict(atLastPort: healthy)
        var outage = past(.linkDown, seconds: 10..<20)
        outage.severity = .warning
        verdict.add([outage, past(.errors, seconds: start..<start + 10)], during: 0..<hour)
        verdict.rank()
        #expect(verdict.findings.first?.kind == first)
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

    @Test func dropsHaveTheSeverityOfTheirQueue() {
        var verdict = verdict(atLastPort: healthy)
        let discards = fault(.discards, at: 2, isOutput: true)
        verdict.add([discards], during: 100..<200)
        var drops = PathVerdict.Finding(kind: "drops", severity: .warning, location: discards.location, summary: "")
        drops.congested = verdict.findings.first?.congested
        verdict.findings.append(drops)
        verdict.rank()
        #expect(verdict.findings.map(\.kind) == ["drops", "discards"])
        #expect(verdict.findings.map(\.severity) == [.critical, .critical])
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
