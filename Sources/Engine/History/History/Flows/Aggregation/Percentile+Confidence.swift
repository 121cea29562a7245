// How well a number of samples determines a percentile of all packets, whatever their distribution.

internal import FlowLanguage

extension Percentile {
    /// If this many samples are expected beyond a percentile, there is at least one with 95 % confidence.
    private static let outerSamplesMin: Double = 3
    private static let million: Double = 1_000_000

    /// The percentiles of the samples between which that of the packets lies, with 95 % confidence.
    /// - Returns: nil if it may be beyond all samples.
    func confidenceBounds(sampleCount: Int) -> [Percentile]? {
        let share: Double = Double(partsPerMillion) / Self.million
        // `p0` and `p100` are the extremes of the samples, like `min:` and `max:`.
        guard share > 0, share < 1 else { return [] }
        let count = Double(sampleCount)
        guard count * min(share, 1 - share) >= Self.outerSamplesMin else { return nil }
        let margin: Double = 1.96 * (share * (1 - share) / count).squareRoot()
        return [max(0, share - margin), min(1, share + margin)].compactMap {
            Percentile(partsPerMillion: UInt32($0 * Self.million))
        }
    }
}
