// Requests the RDMA samples themselves. Only a cluster with nodes of 0.3 uses this.

internal import Bytes
internal import History
internal import Packets
internal import Wire

struct RDMARequest: HistoryRequest {
    let selection: Selection

    static let number: UInt8 = 20
    static let protocolVersion = 5
    /// More than the plan's budget holds, so only datagrams that are exempt from downsampling can exceed it.
    private static let samplesMax = 1 << 20

    func respond(_ context: ScanContext) -> Scanned<[RDMASample]> {
        var samples: [RDMASample] = []
        var (report, _) = context.readRDMASamples(of: selection, withSequenceNumbers: true) {
            if samples.count < RDMARequest.samplesMax { samples += $0 }
        }
        report.isTruncated = samples.count >= RDMARequest.samplesMax
        return Scanned(report: report, result: samples)
    }
}

extension RDMARequest {
    func encode(into writer: inout WireWriter) { writer.write(selection) }
    init(from reader: inout WireReader) throws(WireError) { selection = try reader.value() }
}

extension RDMASample: WireCodable {
    func encode(into writer: inout WireWriter) {
        packet.source.encode(into: &writer)
        packet.destination.encode(into: &writer)
        agent.encode(into: &writer)
        writer.write(signed: arrival)
        writer.write(
            byte: packet.kind.rawValue | (packet.isMarked ? 4 : 0) | (isIngress ? 8 : 0) | (timestamp != nil ? 16 : 0))
        if let timestamp { writer.write(signed: arrival - timestamp) }
        writer.write(word: mac.bits << 16 | UInt64(packet.distance))
        writer.write(unsigned: scale)
        for number in [packet.queuePair, input, output, frameBytes, sequenceNumber] {
            writer.write(unsigned: UInt64(number))
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        func number() throws(WireError) -> UInt32 { UInt32(truncatingIfNeeded: try reader.unsigned()) }
        packet = RDMAPacket(source: try IPAddress(from: &reader), destination: try IPAddress(from: &reader))
        agent = try IPAddress(from: &reader)
        arrival = try reader.signed()
        let flags = try reader.byte()
        (packet.kind, packet.isMarked, isIngress) = (
            RDMAPacket.Kind(rawValue: flags & 3) ?? .data, flags & 4 != 0, flags & 8 != 0
        )
        if flags & 16 != 0 { timestamp = try arrival &- reader.signed() }
        let word = try reader.word()
        (mac, packet.distance, scale) = (
            MACAddress(word >> 16), UInt16(truncatingIfNeeded: word), try reader.unsigned()
        )
        (packet.queuePair, input, output, frameBytes, sequenceNumber) = try (
            number(), number(), number(), number(), number()
        )
    }
}
