import Foundation
import MitigationBench
import SeededRandom
import Testing

struct ClosedLoopTests {
    /// These are rare: needless blackholes, late withdrawals, and escalations that did not come.
    @Test(
        "scenarios that once failed",
        arguments: [382, 518, 765, 1381, 2707, 4390, 5256, 5331, 7115, 8278, 8563, 8647] as [UInt64])
    func regressions(_ seed: UInt64) {
        let score = Run.score(seed: seed)
        #expect(score.violations == [], "\(score.description)")
    }

    @Test("a scrubber's tunnel is never cut off, and forged GRE steers nothing", arguments: TunnelCase.allCases)
    func tunnels(_ tunnel: TunnelCase) {
        let count = ProcessInfo.processInfo.environment["TUNNEL_SCENARIOS"].flatMap { UInt64($0) } ?? 12
        let scores = seeds(count).map { Run.score(seed: $0, tunnel: tunnel) }
        for (seed, score) in scores.enumerated() {
            #expect(score.violations == [], "seed \(seed): \(score.description)")
        }
        #expect(scores.contains { $0.attackDropped != nil })
    }

    /// SCENARIOS=10000 runs more of them.
    @Test("random scenarios with routers that apply the rules")
    func scenarios() {
        let count = ProcessInfo.processInfo.environment["SCENARIOS"].flatMap { UInt64($0) } ?? 300
        let scores = seeds(count).map { Run.score(seed: $0) }
        for (seed, score) in scores.enumerated() {
            #expect(score.violations == [], "seed \(seed): \(score.description)")
        }
        #expect(
            scores.count { $0.attackDropped != nil } > scores.count / 2, "most scenarios have an attack that is judged")
        func show(_ name: String, _ values: [Double]) {
            let sorted = values.sorted()
            let ranks = [("min", 0), ("p1", 0.01), ("p50", 0.5), ("p90", 0.9), ("p99", 0.99), ("max", 1)]
            guard !sorted.isEmpty else { return }
            let texts = ranks.map { "\($0) \(String(format: "%.2f", sorted[Int($1 * Double(sorted.count - 1))]))" }
            print("figure \(name) (\(sorted.count) runs): \(texts.joined(separator: ", "))")
        }
        show("attack dropped once visible, %", scores.compactMap(\.attackDropped).map { 100 * $0 })
        show("attack dropped from its first packet, %", scores.compactMap(\.wholeAttackDropped).map { 100 * $0 })
        show(
            "same-kind legitimate traffic to the target dropped, %",
            scores.compactMap(\.legitimateDropped).map { 100 * $0 })
        show("time to mitigate, s", scores.compactMap(\.timeToMitigate))
        show("time to withdraw beyond hold, s", scores.compactMap(\.timeToWithdraw))
        show("the same where 15 s of samples suffice, s", scores.filter(\.isWellSampled).compactMap(\.timeToWithdraw))
        show("rule changes", scores.map { Double($0.ruleChanges) })
    }
}
