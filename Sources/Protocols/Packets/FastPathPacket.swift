// Plain packets, which nearly all samples are: Ethernet, at most one VLAN tag, IP without options, TCP or UDP without a
// tunnel, all within the sampled bytes. Their headers have known places, so a few comparisons tell everything about
// them, and a stack is only written for those who ask for it. The result equals that of the general steps in the other
// files; a test compares both.

public import Bytes

/// The headers of a fast-path packet. There are eight shapes without a payload layer.
public struct FastPathShape: Hashable, Sendable, BitwiseCopyable {
    /// The sum of 1 for UDP instead of TCP, 2 for IPv6 instead of IPv4, 4 for a VLAN tag, 8 for DNS and 16 for RoCEv2.
    public let number: UInt8

    @inlinable
    public init(number: UInt8) { self.number = number }

    @inlinable public var isUDP: Bool { number & 1 != 0 }
    @inlinable public var isIPv6: Bool { number & 2 != 0 }
    @inlinable public var isTagged: Bool { number & 4 != 0 }
    @inlinable public var hasPayloadLayer: Bool { number >= 8 }

    /// Offsets of the headers from the start of the packet.
    @inlinable public var networkOffset: Int { isTagged ? 18 : 14 }
    @inlinable public var transportOffset: Int { networkOffset &+ (isIPv6 ? 40 : 20) }

    @inlinable
    public var kinds: LayerKindSet {
        LayerKindSet(.ethernet).union(isTagged ? LayerKindSet(.vlan) : []).union(LayerKindSet(isIPv6 ? .ipv6 : .ipv4))
            .union(LayerKindSet(isUDP ? .udp : .tcp)).union(
                hasPayloadLayer ? LayerKindSet(number < 16 ? .dns : .infinibandBTH) : [])
    }
}

public struct FastPathPacket: Sendable, BitwiseCopyable {
    public let shape: FastPathShape
    /// Length of the IP packet according to its header, plus any MPLS labels. Unit: bytes.
    @usableFromInline var ipBytes: Int
    /// Length of the TCP or UDP header. Unit: bytes.
    @usableFromInline let transportBytes: Int

    /// The layers that may follow UDP.
    @usableFromInline
    enum Payload { case noLayer, dnsOrRoCE, unexamined }

    /// The shortest headers of a plain packet: Ethernet, IPv4 and UDP. Unit: bytes.
    @inlinable static var headerBytesMin: Int { 42 }

    /// nil for every other packet.
    /// - Parameters:
    ///   - header: the sampled bytes, from the Ethernet header on.
    ///   - allowsPayloadLayer: whether to accept DNS and RoCEv2, which are frequent and never contain another packet.
    @inlinable
    @inline(always)
    public init?(_ header: RawSpan, allowsPayloadLayer: Bool = false) {
        guard let (type, isTagged) = FastPathPacket.etherType(header) else { return nil }
        self.init(header, type: type, isTagged: isTagged, payload: allowsPayloadLayer ? .dnsOrRoCE : .noLayer)
    }

    /// The type behind at most one VLAN tag; nil if the packet is too short for the fast path.
    @inlinable
    @inline(always)
    static func etherType(_ header: RawSpan) -> (type: UInt16, isTagged: Bool)? {
        // Checked once, so that the compiler knows it at each later read.
        guard header.byteCount >= headerBytesMin else { return nil }
        let isTagged = (try? header.uint16(at: 12)) == 0x8100
        guard let type = try? header.uint16(at: isTagged ? 16 : 12) else { return nil }
        return (type, isTagged)
    }

