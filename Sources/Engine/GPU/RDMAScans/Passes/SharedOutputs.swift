// The result of `CollisionPass` for one switch.

internal import History
package import Wire

package struct SharedOutput: Sendable {
    package let ifIndex: UInt32
    /// By large input: the part of its traffic that leaves here.
    package let shares: [UInt32: Double]
    package let samples: Int
    /// The time bin of the first simultaneous burst.
    package let firstBin: Int
    /// Unit: bits per second.
    package let burstRate: Double
    /// The outputs that were not free during those bursts.
    package let busyPorts: [UInt32]
    package let flowCount: Int, firstFlows: [String]
}

extension SharedOutput: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(ifIndex)
        writer.write(shares)
        writer.write(samples)
        writer.write(firstBin)
        writer.write(number: burstRate)
        writer.write(busyPorts)
        writer.write(flowCount)
        writer.write(firstFlows)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        try self.init(
            ifIndex: reader.value(), shares: reader.value(), samples: reader.value(),
            firstBin: reader.integer(in: 0...TimeBins.countMax), burstRate: reader.finiteNumber(),
            busyPorts: reader.value(), flowCount: reader.value(), firstFlows: reader.value())
    }
}

package struct SharedOutputs: PassResult {
    package internal(set) var outputs: [SharedOutput] = []
    /// The ports that samples show to lead to other switches, if this one is a leaf.
    package internal(set) var uplinks: Set<UInt32> = []

    package init() {}

    /// For a switch that has just moved between history sources, the one with more evidence decides.
    package mutating func merge(_ other: SharedOutputs) {
        let best = Dictionary((outputs + other.outputs).map { ($0.ifIndex, $0) }) {
            ($0.samples, $0.firstBin) > ($1.samples, $1.firstBin) ? $0 : $1
        }
        outputs = Array(best.values)
        uplinks.formUnion(other.uplinks)
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(outputs)
        writer.write(Array(uplinks))
    }

    package init(from reader: inout WireReader) throws(WireError) {
        (outputs, uplinks) = try (reader.value(), Set(reader.value([UInt32].self)))
    }
}
