// Ports whose samples report a higher sampling rate than the true one. Shards find them and correct the samples from
// then on. Scans correct those that were recorded earlier.

package import Wire

/// The true sampling rate of samples that were recorded with another one.
package struct RateCorrection: Hashable, Sendable {
    package let port: SwitchPort
    package let isEgress: Bool
    package let reportedRate: UInt32, trueRate: UInt32
    /// Arrival times. Unit: nanoseconds since the Unix epoch.
    package let interval: Range<Int64>

    package init(port: SwitchPort, isEgress: Bool, reportedRate: UInt32, trueRate: UInt32, interval: Range<Int64>) {
        self.port = port
        self.isEgress = isEgress
        self.reportedRate = reportedRate
        self.trueRate = trueRate
        self.interval = interval
    }
}

/// What a shard knows about one direction of such a port.
package struct RateFinding: Hashable, Sendable {
    package enum State: UInt8, Sendable {
        /// The counters have not disagreed for long enough, so samples still count as reported.
        case suspected
        /// Samples count with the rate that the counters show.
        case corrected
        /// Samples count with the rate in the port's label.
        case stated
    }

    package let state: State
    /// Its interval is that of the latest comparisons.
    package let current: RateCorrection
    /// For the samples that were recorded before the decision. While the rate is suspected, what they would be.
    package let earlier: [RateCorrection]
    /// The comparison of that interval; nil if there is none.
    package let mismatch: SamplingMismatch?

    /// The label with which an operator states the true sampling rate of a port.
    package static let label: String = "sampling_rate"

    package init(state: State, current: RateCorrection, earlier: [RateCorrection], mismatch: SamplingMismatch?) {
        self.state = state
        self.current = current
        self.earlier = earlier
        self.mismatch = mismatch
    }
}

extension RateCorrection: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(port)
        writer.write(isEgress)
        for rate in [reportedRate, trueRate] { writer.write(rate) }
        for time in [interval.lowerBound, interval.upperBound] { writer.write(time) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        (port, isEgress) = (try reader.value(), try reader.value())
        (reportedRate, trueRate) = (try reader.value(), try reader.value())
        let (start, end): (Int64, Int64) = (try reader.time(), try reader.time())
        guard start <= end, trueRate > 0 else { throw reader.fault(.badValue) }
        interval = start..<end
    }
}

extension RateFinding.State: WireCodable {}

extension RateFinding: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(state)
        writer.write(current)
        writer.write(earlier)
        writer.write(mismatch)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            state: try reader.value(), current: try reader.value(), earlier: try reader.value(),
            mismatch: try reader.value(SamplingMismatch?.self))
    }
}
