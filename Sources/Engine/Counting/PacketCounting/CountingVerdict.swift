// Whether some samples count towards a total, and how many of them may be on the wrong side.

package import Wire

package struct CountingVerdict: Equatable, Sendable, BitwiseCopyable {
    package let isCounted: Bool
    package let uncertainPercent: UInt8

    /// No earlier port samples these packets.
    package static let first = CountingVerdict(isCounted: true, uncertainty: 0)
    /// These packets count at an earlier port.
    package static let repeated = CountingVerdict(isCounted: false, uncertainty: 0)
    package static let probablyFirst = CountingVerdict(isCounted: true, uncertainty: 1)
    package static let probablyRepeated = CountingVerdict(isCounted: false, uncertainty: 1)

    package init(isCounted: Bool, uncertainty: Double) {
        self.isCounted = isCounted
        uncertainPercent = uncertainty > 0 ? UInt8((100 * min(uncertainty, 1)).rounded()) : 0
    }

    /// The share of the packets for which the opposite may be true.
    package var uncertainty: Double { Double(uncertainPercent) / 100 }

    /// The smallest and the largest share of the packets that are new.
    package var low: Double { isCounted ? 1 - uncertainty : 0 }
    package var high: Double { isCounted ? 1 : uncertainty }

    /// A switch that samples on egress does so for each copy that it sends.
    func forMulticast(at ingressPort: IngressPort) -> CountingVerdict {
        isCounted && ingressPort.sampling == .forwarded ? .probablyFirst : self
    }

    package func uncertain(byAtLeast share: Double) -> CountingVerdict {
        CountingVerdict(isCounted: isCounted, uncertainty: max(uncertainty, share))
    }
}

extension CountingVerdict: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(byte: uncertainPercent << 1 | (isCounted ? 1 : 0))
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let byte = try reader.byte()
        isCounted = byte & 1 == 1
        uncertainPercent = byte >> 1
        guard uncertainPercent <= 100 else { throw reader.fault(.badValue) }
    }
}

/// Packets with several verdicts.
package struct VerdictMix: Sendable {
    package private(set) var packets = 0.0
    private var counted = 0.0
    /// The bounds on the number of new packets.
    package private(set) var low = 0.0
    package private(set) var high = 0.0

    package init() {}

    package mutating func add(_ verdict: CountingVerdict, packets: Double) {
        self.packets += packets
        if verdict.isCounted { counted += packets }
        low += verdict.low * packets
        high += verdict.high * packets
    }

    /// The verdict of the majority, with the others as its uncertainty.
    package var verdict: CountingVerdict {
        let isCounted = 2 * counted > packets
        return CountingVerdict(isCounted: isCounted, uncertainty: isCounted ? 1 - low / packets : high / packets)
    }
}
