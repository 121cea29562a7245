// How a flow's value follows from its local values, and what a host therefore lists first.

package import ShardEngine

extension ActiveFlowsQuery {
    /// A host's first list is this many times as long as the response, because a flow can be small at some hosts.
    private static let firstBoundsPerFlow: Int = 4
    /// A host's first list goes down to `minValue` divided by this, which is enough for 64 hosts.
    private static let firstBoundsDivisor: Int = 64 * TopFlowSelection.unlistedDivisor

    /// The first request to a host, which workers respond to without waiting for it; nil if no flows are wanted.
    package func firstRequest(
        forBounds listsBounds: Bool, at instant: Instant, entriesMax: Int = TopFlowLimits.entriesMax
    ) -> TopFlowRequest? {
        guard maxFlows > 0 else { return nil }
        guard listsBounds else { return .ranked(from: 0, count: min(entriesMax, maxFlows), atLeast: firstFlowsMin) }
        return .bounds(
            from: 0, count: min(entriesMax, Self.firstBoundsPerFlow * maxFlows),
            atLeast: mode.localBound(minValue, hostCount: Self.firstBoundsDivisor),
            seed: FlowKeyHasher(forQueryAt: instant).seed)
    }

    /// The local value down to which complete flows are listed: by a single host, or where the largest rate decides.
    var firstFlowsMin: Double { mode.localBound(minValue, hostCount: 1) }
}

extension FlowKeyHasher {
    /// All nodes know the time of a query, and those who choose the keys do not know it to the nanosecond.
    init(forQueryAt instant: Instant) { self.init(seed: UInt64(instant.nanoseconds)) }
}

extension ActiveFlowsQuery.Mode {
    /// The relation between a flow's value and its local values.
    enum Bound {
        /// The value is the largest local value.
        case largest
        /// The value is at most the largest local value: a weighted mean of means, or the smallest.
        case atMostLargest
        /// The value is at most the sum of the positive local values: the sum itself, or the larger of two sums, where
        /// each local value is at least the host's part of both.
        case atMostSum
    }

    var bound: Bound {
        switch self {
        case .max, .core: .largest
        case .min, .avg: .atMostLargest
        case .sum, .edge, .dedup: .atMostSum
        }
    }

    /// The local value that a flow with at least `value` must reach at one or more hosts.
    ///
    /// If at most `hostCount` parts have a positive sum, the largest part is at least the sum divided by `hostCount`;
    /// if the sum is negative, the largest part is at least the sum.
    func localBound(_ value: Double, hostCount: Int) -> Double {
        switch bound {
        case .largest: value
        case .atMostLargest: Self.roundedDown(value)
        case .atMostSum: Self.roundedDown(value > 0 ? value / Double(Swift.max(1, hostCount)) : value)
        }
    }

    /// Compensates rounding errors: values and local values are rounded sums, divided for means, and the limit itself
    /// is a rounded quotient. The total error is less than 2^-50 of the number, or less than the smallest normal one.
    private static func roundedDown(_ value: Double) -> Double {
        Swift.max(-.greatestFiniteMagnitude, value - value.magnitude * 0x1p-40 - .leastNormalMagnitude)
    }
}
