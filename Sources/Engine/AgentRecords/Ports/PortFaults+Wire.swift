// Port faults in snapshots and in responses to the coordinator.

package import Wire

extension PortFault.Kind: WireCodable {}

extension PortFault: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(kind)
        writer.write(start)
        writer.write(value)
        let sent = writer.format == .positional ? packed : self
        writer.write(sent.reference)
        writer.write(sent.detail.lane)
        writer.write(flag: detail.isBelowMinimum, tag: .faultIsBelowMinimum)
        writer.write(flag: detail.isPauseStorm, tag: .faultIsPauseStorm)
        writer.write(byte: age)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        kind = try reader.value()
        start = try reader.time()
        value = try reader.amount()
        reference = try reader.amount()
        detail = Detail(lane: try reader.value())
        detail.isBelowMinimum = try reader.flag(tag: .faultIsBelowMinimum)
        detail.isPauseStorm = try reader.flag(tag: .faultIsPauseStorm)
        age = UInt8(try reader.place(below: 3))
        if reader.format == .positional { unpack() }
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
