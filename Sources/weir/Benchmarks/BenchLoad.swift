// The input of every benchmark.

package import Bytes
internal import Capture
internal import SFlow

/// All datagrams of a capture, in memory.
package struct BenchLoad: Sendable {
    package private(set) var bytes: [UInt8] = []
    package private(set) var datagrams: [(range: Range<Int>, source: IPAddress, arrival: Int64)] = []

    package init(path: String) throws {
        var reader = try DatagramReader(path: path)
        while let datagram = try reader.next() {
            let start = bytes.count
            reader.withPayload(of: datagram) { payload in
                payload.withUnsafeBytes { bytes.append(contentsOf: $0) }
            }
            datagrams.append((start..<bytes.count, datagram.source, datagram.arrivalNanoseconds))
        }
    }

    private init() {}

    /// Some of the datagrams as a later repetition of the capture has them: with later arrivals, sequence numbers and
    /// uptimes.
    package func repeated(_ range: Range<Int>, round: Int) -> BenchLoad {
        var copy = BenchLoad()
        let shift = Int64(round) * span
        for datagram in datagrams[range] {
            let start = copy.bytes.count
            copy.bytes += bytes[datagram.range]
            copy.datagrams.append((start..<copy.bytes.count, datagram.source, datagram.arrival + shift))
            guard
                let header = try? DatagramHeader(
                    copy.bytes.span.bytes.extracting(start..<copy.bytes.count), udpSource: datagram.source)
            else { continue }
            let words = [
                header.sequenceNumber &+ UInt32(truncatingIfNeeded: round * datagrams.count),
                header.uptimeMilliseconds &+ UInt32(truncatingIfNeeded: shift / 1_000_000),
            ]
            for byte in 0..<8 {
                copy.bytes[start + header.firstSampleOffset - 12 + byte] = UInt8(
                    truncatingIfNeeded: words[byte / 4] >> (24 - byte % 4 * 8))
            }
        }
        return copy
    }

    package func forEach(_ body: (RawSpan, IPAddress, Int64) -> Void) {
        let all = bytes.span.bytes
        for datagram in datagrams { body(all.extracting(datagram.range), datagram.source, datagram.arrival) }
    }

    /// Time from the start of the capture to that of its repetition. Unit: nanoseconds.
    private var span: Int64 {
        (datagrams.last?.arrival ?? 0) - min(datagrams.first?.arrival ?? 0, datagrams.last?.arrival ?? 0)
            + 1_000_000_000
    }
}
