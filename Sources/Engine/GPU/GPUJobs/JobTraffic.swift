// The rates of one job in the requested interval.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import History
internal import RDMAScans

package struct JobTraffic: Sendable {
    private(set) var totals = TrafficTotals()
    /// The time in which the job ran and all samples were recorded.
    private(set) var seconds = 0.0
    /// The same for the silence since then, which counts unless the job has ended.
    private var silentSeconds = 0.0
    /// The totals rest on `samples`. NAKs are too rare for a rate.
    private(set) var samples = 0, nakSamples = 0
    private(set) var hasTimestamps = false
    /// Bytes in each bin of the job's last minute.
    private(set) var bursts: (start: Int64, bytes: [Float]) = (0, [])
    private(set) var trend: (start: Int64, step: Int64, points: [TrafficTotals]) = (0, second, [])
    /// Bytes sent by each port.
    private(set) var outputs: [SwitchPort: Double] = [:]
    private(set) var layout = TrafficLayout()

    init() {}

    /// Its sums follow with ``fill(_:)``.
    /// - Parameter lifetime: the part of `interval` in which it ran.
    init(_ scan: RDMAScan, interval: Range<Int64>, lifetime: Range<Int64>, step: Double?) {
        let bins = scan.bins
        let first = bins.bin(at: interval.lowerBound)
        let end = max(first, bins.bin(at: lifetime.upperBound - 1) + 1)
        // A whole number of steps, or the points would beat against them.
        let least = max(5, Double(interval.count) / 120e9)
        let period = step ?? 1
        let width = Int(((least / period).rounded(.up) * period * Double(binsPerSecond)).rounded())
        let pointCount = (bins.count - first) / width
        layout = TrafficLayout(
            start: bins.bin(at: lifetime.lowerBound), bursts: max(first, end - 60 * binsPerSecond)..<end,
            trend: (bins.count - pointCount * width, width, pointCount))
        let silence = Intervals(from: lifetime.upperBound, to: interval.upperBound)
        seconds = Double(Intervals(lifetime).subtracting(scan.gaps).duration) / 1e9
        silentSeconds = Double(silence.subtracting(scan.gaps).duration) / 1e9
        bursts.start = bins.time(of: layout.bursts.lowerBound)
        trend = (bins.time(of: layout.trend.start), Int64(width) * binLength, [])
    }

    mutating func fill(_ sums: TrafficSums) {
        totals = sums.totals
        samples = sums.samples
        nakSamples = sums.nakSamples
        hasTimestamps = 2 * sums.stampedSamples > samples
        bursts.bytes = sums.bursts.map(Float.init)
        trend.points = sums.trend
        outputs.reserveCapacity(sums.ports.count { $0.sentBytes != nil })
        for port in sums.ports {
            if let bytes = port.sentBytes { outputs[SwitchPort(port.agent, port.ifIndex), default: 0] += bytes }
        }
    }

    mutating func includeSilence() { (seconds, silentSeconds) = (seconds + silentSeconds, 0) }

    func rate(_ total: Double) -> Double? { seconds >= 1 ? (total / seconds).rounded() : nil }

    package var bitsPerSecond: Double? { rate(8 * totals.bytes) }
    package var storageBitsPerSecond: Double? { rate(8 * totals.externalBytes) }
    package var cnpPerSecond: Double? { rate(totals.notifications) }
    package var ecnPercent: Double? { totals.markedPercent }

    /// For a job whose samples are older than the interval.
    static func silence(seconds: Double) -> JobTraffic {
        var traffic = JobTraffic()
        traffic.seconds = seconds
        return traffic
    }
}
