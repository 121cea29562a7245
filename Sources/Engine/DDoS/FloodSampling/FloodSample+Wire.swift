// Polls and samples in messages between nodes.

internal import Bytes
internal import Packets
package import Wire

extension SamplePoll: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(protected.prefixes.count))
        for prefix in protected.prefixes {
            writer.write(prefix.address)
            writer.write(byte: UInt8(prefix.length))
        }
        writer.write(serial)
        writer.write(previous)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        var prefixes: [AddressPrefix] = []
        for _ in 0..<(try reader.count(minimumBytes: 2)) {
            guard let prefix = AddressPrefix(try reader.value(), length: Int(try reader.byte())) else {
                throw reader.fault(.badValue)
            }
            prefixes.append(prefix)
        }
        self.init(protected: AddressRanges(prefixes), serial: try reader.value(), previous: try reader.value())
    }
}

extension SampleBatch: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(retained)
        writer.write(threshold)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(retained: try reader.value(), threshold: try reader.finiteNumber())
        guard (1...2 * FloodSample.packetsMax).contains(threshold), retained.count <= SampleBatch.countMax else {
            throw reader.fault(.badValue)
        }
    }
}

extension FloodSample: WireCodable {
    /// More than any sampling rate times any weight of a datagram.
    fileprivate static let packetsMax = 0x1p64

    package func encode(into writer: inout WireWriter) {
        writer.write(withoutPorts: packet)
        writer.write(packets)
        writer.write(time)
        writer.write(agent)
        writer.write(datagram)
        let viewpoint: UInt32 =
            switch viewpoint {
            case .primary: 0
            case .egress: 1
            case .undirectedPort(let index): 2 + UInt32(index) << 2
            case .bridge(let index): 3 + UInt32(index) << 2
            }
        for number in [UInt32(packet.sourcePort), UInt32(packet.destinationPort), UInt32(index), inputPort, viewpoint] {
            writer.write(number)
        }
        writer.write(isEdge)
        writer.write(isDiscarded)
        writer.write(isRateSuspected)
        writer.write(payload)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            try reader.packetWithoutPorts(),
            packets: try reader.finiteNumber(), time: try reader.value(), agent: try reader.value(),
            datagram: try reader.value())
        (packet.sourcePort, packet.destinationPort) = (try reader.integer(), try reader.integer())
        (index, inputPort) = (try reader.integer(), try reader.integer())
        let number: UInt32 = try reader.integer()
        let sourceIndex = UInt16(truncatingIfNeeded: number >> 2)
        viewpoint =
            switch number & 3 {
            case 0: .primary
            case 1: .egress
            case 2: .undirectedPort(sourceIndex)
            default: .bridge(sourceIndex)
            }
        (isEdge, isDiscarded) = (try reader.value(), try reader.value())
        isRateSuspected = try reader.value()
        payload = try reader.value()
        guard (1...FloodSample.packetsMax).contains(packets) else { throw reader.fault(.badValue) }
    }
}

extension TunnelPayload: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(withoutPorts: packet)
        writer.write(UInt32(packet.sourcePort))
        writer.write(UInt32(packet.destinationPort))
        writer.write(greKey)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        var packet = try reader.packetWithoutPorts()
        packet.sourcePort = try reader.integer()
        packet.destinationPort = try reader.integer()
        self.init(packet, greKey: try reader.value(UInt32?.self))
    }
}

extension WireWriter {
    fileprivate mutating func write(withoutPorts packet: FloodPacket) {
        write(packet.source)
        write(packet.destination)
        write(text: packet.kind.name)
        write(packet.bytes)
    }
}

extension WireReader {
    fileprivate mutating func packetWithoutPorts() throws(WireError) -> FloodPacket {
        let source: IPAddress = try value()
        let destination: IPAddress = try value()
        guard let kind = FloodKind(name: try text()), kind != .total else { throw fault(.badValue) }
        return FloodPacket(source: source, destination: destination, kind: kind, bytes: try value())
    }
}
