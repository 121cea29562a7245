// A job's step over time, its current value and its baseline.

internal import Bytes

struct StepTimes: Sendable {
    struct Measurement: Sendable {
        let bins: Range<Int>
        let seconds: Double
        /// Of the traffic, in an arbitrary unit.
        let rate: Double
    }

    /// The oldest first.
    private(set) var measurements: [Measurement] = []
    /// The latest measurements that agree; empty if the step has not shown lately.
    private(set) var current: [Measurement] = []

    private static let earlierMax = 16

    init(_ series: BurstSeries) {
        let count = series.count
        // Short parts come first: one that includes a change of the step may show a common multiple of both.
        let parts = [4, 2, 1].flatMap { parts in (0..<parts).map { count * $0 / parts..<count * ($0 + 1) / parts } }
        guard
            let usual = parts.lazy.compactMap({ series.period(in: $0, within: 0.15...150) }).first(where: { _ in true })
        else { return }
        let length = max(Int(max(7 * usual, 20) * Double(binsPerSecond)), 200 * count / series.samples(in: 0..<count))
        var end = count
        repeat {
            for factor in [1, 2, 4] {
                let bins = max(0, end - factor * length)..<end
                if let seconds = series.period(in: bins, within: usual / 6...usual * 6) {
                    measurements.insert(Measurement(bins: bins, seconds: seconds, rate: series.rate(in: bins)), at: 0)
                    break
                }
                if bins.lowerBound == 0 { break }
            }
            end -= max(length / 4, count - end < length ? 0 : count / StepTimes.earlierMax)
        } while end >= length * 2 / 3
        // A longer part that ends later may still show the step from before a change.
        measurements.sort { $0.bins.lowerBound + $0.bins.upperBound < $1.bins.lowerBound + $1.bins.upperBound }
        removeHarmonics()
        guard let last = measurements.last, count - last.bins.upperBound <= max(3 * length, 120 * binsPerSecond) else {
            return
        }
        current = measurements.reversed().prefix { abs($0.seconds / last.seconds - 1) < 0.07 }.reversed()
    }

    var seconds: Double? { current.suffix(5).map(\.seconds).median }

    /// The shortest step that the job has sustained, for at least a seventh of the measurements.
    var baseline: Double? {
        let all = measurements.map(\.seconds).ordered()
        return all.lazy.map { low in all.filter { $0 >= low && $0 < 1.07 * low } }.first {
            $0.count >= max(2, all.count / 7)
        }?.median
    }

    /// Each step transfers the same data. A step that has doubled or halved while the rate has not is an error of
    /// measurement.
    private mutating func removeHarmonics() {
        guard let seconds = measurements.map(\.seconds).median,
            let rate = measurements.filter({ abs($0.seconds / seconds - 1) < 0.07 }).map(\.rate).median
        else { return }
        measurements.removeAll { one in
            let ratio = one.seconds / seconds
            let expected = rate / ratio.squareRoot().squareRoot()
            return ratio > 1.4 ? one.rate > expected : ratio < 1 / 1.4 && one.rate < expected
        }
    }
}
