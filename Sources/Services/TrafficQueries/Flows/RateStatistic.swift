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
    /// Such as `bps` or `frames`.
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

    /// The history ranks flows by their volume, but a brief flow can have a large peak.
    /// - Returns: the query for as many flows as the limits allow; nil if the result has all that can rank.
    package func widening(_ query: HistoryFlowsQuery, giving result: HistoryFlows) -> HistoryFlowsQuery? {
        guard let step = result.step, mayLackFlows(result, count: query.count) else { return nil }
        let stepCount: Int = (query.interval.count - 1) / Int(step) + 1
        var wider: HistoryFlowsQuery = query
        wider.count = min(Self.pointsMax / stepCount, query.countMax)
        return wider.count > query.count ? wider : nil
    }

    /// - Parameters:
    ///   - result: of the rate.
    ///   - count: the number of flows to list.
    package func apply(to result: inout HistoryFlows, count: Int) -> [Caveat] {
        let caveats: [Caveat] = mayLackFlows(result, count: count) ? [.selectedByVolume] : []
        let flows: [HistoryFlow] = largest(count, in: result)
        // The others remain in the order of their volumes.
        result.flows = flows.filter(\.isTotalKnown).ordered { $0.total > $1.total } + flows.filter { !$0.isTotalKnown }
        result.other = nil
        result.range = nil
        return caveats
    }

    /// The flows with the largest estimates, in the order of their volumes.
    private func largest(_ count: Int, in result: HistoryFlows) -> [HistoryFlow] {
        let sampleSizes: [Double] = StepRate.sampleSizes(in: result)
        let isTooCoarse: Bool = isTooCoarse(result)
        let flows = result.flows.map { flow -> HistoryFlow in
            let estimate: Estimate? = estimate(from: StepRate.all(of: flow, sampleSizes: sampleSizes))
            var flow = flow
            flow.total = estimate?.value ?? 0
            flow.rate = nil
            flow.range = nil
            flow.error = nil
            flow.upperBound = nil
            flow.isTotalKnown = false
            guard let estimate, !isTooCoarse else { return flow }
            flow.isTotalKnown = function == .avg || estimate.margin <= Self.errorMax * estimate.value
            flow.error = flow.isTotalKnown && estimate.value > 0 ? roundedError(estimate.margin / estimate.value) : nil
            flow.upperBound = flow.isTotalKnown ? nil : estimate.high.rounded(.up)
            return flow
        }
        let ranked: [Int] = flows.indices.ordered { (flows[$1].total, $0) < (flows[$0].total, $1) }
        return ranked.prefix(count).ordered().map { flows[$0] }
    }

    /// Whether a flow that has less volume than those of the result can rank among the first `count`.
    private func mayLackFlows(_ result: HistoryFlows, count: Int) -> Bool {
        guard result.other?.total ?? 0 > 0, !isTooCoarse(result), let smallest = result.flows.last else { return false }
        guard let lastListed = largest(count, in: result).map(\.total).min() else { return false }
        let steps: [StepRate] = StepRate.all(of: smallest, sampleSizes: StepRate.sampleSizes(in: result))
        return valueMax(withVolumeOf: steps) > lastListed
    }

    /// The value of a flow whose entire volume lies in the fewest and briefest steps that decide the function.
    private func valueMax(withVolumeOf steps: [StepRate]) -> Double {
        guard let longest = steps.map(\.seconds).max() else { return .infinity }
        let usableCount: Int = steps.count { $0.seconds >= longest / 2 }
        let decidingCount: Int
        switch function {
        // These rank as the volume does.
        case .rate, .avg: return 0
        case .count: return Double(steps.count)
        case .min: decidingCount = usableCount
        case .max, .last: decidingCount = 1
        case .percentile(let percentile):
            decidingCount = usableCount - max(1, Int(percentile.rank(among: UInt64(usableCount)))) + 1
        }
        let volume: Double = steps.reduce(0) { $0 + $1.rate * $1.seconds }
        return volume / steps.map(\.seconds).sorted().prefix(decidingCount).reduce(0, +)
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
