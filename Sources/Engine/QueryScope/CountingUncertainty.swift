// How uncertain a result of the aggregation mode `dedup` is. The shares are rounded up to three decimal places.

package struct CountingUncertainty: Sendable {
    /// The share of the upper bound that was not counted.
    package let unknownShare: Double
    /// The share of the counted traffic that may have been counted before.
    package let repeatedShare: Double

    package init(of value: Double, within range: ClosedRange<Double>) {
        func share(_ part: Double, of whole: Double) -> Double {
            part > 0 ? min(1, (1000 * part / whole).rounded(.up) / 1000) : 0
        }
        let uncounted = range.upperBound - value
        unknownShare = share(uncounted, of: abs(value) + uncounted)
        repeatedShare = share(value - range.lowerBound, of: abs(value))
    }
}
