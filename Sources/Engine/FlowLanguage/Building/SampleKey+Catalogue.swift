// The keys that Weir's own queries use, with the types of their values. `FlowKeys` defines what they read.

package import Bytes

/// The raw values begin the names of the keys.
package enum IPVersion: String, CaseIterable, Sendable {
    case v4 = "ip"
    case v6 = "ip6"

    package init(of address: IPAddress) { self = address.isIPv6 ? .v6 : .v4 }

    /// - Parameter network: an address or a prefix.
    package init(ofNetwork network: String) { self = network.utf8.contains(UInt8(ascii: ":")) ? .v6 : .v4 }
}

/// Selects one of a packet's headers of the same kind. The raw values end the names of the keys.
package enum HeaderPosition: String, Sendable {
    case first = ""
    case second = ".1"
    case third = ".2"
    /// The innermost header: the packet as its host has sent it, whether or not it is in a tunnel.
    case inner = ".inner"
    /// The header of the tunnel; missing in a packet without one.
    case tunnel = ".tunnel"
}

package enum TransportProtocol: String, CaseIterable, Sendable {
    case tcp, udp
}

extension SampleKey where Value == IPAddress {
    package static var agent: SampleKey { SampleKey(named: "agent") }
    package static var arpSender: SampleKey { SampleKey(named: "arpipsender") }

    package static func address(of end: PacketEnd, _ version: IPVersion, in header: HeaderPosition = .first)
        -> SampleKey
    {
        SampleKey(named: version.rawValue + end.rawValue + header.rawValue)
    }

    /// For IPv4 and IPv6 alike.
    package static func address(of end: PacketEnd, in header: HeaderPosition) -> SampleKey {
        .first(of: IPVersion.allCases.map { .address(of: end, $0, in: header) })
    }
}

extension SampleKey where Value == AddressPrefix {
    /// The prefix of the route to the address.
    package static func routePrefix(of end: PacketEnd) -> SampleKey { SampleKey(named: "ip\(end.rawValue)prefix") }

    /// `0.0.0.0/0` or `::/0`.
    package static func addressFamily(of end: PacketEnd) -> SampleKey {
        .first(of: IPVersion.allCases.map { SampleKey<IPAddress>.address(of: end, $0).prefix(length: 0) })
    }
}

extension SampleKey where Value == MACAddress {
    package static func mac(of end: PacketEnd, in header: HeaderPosition = .first) -> SampleKey {
        SampleKey(named: "mac" + end.rawValue + header.rawValue)
    }
}

extension SampleKey where Value == SampledPort {
    package static var inputPort: SampleKey { SampleKey(named: "inputifindex") }
    package static var outputPort: SampleKey { SampleKey(named: "outputifindex") }

    package static func port(isOutput: Bool) -> SampleKey { isOutput ? .outputPort : .inputPort }

    /// Includes the samples that name no port, as ``SampledPort/unnamed``.
    package var orUnnamed: SampleKey { defaulting(to: .unnamed) }
}

extension SampleKey where Value == SampledDirection {
    package static var direction: SampleKey { SampleKey(named: "direction") }
}

extension SampleKey where Value == Bool {
    package static var isUnicast: SampleKey { SampleKey(named: "isunicast") }
    package static var isMulticast: SampleKey { SampleKey(named: "ismulticast") }
    package static var isBroadcast: SampleKey { SampleKey(named: "isbroadcast") }
    package static var isHostDrop: SampleKey { SampleKey(named: "ishostdrop") }
}

extension SampleKey where Value == Int {
    package static var samplingRate: SampleKey { SampleKey(named: "samplingrate") }
    package static var etherType: SampleKey { SampleKey(named: "ethernetprotocol") }
    /// The VLAN in the frame's 802.1Q tag.
    package static var vlanTag: SampleKey { SampleKey(named: "vlan") }
    package static var vxlanVNI: SampleKey { SampleKey(named: "vxlanvni") }
    package static var geneveVNI: SampleKey { SampleKey(named: "genevevni") }
    package static var vni: SampleKey { .first(of: [.vxlanVNI, .geneveVNI]) }
    package static var greProtocol: SampleKey { SampleKey(named: "greprotocol") }

    /// The VLAN in which the switch reports that it has received or sent the frame.
    package static func reportedVLAN(of end: PacketEnd) -> SampleKey { SampleKey(named: "vlan" + end.rawValue) }

    package static func ipProtocol(in header: HeaderPosition) -> SampleKey {
        .first(of: ["ipprotocol", "ip6nexthdr"].map { SampleKey(named: $0 + header.rawValue) })
    }

    /// The TTL or hop limit of the first of these headers that a packet has.
    package static func ttl(in headers: HeaderPosition...) -> SampleKey {
        let names: [String] = headers.flatMap { ["ipttl" + $0.rawValue, "ip6ttl" + $0.rawValue] }
        return .first(of: names.map { SampleKey(named: $0) })
    }

    /// - Parameter transport: nil for both.
    package static func transportPort(
        of end: PacketEnd, _ transport: TransportProtocol? = nil, in header: HeaderPosition = .first
    ) -> SampleKey {
        guard let transport else {
            return .first(of: TransportProtocol.allCases.map { .transportPort(of: end, $0, in: header) })
        }
        return SampleKey(named: transport.rawValue + end.rawValue + "port" + header.rawValue)
    }
}

extension SampleKey where Value == String {
    package static var dropReason: SampleKey { SampleKey(named: "reason") }
    package static var floodKind: SampleKey { SampleKey(named: "floodkind") }

    /// Its values are texts, because the address of a frame without IP is its MAC address.
    package static func end(_ field: EndKey.Field, at level: EndKey.Level) -> SampleKey {
        SampleKey(named: EndKey(field, at: level).name)
    }
}
