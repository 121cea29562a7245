// A packet count that is estimated from samples, with the variance that it takes to compare two of them.

/// An estimated number of packets.
struct Volume {
    var packets = 0.0
    var samples = 0
    private(set) var variance = 0.0

    init() {}

    init(_ amount: CountingEvidence.Amount) {
        packets = Double(max(1, amount.packets))
        samples = max(1, Int(amount.samples))
        // Up to 2^53, sums of whole numbers do not depend on their order.
        variance = (packets * scale).rounded()
    }

    /// The packets that one sample stands for.
    var scale: Double { packets / Double(max(1, samples)) }

    /// The mean sampling rate, weighted by packets. It differs from `scale` if the samples have different rates.
    var weightedScale: Double { variance / max(1, packets) }

    static func += (a: inout Volume, b: Volume) {
        a.packets += b.packets
        a.samples += b.samples
        a.variance += b.variance
    }

    /// Whether this volume is larger by more than `deviations` standard deviations of the difference between equal
    /// volumes.
    func exceeds(_ other: Volume, deviations: Double) -> Bool {
        packets - other.packets > deviations * (variance + other.weightedScale * packets).squareRoot()
    }

    /// The standard deviations by which this volume exceeds an estimate that may have few samples, or none. The square
    /// root of a Poisson count is close to normal (Anscombe).
    func deviations(above otherPackets: Double, sampledAt otherScale: Double) -> Double {
        let ownScale = weightedScale
        let difference = (packets + 3 / 8 * ownScale).squareRoot() - (otherPackets + 3 / 8 * otherScale).squareRoot()
        return 2 * difference / (ownScale + otherScale).squareRoot()
    }
}
