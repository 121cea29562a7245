// The ways in which a comparison divides traffic.

internal import FabricHealth
internal import FlowLanguage
internal import History

package enum TrafficDimension: String, CaseIterable, Sendable {
    case conversations, sources, destinations, services, inputPorts, outputPorts, tunnels
    /// Those of the query.
    case keys

    static let separator: Unicode.Scalar = "\u{1F}"

    package var isPort: Bool { self == .inputPorts || self == .outputPorts }

    static func values(of key: String) -> [String] {
        key.unicodeScalars.split(separator: separator, omittingEmptySubsequences: false).map { String($0) }
    }

    /// Whether a filter selects by the addresses of the first header, and not by the innermost ones. The lists must
    /// then be those of the hosts, or the selected one would lack the traffic of its own tunnels.
    static func selectsHosts(_ filter: String) -> Bool {
        // An exclusion selects no host.
        let equalities = filter.split { "&|()".contains($0) }.filter { !$0.contains("!") }.joined(separator: "|")
        let names = FlowDefinition(value: "frames", filter: equalities).mentions.map(\.name)
        let outer = PacketEnd.allCases.flatMap { end in ["ip", "ip6", "", "host"].map { $0 + end.rawValue } }
        let suffixes = Set(names.map { String($0.drop { $0 != "." }) })
        // A match expression compares an address with all three headers, which says nothing about its level.
        let selectsGuests = suffixes.contains(".inner") || suffixes.contains(".1") && !suffixes.contains(".2")
        return names.contains(where: outer.contains) && !selectsGuests
    }

    func applied(to query: HistoryFlowsQuery, groupsByHost: Bool, at level: EndKey.Level) -> HistoryFlowsQuery {
        func address(_ end: PacketEnd) -> String {
            let fields: [EndKey.Field] =
                groupsByHost ? [.source, .destination] : [.sourceAddress, .destinationAddress]
            return EndKey(fields[end == .source ? 0 : 1], at: level).name
        }
        var query = query
        query.definition.fs = String(Self.separator)
        query.definition.keys =
            switch self {
            case .conversations: [address(.source), address(.destination)]
            case .sources: [address(.source)]
            case .destinations: [address(.destination)]
            case .services: [EndKey.Field.transport, .service].map { EndKey($0, at: level).name }
            case .inputPorts: ["agent", "inputifindex", "null:direction:-"]
            case .outputPorts: ["agent", "outputifindex", "null:direction:-"]
            case .tunnels:
                Tunnel.keys.map {
                    $0 == .vni ? $0.optional(readsTunnels: true) : $0.required(readsTunnels: true)
                }
            case .keys: query.definition.keys
            }
        // The traffic to a port is sampled at many others.
        if isPort { query.mode = .sum }
        // Packets count before a leaf encapsulates them. The leaf at the other end receives all of a tunnel.
        if self == .tunnels, query.mode == .dedup { query.mode = .agent }
        // The first dimension states what all of them lack.
        if self != .conversations { query.unsampled = nil }
        return query
    }
}

extension RateComparison.Change {
    /// One for each key of its dimension.
    package var values: [String] { TrafficDimension.values(of: key) }
}
