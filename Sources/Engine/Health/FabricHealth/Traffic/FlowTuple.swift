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
    /// The MAC addresses and the EtherType of a frame without IP; empty for a packet.
    private let frame: [String]

    private static let frameKeys = ["macsource", "macdestination", "ethernetprotocol"]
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

    /// The keys that also tell frames without IP apart. A packet's MAC addresses must not split its flow.
    package static func keysWithFrames(readsTunnels: Bool) -> [String] {
        let source: String = PacketKey.source.optional(readsTunnels: readsTunnels)
        let absent: String = PacketKey.absent
        return keys(readsTunnels: readsTunnels)
            + frameKeys.map { "null:[if:[\(source)]:\(absent):\($0):[\(source)]]:\(absent)" }
    }

    /// - Parameter values: those of its keys.
    package init(_ values: some Sequence<String>) {
        let values = Array(values)
        fields = Array(values.prefix(Self.members.count))
        tunnel = Tunnel(values.dropFirst(Self.members.count).prefix(Tunnel.keys.count))
        let rest = Array(values.dropFirst(Self.members.count + Tunnel.keys.count))
        let isFrame = fields.first == PacketKey.absent && rest.count == Self.frameKeys.count
        frame = isFrame && rest[0] != PacketKey.absent ? rest : []
    }

    /// Whether both are one flow, which may have been sampled inside and outside of a tunnel. Tenants can use the same
    /// addresses, so different VNIs are different flows.
    package func isSameFlow(as other: FlowTuple) -> Bool {
        guard fields == other.fields, frame == other.frame else { return false }
        guard let vni = tunnel?.vni, let otherVNI = other.tunnel?.vni else { return true }
        return vni == otherVNI
    }

    package var json: JSONObject {
        var object = JSONObject()
        for (member, value) in zip(Self.members, fields) where value != PacketKey.absent {
            object.set(member.key, UInt16(value).map { .number(Double($0)) } ?? .string(value))
        }
        if let tunnel { object.set("tunnel", tunnel.json) }
        guard !frame.isEmpty else { return object }
        object.set("sourceMac", .string(frame[0]))
        object.set("destinationMac", .string(frame[1]))
        if let type = Int(frame[2]) { object.set("etherType", .count(type)) }
        return object
    }

    /// nil if the addresses are unknown.
    package var text: String? {
        if !frame.isEmpty {
            let type: String? = Int(frame[2]).map { $0 == 0x0806 ? "arp" : "ethertype 0x\(String($0, radix: 16))" }
            return "\(frame[0]) -> \(frame[1]) \(type ?? "ethernet")"
        }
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

package struct FlowRate: Hashable, Sendable {
    package let flow: FlowTuple
    package let bitsPerSecond: Double
    /// Only known if the flows were ranked by it.
    package let packetsPerSecond: Double?

    package init(_ flow: FlowTuple, bitsPerSecond: Double, packetsPerSecond: Double? = nil) {
        self.flow = flow
        self.bitsPerSecond = bitsPerSecond
        self.packetsPerSecond = packetsPerSecond
    }
}

extension [FlowRate] {
    package var json: JSONValue {
        .array(
            map { rate in
                var object = rate.flow.json
                object.set("bitsPerSecond", .number(rate.bitsPerSecond))
                if let packets = rate.packetsPerSecond { object.set("packetsPerSecond", .number(packets)) }
                return .object(object)
            })
    }
}
