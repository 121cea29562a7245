// The kind of a captured frame, named for a user who expected something else.

import Bytes

package enum PacketKind: Hashable, Sendable, CustomStringConvertible {
    /// A link type that is not supported.
    case link(LinkType)
    /// A frame without IP. nil when it is too short to tell.
    case ethernet(type: UInt16?)
    case ip(protocolNumber: UInt8)
    /// TCP with the lower port, which usually is the service's.
    case tcp(port: UInt16)
    case udp(port: UInt16)
    /// NetFlow, IPFIX, and sFlow of any version, by the destination port.
    case flows(FlowProtocol, port: UInt16)
    /// An sFlow datagram of which the capture has only the beginning.
    case cutShort(port: UInt16)

    package enum FlowProtocol: Hashable, Sendable {
        case netFlow(version: UInt16)
        case ipfix
        case sFlow(version: UInt32)
    }

    init(_ frame: CapturedFrame, _ bytes: RawSpan) {
        do throws(FrameRefusal) {
            let packet = try IPPacket(bytes, try NetworkHeader(frame.linkType, bytes))
            self = .ip(protocolNumber: packet.transport)
            let start = packet.payload.lowerBound
            // A later fragment has no ports.
            guard packet.fragment?.offset ?? 0 == 0, [IPPacket.tcp, IPPacket.udp].contains(packet.transport),
                let source = try? bytes.uint16(at: start), let destination = try? bytes.uint16(at: start + 2)
            else { return }
            guard packet.transport == IPPacket.udp else {
                self = .tcp(port: min(source, destination))
                return
            }
            let flows = FlowProtocol(bytes, at: start + 8)
            let isCut = packet.fragment == nil && packet.payload.upperBound > bytes.byteCount
            switch flows {
            case .sFlow(version: 5)? where isCut: self = .cutShort(port: destination)
            case let flows?: self = .flows(flows, port: destination)
            case nil: self = .udp(port: min(source, destination))
            }
        } catch {
            self =
                error == .linkType
                ? .link(frame.linkType) : .ethernet(type: NetworkHeader.etherType(frame.linkType, bytes))
        }
    }

    package var description: String {
        switch self {
        case .link(let type): "frames of unsupported link type \(type.rawValue)\(type.name.map { " (\($0))" } ?? "")"
        case .ethernet(nil): "frames without a readable IP header"
        case .ethernet(let type?) where type < 0x0600: "IEEE 802.3 frames without IP"
        case .ethernet(let type?): PacketKind.etherTypes[type] ?? "EtherType 0x\(String(type, radix: 16))"
        case .ip(let number): PacketKind.protocols[number] ?? "IP protocol \(number)"
        case .tcp(let port): "TCP port \(port)"
        case .udp(let port): "UDP port \(port)"
        case .flows(let flows, let port): "\(flows) to UDP port \(port)"
        case .cutShort(let port): "sFlow to UDP port \(port), truncated by the capture's snap length"
        }
    }

    private static let etherTypes: [UInt16: String] = [
        0x0800: "malformed IPv4", 0x86DD: "malformed IPv6", 0x0806: "ARP", 0x8847: "MPLS", 0x8863: "PPPoE",
        0x8864: "PPPoE",
        0x8809: "LACP", 0x888E: "IEEE 802.1X", 0x88CC: "LLDP", 0x88E5: "MACsec",
    ]
    private static let protocols: [UInt8: String] = [
        1: "ICMP", 2: "IGMP", 6: "TCP fragments", 17: "UDP fragments", 47: "GRE", 50: "IPsec (ESP)", 58: "ICMPv6",
        89: "OSPF",
        112: "VRRP", 132: "SCTP",
    ]
}

extension PacketKind.FlowProtocol: CustomStringConvertible {
    /// Recognises the protocol by the first bytes of the payload. Counts and lengths must be plausible, too, since any
    /// 16 bits could be a version number. Sources: RFC 3954, section 5.1; RFC 7011, section 3.1; sFlow version 5,
    /// section 5.
    /// - Parameter start: offset of the payload, directly behind the UDP header.
    init?(_ bytes: RawSpan, at start: Int) {
        guard let head = try? bytes.uint32(at: start), let length = try? bytes.uint16(at: start - 4) else { return nil }
        let second = head & 0xFFFF
        switch head >> 16 {
        case 0 where [2, 4, 5].contains(head) && (try? bytes.uint32(at: start + 4)).map { $0 <= 2 } ?? false:
            self = .sFlow(version: head)
        // Valid record counts: as many as fit into a datagram.
        case 5 where (1...30).contains(second), 7 where (1...28).contains(second), 9 where (1...255).contains(second):
            self = .netFlow(version: UInt16(head >> 16))
        case 10 where second + 8 == length: self = .ipfix
        default: return nil
        }
    }

    package var description: String {
        switch self {
        case .netFlow(let version): "NetFlow version \(version)"
        case .ipfix: "IPFIX"
        case .sFlow(5): "malformed sFlow"
        case .sFlow(let version): "sFlow version \(version)"
        }
    }
}

extension LinkType {
    /// Names of common link types that are not supported.
    fileprivate var name: String? {
        switch rawValue {
        case 9, 50, 51: "PPP"
        case 104: "Cisco HDLC"
        case 105, 119, 127, 163, 192: "Wi-Fi"
        case 187, 201, 254: "Bluetooth"
        case 189, 220, 249: "USB"
        case 195, 215, 230: "IEEE 802.15.4"
        case 239: "Linux netfilter log"
        case 253: "Linux netlink"
        default: nil
        }
    }
}
