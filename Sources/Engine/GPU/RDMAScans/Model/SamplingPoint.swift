// Where a packet was sampled.

package import Bytes
package import Wire

package struct SamplingPoint: NumberingKey {
    package let agent: IPAddress
    package let input: UInt32
    /// See `RDMAPacket.distance`.
    package let distance: UInt16
    package let isIngress: Bool

    package func addWords(to hasher: inout KeyedHasher) {
        agent.addWords(to: &hasher)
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
    private var pairs = Numbering<UInt64>()

    /// By switch.
    static func all(_ points: [IPAddress: [SamplingPoint]], in window: SampleWindow) -> [FirstHops] {
        var all = [FirstHops](repeating: FirstHops(), count: window.switches.count)
        for (source, points) in window.numbered(points, default: []).enumerated() {
            for point in points {
                guard let index = window.index(of: point.agent) else { continue }
                guard let number = window.switches[index].points.find(point) else { continue }
                _ = all[index].pairs.number(pair(source: source, point: number))
            }
        }
        return all
    }

    func contains(_ sample: SwitchSamples.Sample) -> Bool {
        pairs.find(Self.pair(source: sample.key.source, point: Int(sample.point))) != nil
    }

    private static func pair(source: Int, point: Int) -> UInt64 { UInt64(source << 16 | point) }
}
