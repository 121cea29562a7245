// The comparison of samples with counters. `CounterCheck` supplies the sums of a sub-agent. `PortComparison` has those
// of a port in the history, and `RateEvidence` in its shard.

package struct SamplingComparison {
    /// Packets, and bytes.
    package typealias Amounts = SIMD2<Double>
    package typealias Bounds = (low: Amounts, high: Amounts)

    /// How the traffic that samples stand for relates to the counters, beyond the sampling error.
    package enum Outcome {
        case unknown, agrees, tooLow, tooHigh

        package var differs: Bool { self == .tooLow || self == .tooHigh }
    }

    package private(set) var packets: Outcome, bytes: Outcome

    /// Agents report counters that are up to this old. Unit: nanoseconds.
    package static let counterAgeMax: Int64 = 5_000_000_000

    /// - Parameters:
    ///   - weight: what one sample stands for.
    ///   - counted: widened by the tolerance; 0 or NaN without a counter.
    ///   - significance: in standard deviations.
    package init(sampled: Bounds, weight: Amounts, counted: Bounds, significance: Double) {
        func outcome(_ unit: Int) -> Outcome {
            // The variance of a Poisson sum is proportional to its mean.
            func lowerLimit(_ mean: Double) -> Double { mean - significance * (mean * weight[unit]).squareRoot() }
            guard counted.high[unit] > 0, sampled.high[unit] > 0 else { return .unknown }
            if lowerLimit(sampled.low[unit]) > counted.high[unit] { return .tooHigh }
            return sampled.high[unit] < lowerLimit(counted.low[unit]) ? .tooLow : .agrees
        }
        packets = outcome(0)
        bytes = outcome(1)
    }

    /// Offloads change the number of packets, and agents count different headers, so both units must show the same.
    package var outcome: Outcome { packets == .unknown || packets == bytes ? bytes : .unknown }

    /// Retains only what each part of the interval shows too.
    package func confirmed(by parts: [SamplingComparison]) -> SamplingComparison {
        var lasting = self
        if parts.contains(where: { $0.packets != packets }) { lasting.packets = .agrees }
        if parts.contains(where: { $0.bytes != bytes }) { lasting.bytes = .agrees }
        return lasting
    }
}
