// Classifies sampled packets for DDoS detection and for the flow key `floodkind`, by fields that FlowSpec rules can
// match.

internal import Bytes
package import Packets
internal import SFlow

extension SampleFacts {
    /// One of a packet's IP headers. No TCP or UDP header precedes it.
    private struct IPHeader {
        let isIPv6: Bool
        /// The number of headers of the same version before it.
        var occurrence = 0
    }

    /// IPv4, IPv6, MPLS and Ethernet. Other payloads, such as ERSPAN's, are copies of packets or no packets at all.
    private static let forwardedGREProtocols: [UInt16] = [0x0800, 0x86DD, 0x8847, 0x6558]

    /// By the outermost IP header: that is the one by which routers decide.
    func readFloodKind(_ header: RawSpan, _ text: inout FixedBytes) -> Value {
        guard let kind = floodKind(header, outermostIP) else { return .null }
        return text.appendText(kind.name)
    }

    /// The outermost IP packet, from the sampled header or else from a sampled_ipv4 or sampled_ipv6 record.
    package func floodPacket(in datagram: RawSpan) -> FloodPacket? {
        if !isDissected { dissect(in: datagram) }
        guard headerRange.upperBound <= datagram.byteCount else { return nil }
        let header = datagram.extracting(headerRange)
        return floodPacket(header, outermostIP) ?? (try? recordedPacket(in: datagram))
    }

    /// The packet inside the outermost one, which must be GRE or IP-in-IP. Its length is that after decapsulation.
    package func tunneledFloodPacket(in datagram: RawSpan) -> (packet: FloodPacket, greKey: UInt32?)? {
        if !isDissected { dissect(in: datagram) }
        guard headerRange.upperBound <= datagram.byteCount else { return nil }
        let header = datagram.extracting(headerRange)
        let anyIP = LayerKindSet(.ipv4).union(LayerKindSet(.ipv6))
        guard let outer = stack.nth(anyIP, 0), let inner = stack.nth(anyIP, 1) else { return nil }
        let isGRE = stack.nth(.anyGRE).map { $0.offset < inner.offset } ?? false
        if isGRE, !Self.forwardedGREProtocols.contains(stack.greProtocol(in: header) ?? 0) { return nil }
        let ip = IPHeader(isIPv6: inner.kind == .ipv6, occurrence: inner.kind == outer.kind ? 1 : 0)
        guard var packet = floodPacket(header, ip) else { return nil }
        packet.bytes -= min(packet.bytes, UInt32(inner.offset - outer.offset))
        return (packet, isGRE ? stack.greKey(in: header) : nil)
    }

    private func floodPacket(_ header: RawSpan, _ ip: IPHeader) -> FloodPacket? {
        let source =
            ip.isIPv6
            ? stack.ipv6Source(in: header, occurrence: ip.occurrence)
            : stack.ipv4Source(in: header, occurrence: ip.occurrence).map(IPAddress.init(v4:))
        let destination =
            ip.isIPv6
            ? stack.ipv6Destination(in: header, occurrence: ip.occurrence)
            : stack.ipv4Destination(in: header, occurrence: ip.occurrence).map(IPAddress.init(v4:))
        guard let source, let destination, let kind = floodKind(header, ip) else { return nil }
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

    private var outermostIP: IPHeader {
        IPHeader(isIPv6: stack.nth(.ipv4).map { $0.offset > stack.nth(.ipv6)?.offset ?? .max } ?? true)
    }

    private func floodKind(_ header: RawSpan, _ ip: IPHeader) -> FloodKind? {
        let number =
            ip.isIPv6
            ? stack.ipv6NextHeader(in: header, occurrence: ip.occurrence)
            : stack.ipv4Protocol(in: header, occurrence: ip.occurrence)
        guard let number else { return nil }
        let fragmentOffset =
            ip.isIPv6
            ? stack.ipv6FragmentOffset(in: header, occurrence: ip.occurrence)
            : stack.ipv4FragmentOffset(in: header, occurrence: ip.occurrence)
        guard fragmentOffset ?? 0 == 0 else { return .fragment }
        switch number {
        case 6:
            guard let flags = stack.tcpFlags(in: header) else { return .tcp }
            return .tcp(flags: flags, hasData: tcpHasData(header, ip))
        case 17: return stack.udpSourcePort(in: header).map { .udp(sourcePort: $0) } ?? .udp
        default: return .protocol(number)
        }
    }

    /// Whether anything follows the TCP header. True if lengths are missing, as with segmentation offload.
    private func tcpHasData(_ header: RawSpan, _ ip: IPHeader) -> Bool {
        guard let words = stack.tcpDataOffset(in: header) else { return true }
        let length =
            ip.isIPv6
            ? stack.ipv6PayloadLength(in: header, occurrence: ip.occurrence)
            : stack.ipv4TotalLength(in: header, occurrence: ip.occurrence)
        guard let length, length > 0 else { return true }
        return Int(length) > Int(words) * 4 + (ip.isIPv6 ? 0 : 20)
    }
}
