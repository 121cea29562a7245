// Writes updates (RFC 4271 section 4.3, RFC 4760): what has the same attributes shares messages.

internal import Bytes

struct UpdateWriter {
    private let capabilities: PeerCapabilities
    private(set) var messages: [UInt8] = []
    /// Room for the frame, the two lengths of an update, and the longest head of a reachability attribute.
    private static let overhead = Message.headerBytes + 4 + 4 + 5 + 32

    init(_ capabilities: PeerCapabilities) { self.capabilities = capabilities }

    /// Whether an announcement fits into a message at all.
    static func fits(_ announcement: Announcement, for capabilities: PeerCapabilities) -> Bool {
        overhead + announcement.nlri.bytes.count + announcement.attributes.encoded(for: capabilities).count
            <= Message.bytesMax
    }

    mutating func withdraw(_ nlris: [Announcement.NLRI]) {
        for (family, nlris) in Dictionary(grouping: nlris, by: \.family) {
            for part in parts(of: nlris, bytesMax: Message.bytesMax - UpdateWriter.overhead) {
                family == .ipv4
                    ? write(withdrawn: part, attributes: [], reachable: []) : write(unreachable: part, family)
            }
        }
    }

    mutating func announce(_ announcements: [Announcement]) {
        struct Group: Hashable {
            let family: Family
            let attributes: RouteAttributes
        }
        let groups = Dictionary(grouping: announcements) { Group(family: $0.nlri.family, attributes: $0.attributes) }
        for (group, members) in groups {
            var attributes = group.attributes.encoded(for: capabilities)
            if group.family == .ipv4, let nextHop = group.attributes.nextHop {
                var value: [UInt8] = []
                value.append(nextHop)
                attributes.append(attribute: RouteAttributes.Code.nextHop, flags: 0x40, value)
            }
            for part in parts(
                of: members.map(\.nlri), bytesMax: Message.bytesMax - UpdateWriter.overhead - attributes.count)
            {
                guard group.family != .ipv4 else {
                    write(withdrawn: [], attributes: attributes, reachable: part)
                    continue
                }
                var value = UpdateWriter.head(group.family)
                var nextHop: [UInt8] = []
                for address in [group.attributes.nextHop, group.attributes.linkLocalNextHop] {
                    if let address { nextHop.append(address) }
                }
                value += [UInt8(nextHop.count)] + nextHop + [0] + part
                var all: [UInt8] = []
                all.append(attribute: RouteAttributes.Code.reachable, flags: 0x80, value)
                write(withdrawn: [], attributes: all + attributes, reachable: [])
            }
        }
    }

    /// Writes the End-of-RIB marker (RFC 4724 section 2).
    mutating func end(of family: Family) {
        family == .ipv4 ? write(withdrawn: [], attributes: [], reachable: []) : write(unreachable: [], family)
    }

    private static func head(_ family: Family) -> [UInt8] { [0, UInt8(family.addressFamily), family.subsequent] }

    private mutating func write(unreachable part: [UInt8], _ family: Family) {
        var attribute: [UInt8] = []
        attribute.append(attribute: RouteAttributes.Code.unreachable, flags: 0x80, UpdateWriter.head(family) + part)
        write(withdrawn: [], attributes: attribute, reachable: [])
    }

    private mutating func write(withdrawn: [UInt8], attributes: [UInt8], reachable: [UInt8]) {
        var body: [UInt8] = []
        body.append(bigEndian: UInt16(withdrawn.count))
        body += withdrawn
        body.append(bigEndian: UInt16(attributes.count))
        messages += Message.encoded(.update, body + attributes + reachable)
    }

    private func parts(of nlris: [Announcement.NLRI], bytesMax: Int) -> [[UInt8]] {
        var parts: [[UInt8]] = []
        for nlri in nlris {
            if let last = parts.last, last.count + nlri.bytes.count <= bytesMax {
                parts[parts.count - 1] += nlri.bytes
            } else {
                parts.append(nlri.bytes)
            }
        }
        return parts
    }
}
