// A route or a FlowSpec rule to advertise: its NLRI and its path attributes.

package import Bytes

package struct Announcement: Hashable, Sendable {
    /// What identifies it: of two with the same, the later replaces the earlier.
    package struct NLRI: Hashable, Sendable {
        package let family: Family
        /// As in an update (NLRI).
        let bytes: [UInt8]

        /// The same for the same nlri in every process: sixteen hexadecimal digits (FNV-1a).
        package var digest: String {
            let hash = (Array(family.rawValue.utf8) + bytes).reduce(0xCBF2_9CE4_8422_2325 as UInt64) {
                ($0 ^ UInt64($1)) &* 0x100_0000_01B3
            }
            let digits = String(hash, radix: 16)
            return String(repeating: "0", count: 16 - digits.count) + digits
        }
    }

    package let nlri: NLRI
    package let attributes: RouteAttributes

    init(_ nlri: NLRI, _ attributes: RouteAttributes) {
        self.nlri = nlri
        self.attributes = attributes
    }

    /// Whether it fits into one UPDATE for every kind of neighbour.
    package var fitsMessage: Bool {
        let longest = PeerCapabilities(localASN: .max, isInternal: false, hasFourOctetNumbers: false)
        return UpdateWriter.fits(self, for: longest)
    }

    package init(prefix: AddressPrefix, _ attributes: RouteAttributes) {
        var bytes: [UInt8] = []
        bytes.append(prefix)
        nlri = NLRI(family: prefix.address.isIPv6 ? .ipv6 : .ipv4, bytes: bytes)
        self.attributes = attributes
    }

    package init(rule match: PacketMatch, _ attributes: RouteAttributes) {
        nlri = NLRI(family: match.isIPv6 ? .flowspec6 : .flowspec, bytes: match.encoded())
        self.attributes = attributes
    }
}

/// Path attributes (RFC 4271 section 5). What depends on the neighbour is added when it is encoded.
package struct RouteAttributes: Hashable, Sendable {
    /// The raw value is the one on the wire.
    package enum Origin: UInt8, CaseIterable, Sendable { case igp, egp, incomplete }

    /// RFC 8092
    package struct LargeCommunity: Hashable, Comparable, Sendable {
        /// Three.
        package let parts: [UInt32]

        package init(parts: [UInt32]) { self.parts = parts }

        package static func < (a: LargeCommunity, b: LargeCommunity) -> Bool {
            a.parts.lexicographicallyPrecedes(b.parts)
        }
    }

    package var origin = Origin.igp
    /// Without the local ASN, which is prepended for eBGP neighbours.
    package var path: [UInt32] = []
    /// Routes need one; rules only where they redirect to it.
    package var nextHop: IPAddress?
    /// Beside an IPv6 next hop on the same link (RFC 2545 section 3).
    package var linkLocalNextHop: IPAddress?
    package var med: UInt32?
    /// For iBGP neighbours.
    package var localPreference: UInt32?
    package var communities: Set<UInt32> = []
    package var largeCommunities: Set<LargeCommunity> = []
    /// RFC 4360
    package var extendedCommunities: Set<UInt64> = []
    /// An extended community with room for an IPv6 address (RFC 5701): redirects to it.
    package var redirectIPv6: IPAddress?

    package init() {}
}

/// What the encoding of attributes depends on.
struct PeerCapabilities: Hashable {
    var localASN: UInt32
    /// Whether the neighbour is in the same AS.
    var isInternal: Bool
    var hasFourOctetNumbers: Bool
}

extension RouteAttributes {
    /// Attribute type codes.
    enum Code {
        static let origin: UInt8 = 1, path: UInt8 = 2, nextHop: UInt8 = 3, med: UInt8 = 4, localPreference: UInt8 = 5
        static let atomicAggregate: UInt8 = 6, aggregator: UInt8 = 7, communities: UInt8 = 8, originator: UInt8 = 9,
            clusters: UInt8 = 10
        static let reachable: UInt8 = 14, unreachable: UInt8 = 15, extendedCommunities: UInt8 = 16,
            fourOctetPath: UInt8 = 17
        static let fourOctetAggregator: UInt8 = 18, ipv6ExtendedCommunities: UInt8 = 25, largeCommunities: UInt8 = 32
    }

    private enum Flags {
        static let wellKnown: UInt8 = 0x40, optional: UInt8 = 0x80, optionalTransitive: UInt8 = 0xC0,
            extendedLength: UInt8 = 0x10
    }

    private static let localPreferenceStandard: UInt32 = 100

    /// All but the next hop, which has its place by the family.
    func encoded(for capabilities: PeerCapabilities) -> [UInt8] {
        var bytes: [UInt8] = []
        func add(_ flags: UInt8, _ code: UInt8, _ value: [UInt8]) { bytes.append(attribute: code, flags: flags, value) }
        func add(_ flags: UInt8, _ code: UInt8, _ number: UInt32) {
            var value: [UInt8] = []
            value.append(bigEndian: number)
            add(flags, code, value)
        }
        add(Flags.wellKnown, Code.origin, [origin.rawValue])
        let path = capabilities.isInternal ? path : [capabilities.localASN] + path
        add(Flags.wellKnown, Code.path, RouteAttributes.segments(path, fourOctets: capabilities.hasFourOctetNumbers))
        if let med { add(Flags.optional, Code.med, med) }
        if capabilities.isInternal {
            add(Flags.wellKnown, Code.localPreference, localPreference ?? RouteAttributes.localPreferenceStandard)
        }
        var value: [UInt8] = []
        for community in communities.ordered() { value.append(bigEndian: community) }
        if !value.isEmpty { add(Flags.optionalTransitive, Code.communities, value) }
        value = []
        for community in extendedCommunities.ordered() { value.append(bigEndian: community) }
        if !value.isEmpty { add(Flags.optionalTransitive, Code.extendedCommunities, value) }
        if !capabilities.hasFourOctetNumbers, path.contains(where: { $0 > UInt32(UInt16.max) }) {
            add(Flags.optionalTransitive, Code.fourOctetPath, RouteAttributes.segments(path, fourOctets: true))
        }
        if let redirectIPv6 {
            value = [0x00, 0x0C]
            value.append(redirectIPv6)
            add(Flags.optionalTransitive, Code.ipv6ExtendedCommunities, value + [0, 0])
        }
        value = []
        for community in largeCommunities.ordered() { for part in community.parts { value.append(bigEndian: part) } }
        if !value.isEmpty { add(Flags.optionalTransitive, Code.largeCommunities, value) }
        return bytes
    }

    /// Sequences of at most 255 numbers (RFC 4271 section 4.3, AS_PATH).
    private static func segments(_ path: [UInt32], fourOctets: Bool) -> [UInt8] {
        var bytes: [UInt8] = []
        for start in stride(from: 0, to: path.count, by: 255) {
            let numbers = path[start..<min(start + 255, path.count)]
            bytes += [2, UInt8(numbers.count)]
            for number in numbers {
                if fourOctets {
                    bytes.append(bigEndian: number)
                } else {
                    bytes.append(bigEndian: UInt16(exactly: number) ?? OpenMessage.placeholder)
                }
            }
        }
        return bytes
    }
}

extension [UInt8] {
    mutating func append(attribute code: UInt8, flags: UInt8, _ value: [UInt8]) {
        append(value.count > 255 ? flags | 0x10 : flags)
        append(code)
        if value.count > 255 { append(bigEndian: UInt16(value.count)) } else { append(UInt8(value.count)) }
        append(contentsOf: value)
    }
}
