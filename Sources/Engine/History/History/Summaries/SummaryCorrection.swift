// Applies the corrections of sampling rates to a row of a summary. That happens in queries, because a summary may be
// made before the rate is decided or stated. Samples with different rates are in different rows.

internal import AgentRecords
internal import SFlow

struct SummaryCorrection {
    /// Those of the row's agent.
    private let corrections: [RateCorrection]
    /// nil for a verbatim sample, which has its own rate.
    private let roundedRate: UInt32?
    /// When the row's samples arrived.
    private let times: Range<Int64>

    /// - Parameter offset: from the clock's time to the stored time.
    init(_ corrections: [RateCorrection], _ row: SummaryRow, sample: RawSpan, sliceLength: Int64, offset: Int64) {
        self.corrections = corrections
        roundedRate = row.flags.contains(.isVerbatim) ? nil : SummaryHeader.roundedRate(of: sample)
        // The first and the last slice reach beyond the samples.
        if let active = row.active, active.to - active.from > 2 * sliceLength {
            times = active.from + sliceLength - offset..<active.to - sliceLength - offset
        } else {
            times = row.arrival - offset..<row.arrival - offset + 1
        }
    }

    /// - Returns: the factor for the row's amount, and its relative variance. The factor is exact if one correction
    ///   covers the entire row, and otherwise assumes steady traffic.
    func factor(of hit: SampleHit) -> (value: Double, variance: Double) {
        let source: SampleSource = hit.source
        guard hit.sourceName == nil, source.dataSource.isInterface else { return (1, 0) }
        let rate: UInt32 = roundedRate ?? SummaryHeader.rounded(rate: hit.scale)
        var rest = Intervals(times)
        var excess: Double = 0
        var correctedShare: Double = 0
        for correction in corrections.reversed() {
            guard correction.port.ifIndex == source.dataSource.index, correction.isEgress != source.isIngress,
                SummaryHeader.rounded(rate: correction.reportedRate) == rate
            else { continue }
            let share: Double = Double(rest.clamped(to: correction.interval).duration) / Double(times.count)
            rest.remove(correction.interval)
            // With nearly equal rates, the row also has the samples that the shard has corrected.
            guard SummaryHeader.rounded(rate: correction.trueRate) != rate else { continue }
            excess += share * (Double(correction.reportedRate) / Double(correction.trueRate) - 1)
            correctedShare += share
        }
        return (1 / (1 + excess), max(0, min(correctedShare, 1 - correctedShare)))
    }
}
