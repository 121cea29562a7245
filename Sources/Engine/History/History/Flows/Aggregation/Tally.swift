// The accumulator for the samples of one flow. Only `Tallies` changes it.

internal import FlowLanguage

/// The datagram whose samples are being counted.
struct CountedDatagram {
    /// Distinguishes it from the previous one; not 0.
    var number = 0
    var arrival: Int64 = 0
    /// Number of datagrams that it represents.
    var weight = 1
    var ignoresDownsampling = false
}

struct Tally: Sendable, BitwiseCopyable {
    var samples = 0
    var lastArrival: Int64 = 0
    /// For rates: the sum of value × sampling rate × weight. For `avg:`: that of value × weight.
    var sum = FixedSum()
    /// For `avg:`: the sum of the weights. For `last:`: the sample's position in its datagram.
    var weight = 0
    /// For rates: the estimated variance of the sum. For `min:`, `max:` and `last:`: the value.
    var number = 0.0
    /// The last datagram that had the flow, and the sum of its samples.
    var datagram = 0, datagramSum = 0.0

    var variance: Double { max(0, number) }

    /// The relative half-width of a rate's 95 % confidence interval, to three decimal places; nil for a sum of zero.
    var error: Double? {
        let total = abs(sum.value)
        // Rounded, because the variance depends on the order of the samples in its last bits.
        return total > 0 ? (1960 * variance.squareRoot() / total).rounded(.up) / 1000 : nil
    }

    /// What one sample of a rate stands for; nil for a sum of zero.
    var sampleSize: Double? {
        let total = abs(sum.value)
        // Rounded, because the variance depends on the order of the samples in its last bits.
        return total > 0 ? Double(Float(variance / total)) : nil
    }

    /// Samples are selected twice: packets with probability 1/N by the agent, and whole datagrams with probability 1/W
    /// here. The Horvitz-Thompson estimator of the variance then has two terms: W(W-1)y² for a datagram whose samples
    /// sum to y, and W(1-1/N)x² for a sample that represents x.
    @inline(__always)
    mutating func addRate(_ value: Double, scale: Double, _ current: CountedDatagram) {
        let x = min(max(value * scale, -FixedSum.termMax), FixedSum.termMax)
        sum.add(x, times: current.weight)
        count(x, value: abs(x) < FixedSum.termMax ? value : x / scale, current)
    }

    /// The same for an integer, whose product with the sampling rate needs no limit and no conversion to fixed point.
    @inline(__always)
    mutating func addInteger(_ value: UInt32, scale: UInt32, _ current: CountedDatagram) {
        let x = Int64(value) &* Int64(scale)
        sum.add(integer: x, times: current.weight)
        count(Double(x), value: Double(value), current)
    }

    @inline(__always)
    private mutating func count(_ x: Double, value: Double, _ current: CountedDatagram) {
        let weight = Double(current.weight)
        samples &+= 1
        lastArrival = max(lastArrival, current.arrival)
        number += weight * x * (x - value)
        guard current.weight > 1, !current.ignoresDownsampling else { return }
        if datagram != current.number { (datagram, datagramSum) = (current.number, 0) }
        number += weight * (weight - 1) * (2 * datagramSum + x) * x
        datagramSum += x
    }

    mutating func merge(_ other: Tally, _ function: ValueFunction) {
        guard other.samples > 0 else { return }
        guard samples > 0 else {
            self = other
            return
        }
        switch function {
        case .rate, .avg:
            sum.add(other.sum)
            weight &+= other.weight
            number += other.number
        case .min: number = min(number, other.number)
        case .max: number = max(number, other.number)
        case .last:
            if (other.lastArrival, other.weight, other.number) > (lastArrival, weight, number) {
                (weight, number) = (other.weight, other.number)
            }
        case .count, .percentile: break
        }
        samples &+= other.samples
        lastArrival = max(lastArrival, other.lastArrival)
    }
}

extension Tally {
    /// Creates the tally of a summary's row.
    init(_ value: Double, _ term: SummaryTerm, arrival: Int64) {
        let bounded = min(value, FixedSum.termMax)
        self.init(samples: term.samples, lastArrival: arrival, number: term.relativeVariance * bounded * bounded)
        sum.add(bounded)
    }

    /// The variances of all parts add up to that of the entire rate.
    func part(_ share: Double) -> Tally {
        let count = max(1, Int((Double(samples) * share).rounded()))
        var part = Tally(samples: count, lastArrival: lastArrival, number: number * share)
        part.sum.add(sum.value * share)
        return part
    }
}

/// The tally of a rate whose values are integers and whose datagrams have the weight 1. Most scans need no more, and it
/// takes half of the memory.
struct IntegerTally: Sendable, BitwiseCopyable {
    private(set) var samples = 0
    private(set) var sum: Int64 = 0
    private var lastArrival: Int64 = 0
    private var variance = 0.0

    /// Half of the range of the sum, which allows for the rounding of an upper bound.
    static let sumMax = 0x1p62

    /// The caller rules out an overflow of the sum.
    @inline(__always)
    mutating func add(_ value: UInt32, scale: UInt32, arrival: Int64) {
        let x = Int64(value) &* Int64(scale)
        merge(IntegerTally(samples: 1, sum: x, lastArrival: arrival, variance: Double(x) * Double(x &- Int64(value))))
    }

    @inline(__always)
    mutating func merge(_ other: IntegerTally) {
        samples &+= other.samples
        sum &+= other.sum
        lastArrival = max(lastArrival, other.lastArrival)
        variance += other.variance
    }

    var widened: Tally {
        var tally = Tally(samples: samples, lastArrival: lastArrival, number: variance)
        tally.sum.add(integer: sum)
        return tally
    }
}
