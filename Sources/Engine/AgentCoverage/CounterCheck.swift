// Compares a sub-agent's samples with the port counters, which show the loss that no sequence number does.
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
        if report.countedSince >= start + SamplingTest.counterAgeMax { countedWithin += report.counted }
        explained += packets
        if report.droppedPackets > 0 { hasDrops = true }
    }

    func isComplete(at time: Int64, pollingInterval: Int64, samplingRate: Double) -> Bool {
        guard time - start >= max(CounterCheck.lengthMin, CounterCheck.pollsMin * pollingInterval) else { return false }
        return max(sampled.x, counted.x) >= CounterCheck.samplesMin * samplingRate
    }

    /// The missing packets for each sampled one; 0 unless more are missing than is explained.
    func shortfall(samplingRate: Double) -> Double {
        guard sampled.x > 0 else { return 0 }
        // Offloads change the number of packets, and agents count different headers, so both units must show it.
        func packets(_ traffic: SubAgentReport.Traffic) -> Double {
            sampled.y > 0 ? min(traffic.x, traffic.y * sampled.x / sampled.y) : traffic.x
        }
        let expected = packets(hasDrops ? counted : countedWithin)
        let test = SamplingTest(weight: samplingRate, significance: CounterCheck.significance)
        guard test.isTooLow(sampled.x + explained, for: expected * (1 - CounterCheck.tolerance)) else { return 0 }
        return packets(counted) / sampled.x - 1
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
