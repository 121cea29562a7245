// The samples and the counters of one direction of a port over consecutive polls, and what they say about its sampling
// rate.

internal import AgentRecords
internal import Wire

struct RateEvidence {
    typealias Amounts = SamplingComparison.Amounts

    /// Arrival times. Unit: nanoseconds since the Unix epoch.
    var start: Int64, end: Int64
    var seconds: Double
    var samples: Double
    /// What the samples stand for at their reported rate.
    var sampled: Amounts
    /// With discards and errors, which may have been sampled without being counted.
    var counted: Amounts
    /// The counters of the other direction.
    var opposite: Amounts
    /// By how many bytes the counters of all the agent's ports are lower in this direction than in the other one.
    var imbalance: Double = 0
    /// The number of windows that show an excess on their own.
    var excessiveWindows: Int = 0

    /// The factor within which samples agree with counters.
    private static let tolerance: Double = 1.2
    /// The same for two windows of one port, which differ only by chance.
    private static let steadyTolerance: Double = 1.05
    /// Counters that are lower by more than this factor are taken to be wrong.
    private static let excessMax: Double = 512
    private static let conclusiveWindows: Int = 3
    private static let conclusiveSeconds: Double = 110
    /// Beyond this number the sums are halved, so that the estimate follows slow changes.
    private static let memorySamples: Double = 4_096

    /// Allows for the age of the counters.
    private func widened(_ tolerance: Double) -> Double {
        tolerance + Double(SamplingComparison.counterAgeMax) / 1e9 / seconds
    }

    private func compare(_ sampled: Amounts, with counted: Amounts, within factor: Double, significance: Double)
        -> SamplingComparison
    {
        SamplingComparison(
            sampled: (sampled, sampled), weight: sampled / max(1, samples),
            counted: (counted / factor, counted * factor), significance: significance)
    }

    /// Whether the samples stand for more packets and more bytes than these counters have.
    /// - Parameter significance: in standard deviations.
    func exceeds(_ counters: Amounts, significance: Double) -> Bool {
        let comparison = compare(sampled, with: counters, within: widened(Self.tolerance), significance: significance)
        return comparison.packets == .tooHigh && comparison.bytes == .tooHigh
    }

    func isExcessive(significance: Double) -> Bool { exceeds(counted, significance: significance) }

    /// Whether a later window has about the same ratio of samples to counters.
    func predicts(_ window: RateEvidence) -> Bool {
        let expected: Amounts = window.counted * sampled / counted
        // Either side has a sampling error. A window may have no sample, so the weights are those of the evidence.
        let weight: Amounts = sampled / samples * (1 + window.samples / samples)
        let factor: Double = window.widened(Self.steadyTolerance)
        let comparison = SamplingComparison(
            sampled: (window.sampled, window.sampled), weight: weight, counted: (expected / factor, expected * factor),
            significance: 3)
        return window.samples > 0 && !comparison.outcome.differs
    }

    /// A wrong rate scales packets and bytes alike. Counters that lack some kind of traffic, such as all that is
    /// forwarded in hardware, have another mean packet size than the samples.
    var hasCountedPacketSize: Bool {
        let excess: Double = sampled[0] / counted[0]
        guard excess <= Self.excessMax, trueRate >= 1 else { return false }
        return compare(sampled / excess, with: counted, within: Self.tolerance, significance: 3).bytes == .agrees
    }

    /// Whether the agent has input and output reversed.
    private var matchesOpposite: Bool {
        let comparison = compare(sampled, with: opposite, within: widened(Self.steadyTolerance), significance: 3)
        return comparison.packets == .agrees && comparison.bytes == .agrees
    }

    /// Whether the other ports have counted the traffic that this one's counters lack.
    private var matchesImbalance: Bool { (0.7...1.3).contains(imbalance / (sampled[1] - counted[1])) }

    private var isExplainedByRate: Bool { hasCountedPacketSize && !matchesOpposite && !matchesImbalance }

    var isSuspicious: Bool { isExcessive(significance: 3) && isExplainedByRate }

    var isConclusive: Bool {
        guard excessiveWindows >= Self.conclusiveWindows, seconds >= Self.conclusiveSeconds else { return false }
        return isExcessive(significance: 5) && isExplainedByRate
    }

    /// The counted packets for each sample.
    var trueRate: UInt32 { UInt32(min(counted[0] / max(1, samples), Double(UInt32.max)).rounded()) }

    /// The relative half-width of its 95 % confidence interval, with the mean age of the counters.
    var rateError: Double {
        let ofCounters: Double = Double(SamplingComparison.counterAgeMax) / 2e9 / seconds
        return min(1, 1.96 / samples.squareRoot() + ofCounters)
    }

    func followed(by window: RateEvidence) -> RateEvidence {
        let isLong: Bool = samples > Self.memorySamples && seconds > 4 * Self.conclusiveSeconds
        let share: Double = isLong ? 0.5 : 1
        return RateEvidence(
            start: start, end: window.end, seconds: share * seconds + window.seconds,
            samples: share * samples + window.samples, sampled: share * sampled + window.sampled,
            counted: share * counted + window.counted, opposite: share * opposite + window.opposite,
            imbalance: share * imbalance + window.imbalance,
            excessiveWindows: min(Self.conclusiveWindows, excessiveWindows + window.excessiveWindows))
    }
}

extension RateEvidence: WireCodable {
    func encode(into writer: inout WireWriter) {
        for time in [start, end] { writer.write(time) }
        for number in [seconds, samples, imbalance] { writer.write(number: number) }
        for amounts in [sampled, counted, opposite] {
            writer.write(number: amounts[0])
            writer.write(number: amounts[1])
        }
        writer.write(quantities: excessiveWindows)
    }

    init(from reader: inout WireReader) throws(WireError) {
        (start, end) = (try reader.time(), try reader.time())
        (seconds, samples) = (try reader.amount(), try reader.amount())
        imbalance = try reader.finiteNumber()
        sampled = [try reader.amount(), try reader.amount()]
        counted = [try reader.amount(), try reader.amount()]
        opposite = [try reader.amount(), try reader.amount()]
        excessiveWindows = try reader.place(below: Self.conclusiveWindows + 1)
        guard start <= end, seconds > 0, samples > 0, counted.min() > 0 else { throw reader.fault(.badValue) }
    }
}
