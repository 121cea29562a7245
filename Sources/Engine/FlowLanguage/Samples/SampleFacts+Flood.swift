// Classifies sampled packets for DDoS detection and for the flow key `floodkind`, by fields that FlowSpec rules can
// match.

internal import Bytes
package import Packets
internal import SFlow

extension SampleFacts {
    /// By the outermost IP header: that is the one by which routers decide.
    func readFloodKind(_ header: RawSpan, _ text: inout FixedBytes) -> Value {
        guard let kind = floodKind(header) else { return .null }
        return text.appendText(kind.name)
    }

    /// The outermost IP packet, from the sampled header or else from a sampled_ipv4 or sampled_ipv6 record.
    package func floodPacket(in datagram: RawSpan) -> FloodPacket? {
        if !isDissected { dissect(in: datagram) }
        guard headerRange.upperBound <= datagram.byteCount else { return nil }
        let header = datagram.extracting(headerRange)
        let isIPv6 = isOutermostIPv6
        guard
            let source = isIPv6 ? stack.ipv6Source(in: header) : stack.ipv4Source(in: header).map(IPAddress.init(v4:)),
            let destination = isIPv6
                ? stack.ipv6Destination(in: header) : stack.ipv4Destination(in: header).map(IPAddress.init(v4:))
        else { return try? recordedPacket(in: datagram) }
        guard let kind = floodKind(header) else { return nil }
        var packet = FloodPacket(
            source: source, destination: destination, kind: kind, bytes: UInt32(clamping: frameLength ?? 0))
        guard kind.hasPorts else { return packet }
        if kind.isTCP {
            packet.destinationPort = stack.tcpDestinationPort(in: header) ?? 0
            packet.refineKind(tcpFlags: stack.tcpFlags(in: header) ?? 0)
        } else {
            packet.sourcePort = stack.udpSourcePort(in: header) ?? 0
            packet.destinationPort = stack.udpDestinationPort(in: header) ?? 0
        }
        return packet
    }

    /// Both records have length, protocol, two addresses, two ports and the TCP flags (sFlow version 5, section 5).
    private func recordedPacket(in datagram: RawSpan) throws(OutOfBounds) -> FloodPacket? {
        let ipv4 = body(of: FlowLayoutID.sampledIPv4.index, in: datagram)
        let isIPv6 = ipv4 == nil
        guard let range = ipv4 ?? body(of: FlowLayoutID.sampledIPv6.index, in: datagram) else { return nil }
        let record = datagram.extracting(range)
        let ports = isIPv6 ? 40 : 16
        let source: IPAddress
        let destination: IPAddress
        if isIPv6 {
            source = IPAddress(v6High: try record.uint64(at: 8), low: try record.uint64(at: 16))
            destination = IPAddress(v6High: try record.uint64(at: 24), low: try record.uint64(at: 32))
        } else {
            (source, destination) = (IPAddress(v4: try record.uint32(at: 8)), IPAddress(v4: try record.uint32(at: 12)))
        }
        let length = try record.uint32(at: 0)
        let number = UInt8(truncatingIfNeeded: try record.uint32(at: 4))
        let sourcePort = UInt16(truncatingIfNeeded: try record.uint32(at: ports))
        let flags = UInt16(truncatingIfNeeded: try record.uint32(at: ports + 8))
        let kind: FloodKind =
            switch number {
            case 6: .tcp(flags: flags, hasData: length > FloodKind.ackBytesMax(isIPv6: isIPv6))
            case 17: .udp(sourcePort: sourcePort)
            default: .protocol(number)
            }
        var packet = FloodPacket(source: source, destination: destination, kind: kind, bytes: length)
        if number == 17 { packet.sourcePort = sourcePort }
        if kind.hasPorts { packet.destinationPort = UInt16(truncatingIfNeeded: try record.uint32(at: ports + 4)) }
        packet.refineKind(tcpFlags: flags)
        return packet
    }

    private var isOutermostIPv6: Bool { stack.nth(.ipv4).map { $0.offset > stack.nth(.ipv6)?.offset ?? .max } ?? true }

    private func floodKind(_ header: RawSpan) -> FloodKind? {
        let isIPv6 = isOutermostIPv6
        guard let number = isIPv6 ? stack.ipv6NextHeader(in: header) : stack.ipv4Protocol(in: header) else {
            return nil
        }
        let fragmentOffset = isIPv6 ? stack.ipv6FragmentOffset(in: header) : stack.ipv4FragmentOffset(in: header)
        guard fragmentOffset ?? 0 == 0 else { return .fragment }
        switch number {
        case 6:
            guard let flags = stack.tcpFlags(in: header) else { return .tcp }
            return .tcp(flags: flags, hasData: tcpHasData(header, isIPv6: isIPv6))
        case 17: return stack.udpSourcePort(in: header).map { .udp(sourcePort: $0) } ?? .udp
        default: return .protocol(number)
        }
    }

    /// Whether anything follows the TCP header. True if lengths are missing, as with segmentation offload.
    private func tcpHasData(_ header: RawSpan, isIPv6: Bool) -> Bool {
        guard let words = stack.tcpDataOffset(in: header) else { return true }
        let length = isIPv6 ? stack.ipv6PayloadLength(in: header) : stack.ipv4TotalLength(in: header)
        guard let length, length > 0 else { return true }
        return Int(length) > Int(words) * 4 + (isIPv6 ? 0 : 20)
    }
}
