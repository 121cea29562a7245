// Sums a sub-agent's samples and port counters, whose comparison shows the loss that no sequence number does.
//
// Without a drop counter, a loss shows from about 30 %, after six polls.

internal import AgentRecords
internal import Wire

struct CounterCheck: Sendable {
    var start: Int64
    private var sampled = SubAgentReport.Traffic.zero
    /// The traffic of all polls, and of those that certainly count no packet from before the start.
    private var counted = SubAgentReport.Traffic.zero
    private(set) var countedWithin = SubAgentReport.Traffic.zero
    /// What lost datagrams and the agent's drops explain. Unit: packets.
    private var explained = 0.0
    private var hasDrops = false

    private static let lengthMin = 60 * Nanoseconds.second
    private static let pollsMin: Int64 = 6
    private static let samplesMin = 100.0
    /// Counters include some packets that are never sampled, such as control frames.
    private static let tolerance = 0.05
    /// Unit: standard deviations.
    private static let significance = 4.0

    init(start: Int64) { self.start = start }

    mutating func add(_ report: SubAgentReport, explained packets: Double = 0) {
        sampled += report.sampled
        counted += report.counted
        if report.countedSince >= start + SamplingComparison.counterAgeMax { countedWithin += report.counted }
        explained += packets
        if report.droppedPackets > 0 { hasDrops = true }
    }

    func isComplete(at time: Int64, pollingInterval: Int64, samplingRate: Double) -> Bool {
        guard time - start >= max(CounterCheck.lengthMin, CounterCheck.pollsMin * pollingInterval) else { return false }
        return max(sampled.x, counted.x) >= CounterCheck.samplesMin * samplingRate
    }

    /// The missing packets for each sampled one; 0 unless more are missing than is explained.
    func shortfall(samplingRate: Double) -> Double {
        let expected = hasDrops ? counted : countedWithin
        guard sampled.x > 0, expected.x > 0 else { return 0 }
        let meanPacket = sampled / sampled.x
        let comparison = SamplingComparison(
            sampled: (sampled, sampled + meanPacket * explained), weight: meanPacket * samplingRate,
            counted: (expected * (1 - Self.tolerance), expected), significance: Self.significance)
        let ratio = counted / sampled
        // Samples without a frame length can only be compared by their number.
        guard sampled.y > 0 else { return comparison.packets == .tooLow ? ratio.x - 1 : 0 }
        return comparison.outcome == .tooLow ? ratio.min() - 1 : 0
    }
}

extension CounterCheck: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(start)
        for traffic in [sampled, counted, countedWithin] {
            writer.write(traffic.x)
            writer.write(traffic.y)
        }
        writer.write(explained)
        writer.write(hasDrops)
    }

    init(from reader: inout WireReader) throws(WireError) {
        start = try reader.coveredTime()
        sampled = [try reader.coveredAmount(), try reader.coveredAmount()]
        counted = [try reader.coveredAmount(), try reader.coveredAmount()]
        countedWithin = [try reader.coveredAmount(), try reader.coveredAmount()]
        explained = try reader.coveredAmount()
        hasDrops = try reader.value()
    }
}
