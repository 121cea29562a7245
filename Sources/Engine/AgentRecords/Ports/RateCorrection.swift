// Ports whose samples report a higher sampling rate than the true one. Shards find them and correct the samples from
// then on. Scans correct those that were recorded earlier.

package import Wire

/// The true sampling rate of samples that were recorded with another one.
package struct RateCorrection: Hashable, Sendable {
    package let port: SwitchPort
    package let isEgress: Bool
    package let reportedRate: UInt32, trueRate: UInt32
    /// Arrival times. Unit: nanoseconds since the Unix epoch.
    package var interval: Range<Int64>
    /// The relative half-width of the true rate's 95 % confidence interval.
    package let error: Double
    /// Whether the true rate is from a label, and not from the counters.
    package let isStated: Bool

    package init(
        port: SwitchPort, isEgress: Bool, reportedRate: UInt32, trueRate: UInt32, interval: Range<Int64>,
        error: Double = 0, isStated: Bool = false
    ) {
        self.port = port
        self.isEgress = isEgress
        self.reportedRate = reportedRate
        self.trueRate = trueRate
        self.interval = interval
        self.error = error
        self.isStated = isStated
    }
}

/// What a shard knows about one direction of such a port. A label and the counters each give a finding of their own.
package struct RateFinding: Hashable, Sendable {
    package enum State: UInt8, Sendable {
        /// The counters have not disagreed for long enough, so samples still count as reported.
        case suspected
        /// Samples count with the rate that the counters show.
        case corrected
        /// Samples count with the rate in the port's label, except in DDoS detection.
        case stated
        /// A correction that the leader has stored no longer applies.
        case ended
    }

    package let state: State
    /// Its interval is that of the latest comparisons.
    package let current: RateCorrection
    /// For the samples that were recorded before the decision. While the rate is suspected, what they would be.
    package let earlier: [RateCorrection]
    /// The decision, for all later samples. The shard corrects those itself, unless it loses its state.
    package let decision: RateCorrection?
    /// The comparison of that interval; nil if there is none.
    package let mismatch: SamplingMismatch?

    /// The label with which an operator states the true sampling rate of a port.
    package static let label: String = "sampling_rate"

    package init(
        state: State, current: RateCorrection, earlier: [RateCorrection] = [], decision: RateCorrection? = nil,
        mismatch: SamplingMismatch? = nil
    ) {
        self.state = state
        self.current = current
        self.earlier = earlier
        self.decision = decision
        self.mismatch = mismatch
    }
}

extension RateCorrection: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(port)
        writer.write(isEgress)
        for rate in [reportedRate, trueRate] { writer.write(rate) }
        for time in [interval.lowerBound, interval.upperBound] { writer.write(time) }
        writer.write(number: error)
        writer.write(isStated)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        (port, isEgress) = (try reader.value(), try reader.value())
        (reportedRate, trueRate) = (try reader.value(), try reader.value())
        let (start, end): (Int64, Int64) = (try reader.time(), try reader.time())
        (error, isStated) = (try reader.amount(), try reader.value())
        guard start <= end, trueRate > 0, error <= 1 else { throw reader.fault(.badValue) }
        interval = start..<end
    }
}

extension RateFinding.State: WireCodable {}

extension RateFinding: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(state)
        writer.write(current)
        writer.write(earlier)
        writer.write(decision)
        writer.write(mismatch)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            state: try reader.value(), current: try reader.value(), earlier: try reader.value(),
            decision: try reader.value(RateCorrection?.self), mismatch: try reader.value(SamplingMismatch?.self))
    }
}
