// Derives filters from a user's by replacing its keys.

internal import Bytes
internal import History
internal import FlowLanguage

enum FilterText {
    /// The keys of each end of a packet, apart from its MAC address.
    private static func keys(at end: PacketEnd) -> [String] {
        ["ip\(end)", "ip6\(end)", "tcp\(end)port", "udp\(end)port", "sctp\(end)port"]
    }

    /// Selects the responses to the packets.
    static func mirrored(_ filter: String) -> String {
        let sources = keys(at: .source) + ["macsource"]
        let destinations = keys(at: .destination) + ["macdestination"]
        let opposites = Dictionary(uniqueKeysWithValues: zip(sources + destinations, destinations + sources))
        return replacingKeys(of: filter) { name in
            if let key = EndKey(name: name) { return EndKey(key.field.opposite, at: key.level).name }
            let stem = String(name.prefix { $0 != "." })
            return opposites[stem].map { $0 + name.dropFirst(stem.count) }
        }
    }

    /// Also selects the packets while they are in a tunnel.
    static func followingTunnels(_ filter: String, between addresses: [PacketEnd: [String]]) -> String {
        // A tunnel has no TCP or SCTP header of its own.
        let hidden =
            PacketEnd.allCases.flatMap(keys).filter { $0.hasPrefix("ip") || $0.hasPrefix("udp") } + [
                "ipprotocol", "ip6nexthdr", "ipdscp", "ip6dscp",
            ]
        let inner = replacingKeys(of: filter) { name in
            guard let key = EndKey(name: name) else { return hidden.contains(name) ? name + ".inner" : nil }
            return key.level == .outer || key.level == .host ? EndKey(key.field, at: .inner).name : nil
        }
        guard inner != filter else { return filter }
        // All of VXLAN is UDP. So the filter applies to a tunnel's header only if the addresses do.
        let endpoints = PacketEnd.allCases.flatMap { end in
            Dictionary(grouping: addresses[end, default: []]) { $0.utf8.contains(UInt8(ascii: ":")) ? "ip6" : "ip" }
                .map { "\($0.key)\(end).tunnel=\($0.value.joined(separator: ","))" }.ordered()
        }
        let isBetweenEndpoints = endpoints.isEmpty ? "" : "&(\(endpoints.joined(separator: "|")))"
        return "(\(filter))\(isBetweenEndpoints)|(\(inner))"
    }

    private static func replacingKeys(of filter: String, _ replacement: (String) -> String?) -> String {
        FlowDefinition(value: "frames", filter: filter).replacingKeys { replacement($0.name) }.filter ?? filter
    }
}

extension TrafficService {
    /// The filter for the whole path of the packets that a user's filter selects.
    package func pathFilter(_ filter: String, from sources: [String], to destinations: [String]) async -> String {
        guard await history.readsTunnels else { return filter }
        return FilterText.followingTunnels(filter, between: [.source: sources, .destination: destinations])
    }
}
