// The result of `TrafficPass` for one job.

package import Bytes
package import Wire

/// The bins of a job's charts.
package struct TrafficLayout: Sendable, WireCodable {
    /// Earlier traffic with storage is not the job's.
    let start: Int
    package let bursts: Range<Int>
    package let trend: (start: Int, width: Int, count: Int)

    /// The limit on the points of either chart.
    private static let pointsMax = 60 * TimeBins.perSecond

    package init(start: Int = 0, bursts: Range<Int> = 0..<0, trend: (start: Int, width: Int, count: Int) = (0, 1, 0)) {
        (self.start, self.bursts, self.trend) = (start, bursts, trend)
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(quantities: start, bursts.lowerBound, bursts.count, trend.start, trend.width, trend.count)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        start = try reader.quantity()
        let first = try reader.quantity()
        bursts = try first..<first + reader.quantity()
        trend = try (reader.quantity(), reader.quantity(), reader.quantity())
        guard trend.width > 0, max(bursts.count, trend.count) <= Self.pointsMax else { throw reader.fault(.badValue) }
    }
}

package struct TrafficTotals: PassResult {
    /// The totals at the first hop.
    package fileprivate(set) var bytes = 0.0, externalBytes = 0.0, notifications = 0.0
    /// Data packets at the last hop.
    fileprivate var delivered = 0.0, marked = 0.0

    package init() {}

    package var markedPercent: Double? { delivered > 0 ? 100 * marked / delivered : nil }

    package mutating func merge(_ other: TrafficTotals) {
        bytes += other.bytes
        externalBytes += other.externalBytes
        notifications += other.notifications
        delivered += other.delivered
        marked += other.marked
    }

    package func encode(into writer: inout WireWriter) {
        for number in [bytes, externalBytes, notifications, delivered, marked] { writer.write(number: number) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        (bytes, externalBytes) = try (reader.finiteNumber(), reader.finiteNumber())
        (notifications, delivered, marked) = try (reader.finiteNumber(), reader.finiteNumber(), reader.finiteNumber())
    }
}

package struct TrafficSums: PassResult {
    package struct Port: Sendable {
        package let agent: IPAddress, ifIndex: UInt32
        /// nil if it is only an input.
        package let sentBytes: Double?
    }

    package private(set) var totals = TrafficTotals(), trend: [TrafficTotals] = []
    /// Bytes by bin.
    package private(set) var bursts: [Double] = []
    /// The numbers of samples at the first hop: all, and those with a timestamp.
    package private(set) var samples = 0, stampedSamples = 0
    package private(set) var nakSamples = 0
    /// Data at the first hop, whatever the reported times.
    package private(set) var lastMinuteSamples = 0
    /// A switch that has moved between history sources has its ports twice.
    package internal(set) var ports: [Port] = []
    /// Only while samples are added.
    private var layout = TrafficLayout()

    package init() {}

    init(_ layout: TrafficLayout) {
        self.layout = layout
        trend = Array(repeating: TrafficTotals(), count: layout.trend.count)
        bursts = Array(repeating: 0, count: layout.bursts.count)
    }

    /// - Parameter isReported: by bin.
    /// - Returns: the flow's bytes at the reported times.
    mutating func add(
        _ flow: AssignedFlows.Flow, at one: SwitchSamples, as hop: (isFirst: Bool, isLast: Bool), _ bins: TimeBins,
        isReported: [Bool]
    ) -> Double {
        let isInternal = flow.source == flow.destination
        let lastMinute = CollisionPass.firstBin(bins)
        var reportedBytes = 0.0
        for index in flow.samples {
            let sample = one.samples[index]
            guard let bin = bins.bin(absolute: sample.bin) else { continue }
            if isInternal, hop.isFirst, sample.isData, bin >= lastMinute { lastMinuteSamples += 1 }
            guard isReported[bin] else { continue }
            let (packets, bytes) = (one.packets(of: sample), one.bytes(of: sample))
            reportedBytes += bytes
            var sum = TrafficTotals()
            if !isInternal, hop.isFirst, bin >= layout.start { sum.externalBytes = bytes }
            if isInternal, sample.isNAK { nakSamples += 1 }
            if isInternal, hop.isFirst {
                sum.bytes = bytes
                if sample.isCNP { sum.notifications = packets }
                samples += 1
                if sample.hasTimestamp { stampedSamples += 1 }
                if layout.bursts.contains(bin) { bursts[bin - layout.bursts.lowerBound] += bytes }
            }
            if isInternal, hop.isLast, sample.isData {
                sum.delivered = packets
                if sample.isMarked { sum.marked = packets }
            }
            if hop.isFirst || hop.isLast { add(sum, at: bin) }
        }
        return reportedBytes
    }

    private mutating func add(_ sum: TrafficTotals, at bin: Int) {
        totals.merge(sum)
        guard bin >= layout.trend.start else { return }
        let point = (bin - layout.trend.start) / layout.trend.width
        if point < trend.count { trend[point].merge(sum) }
    }

    package mutating func merge(_ other: TrafficSums) {
        totals.merge(other.totals)
        trend += repeatElement(TrafficTotals(), count: max(0, other.trend.count - trend.count))
        bursts += repeatElement(0, count: max(0, other.bursts.count - bursts.count))
        for (index, point) in zip(trend.indices, other.trend) { trend[index].merge(point) }
        for (index, bytes) in zip(bursts.indices, other.bursts) { bursts[index] += bytes }
        samples += other.samples
        stampedSamples += other.stampedSamples
        nakSamples += other.nakSamples
        lastMinuteSamples += other.lastMinuteSamples
        ports += other.ports
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(totals)
        writer.write(trend)
        writer.write(bursts)
        writer.write(quantities: samples, stampedSamples, nakSamples, lastMinuteSamples, ports.count)
        for port in ports {
            writer.write(port.agent)
            writer.write(port.ifIndex)
            writer.write(port.sentBytes)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        (totals, trend, bursts) = try (reader.value(), reader.value(), reader.finiteNumbers())
        (samples, stampedSamples) = try (reader.quantity(), reader.quantity())
        (nakSamples, lastMinuteSamples) = try (reader.quantity(), reader.quantity())
        for _ in 0..<(try reader.count()) {
            try ports.append(Port(agent: reader.value(), ifIndex: reader.value(), sentBytes: reader.value()))
        }
    }
}
