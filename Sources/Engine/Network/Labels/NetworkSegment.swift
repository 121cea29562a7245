// VLANs and VNIs. They separate tenants, who may use the same addresses.

package import Bytes
package import Wire

package struct NetworkSegment: Hashable, Comparable, Sendable, CustomStringConvertible {
    package enum Kind: String, CaseIterable, Sendable {
        case vlan, vni

        /// IEEE 802.1Q reserves the VLAN IDs 0 and 4095.
        package var ids: ClosedRange<UInt32> { self == .vlan ? 1...4_094 : 0...0xFF_FFFF }
    }

    package let kind: Kind
    package let id: UInt32

    package init?(_ kind: Kind, _ id: some BinaryInteger) {
        guard let id = UInt32(exactly: id), kind.ids.contains(id) else { return nil }
        self.kind = kind
        self.id = id
    }

    /// Parses `vlan10` or `vni50001`.
    package init?(_ text: String) {
        guard let kind = Kind.allCases.first(where: { text.hasPrefix($0.rawValue) }) else { return nil }
        guard let id = UInt32(text.dropFirst(kind.rawValue.count)) else { return nil }
        self.init(kind, id)
    }

    package var description: String { "\(kind.rawValue)\(id)" }

    package static func < (a: NetworkSegment, b: NetworkSegment) -> Bool {
        a.kind == b.kind ? a.id < b.id : a.kind == .vlan
    }
}

/// One of the hosts that use an address: `10.1.1.11@vlan10`.
package struct QualifiedAddress: Hashable, Sendable, CustomStringConvertible {
    package let address: IPAddress
    package let segment: NetworkSegment

    package init(_ address: IPAddress, in segment: NetworkSegment) {
        self.address = address
        self.segment = segment
    }

    package init?(_ text: String) {
        let parts = text.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2, let address = IPAddress(parts[0]), let segment = NetworkSegment(parts[1]) else {
            return nil
        }
        self.init(address, in: segment)
    }

    package var description: String { "\(address)@\(segment)" }
}

/// A host whose address another host uses at the same time in another VLAN.
package struct VLANHost: Hashable, Sendable {
    package let mac: MACAddress
    package let vlan: NetworkSegment
    package let port: LabelTable.AccessPort

    package init(mac: MACAddress, vlan: NetworkSegment, port: LabelTable.AccessPort) {
        self.mac = mac
        self.vlan = vlan
        self.port = port
    }
}

extension NetworkSegment: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(kind == .vni)
        writer.write(id)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let isVNI: Bool = try reader.value()
        let id: UInt32 = try reader.value()
        guard let segment = NetworkSegment(isVNI ? .vni : .vlan, id) else { throw reader.fault(.badValue) }
        self = segment
    }
}

extension VLANHost: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(mac.bits)
        writer.write(vlan)
        writer.write(port)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let mac: UInt64 = try reader.value()
        guard mac >> 48 == 0 else { throw reader.fault(.badValue) }
        self.init(mac: MACAddress(mac), vlan: try reader.value(), port: try reader.value())
    }
}