    /// Reads from the IP header on.
    @inlinable
    @inline(always)
    init?(_ header: RawSpan, type: UInt16, isTagged: Bool, payload allowed: Payload) {
        do throws(OutOfBounds) {
            let network = isTagged ? 18 : 14
            let start = try header.uint64(at: network)
            let isIPv6 = type == 0x86DD
            let number: UInt8
            let headerBytes: Int
            if isIPv6 {
                guard start >> 60 == 6 else { return nil }
                headerBytes = 40
                ipBytes = 40 + Int(start >> 16 & 0xFFFF)
                number = UInt8(truncatingIfNeeded: start >> 8)
            } else {
                // Version 4, a header of five words, and not a later fragment.
                guard type == 0x0800, start >> 56 == 0x45, start & 0x1FFF == 0 else { return nil }
                headerBytes = 20
                ipBytes = Int(start >> 32 & 0xFFFF)
                number = try header.uint8(at: network + 9)
            }
            let transport = network + headerBytes
            guard let length = try FastPathPacket.transportBytes(number, header, at: transport),
                // Lengths of 0, from segmentation offload, are left to the general steps.
                ipBytes >= headerBytes + length, transport + length <= header.byteCount
            else { return nil }
            var payload: UInt8 = 0
            if number == 17, allowed != .unexamined, let layer = UDPPort.layer(ports: try header.uint32(at: transport))
            {
                // The layer exists if its first byte is within all lengths.
                guard allowed == .dnsOrRoCE, layer == .dns || layer == .infinibandBTH,
                    min(ipBytes - headerBytes, header.byteCount - transport, Int(try header.uint16(at: transport + 4)))
                        > length
                else { return nil }
                payload = layer == .dns ? 8 : 16
            }
            transportBytes = length
            shape = FastPathShape(number: payload | (isTagged ? 4 : 0) | (isIPv6 ? 2 : 0) | (number == 17 ? 1 : 0))
        } catch {
            return nil
        }
    }

    /// The length of a TCP or UDP header.
    @inlinable
    @inline(__always)
    static func transportBytes(_ number: UInt8, _ header: RawSpan, at start: Int) throws(OutOfBounds) -> Int? {
        switch number {
        case 6:
            let words = Int(try header.uint8(at: start + 12) >> 4)
            return words >= 5 ? words * 4 : nil
        case 17: return try header.uint16(at: start + 4) >= 8 ? 8 : nil
        default: return nil
        }
    }

    /// The length of the frame: see `frameBytes` for everything that agents report.
    /// - Parameters:
    ///   - frameLength: sampled_header.frame_length, 0 when the agent does not know it.
    ///   - capturedLength: number of captured bytes.
    @inlinable
    @inline(__always)
    package func frameBytes(frameLength: UInt32, capturedLength: Int) -> UInt64 {
        let reported = Int(frameLength)
        let implied = shape.networkOffset + ipBytes + 4
        if reported != 0, reported + 4 >= capturedLength, reported + 22 >= implied { return UInt64(frameLength) }
        return correctedFrameBytes(frameLength, capturedLength)
    }

    /// The length of a frame for which the agent reports an impossible one.
    @usableFromInline
    func correctedFrameBytes(_ frameLength: UInt32, _ capturedLength: Int) -> UInt64 {
        Packets.frameBytes(
            headerProtocol: 1, frameLength: frameLength, stripped: 0, capturedLength: capturedLength,
            outermostIP: (shape.networkOffset, ipBytes)
        ).bytes
    }
}

extension LayerStack {
    /// Replaces the stack by that of a fast-path packet without a payload layer.
    func set(_ packet: FastPathPacket) {
        let shape = packet.shape
        reset()
        record(.ethernet, 0, 14)
        if shape.isTagged { record(.vlan, 14, 4) }
        record(shape.isIPv6 ? .ipv6 : .ipv4, shape.networkOffset, shape.transportOffset - shape.networkOffset)
        record(shape.isUDP ? .udp : .tcp, shape.transportOffset, packet.transportBytes)
    }

    @inline(__always)
    private func record(_ kind: LayerKind, _ offset: Int, _ length: Int) {
        // Exact: headers of a plain packet end within the first 512 bytes.
        append(
            Layer(kind: kind, offset: UInt16(truncatingIfNeeded: offset), length: UInt16(truncatingIfNeeded: length)))
    }
}
