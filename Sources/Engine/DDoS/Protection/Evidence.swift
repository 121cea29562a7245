// The statistical tests behind starting, escalating and ending a mitigation. Sampling is a Poisson process, so each
// test compares the log-likelihood ratio of the observed rate against the threshold rate with one common bound.

private import func Glibc.log

/// The log-likelihood ratio that counts as proof: odds of 60,000 to 1 against traffic exactly at the threshold.
private let proof = 11.0

/// Evidence that a rate is above its thresholds: the samples since the mean rate last fell below them (a CUSUM test).
///
/// The largest datagram never counts, so no single datagram can prove anything, whatever it claims and however often it
/// is repeated.
struct ExcessEvidence {
    private struct Amount {
        var sum = Load(), squares = Load()
        var datagram: UInt32?

        mutating func add(_ other: Amount) {
            sum += other.sum
            squares += other.squares
        }
    }

    private var onset = Onset()
    private var others = Amount(), largest = Amount(), current = Amount()

    /// Agents hold samples back for up to a second, so an interval can contain the packets of one second more. Unit:
    /// seconds.
    static let holdTime = 1.0
    /// How long the largest datagram alone waits for others. Unit: seconds.
    private static let waitMax = 10.0

    /// - Returns: all samples of the excess, if this one proves it. The test then starts afresh.
    mutating func add(_ amount: Load, datagram: UInt32, at time: Double, _ thresholds: Thresholds) -> Onset? {
        if !isAlive(thresholds, at: time) { self = ExcessEvidence() }
        onset.add(amount, at: time)
        let new = Amount(sum: amount, squares: amount.squared)
        if datagram == largest.datagram {
            largest.add(new)
            return nil
        }
        if datagram != current.datagram { (others, current) = (counted, Amount(datagram: datagram)) }
        current.add(new)
        if thresholds.excess(of: current.sum) > thresholds.excess(of: largest.sum) { swap(&current, &largest) }
        guard strength(of: counted, over: seconds + ExcessEvidence.holdTime, thresholds) >= proof else {
            return nil
        }
        defer { self = ExcessEvidence() }
        return onset
    }

    /// Whether the mean rate since the first sample is still above the thresholds.
    func isAlive(_ thresholds: Thresholds, at time: Double) -> Bool {
        time - onset.start <= thresholds.excess(of: counted.sum)
            + min(ExcessEvidence.waitMax, thresholds.excess(of: largest.sum))
    }

    /// Whether the samples so far make an excess likely, though they do not prove it.
    func suggestsExcess(_ thresholds: Thresholds) -> Bool {
        var all = counted
        all.add(largest)
        return strength(of: all, over: max(seconds, 0.1), thresholds) >= proof / 3
    }

    private var seconds: Double { onset.latest - onset.start }

    private var counted: Amount {
        var amount = others
        amount.add(current)
        return amount
    }

    private func strength(of amount: Amount, over seconds: Double, _ thresholds: Thresholds) -> Double {
        func strength(_ ratio: Double, _ sum: Double, _ squares: Double) -> Double {
            guard ratio > 1 else { return 0 }
            // Samples of unequal weight are worth fewer equal ones (Kish's effective sample size).
            return sum * sum / squares * (log(ratio) - 1 + 1 / ratio)
        }
        let sum = amount.sum
        let squares = amount.squares
        let ratios = thresholds.ratios(of: sum.scaled(by: 1 / seconds))
        return max(
            strength(ratios.packets, sum.packets, squares.packets), strength(ratios.bits, sum.bits, squares.bits),
            strength(ratios.sources, sum.sources, squares.sources))
    }
}

/// Evidence that an attack is over: since some time, the mean rate is below the thresholds, and provably below the
/// attack's level.
///
/// Testing against the thresholds themselves would take many minutes where ordinary traffic is close to them and
/// samples are rare.
struct CalmEvidence {
    /// The most likely end of the attack. Unit: seconds since the Unix epoch.
    private(set) var start: Double
    private var sum = Load()
    /// What recent samples were worth at the threshold rate; 0 before the first. Unit: seconds.
    private var sampleSeconds = 0.0

    /// The level is half the attack's peak, as a multiple of the thresholds, within this range.
    static let levels = 1.0...2.0
    /// Traffic just below the threshold can never be proven to be below it. Unit: seconds.
    private static let secondsMax = 900.0

    init(since start: Double) { self.start = start }

    mutating func add(_ amount: Load, at time: Double, _ thresholds: Thresholds, level: Double) {
        guard time >= start else { return }
        let seconds = thresholds.excess(of: amount)
        sampleSeconds = sampleSeconds == 0 ? seconds : 0.75 * sampleSeconds + 0.25 * seconds
        sum += amount
        if thresholds.excess(of: sum) >= (time - start) * level.squareRoot() { restart(at: time) }
    }

    mutating func restart(at time: Double) { (start, sum) = (max(start, time), Load()) }

    /// Time in which samples may be missing does not count as calm.
    mutating func skip(_ seconds: Double, until now: Double) { start = min(start + seconds, max(start, now)) }

    func isProven(_ thresholds: Thresholds, level: Double, at now: Double) -> Bool {
        guard sampleSeconds > 0 else { return true }
        guard thresholds.excess(of: sum) < now - start else { return false }
        guard now - start < CalmEvidence.secondsMax else { return true }
        let expected = (now - start) * level / sampleSeconds
        let observed = thresholds.excess(of: sum) / sampleSeconds
        return expected - observed + (observed > 0 ? observed * log(observed / expected) : 0) >= proof
    }
}
