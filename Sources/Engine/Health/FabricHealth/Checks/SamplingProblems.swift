// Reports the ports whose samples disagree with their counters. The network may be fine, but its flows are measured
// wrongly.

package import AgentRecords
package import Bytes

struct SamplingProblems: Sendable {
    /// The latest verdict, and the start of the first one.
    private var mismatched: [SwitchPort: (verdict: SamplingVerdict, start: Int64)] = [:]
    /// When they last agreed.
    private var agreed: [SwitchPort: Int64] = [:]

    /// The ports at which a shard corrects the rate. The history then has samples that agree, so its verdicts do not
    /// apply.
    fileprivate private(set) var corrected: [SwitchPort: [RateCorrection]] = [:]

    /// The ports with a stated rate, at which only DDoS detection uses the correction.
    private var stated: Set<SwitchPort> = []

    /// How long a verdict holds without another: the port may be idle, or wait for its turn in a large fabric.
    private static let lifetime = 2 * hour

    /// A stated rate agrees with the counters up to this relative difference.
    private static let labelTolerance: Double = 0.2

    var counts: (agreeing: Int, mismatched: Int) { (agreed.count, mismatched.count) }

    fileprivate var starts: [IPAddress: Int64] {
        let uncorrected = mismatched.filter { corrected[$0.key] == nil }
        return Dictionary(uncorrected.map { ($0.key.agent, $0.value.start) }, uniquingKeysWith: min)
    }

    mutating func note(_ findings: [RateFinding], at now: Int64) {
        let labeled: [RateCorrection] = findings.filter { $0.state == .stated }.map(\.current)
        let statedRates = Dictionary(labeled.map { ($0.port, Double($0.trueRate)) }) { first, _ in first }
        let decided: [RateFinding] = findings.filter { finding in
            let ratio: Double = statedRates[finding.current.port, default: 0] / Double(finding.current.trueRate)
            return finding.state == .corrected && abs(ratio - 1) > max(Self.labelTolerance, finding.current.error)
        }
        guard !decided.isEmpty || !corrected.isEmpty else { return }
        stated = Set(statedRates.keys)
        corrected = Dictionary(grouping: decided.map(\.current), by: \.port)
        // A correction that was resumed after a restart has no comparison yet.
        let byPort: [SwitchPort: [RateFinding]] = Dictionary(
            grouping: decided.filter { $0.mismatch != nil }, by: \.current.port)
        let verdicts: [SamplingVerdict] = byPort.map { port, findings in
            SamplingVerdict(
                agent: port.agent, ifIndex: port.ifIndex,
                start: findings.map(\.current.interval.lowerBound).min() ?? now,
                end: now, mismatches: findings.compactMap(\.mismatch))
        }
        apply(verdicts, at: now)
    }

    mutating func note(_ verdicts: [SamplingVerdict], at now: Int64) {
        apply(verdicts.filter { corrected[SwitchPort($0.agent, $0.ifIndex)] == nil }, at: now)
    }

    private mutating func apply(_ verdicts: [SamplingVerdict], at now: Int64) {
        for verdict in verdicts.ordered(by: { $0.end < $1.end }) {
            let port = SwitchPort(verdict.agent, verdict.ifIndex)
            mismatched[port] = verdict.mismatches.isEmpty ? nil : (verdict, mismatched[port]?.start ?? verdict.start)
            agreed[port] = verdict.mismatches.isEmpty ? verdict.end : nil
        }
        mismatched = mismatched.filter { abs(now - $0.value.verdict.end) < SamplingProblems.lifetime }
        agreed = agreed.filter { abs(now - $0.value) < SamplingProblems.lifetime }
    }

    func problems(in report: FabricReport) -> [FabricProblem] {
        mismatched.keys.flatMap { check($0, since: report.time, in: report) }.compactMap(\.problem)
    }

    /// One failing result for each direction with a mismatch, or else a single result.
    func check(_ port: SwitchPort, since: Int64, in report: FabricReport) -> [CheckResult] {
        if let (verdict, start) = mismatched[port], report.showsMismatches(of: port.agent) {
            assertInvariant(!verdict.mismatches.isEmpty && agreed[port] == nil, "BUG: a mismatched port agrees")
            let location = report.location(agent: port.agent, ifIndex: port.ifIndex)
            return verdict.mismatches.map { mismatch in
                let correction: RateCorrection? = corrected[port]?.first { $0.isEgress == (mismatch.kind == .output) }
                var problem = mismatch.problem(
                    at: location, start: start, correction: correction, isStated: stated.contains(port))
                // The settings of one agent are one cause.
                problem.subjects = [Subject.sampling(port.agent)]
                return .failing(problem)
            }
        }
        if let time = agreed[port] { return [.healthy(since: min(max(time, since), report.time))] }
        guard report.time - since > SamplingProblems.lifetime else { return [.unknown] }
        return [.healthy(since: report.time, reason: "the mismatch has not shown again")]
    }
}

extension FabricReport {
    /// The numbers of ports whose samples were compared with their counters.
    package var comparedPorts: (agreeing: Int, mismatched: Int) { sampling.counts }

    /// The ports whose samples count with the rate that their counters show, in their order.
    package var correctedRates: [RateCorrection] {
        sampling.corrected.filter { showsMismatches(of: $0.key.agent) }.ordered { $0.key < $1.key }.flatMap(\.value)
    }

    /// Since when the samples of each agent with an uncorrected mismatch have disagreed with its counters.
    package var mismatchStarts: [IPAddress: Int64] { sampling.starts.filter { showsMismatches(of: $0.key) } }

    fileprivate func showsMismatches(of agent: IPAddress) -> Bool {
        !liveness.isSilent(agent) && survey.inventory.indexOfAgent[agent] != nil
    }
}

extension SamplingMismatch {
    fileprivate func problem(
        at location: FabricProblem.Location, start: Int64, correction: RateCorrection?, isStated: Bool
    ) -> FabricProblem {
        let counter: String = isStated ? "DDoS detection, which ignores its label," : "Weir"
        let share = sampled / counted
        let direction = kind == .input ? "input" : "output"
        let corrected: String? = correction.map {
            "it reports a sampling rate of 1 in \($0.reportedRate), so \(counter) counts them with 1 in \($0.trueRate)"
        }
        let cause =
            share > 1
            ? "the reported sampling rate is wrong, or packets are sampled twice"
            : isRateLimited
                ? "the agent drops samples; sample fewer packets, or raise its rate limit"
                : "the reported sampling rate is wrong, or the agent limits the rate of samples"
        let summary =
            kind == .reversed
            ? "\(location) has input and output reversed: the samples of each direction match the counters of the other"
            : "The samples of \(location) account for \(share.percent) of its \(direction) counters: \(corrected ?? cause)"
        return FabricProblem(
            .samplingMismatch, .info, at: location,
            variant: kind == .reversed ? "reversed" : kind == .input ? "in" : "out", start: start,
            summary,
            evidence: [
                "sampledPercent": 100 * share, "sampledBitsPerSecond": sampled, "countedBitsPerSecond": counted,
                "samples": Double(samples), "reportedSamplingRate": correction.map { Double($0.reportedRate) } ?? .nan,
                "correctedSamplingRate": correction.map { Double($0.trueRate) } ?? .nan,
            ])
    }
}
