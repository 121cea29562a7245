// Whether a port's packet samples agree with its counters. The history compares them, and fabric health reports the
// mismatches.

package import Bytes
package import Wire

package struct SamplingMismatch: Hashable, Sendable {
    package enum Kind: UInt8, Sendable {
        /// The samples of this direction stand for more or less traffic than its counters have.
        case input, output
        /// The samples of each direction agree with the counters of the other one.
        case reversed
    }

    package let kind: Kind
    /// The estimate from the samples, and the counters; those of input for `reversed`, unless only output is sampled.
    /// Unit: bits per second.
    package let sampled: Double, counted: Double
    package let samples: Int
    /// Whether the agent reports samples that it could not send.
    package let isRateLimited: Bool

    package init(_ kind: Kind, sampled: Double, counted: Double, samples: Int, isRateLimited: Bool) {
        self.kind = kind
        self.sampled = sampled
        self.counted = counted
        self.samples = samples
        self.isRateLimited = isRateLimited
    }
}

/// A port whose comparison is inconclusive has no verdict.
package struct SamplingVerdict: Hashable, Sendable {
    package let agent: IPAddress
    package let ifIndex: UInt32
    /// The times that were compared. Unit: nanoseconds since the Unix epoch.
    package let start: Int64, end: Int64
    /// Empty if they agree.
    package let mismatches: [SamplingMismatch]

    package init(agent: IPAddress, ifIndex: UInt32, start: Int64, end: Int64, mismatches: [SamplingMismatch]) {
        self.agent = agent
        self.ifIndex = ifIndex
        self.start = start
        self.end = end
        self.mismatches = mismatches
    }
}

extension SamplingMismatch.Kind: WireCodable {}

extension SamplingMismatch: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(kind)
        for rate in [sampled, counted] { writer.write(number: rate) }
        writer.write(samples)
        writer.write(isRateLimited)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            try reader.value(), sampled: try reader.amount(), counted: try reader.amount(), samples: try reader.value(),
            isRateLimited: try reader.value())
    }
}

extension SamplingVerdict: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(ifIndex)
        for time in [start, end] { writer.write(time) }
        writer.write(mismatches)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            agent: try reader.value(), ifIndex: try reader.value(), start: try reader.time(), end: try reader.time(),
            mismatches: try reader.value())
    }
}
