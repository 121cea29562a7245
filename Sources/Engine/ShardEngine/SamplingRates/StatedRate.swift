// The sampling rate that a label states for one direction of a port. Labels need a lower role than protection, so DDoS
// detection ignores it, and the comparison with the counters continues beside it.

internal import AgentRecords
internal import Wire

struct StatedRate {
    let reportedRate: UInt32, trueRate: UInt32
    /// The last arrival before it applied. Unit: nanoseconds since the Unix epoch.
    let since: Int64

    /// It also applies to the samples that arrived while its label was on the way. Unit: nanoseconds.
    private static let labelDelayMax: Int64 = 300_000_000_000

    func finding(of port: SwitchPort, isEgress: Bool) -> RateFinding {
        func correction(_ interval: Range<Int64>) -> RateCorrection {
            RateCorrection(
                port: port, isEgress: isEgress, reportedRate: reportedRate, trueRate: trueRate, interval: interval,
                isStated: true)
        }
        let earlier: RateCorrection = correction(max(0, since - Self.labelDelayMax)..<since + 1)
        return RateFinding(
            state: .stated, current: earlier, earlier: [earlier], decision: correction(since + 1..<Int64.max))
    }
}

extension StatedRate: WireCodable {
    func encode(into writer: inout WireWriter) {
        for rate in [reportedRate, trueRate] { writer.write(rate) }
        writer.write(since)
    }

    init(from reader: inout WireReader) throws(WireError) {
        (reportedRate, trueRate) = (try reader.value(), try reader.value())
        since = try reader.time(until: Int64.max - 1)
        guard trueRate > 0 else { throw reader.fault(.badValue) }
    }
}
