// Finds the period of a job's bursts by autocorrelation.
//
// Steps jitter by a share of their length, so each octave of periods is searched at its own resolution, about a tenth
// of the period. Times of arrival are first averaged over one second, which removes the rhythm in which agents flush;
// see `Spectrum` for the periods that this hides.

struct BurstSeries {
    private struct Candidate {
        let seconds: Double, correlation: Double
        /// Whether bursts repeat, and not pauses such as checkpoints.
        let hasBursts: Bool
    }

    private let bytes: [Double]
    private let hasTimestamps: Bool
    /// Running totals, with a leading zero: of the smoothed bytes, and of the samples.
    private var totals = [0.0], sampleTotals = [0]

    private static let stepsMin = 4.0, samplesPerStepMin = 8.0
    /// Unit: seconds.
    private static let smoothedPeriodMin = 1.9

    /// - Parameters: `bytes` and `samples` have an element for each bin.
    init(bytes: [Double], samples: [Int], hasTimestamps: Bool) {
        (self.bytes, self.hasTimestamps) = (bytes, hasTimestamps)
        let width = hasTimestamps ? 1 : binsPerSecond
        var sum = 0.0
        for bin in bytes.indices {
            sum += bytes[bin] - (bin >= width ? bytes[bin - width] : 0)
            totals.append(totals[bin] + sum)
            sampleTotals.append(sampleTotals[bin] + samples[bin])
        }
    }

    var count: Int { bytes.count }

    func samples(in bins: Range<Int>) -> Int { sampleTotals[bins.upperBound] - sampleTotals[bins.lowerBound] }

    /// In an arbitrary unit.
    func rate(in bins: Range<Int>) -> Double { total(bins.lowerBound, bins.upperBound) / Double(bins.count) }

    private func total(_ start: Int, _ end: Int) -> Double { totals[end] - totals[start] }

    /// nil if there is none, or too few samples to show it. Unit: seconds.
    func period(in bins: Range<Int>, within limits: ClosedRange<Double>) -> Double? {
        let seconds = Double(bins.count) / Double(binsPerSecond)
        let count = Double(samples(in: bins))
        guard count >= 60 else { return nil }
        var shortest = max(limits.lowerBound, BurstSeries.samplesPerStepMin * seconds / count)
        var mayAlias = false
        if !hasTimestamps, limits.lowerBound < BurstSeries.smoothedPeriodMin {
            let spectrum = Spectrum(bytes[bins])
            if let period = spectrum.period(below: BurstSeries.smoothedPeriodMin) {
                return period >= shortest ? period : nil
            }
            mayAlias = spectrum.isFlushedInPhase
        }
        if !hasTimestamps { shortest = max(shortest, BurstSeries.smoothedPeriodMin) }
        let longest = min(limits.upperBound, seconds / BurstSeries.stepsMin)
        let widths = sequence(first: 1) { 2 * $0 }.prefix { Double(6 * $0) <= longest * Double(binsPerSecond) }
        let found = widths.filter { Double(14 * $0) >= shortest * Double(binsPerSecond) }
            .compactMap { candidate(in: bins, width: $0, mayAlias: mayAlias) }.filter {
                $0.seconds >= shortest && $0.seconds <= longest
            }
        // Bursts within a step repeat less regularly than the step.
        let best = found.filter(\.hasBursts).map(\.correlation).max() ?? 0
        return found.first { $0.correlation >= 0.7 * best }?.seconds
    }

    /// - Parameters:
    ///   - width: bins per point.
    ///   - mayAlias: whether a short step could beat against the flushes. That varies the traffic, but causes no long
    ///     pauses.
    private func candidate(in bins: Range<Int>, width: Int, mayAlias: Bool) -> Candidate? {
        let count = min(bins.count / width - 2, 1_024)
        let start = bins.upperBound - (count + 2) * width
        let points = (0..<count).map { index -> Double in
            let first = start + index * width
            // Subtracting the surrounding mean removes ramps and pauses.
            let around = (first - 15 * width..<first + 18 * width).clamped(to: bins)
            return (total(first, first + 3 * width) + total(first + width, first + 2 * width)) / Double(4 * width)
                - rate(in: around)
        }
        let energy = points.reduce(0) { $0 + $1 * $1 }
        // A variation below the sampling error is a beat of a shorter period against the points.
        let error =
            0.6 / (Double(samples(in: bins) * max(width, hasTimestamps ? 1 : 8)) / Double(bins.count)).squareRoot()
        guard
            (energy / Double(count)).squareRoot() > max(error, mayAlias ? 0.5 : 0.1) * rate(in: start..<bins.upperBound)
        else {
            return nil
        }
        var early = energy
        var late = energy
        let correlations = (0..<min(29, count)).map { lag -> Double in
            defer {
                (early, late) = (
                    early - points[count - 1 - lag] * points[count - 1 - lag], late - points[lag] * points[lag]
                )
            }
            var sum = 0.0
            for index in lag..<count { sum += points[index] * points[index - lag] }
            return early > 0 && late > 0 ? sum / (early * late).squareRoot() : 0
        }
        let peaks = correlations.peaks
        let highest = peaks.filter { $0.position < 13.5 }.map(\.height).max() ?? 0
        // Unequal bursts within a step correlate less than whole steps do, by more than chance explains.
        let margin = 0.07 + 4 * (1 - highest) / Double(count).squareRoot()
        guard let first = peaks.first(where: { $0.height >= highest - margin }), first.position >= 5.5 || width == 1,
            let second = peaks.first(where: { abs($0.position / first.position - 2) < 0.12 }),
            first.height >= second.height - margin
        else { return nil }
        let correlation = (first.height + second.height) / 2
        let steps = Double(count) / first.position
        let trough = correlations[..<Int(first.position)].min() ?? 0
        // Random traffic reaches about 0.45 / √steps.
        guard correlation >= min(0.85, max(0.25, 2 / steps.squareRoot())), first.height - trough > 0.3,
            first.position < 13.5
        else {
            return nil
        }
        let seconds = (first.position + second.position) / 3 * Double(width) / Double(binsPerSecond)
        if mayAlias,
            (2.05..<2.9).contains(seconds)
                || seconds < 8 && peaks[0].position < first.position && peaks[0].height - trough > 0.3
        {
            return nil
        }
        return Candidate(
            seconds: seconds, correlation: correlation, hasBursts: points.reduce(0) { $0 + $1 * $1 * $1 } > 0)
    }
}

extension [Double] {
    /// The local maxima, interpolated by a parabola.
    var peaks: [(position: Double, height: Double)] {
        indices.dropFirst().dropLast().filter { self[$0] > self[$0 - 1] && self[$0] >= self[$0 + 1] }.map { index in
            let slope = (self[index + 1] - self[index - 1]) / 2
            let shift = slope / (2 * self[index] - self[index - 1] - self[index + 1])
            return (Double(index) + shift, self[index] + slope * shift / 2)
        }
    }

    /// The lower one of two.
    var median: Double? { isEmpty ? nil : sorted()[(count - 1) / 2] }
}
