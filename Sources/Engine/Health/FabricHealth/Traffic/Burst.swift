// The periods in which a port was busiest, by its packet samples. Counters average a burst over their polling interval.

package struct Burst: Sendable {
    /// Indices of the series.
    package let steps: Range<Int>
    let seconds: Double
    let utilization: Double
    /// Whether it filled the port, beyond what the sampling error explains.
    package var isFull: Bool {
        Burst.full.contains(utilization) && lowerBound >= Burst.certain && seconds >= Burst.secondsMin
    }
    private let lowerBound: Double

    /// A step above this utilization extends a burst.
    private static let busy = 0.8
    /// Far more than the port's speed means that the speed or the sampling rate is wrong.
    private static let full = 0.9...1.25
    /// Agents delay samples by up to a second, which makes shorter bursts out of steady traffic.
    package static let secondsMin = 4.0
    /// In standard deviations, of which it takes many because the busiest of all periods is chosen.
    private static let margin = 4.0
    /// A port counts as full only if it evidently exceeded this utilization.
    private static let certain = 0.75

    /// nil unless a period fills the port, or has twice its mean load.
    /// - Parameter samples: their number in the whole series.
    package init?(utilizations: [Double], stepSeconds: Double, samples: Int) {
        let total = utilizations.reduce(0, +)
        guard total > 0, total.isFinite, let peak = utilizations.max() else { return nil }
        let mean = total / Double(utilizations.count)
        let steps = Burst.largestExcess(of: utilizations[...], over: min(Burst.busy, (mean + peak) / 2))
        guard !steps.isEmpty else { return nil }
        let share = utilizations[steps].reduce(0, +) / total
        self.init(utilizations[steps], stepSeconds: stepSeconds, samples: Double(samples) * share)
        guard isFull || utilization >= 2 * mean && lowerBound > mean else { return nil }
    }

    private init(_ utilizations: ArraySlice<Double>, stepSeconds: Double, samples: Double) {
        steps = utilizations.indices
        seconds = Double(steps.count) * stepSeconds
        utilization = utilizations.reduce(0, +) / Double(steps.count)
        lowerBound = utilization * (1 - Burst.margin / samples.squareRoot())
    }

    /// Every period that fills the port, in order of time.
    /// - Parameter samples: their number in each step.
    package static func allFull(utilizations: [Double], stepSeconds: Double, samples: [Double]) -> [Burst] {
        var found: [Burst] = []
        var unsearched = [(utilizations[...], busy)]
        while let (part, level) = unsearched.popLast() {
            let steps = largestExcess(of: part, over: level)
            guard !steps.isEmpty else { continue }
            unsearched += [(part[..<steps.lowerBound], level), (part[steps.upperBound...], level)]
            let burst = Burst(part[steps], stepSeconds: stepSeconds, samples: samples[steps].reduce(0, +))
            if burst.isFull {
                found.append(burst)
            } else if level == busy {
                // A period that is only busy may have full parts.
                unsearched.append((part[steps], full.lowerBound))
            }
        }
        return found.sorted { $0.steps.lowerBound < $1.steps.lowerBound }
    }

    /// Kadane's algorithm.
    package static func largestExcess(of values: ArraySlice<Double>, over level: Double) -> Range<Int> {
        var best = (steps: 0..<0, excess: 0.0)
        var current = (start: 0, excess: 0.0)
        for (index, value) in zip(values.indices, values) {
            if current.excess <= 0 { current = (index, 0) }
            current.excess += value - level
            if current.excess > best.excess { best = (current.start..<index + 1, current.excess) }
        }
        return best.steps
    }
}
