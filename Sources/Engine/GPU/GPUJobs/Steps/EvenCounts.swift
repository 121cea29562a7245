// A job's sample counts as if all times had the same downsampling. The latest minute may be much finer than the others,
// which would turn steady storage traffic into a checkpoint, and retransmissions into data.

internal import RDMAScans

struct EvenCounts {
    /// By bin: within the job, and with storage and other jobs.
    let data: [Int], external: [Int]

    init(_ bins: [JobSeries.Bin]) {
        // The mean downsampling of its traffic.
        var (sum, total) = (0.0, 0.0)
        for bin in bins where bin.samples > 0 {
            sum += Double(bin.weight) * Double(bin.weight) / Double(bin.samples)
            total += Double(bin.weight)
        }
        let oneIn = max(1, Int((sum / max(1, total)).rounded()))
        data = Self.divide(bins.map { Int($0.weight) }, by: oneIn)
        external = Self.divide(bins.map { Int($0.externalWeight) }, by: oneIn)
    }

    /// Carries each remainder to the next bin.
    private static func divide(_ weights: [Int], by divisor: Int) -> [Int] {
        guard divisor > 1 else { return weights }
        var remainder = 0
        return weights.map { weight in
            defer { remainder = (remainder + weight) % divisor }
            return (remainder + weight) / divisor
        }
    }
}
