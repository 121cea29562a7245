// Port faults in snapshots and in responses to the coordinator.

package import Wire

extension PortFault.Kind: WireCodable {}

extension PortFault: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(kind)
        writer.write(start)
        writer.write(value)
        writer.write(reference)
        writer.write(detail.lane)
        writer.write(detail.isBelowMinimum)
        writer.write(detail.isPauseStorm)
        writer.write(byte: age)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        kind = try reader.value()
        start = try reader.time()
        value = try reader.amount()
        reference = try reader.amount()
        detail = Detail(lane: try reader.value())
        detail.isBelowMinimum = try reader.value()
        detail.isPauseStorm = try reader.value()
        age = UInt8(try reader.place(below: 3))
    }
}

extension PortFaults: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(active)
        writer.write(transitions)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        (active, transitions) = (try reader.value(), try reader.value())
        guard transitions.count <= PortFaults.transitionsMax, transitions.allSatisfy({ $0 >= 0 }) else {
            throw reader.fault(.badValue)
        }
    }
}
