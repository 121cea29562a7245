// The rate of an attack, with its sampling error. An attack is measured at many vantage points and times, and the
// largest of many noisy rates is too high. Estimates are therefore ranked by what they prove, not by their rates.

struct RateEstimate: Sendable {
    var rate = Load()
    /// The effective number of samples behind the packet rate; nil if there are none, or another process counted them.
    private(set) var samples: Double?
    /// The lowest rate that is plausible, given the sampling error and the time for which agents hold samples back.
    private(set) var lowerBound = Load()
    /// Whether the samples may cover a much shorter time than was assumed, so that the true rate is higher.
    fileprivate(set) var isMinimum = false
    private var seconds = 1.0

    /// The bound is this many standard deviations below the rate.
    private static let deviations = 3.0

    init(known rate: Load = Load()) {
        self.rate = rate
        lowerBound = rate
    }

    /// - Parameter squares: the sum of the squares of the samples' packets.
    init(amount: Load, squares: Double, seconds: Double) {
        let seconds = seconds.roundedToMilliseconds
        guard amount.packets > 0, (amount.packets + amount.bits).isFinite, seconds > 0 else { return }
        self.seconds = seconds
        rate = amount.scaled(by: 1 / seconds)
        samples = max(1, amount.packets * amount.packets / squares)
        lowerBound = amount.scaled(by: certainShare / (seconds + ExcessEvidence.holdTime))
    }

    var samplesPerSecond: Double? { samples.map { $0 / seconds } }

    /// The relative half-width of the 95 % confidence interval.
    var error: Double? { samples.map { 1.96 / $0.squareRoot() } }

    /// The share of the rate that sampling error cannot explain (the score interval of a Poisson count).
    var certainShare: Double {
        guard let samples else { return 1 }
        let half = RateEstimate.deviations / 2
        let root = (samples + half * half).squareRoot() - half
        return root * root / samples
    }

    /// Takes packets and bits, each from the estimate that proves more. The order of the two does not matter.
    func joined(with other: RateEstimate) -> RateEstimate {
        let hasMorePackets = (lowerBound.packets, rate.packets) > (other.lowerBound.packets, other.rate.packets)
        let hasMoreBits = (lowerBound.bits, rate.bits) > (other.lowerBound.bits, other.rate.bits)
        var result = hasMorePackets ? self : other
        result.rate.bits = hasMoreBits ? rate.bits : other.rate.bits
        result.rate.sources = max(rate.sources, other.rate.sources)
        result.lowerBound = lowerBound.joined(with: other.lowerBound)
        return result
    }
}

/// The samples since traffic rose above its thresholds. They give a rate before a whole second has passed.
struct Onset {
    /// When the first ones were sent. Unit: seconds.
    private(set) var start = Double.infinity
    private(set) var latest = -Double.infinity
    private var amount = Load(), squares = 0.0
    /// The packets of the first datagrams, which were sampled at unknown times before `start`.
    private var heldPackets = 0.0

    /// An agent that empties its buffer sends the datagrams within this time. Unit: seconds.
    private static let flushTime = 0.02

    mutating func add(_ sample: Load, at time: Double) {
        start = min(start, time)
        latest = max(latest, time)
        amount += sample
        squares += sample.packets * sample.packets
        if (time - start).roundedToMilliseconds < Onset.flushTime { heldPackets += sample.packets }
    }

    /// The held packets count for the longest time that the later ones make plausible. Otherwise two datagrams that
    /// happen to be sent close together would multiply the rate.
    func estimate(at now: Double) -> RateEstimate {
        let seconds = (max(now, latest) - start).roundedToMilliseconds
        let laterShare = 1 - heldPackets / amount.packets
        let later = RateEstimate(amount: amount.scaled(by: laterShare), squares: squares * laterShare, seconds: seconds)
        // Without later samples, the quotient is infinite.
        let heldSeconds = min(ExcessEvidence.holdTime, heldPackets / (later.rate.packets * later.certainShare))
        var estimate = RateEstimate(amount: amount, squares: squares, seconds: seconds + heldSeconds)
        estimate.isMinimum = heldSeconds > seconds / 2
        return estimate
    }
}

extension Double {
    /// The rounding error of a difference of epoch seconds would make a replay's rates depend on when it runs.
    fileprivate var roundedToMilliseconds: Double { (1000 * self).rounded() / 1000 }
}
