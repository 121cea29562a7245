// A flow as its hosts have sent it, and the tunnel in which it was sampled.

package import FlowLanguage
package import JSON

package struct Tunnel: Hashable, Sendable {
    package let source: String, destination: String
    let vni: Int?

    package static let keys: [PacketKey] = [.tunnelSource, .tunnelDestination, .vni]

    /// nil for a packet without a tunnel.
    /// - Parameter values: those of ``keys``.
    package init?(_ values: ArraySlice<String>) {
        let values = Array(values)
        guard values.count == Self.keys.count, values[0] != PacketKey.absent else { return nil }
        source = values[0]
        destination = values[1]
        vni = Int(values[2])
    }

    var json: JSONValue {
        .members(["source": .string(source), "destination": .string(destination), "vni": vni.map(JSONValue.count)])
    }

    var text: String { "tunnel \(source) -> \(destination)" + (vni.map { ", VNI \($0)" } ?? "") }
}

package struct FlowTuple: Hashable, Sendable {
    /// The addresses, the protocol and the ports.
    package let fields: [String]
    let tunnel: Tunnel?

    private static let members: KeyValuePairs<String, PacketKey> = [
        "source": .source, "destination": .destination, "protocol": .ipProtocol, "sourcePort": .sourcePort,
        "destinationPort": .destinationPort,
    ]
    private static let protocolNames = ["1": "icmp", "6": "tcp", "17": "udp", "58": "icmpv6"]

    /// Stands for all flows that are not listed.
    package static let unknown = FlowTuple([])

    package static func keys(readsTunnels: Bool) -> [String] {
        (members.map(\.value) + Tunnel.keys).map { $0.optional(readsTunnels: readsTunnels) }
    }

    /// - Parameter values: those of its keys.
    package init(_ values: some Sequence<String>) {
        let values = Array(values)
        fields = Array(values.prefix(Self.members.count))
        tunnel = Tunnel(values.dropFirst(Self.members.count))
    }

    /// Whether both are one flow, which may have been sampled inside and outside of a tunnel. Tenants can use the same
    /// addresses, so different VNIs are different flows.
    package func isSameFlow(as other: FlowTuple) -> Bool {
        guard fields == other.fields else { return false }
        guard let vni = tunnel?.vni, let otherVNI = other.tunnel?.vni else { return true }
        return vni == otherVNI
    }

    package var json: JSONObject {
        var object = JSONObject()
        for (member, value) in zip(Self.members, fields) where value != PacketKey.absent {
            object.set(member.key, UInt16(value).map { .number(Double($0)) } ?? .string(value))
        }
        if let tunnel { object.set("tunnel", tunnel.json) }
        return object
    }

    /// nil for a frame without an IP header.
    package var text: String? {
        guard fields.count == Self.members.count, fields[0] != PacketKey.absent else { return nil }
        func end(_ address: String, _ port: String) -> String {
            guard port != PacketKey.absent else { return address }
            return address.contains(":") ? "[\(address)]:\(port)" : "\(address):\(port)"
        }
        let transport = Self.protocolNames[fields[2]] ?? "protocol \(fields[2])"
        let flow = "\(end(fields[0], fields[3])) -> \(end(fields[1], fields[4])) \(transport)"
        return tunnel.map { "\(flow) (\($0.text))" } ?? flow
    }
}
