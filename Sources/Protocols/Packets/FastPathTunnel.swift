// A fast-path packet in VXLAN or Geneve, or behind MPLS labels. In an EVPN fabric most samples are of this kind. The
// result equals that of the general steps; a test compares both.

internal import Bytes

package struct FastPathTunnel: Sendable, BitwiseCopyable {
    /// `vxlan`, `geneve` or `mpls`.
    package let kind: LayerKind
    /// The outermost IP packet. Its network and transport headers are `labelBytes` later than its shape says.
    package let outer: FastPathPacket
    package private(set) var labelBytes = 0
    /// The encapsulated Ethernet frame and its offset; nil and 0 for MPLS.
    package private(set) var inner: FastPathShape?, innerOffset = 0

    private static let labelCountMax = 8
    private static let udpBytes = 8, baseHeaderBytes = 8
    /// A frame length may include the check sequence and a few tags that were removed.
    private static let trailerBytesMax = 22

    /// nil for every other packet.
    /// - Parameter frameLength: of the original packet, 0 when unknown.
    package init?(_ header: RawSpan, frameLength: UInt32) {
        let header = header.extracting(first: DissectionLimits.headerBytesMax)
        guard let (type, isTagged) = FastPathPacket.etherType(header) else { return nil }
        let found =
            type == 0x8847
            ? try? FastPathTunnel(labelled: header, isTagged: isTagged, frameLength: Int(frameLength))
            : try? FastPathTunnel(overUDP: header, type: type, isTagged: isTagged)
        guard let found else { return nil }
        self = found
    }

    @inline(always)
    private init?(overUDP header: RawSpan, type: UInt16, isTagged: Bool) throws(OutOfBounds) {
        guard let outer = FastPathPacket(header, type: type, isTagged: isTagged, payload: .unexamined),
            outer.shape.isUDP
        else { return nil }
        let udp = outer.shape.transportOffset
        let start = udp + Self.udpBytes
        let word = try header.uint32(at: start)
        switch UDPPort.layer(ports: try header.uint32(at: udp)) {
        // The flag for a valid network identifier.
        case .vxlan where word & 0x0800_0000 != 0:
            kind = .vxlan
            innerOffset = start + Self.baseHeaderBytes
        // Version 0 with an Ethernet payload. The rest of the first byte counts the words of options.
        case .geneve where word & 0xC000_FFFF == 0x6558:
            kind = .geneve
            innerOffset = start + Self.baseHeaderBytes + 4 * Int(word >> 24)
        default: return nil
        }
        self.outer = outer
        let udpEnd = udp + Int(try header.uint16(at: udp + 4))
        let end = min(min(udpEnd, outer.shape.networkOffset + outer.ipBytes), header.byteCount)
        guard innerOffset <= end,
            let packet = FastPathPacket(header.extracting(innerOffset..<end), allowsPayloadLayer: true)
        else { return nil }
        inner = packet.shape
    }

    @inline(always)
    private init?(labelled header: RawSpan, isTagged: Bool, frameLength: Int) throws(OutOfBounds) {
        let start = isTagged ? 18 : 14
        var end = start + 4
        // Until the bottom of the stack.
        while try header.uint32(at: end - 4) & 0x100 == 0 {
            guard end < start + 4 * Self.labelCountMax else { return nil }
            end += 4
        }
        let type: UInt16 = try header.uint8(at: end) >> 4 == 6 ? 0x86DD : 0x0800
        let shifted = header.extracting(droppingFirst: end - start)
        guard var packet = FastPathPacket(shifted, type: type, isTagged: isTagged, payload: .dnsOrRoCE) else {
            return nil
        }
        // Otherwise it may be a pseudowire whose MAC address resembles an IP header.
        let fillsFrame = (0...Self.trailerBytesMax).contains(frameLength - end - packet.ipBytes)
        guard fillsFrame || frameLength == 0 else { return nil }
        packet.ipBytes += end - start
        kind = .mpls
        outer = packet
        labelBytes = end - start
    }

    package var kinds: LayerKindSet { outer.shape.kinds.union(LayerKindSet(kind)).union(inner?.kinds ?? []) }
}
