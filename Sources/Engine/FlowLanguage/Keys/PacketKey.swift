// The keys by which Weir's own queries describe a packet: for IPv4 and IPv6 alike, and as the hosts have sent it, also
// where it is in a tunnel.

package import Bytes

package enum PacketKey: Sendable {
    case source, destination, ipProtocol, sourcePort, destinationPort, ttl
    /// The destination port, or the source port if that one is ephemeral.
    case service
    case tunnelSource, tunnelDestination, tunnelTTL, vni

    /// The value for a packet that lacks the field.
    package static let absent = "-"
    /// Of the node protocol. Earlier releases can read only the outer headers.
    package static let tunnelsVersion = 7

    /// Has the value ``absent`` instead of omitting the packet.
    package func optional(readsTunnels: Bool) -> String {
        "null:[\(required(readsTunnels: readsTunnels))]:\(Self.absent)"
    }

    package func required(readsTunnels: Bool) -> String {
        func inner(_ first: String, _ second: String) -> String {
            readsTunnels ? "or:\(first).inner:\(second).inner" : "or:\(first):\(second)"
        }
        func tunnel(_ first: String, _ second: String) -> String {
            // No packet has so many headers.
            readsTunnels ? "or:\(first).tunnel:\(second).tunnel" : "\(first).99"
        }
        switch self {
        case .source: return inner("ipsource", "ip6source")
        case .destination: return inner("ipdestination", "ip6destination")
        case .ipProtocol: return inner("ipprotocol", "ip6nexthdr")
        case .sourcePort: return inner("tcpsourceport", "udpsourceport")
        case .destinationPort: return inner("tcpdestinationport", "udpdestinationport")
        case .ttl: return inner("ipttl", "ip6ttl")
        case .tunnelSource: return tunnel("ipsource", "ip6source")
        case .tunnelDestination: return tunnel("ipdestination", "ip6destination")
        case .tunnelTTL: return tunnel("ipttl", "ip6ttl")
        case .vni: return "or:vxlanvni:genevevni"
        case .service:
            let from = Self.sourcePort.required(readsTunnels: readsTunnels)
            let to = Self.destinationPort.required(readsTunnels: readsTunnels)
            return "if:[range:[\(to)]:0:\(SummaryInputs.ephemeralPortMin - 1)]:true:[\(to)]:[\(from)]"
        }
    }
}

package enum PacketEnd: String, CaseIterable, Sendable {
    case source, destination

    package var key: PacketKey { self == .source ? .source : .destination }

    /// The condition that a packet, or the one that it encapsulates, has one of these at this end.
    /// - Parameter addresses: IP addresses or prefixes; at least one.
    package func condition(_ addresses: [String]) -> String {
        let families = Dictionary(grouping: addresses) { $0.utf8.contains(UInt8(ascii: ":")) ? "ip6" : "ip" }
        let comparisons = families.keys.ordered().flatMap { family in
            let values = families[family, default: []].joined(separator: ",")
            return ["\(family)\(rawValue)=\(values)", "\(family)\(rawValue).1=\(values)"]
        }
        return "(\(comparisons.joined(separator: "|")))"
    }

    package func condition(_ address: IPAddress) -> String { condition([address.description]) }
}
