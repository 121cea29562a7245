// The check that ends an incident fails with the finding that the report lists, and is unknown without evidence.

import AgentRecords
import Bytes
import NetworkTopology
import Testing

@testable import FabricHealth

@Suite struct CheckTests {
    private let a = IPAddress(v4: 0x0A09_0001)
    private let now: Int64 = epoch + 60 * second

    /// A cable connects swp1 of the switches a and b.
    private func monitor(expecting link: String = "a:swp1 b:swp1") throws -> Monitor {
        var network = Network()
        for time in stride(from: 0.0, through: 70, by: 10) { network.switches("ab", at: time) }
        network.cable(("a", 1), ("b", 1), macs: (1, 2))
        var last: Monitor?
        network.observe = { monitor, _ in last = monitor }
        _ = network.report(topology: try Topology(links: ["ab": link]))
        return try #require(last)
    }

    private func result(_ kind: FabricProblem.Kind, at ifIndex: UInt32, _ monitor: Monitor) -> CheckResult {
        monitor.evaluate(at: epoch + 70 * second, onlyChanges: false)
        let report = monitor.tracker.report
        let result = report.result(of: Check(kind, of: .device(a, ifIndex: ifIndex), since: epoch))
        let listed = report.problems.first { $0.kind == kind && $0.location.ifIndex == ifIndex }
        #expect(result.problem?.summary == listed?.summary)
        #expect(result.problem?.start == listed?.start)
        return result
    }

    @Test func cabling() throws {
        #expect(result(.miscabling, at: 1, try monitor()).isHealthy)
        #expect(result(.miscabling, at: 1, try monitor(expecting: "a:swp1 b:swp2")).problem != nil)
        #expect(result(.miscabling, at: 3, try monitor(expecting: "a:swp3 b:swp3")) == .unknown)
    }

    @Test func sampling() throws {
        let monitor = try monitor()
        let half = SamplingMismatch(.input, sampled: 1, counted: 2, samples: 1000, isRateLimited: false)
        let mismatched = SamplingVerdict(agent: a, ifIndex: 1, start: epoch, end: now, mismatches: [half])
        let agreeing = SamplingVerdict(agent: a, ifIndex: 2, start: epoch, end: now, mismatches: [])
        monitor.tracker.note([mismatched, agreeing], at: now)
        #expect(result(.samplingMismatch, at: 1, monitor).problem?.start == epoch)
        #expect(result(.samplingMismatch, at: 2, monitor) == .healthy(since: now))
        #expect(result(.samplingMismatch, at: 3, monitor) == .unknown)
    }

    @Test func recurringBursts() throws {
        let monitor = try monitor()
        let burst = try #require(Burst(utilizations: [0, 1, 1, 1, 1, 1, 0], stepSeconds: 1, samples: 1000))
        for age: Int64 in [40, 30, 20, 10] {
            let start: Int64 = now - age * second
            let period: Range<Int64> = start..<start + 5 * second
            monitor.tracker.note(
                bursts: [SwitchPort(a, 2): (burst, period, 2), SwitchPort(a, 3): (burst, period, 1)], readAt: [])
        }
        #expect(result(.saturation, at: 2, monitor).problem?.start == now - 10 * second)
        #expect(result(.saturation, at: 3, monitor).isHealthy)
    }

    @Test func jobs() {
        let slow = FabricProblem(.jobSlowed, .warning, at: .job("slow"), start: epoch, "")
        let healthy: CheckResult = .healthy(since: now)
        var findings = JobFindings()
        findings.observed = epoch...now
        findings.jobs = ["slow": (healthy, .failing(slow), 1), "steady": (healthy, healthy, 2)]
        func result(_ kind: FabricProblem.Kind, _ job: String, baseline: Double = 1) -> CheckResult {
            var check = Check(kind, of: .job(job, troubledSince: epoch), since: epoch)
            check.magnitude = .baselineSeconds(baseline)
            return findings.check(check, job: job, start: epoch)
        }
        #expect(findings.problems == [slow])
        #expect(result(.jobSlowed, "slow") == .failing(slow))
        #expect(result(.jobStalled, "slow") == healthy)
        #expect(result(.jobSlowed, "steady", baseline: 2) == healthy)
        #expect(result(.jobSlowed, "steady") == .unknown, "a new leader takes the slow step for the baseline")
        #expect(result(.jobStalled, "unseen") == .unknown)
    }
}
