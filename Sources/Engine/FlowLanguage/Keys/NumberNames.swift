// Names for the values of numeric keys: users write "tcp" instead of 6.

/// The registry that names the values of a numeric key.
enum NumberNames: Hashable, Sendable {
    case none
    /// IANA, "Protocol Numbers".
    case protocols
    /// IANA, "IEEE 802 Numbers", EtherType values.
    case etherTypes
    /// See ``DSCP``.
    case dscp
    /// See ``DNSType``.
    case dnsTypes

    /// - Parameter name: in lower case.
    func number(_ name: String) -> UInt64? {
        switch self {
        case .none: nil
        case .protocols: NumberNames.protocolNumbers[name]
        case .etherTypes: NumberNames.etherTypeNumbers[name]
        case .dscp: NumberNames.codePoints[name]
        case .dnsTypes: NumberNames.dnsTypeNumbers[name]
        }
    }

    var example: String? {
        switch self {
        case .none: nil
        case .protocols: "tcp"
        case .etherTypes: "arp"
        case .dscp: "ef"
        case .dnsTypes: "AAAA"
        }
    }

    private static let protocolNumbers: [String: UInt64] = [
        "icmp": 1, "igmp": 2, "ipv4": 4, "ipip": 4, "tcp": 6, "egp": 8, "udp": 17, "dccp": 33, "ipv6": 41, "rsvp": 46,
        "gre": 47, "esp": 50,
        "ah": 51, "icmp6": 58, "icmpv6": 58, "ipv6-icmp": 58, "eigrp": 88, "ospf": 89, "pim": 103, "vrrp": 112,
        "l2tp": 115, "sctp": 132,
        "udplite": 136,
    ]
    private static let etherTypeNumbers: [String: UInt64] = [
        "ip": 0x0800, "ipv4": 0x0800, "arp": 0x0806, "rarp": 0x8035, "vlan": 0x8100, "ip6": 0x86DD, "ipv6": 0x86DD,
        "lacp": 0x8809,
        "mpls": 0x8847, "pppoe": 0x8864, "eapol": 0x888E, "qinq": 0x88A8, "lldp": 0x88CC, "macsec": 0x88E5,
        "ptp": 0x88F7, "fcoe": 0x8906,
        "roce": 0x8915,
    ]
    private static let codePoints = Dictionary(
        (0..<64 as Range<UInt8>).map { (String(DSCP.name($0).prefix { $0 != "(" }), UInt64($0)) }.filter {
            $0.0 != "dscp"
        },
        uniquingKeysWith: { first, _ in first })
    private static let dnsTypeNumbers = Dictionary(
        uniqueKeysWithValues: (0...257 as ClosedRange<UInt16>).map { (DNSType.name($0).lowercased(), UInt64($0)) })
}
