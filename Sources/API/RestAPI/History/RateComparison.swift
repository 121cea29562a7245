// Compares the top flows of two intervals, and selects the changes that neither sampling nor loss explains.

internal import Bytes
internal import Glibc
internal import History
internal import NetworkModel

struct RateComparison {
    /// The flows of one interval.
    struct Side {
        fileprivate var flows: [String: Estimate] = [:]
        fileprivate var total = Estimate()
        /// The highest rate that a flow can have without being listed; nil if all are listed.
        fileprivate let unlistedMax: Double?
        /// False if even a large flow may be missing.
        fileprivate let isRanked: Bool
        fileprivate let seconds: Double, oneIn: Double
        /// The largest share that loss may have taken of one flow, and of all together.
        fileprivate let flowLoss: Double, totalLoss: Double

        /// - Parameters:
        ///   - count: the number of flows that were requested.
        ///   - isSubset: whether the query selects only some traffic, all of which may be at the agent that lacks most.
        ///   - identity: flows for which it is the same are views of the same packets, of which the largest counts.
        init(_ result: HistoryFlows, count: Int, isSubset: Bool, identity: (String) -> String) {
            let seconds = max(result.seconds, 1e-3)
            let estimates = result.flows.map { Estimate($0, seconds: seconds) }
            self.seconds = seconds
            flowLoss = result.coverage.worstShare
            totalLoss = isSubset ? flowLoss : result.coverage.lostShareMax
            isRanked = !result.isTruncated
            oneIn = Double(result.oneIn)
            unlistedMax = result.isTruncated || estimates.count >= count ? estimates.last?.rate ?? 0 : nil
            flows = Dictionary(zip(result.flows.map { identity($0.key) }, estimates)) { $0.rate >= $1.rate ? $0 : $1 }
            for one in estimates + [result.other.map { Estimate($0, seconds: seconds) } ?? Estimate()] {
                total.rate += one.rate
                total.variance += one.variance
            }
        }
    }

    fileprivate struct Estimate {
        var rate = 0.0, variance = 0.0

        /// The rate that one sample represents; nil without samples.
        var quantum: Double? { rate > 0 ? variance / rate : nil }
    }

    struct Change {
        var key = ""
        let before: Double, during: Double
        /// The largest difference that sampling and loss explain.
        let margin: Double
        /// Whether the smaller rate is only an upper bound.
        var isLowerBound = false

        var difference: Double { during - before }
        var isSignificant: Bool { abs(difference) > margin }
    }

    let before: Side, during: Side

    /// The probability that a list of steady flows shows any change is lower than this.
    private static let falsePositiveRate = 0.01

    var isTruncated: Bool { before.unlistedMax != nil || during.unlistedMax != nil }
    var total: Change { change(before.total, during.total, among: 1) }

    /// The largest first.
    var significant: [Change] {
        let keys = Set(before.flows.keys).union(during.flows.keys)
        return keys.compactMap { key -> Change? in
            let first = before.flows[key]
            let second = during.flows[key]
            guard first != nil || before.isRanked, second != nil || during.isRanked else { return nil }
            var change = change(first, second, among: keys.count)
            change.key = key
            change.isLowerBound =
                first == nil && before.unlistedMax != nil || second == nil && during.unlistedMax != nil
            // An upper bound proves a change in one direction only.
            return change.isSignificant && (change.difference > 0 ? second : first) != nil ? change : nil
        }.ordered { (abs($1.difference), $0.key) < (abs($0.difference), $1.key) }
    }

    private func change(_ first: Estimate?, _ second: Estimate?, among count: Int) -> Change {
        let a = first?.rate ?? before.unlistedMax ?? 0
        let b = second?.rate ?? during.unlistedMax ?? 0
        // A lack of samples is uncertain too, the more so in a shorter or more downsampled interval.
        func quantum(in side: Side, from estimate: Estimate?, in other: Side) -> Double {
            (estimate?.quantum ?? 0) * other.seconds / side.seconds * max(1, side.oneIn / other.oneIn)
        }
        let p = first?.quantum ?? quantum(in: before, from: second, in: during)
        let q = second?.quantum ?? quantum(in: during, from: first, in: before)
        // The variance of the difference as measured, or if both intervals had the same rate.
        let variance = max(0, a * p + b * q, a * q + b * p)
        // What the side with the lower rate would lack of an unchanged flow.
        let (lower, higher) = a < b ? (before, during) : (during, before)
        let lost = min(max(a, b) * lower.flowLoss, higher.total.rate * lower.totalLoss)
        // Among thousands of steady flows, many leave a 95 % interval. This is the Bonferroni correction with a
        // Gaussian tail bound.
        return Change(
            before: a, during: b,
            margin: lost + (2 * log(Double(count) / RateComparison.falsePositiveRate) * variance).squareRoot())
    }
}

extension RateComparison.Estimate {
    fileprivate init(_ flow: HistoryFlow, seconds: Double) {
        let rate = flow.rate ?? flow.total / seconds
        let deviation = rate * (flow.error ?? 0) / 1.96
        self.init(rate: rate, variance: deviation * deviation)
    }
}
