// The NICs of a stalled job may go on retransmitting. Those few samples must not count as an exchange of data.

enum Retransmissions {
    /// So many samples within `exchangeBins` are always an exchange.
    static let exchangeSamples = 10
    /// Retransmissions are less than this share of the earlier traffic, which must be enough to have a rate.
    private static let share = 0.05, samplesMin = 100, binsMin = 30 * binsPerSecond

    /// The time for them at a fifth of the job's rate, so that retransmissions do not reach it by chance.
    /// - Parameter rate: samples per bin.
    static func exchangeBins(at rate: Double) -> Int { max(3 * binsPerSecond, Int(Double(5 * exchangeSamples) / rate)) }

    /// The number of bins at the end that have only retransmissions.
    /// - Parameter counts: the job's data samples in each bin.
    static func trailingBins(of counts: [Int]) -> Int {
        let total = counts.reduce(0, +)
        var tail: [Int] = []
        var best = (bins: 0, shortfall: 0.0)
        for bin in counts.indices.reversed() where counts[bin] > 0 {
            guard bin >= binsMin, total - tail.count >= samplesMin else { break }
            let length = counts.count - 1 - bin
            let rate = Double(total - tail.count) / Double(bin + 1)
            let shortfall = share * rate * Double(length) - Double(tail.count)
            if shortfall > best.shortfall { best = (length, shortfall) }
            tail += repeatElement(bin, count: min(counts[bin], exchangeSamples))
            if tail.count >= exchangeSamples, tail[tail.count - exchangeSamples] - bin < exchangeBins(at: rate) {
                break
            }
        }
        return best.bins
    }
}
