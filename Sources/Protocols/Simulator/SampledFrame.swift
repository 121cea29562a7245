// Creates the frames that switches "sample": the first bytes of packet n of a flow at a switch. Only done when a sample is
// taken.

import Bytes
internal import Capture

extension SimulatedFlow {
    /// Bytes of a frame that a sample holds at most; the specification's default.
    static let sampledBytesMax = 128
    /// 802.1Q priority of tagged flows.
    static let tagPriority: UInt16 = 3

    /// Appends the frame without its FCS, truncated to the sampled length.
    func appendSampledFrame(at hop: Hop, packet: Int, to bytes: inout [UInt8]) {
        let start = bytes.count
        let isIPv6 = tuple.source.isIPv6
        bytes.append(hop.destinationMAC)
        bytes.append(hop.sourceMAC)
        hop.tunnel?.appendHeaders(of: self, at: hop, to: &bytes)
        if let vlan {
            bytes.append16(0x8100)
            bytes.append16(SimulatedFlow.tagPriority << 13 | vlan)
        }
        bytes.append16(isIPv6 ? 0x86DD : 0x0800)
        let segmentOctets = packetOctets - IPHeader.lengthBytes(isIPv6: isIPv6)
        IPHeader(
            source: tuple.source, destination: tuple.destination, transport: tuple.transport,
            payloadBytes: segmentOctets, hopLimit: hop.innerHopLimit, identification: UInt16(truncatingIfNeeded: packet),
            trafficClass: trafficClass(at: hop, packet: packet), fragmentOffset: isFragment ? 185 : 0
        ).append(to: &bytes)
        if !isFragment { appendTransport(packet: packet, segmentOctets: segmentOctets, to: &bytes) }
        let length = min(SimulatedFlow.sampledBytesMax, frameOctets + hop.overheadOctets - 4)
        let fillerCount = max(0, length - (bytes.count - start))
        bytes += (0..<fillerCount).lazy.map { UInt8(truncatingIfNeeded: packet &+ $0) }
        bytes.removeLast(bytes.count - start - length)
    }

    private func appendTransport(packet: Int, segmentOctets: Int, to bytes: inout [UInt8]) {
        switch tuple.transport {
        case Transport.tcp:
            SimulatedFlow.appendTCP(
                tuple.sourcePort, tuple.destinationPort, packet: packet, dataOctets: segmentOctets - 20, flags: flags, to: &bytes)
        case Transport.udp:
            bytes.append16(tuple.sourcePort)
            bytes.append16(tuple.destinationPort)
            bytes.append16(UInt16(truncatingIfNeeded: segmentOctets))
            bytes.append16(0)
            if let vxlanNetwork {
                appendInner(network: vxlanNetwork, packet: packet, octets: segmentOctets - 16, to: &bytes)
            }
            if let roce { appendBaseTransportHeader(roce, packet: packet, to: &bytes) }
        default:
            // Echo request of ICMP or ICMPv6: type, code, checksum, identifier, sequence number.
            bytes.append(tuple.transport == Transport.icmpv6 ? 128 : 8)
            bytes.append(0)
            bytes.append16(0)
            bytes.append16(1)
            bytes.append16(UInt16(truncatingIfNeeded: packet))
        }
    }

    /// RoCEv2 as commonly deployed: DSCP 26 for data and 48 for congestion notifications, both ECN-capable.
    private func trafficClass(at hop: Hop, packet: Int) -> UInt8 {
        switch roce {
        case nil: 0
        case .write(let markedOneIn): 26 << 2 | (hop.hopLimit == 62 && packet % markedOneIn == 0 ? 3 : 2)
        case .acknowledge: 26 << 2 | 2
        case .congestionNotification: 48 << 2 | 2
        }
    }

    /// Opcode, flags, partition key, destination queue pair, packet sequence number; then what the opcode requires.
    private func appendBaseTransportHeader(_ roce: RoCEPacket, packet: Int, to bytes: inout [UInt8]) {
        let (queuePair, sequence) = (UInt32(tuple.sourcePort), UInt32(packet & 0xFF_FFFF))
        let words: [UInt32] =
            switch roce {
            case .write: [0x0740_FFFF, queuePair, sequence]
            case .acknowledge: [0x1140_FFFF, queuePair, sequence << 4 & 0xFF_FFFF, sequence]
            case .congestionNotification: [0x8100_FFFF, 1 << 30 | queuePair, 0, 0, 0, 0, 0]
            }
        for word in words { bytes.append32(word) }
    }

    /// Transport checksums cover data that a sample does not include, so they are 0.
    private static func appendTCP(
        _ sourcePort: UInt16, _ destinationPort: UInt16, packet: Int, dataOctets: Int, flags: UInt8? = nil,
        to bytes: inout [UInt8]
    ) {
        bytes.append16(sourcePort)
        bytes.append16(destinationPort)
        bytes.append32(UInt32(truncatingIfNeeded: packet &* dataOctets))
        bytes.append32(1)
        bytes.append(5 << 4)
        bytes.append(flags ?? (dataOctets > 0 ? 0x18 : 0x10))  // PSH+ACK, ACK
        bytes.append16(65_535)
        bytes.append32(0)
    }

    /// Appends a VXLAN header, then a TCP segment between two virtual machines.
    private func appendInner(network: UInt32, packet: Int, octets: Int, to bytes: inout [UInt8]) {
        bytes.append32(0x0800_0000)
        bytes.append32(network << 8)
        bytes.append(MACAddress(0x02AA_0000_0002))
        bytes.append(MACAddress(0x02AA_0000_0001))
        bytes.append16(0x0800)
        let segmentOctets = octets - 14 - 20
        IPHeader(
            source: IPAddress(v4: 0xAC10_0001), destination: IPAddress(v4: 0xAC10_0002), transport: Transport.tcp,
            payloadBytes: segmentOctets, hopLimit: 64, identification: UInt16(truncatingIfNeeded: packet)
        ).append(to: &bytes)
        SimulatedFlow.appendTCP(40_001, 443, packet: packet, dataOctets: segmentOctets - 20, to: &bytes)
    }
}
