// Where a packet was sampled.

package import Bytes
package import Wire

package struct SamplingPoint: Hashable, Sendable {
    package let agent: IPAddress
    package let input: UInt32
    /// See `RDMAPacket.distance`.
    package let distance: UInt16
    package let isIngress: Bool

    // Called for each sample, and faster than the synthesized one.
    package func hash(into hasher: inout Hasher) {
        hasher.combine(agent.stableHash)
        hasher.combine(UInt64(input) << 16 | UInt64(distance))
    }
}

extension SamplingPoint: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(input)
        writer.write(UInt32(distance))
        writer.write(isIngress)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        try self.init(
            agent: reader.value(), input: reader.value(), distance: reader.integer(), isIngress: reader.value())
    }
}

/// The sources whose packets count at each point of a switch.
struct FirstHops {
    /// By point, in ascending order.
    private var sources: [[Int]]

    /// By switch.
    static func all(_ points: [IPAddress: [SamplingPoint]], in window: SampleWindow) -> [FirstHops] {
        var sources: [SamplingPoint: [Int]] = [:]
        for (source, points) in window.numbered(points, default: []).enumerated() {
            for point in points { sources[point, default: []].append(source) }
        }
        return window.switches.map { FirstHops(sources: $0.points.values.map { sources[$0] ?? [] }) }
    }

    func contains(_ sample: SwitchSamples.Sample) -> Bool {
        let point = Int(sample.point)
        var (low, high) = (0, sources[point].count)
        while low < high {
            let middle = (low + high) / 2
            if sources[point][middle] == sample.key.source { return true }
            if sources[point][middle] < sample.key.source { low = middle + 1 } else { high = middle }
        }
        return false
    }
}
