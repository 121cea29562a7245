// The rate of a flow in one step, and how far sampling may have moved it.

internal import History

struct StepRate {
    let rate: Double
    let seconds: Double
    /// What one sample adds to the rate; 0 if every packet is sampled.
    private let quantum: Double

    /// The standard deviations of a 95 % confidence interval.
    static let deviations: Double = 1.96

    var variance: Double { rate * quantum }

    /// The score interval of a Poisson count, which is not empty for a count of zero.
    func bounds(deviations: Double) -> ClosedRange<Double> {
        let shift: Double = deviations * deviations * quantum / 2
        let margin: Double = (2 * shift * rate + shift * shift).squareRoot()
        return max(0, rate + shift - margin)...rate + shift + margin
    }

    func hasError(below share: Double) -> Bool { bounds(deviations: Self.deviations).upperBound <= (1 + share) * rate }

    /// The steps whose rate is known.
    /// - Parameter sampleSizes: see ``sampleSizes(in:)``.
    static func all(of flow: HistoryFlow, sampleSizes: [Double]) -> [StepRate] {
        let ownSize: Double = flow.stepAccuracies.compactMap(\.sampleSize).max() ?? 0
        return zip(zip(flow.points, flow.stepAccuracies), sampleSizes).compactMap { step, commonSize in
            let (point, accuracy) = step
            guard let point, accuracy.seconds > 0 else { return nil }
            let size: Double = accuracy.sampleSize ?? max(ownSize, commonSize)
            return StepRate(rate: max(0, point), seconds: accuracy.seconds, quantum: size / accuracy.seconds)
        }
    }

    /// For each step, what a sample of any flow stands for. Older steps may be downsampled so far that a small flow has
    /// no sample there from which to tell that.
    static func sampleSizes(in result: HistoryFlows) -> [Double] {
        let series: [[StepAccuracy]] = (result.flows + [result.other].compactMap(\.self)).map(\.stepAccuracies)
        let sizes: [Double?] = (0..<(series.map(\.count).max() ?? 0)).map { step in
            series.compactMap { $0.dropFirst(step).first?.sampleSize }.max()
        }
        let largest: Double = sizes.compactMap(\.self).max() ?? 0
        return sizes.map { $0 ?? largest }
    }
}
