// What is needed to interpret the entries. With a history directory it is persisted together with them.

internal import Bytes
package import Wire

package struct HistoryMetadata: Sendable {
    var holdings = RecordedIntervals()
    /// The times whose datagrams have been copied to the pinned layer.
    var pins: [IPAddress: Intervals] = [:]
    /// For each layer of port counters, the time up to which it has been computed from the one before.
    var rolledUntil = Layer.portSteps.map { $0 == 0 ? historyTimeMax : 0 }

    package init() {}

    mutating func restart(forgettingFrom time: Int64, seen: Range<Int64>?) {
        holdings.restart(forgettingFrom: time, seen: seen)
        pins = pins.mapValues { $0.clamped(to: 0..<time) }
        for tier in rolledUntil.indices.dropFirst() { rolledUntil[tier] = min(rolledUntil[tier], time) }
    }
}

extension HistoryMetadata: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(holdings)
        writer.write(pins)
        writer.write(rolledUntil)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        holdings = try reader.value()
        pins = try reader.value()
        rolledUntil = try reader.value()
        guard rolledUntil.count == Layer.ports.count, rolledUntil.allSatisfy((0...historyTimeMax).contains) else {
            throw reader.fault(.badValue)
        }
    }
}
