// The rates of one job in the requested interval.

internal import Bytes
internal import FabricHealth
internal import History
internal import Packets

package struct JobTraffic: Sendable {
    struct Totals: Sendable {
        /// At the first hop.
        var bytes = 0.0, externalBytes = 0.0, notifications = 0.0
        /// Data packets at the last hop.
        var delivered = 0.0, marked = 0.0

        var markedPercent: Double? { delivered > 0 ? 100 * marked / delivered : nil }

        fileprivate mutating func add(
            _ sample: SampleWindow.Sample, weight: Double, isFirst: Bool, isLast: Bool, isExternal: Bool
        ) {
            let packets = weight * Double(sample.packets)
            if isFirst, isExternal { externalBytes += weight * sample.bytes }
            guard !isExternal else { return }
            if isFirst { bytes += weight * sample.bytes }
            if isFirst, sample.kind == .congestionNotification { notifications += packets }
            if isLast { (delivered, marked) = (delivered + packets, marked + (sample.isMarked ? packets : 0)) }
        }
    }

    private(set) var totals = Totals()
    /// The time in which the job ran and all samples were recorded.
    private(set) var seconds = 0.0
    /// The same for the silence since then, which counts unless the job has ended.
    private var silentSeconds = 0.0
    /// The totals rest on `samples`. NAKs are too rare for a rate.
    private(set) var samples = 0, nakSamples = 0
    private(set) var hasTimestamps = false
    /// Bytes in each bin of the job's last minute.
    private(set) var bursts: (start: Int64, bytes: [Float]) = (0, [])
    private(set) var trend: (start: Int64, step: Int64, points: [Totals]) = (0, second, [])
    /// Bytes sent by each port.
    private(set) var outputs: [SwitchPort: Double] = [:]

    init() {}

    /// - Parameters:
    ///   - indices: of the job's samples.
    ///   - lifetime: the part of `interval` in which it ran.
    init(
        _ indices: [Int], _ flows: [FlowSet.Flow], in analysis: JobAnalysis, interval: Range<Int64>,
        lifetime: Range<Int64>, step: Double?
    ) {
        let set = analysis.set
        let first = set.bin(at: interval.lowerBound)
        let weight = Double(set.oneIn)
        let end = max(first, set.bin(at: lifetime.upperBound - 1) + 1)
        let recent = max(first, end - 60 * binsPerSecond)..<end
        // A whole number of steps, or the points would beat against them.
        let least = max(5, Double(interval.count) / 120e9)
        let period = step ?? 1
        let width = Int(((least / period).rounded(.up) * period * Double(binsPerSecond)).rounded())
        let pointCount = (set.binCount - first) / width
        let firstPoint = set.binCount - pointCount * width
        seconds = Double(Intervals(lifetime).subtracting(set.window.gaps).duration) / 1e9
        silentSeconds =
            Double(Intervals(from: lifetime.upperBound, to: set.end).subtracting(set.window.gaps).duration) / 1e9
        bursts = (set.time(of: recent.lowerBound), Array(repeating: 0, count: recent.count))
        trend = (set.time(of: firstPoint), Int64(width) * binLength, Array(repeating: Totals(), count: pointCount))
        var stamped = 0
        for index in indices {
            let sample = set.window.samples[index]
            let flow = Int(set.flowOfSample[index])
            let bin = sample.bin(after: set.origin)
            guard set.isReported[bin] else { continue }
            let isFirst = analysis.roles.isFirst[flow]
            let isLast = analysis.roles.isLast[flow]
            let isExternal = analysis.grouping.isExternal[flow]
            totals.add(sample, weight: weight, isFirst: isFirst, isLast: isLast, isExternal: isExternal)
            if bin >= firstPoint {
                trend.points[(bin - firstPoint) / width].add(
                    sample, weight: weight, isFirst: isFirst, isLast: isLast, isExternal: isExternal)
            }
            guard !isExternal else { continue }
            if sample.kind == .nak { nakSamples += 1 }
            guard isFirst else { continue }
            samples += 1
            if sample.hasTimestamp { stamped += 1 }
            if recent.contains(bin) { bursts.bytes[bin - recent.lowerBound] += Float(weight * sample.bytes) }
        }
        hasTimestamps = 2 * stamped > samples
        // A switch that samples both directions sees each packet twice.
        var egress: [SwitchPort: Double] = [:]
        for flow in flows {
            let bytes = weight * flow.reportedBytes
            let port = set.output(of: flow)
            if set.point(of: flow).isIngress {
                outputs[port, default: 0] += bytes
            } else {
                egress[port, default: 0] += bytes
            }
        }
        outputs.merge(egress) { $1 }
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
