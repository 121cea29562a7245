// Kinds of floods: what their packets have in common. The same tells a flood from other traffic to its target, and a
// router which packets to stop.

internal import Bytes

package enum FloodKind: Hashable, Sendable {
    /// Answers of a UDP service that somebody has asked for in the target's name. The port is one of ``amplifiers``.
    case amplification(port: UInt16)
    /// Answers of web servers over UDP: ordinary traffic, which may be much.
    case quic
    /// All other UDP packets.
    case udp
    /// Requests for TCP connections.
    case syn
    /// Answers to such requests; most of them somebody else has sent in the target's name.
    case synAck
    /// TCP acknowledgements without data.
    case ack
    /// TCP resets.
    case rst
    /// Short TCP segments with PSH and ACK.
    case pshAck
    /// All other TCP packets.
    case tcp
    case icmp
    /// Parts of packets other than the first, which have no ports.
    case fragment
    /// Another IP protocol, by its number.
    case other(UInt8)
    /// Everything together.
    case total

    /// Services that answer with far more than they are asked, by their UDP ports.
    package static let amplifiers: [UInt16: String] = [
        17: "qotd", 19: "chargen", 53: "dns", 69: "tftp", 111: "portmap", 123: "ntp", 137: "netbios", 161: "snmp",
        389: "cldap", 427: "slp",
        520: "rip", 623: "ipmi", 1434: "mssql", 1900: "ssdp", 3283: "ard", 3389: "rdp", 3702: "wsd", 5093: "sentinel",
        5351: "natpmp",
        5353: "mdns", 5683: "coap", 10001: "ubiquiti", 10074: "tp240", 11211: "memcached", 27015: "steam",
        32414: "plex", 37810: "dvr",
        47808: "bacnet",
    ]
    /// By port: hashing would cost more than the rest of a sample's classification.
    private static let amplifierBits = amplifiers.keys.reduce(into: [UInt64](repeating: 0, count: 1024)) {
        $0[Int($1 >> 6)] |= 1 &<< UInt64($1)
    }
    private static let ports = Dictionary(uniqueKeysWithValues: amplifiers.map { ($0.value, $0.key) })
    private static let named: [String: FloodKind] = [
        "quic": .quic, "udp": .udp, "syn": .syn, "synack": .synAck, "ack": .ack, "tcp": .tcp, "icmp": .icmp,
        "fragment": .fragment,
        "total": .total, "rst": .rst, "pshack": .pshAck,
    ]
    private static let numberPrefix = "protocol-"

    /// At most 15 bytes.
    package var name: String {
        switch self {
        case .amplification(let port): FloodKind.amplifiers[port] ?? "udp"
        case .quic: "quic"
        case .udp: "udp"
        case .syn: "syn"
        case .synAck: "synack"
        case .ack: "ack"
        case .rst: "rst"
        case .pshAck: "pshack"
        case .tcp: "tcp"
        case .icmp: "icmp"
        case .fragment: "fragment"
        case .other(let number): "\(FloodKind.numberPrefix)\(number)"
        case .total: "total"
        }
    }

    package init?(name: String) {
        if let port = FloodKind.ports[name] {
            self = .amplification(port: port)
        } else if let kind = FloodKind.named[name] {
            self = kind
        } else if name.hasPrefix(FloodKind.numberPrefix),
            let number = UInt8(name.dropFirst(FloodKind.numberPrefix.utf8.count))
        {
            self = .other(number)
        } else {
            return nil
        }
    }

    /// All names except those of protocols by number.
    package static var names: [String] { (Array(ports.keys) + named.keys).ordered() }
}

extension FloodKind {
    /// The kind of a TCP packet.
    /// - Parameter flags: the lower bits are ACK PSH RST SYN FIN (RFC 9293, 3.1).
    package static func tcp(flags: UInt16, hasData: Bool) -> FloodKind {
        switch flags & 0x17 {
        case 0x02: .syn
        case 0x12: .synAck
        case 0x10 where !hasData: .ack
        default: .tcp
        }
    }

    package static func udp(sourcePort: UInt16) -> FloodKind {
        if sourcePort == 443 { return .quic }
        return amplifierBits[Int(sourcePort >> 6)] &>> UInt64(sourcePort) & 1 == 1
            ? .amplification(port: sourcePort) : .udp
    }

    package static func `protocol`(_ number: UInt8) -> FloodKind {
        switch number {
        case 1, 58: .icmp
        case 6: .tcp
        case 17: .udp
        default: .other(number)
        }
    }

    /// Whether its packets have a destination port.
    package var hasPorts: Bool {
        switch self {
        case .amplification, .quic, .udp, .syn, .synAck, .ack, .rst, .pshAck, .tcp: true
        case .icmp, .fragment, .other, .total: false
        }
    }
}
