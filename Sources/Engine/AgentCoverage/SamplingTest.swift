// Whether samples stand for more or less traffic than counters show, beyond their sampling error. The estimate of a
// sub-agent's loss and the check of single ports both use it.

package struct SamplingTest {
    private let weight: Double, significance: Double

    /// Agents report counters that are up to this old. Unit: nanoseconds.
    package static let counterAgeMax = 5 * Nanoseconds.second

    /// - Parameters:
    ///   - weight: the packets or bytes that one sample stands for.
    ///   - significance: in standard deviations.
    package init(weight: Double, significance: Double) {
        self.weight = weight
        self.significance = significance
    }

    package func isTooLow(_ sampled: Double, for counted: Double) -> Bool { sampled < counted - margin(at: counted) }

    package func isTooHigh(_ sampled: Double, for counted: Double) -> Bool { sampled - margin(at: sampled) > counted }

    /// The variance of a Poisson sum is proportional to its mean.
    private func margin(at mean: Double) -> Double { significance * (mean * weight).squareRoot() }
}
