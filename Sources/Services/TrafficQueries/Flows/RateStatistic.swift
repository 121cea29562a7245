// A value such as `p95:bps` in the history: the function applies to the rates of the steps, not to single packets.
//
// Sampling noise adds to the peaks of those rates. With a sample or two in a step, a percentile is only a multiple of
// what one sample stands for. So each result has an error, and is unknown if that is too large.

internal import Bytes
internal import Definitions
internal import FlowLanguage
internal import Glibc
package import History

package struct RateStatistic {
    /// `bps` or `Bps`.
    package let rate: String
    private let function: ValueFunction

    private struct Estimate {
        let value: Double
        /// The 95 % confidence interval.
        let low: Double, high: Double

        var margin: Double { max(high - value, value - low) }
    }

    /// Five minutes, as in billing. Unit: nanoseconds.
    private static let usualStep: Int64 = 300_000_000_000
    /// Within the limits of the history, for one series and for all.
    private static let stepsMax = 10_000, pointsMax = 120_000
    /// The largest relative error of a known result. For `p95`, it takes about 200 samples in each busy step.
    private static let errorMax: Double = 0.25

    /// nil for other values.
    package init?(value: String) {
        guard let rate = FlowDefinition.rate(underFunction: value) else { return nil }
        let definition = FlowDefinition(counting: FlowValue(written: value))
        guard let flow = try? CompiledFlow(definition, environment: FlowEnvironment(seed: 0)) else { return nil }
        self.rate = rate
        function = flow.valueFunction
    }

    /// The usual step, or a multiple if that gives too many points.
    package static func step(for query: HistoryFlowsQuery) -> Int64 {
        let count = min(max(1, pointsMax / max(1, query.count)), stepsMax)
        return (Int64((query.interval.count - 1) / count) / usualStep + 1) * usualStep
    }

    /// Whether some points are means of longer periods, which have other peaks than the steps.
    package func isTooCoarse(_ result: HistoryFlows) -> Bool {
        function != .avg && result.sources.resolution > result.step ?? .max
    }

    /// - Parameter result: of the rate.
    package func apply(to result: inout HistoryFlows) -> [Caveat] {
        var caveats: [Caveat] = []
        if result.other?.total ?? 0 > 0 { caveats.append(.selectedByVolume) }
        let sampleSizes: [Double] = StepRate.sampleSizes(in: result)
        let isTooCoarse: Bool = isTooCoarse(result)
        let flows = result.flows.compactMap { flow -> HistoryFlow? in
            guard let estimate = estimate(from: StepRate.all(of: flow, sampleSizes: sampleSizes)) else { return nil }
            var flow = flow
            flow.total = estimate.value
            flow.rate = nil
            flow.range = nil
            flow.isTotalKnown = !isTooCoarse && (function == .avg || estimate.margin <= Self.errorMax * estimate.value)
            flow.error = flow.isTotalKnown && estimate.value > 0 ? roundedError(estimate.margin / estimate.value) : nil
            flow.upperBound = flow.isTotalKnown || isTooCoarse ? nil : estimate.high.rounded(.up)
            return flow
        }
        if flows.count < result.flows.count { caveats.append(.flowsWithoutRates) }
        // The others remain in the order of their volumes.
        result.flows = flows.filter(\.isTotalKnown).ordered { $0.total > $1.total } + flows.filter { !$0.isTotalKnown }
        result.other = nil
        result.range = nil
        return caveats
    }

    private func estimate(from steps: [StepRate]) -> Estimate? {
        guard !steps.isEmpty else { return nil }
        let longest: Double = steps.map(\.seconds).max() ?? 0
        // The noise of a brief step, as at an end of the interval, would decide the extremes.
        let usable: [StepRate] = steps.filter { $0.seconds >= longest / 2 || $0.hasError(below: Self.errorMax) }
        switch function {
        case .rate, .avg:
            let count = Double(steps.count)
            let mean: Double = steps.reduce(0) { $0 + $1.rate } / count
            let margin: Double = StepRate.deviations * steps.reduce(0) { $0 + $1.variance }.squareRoot() / count
            return Estimate(value: mean, low: mean - margin, high: mean + margin)
        case .count:
            let count = Double(Set(steps.map(\.rate)).count)
            return Estimate(value: count, low: count, high: count)
        case .min: return Self.estimate(ofRank: 1, among: usable)
        case .max: return Self.estimate(ofRank: usable.count, among: usable)
        case .last: return Self.estimate(ofRank: 1, among: usable.suffix(1))
        case .percentile(let percentile):
            return Self.estimate(ofRank: max(1, Int(percentile.rank(among: UInt64(usable.count)))), among: usable)
        }
    }

    /// The bounds have the same rank among the bounds of the steps.
    /// - Parameter rank: in ascending order, from 1.
    private static func estimate(ofRank rank: Int, among steps: [StepRate]) -> Estimate {
        // An extreme rank selects the steps with the luckiest errors. This is the Bonferroni correction for that
        // choice, with a Gaussian tail bound.
        let choices: Double = Double(steps.count) / Double(min(rank, steps.count - rank + 1))
        let deviations: Double = (StepRate.deviations * StepRate.deviations + 2 * log(choices)).squareRoot()
        let bounds: [ClosedRange<Double>] = steps.map { $0.bounds(deviations: deviations) }
        func ranked(_ values: [Double]) -> Double { values.sorted()[rank - 1] }
        return Estimate(
            value: ranked(steps.map(\.rate)), low: ranked(bounds.map(\.lowerBound)),
            high: ranked(bounds.map(\.upperBound)))
    }
}

extension HistoryFlows {
    /// A statistic of the steps has one value for the entire interval.
    package mutating func replaceStepsByTotals() {
        step = nil
        for index in flows.indices {
            flows[index].points = [flows[index].knownTotal]
            flows[index].stepTotals = []
        }
    }
}
