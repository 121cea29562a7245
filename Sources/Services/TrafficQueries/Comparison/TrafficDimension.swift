// The ways in which a comparison divides traffic.

internal import Definitions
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

    /// Whether a filter has IP addresses, and all of them are those of the first header. The lists must then read that
    /// header too, or the selected host would lack the traffic of its own tunnels.
    static func selectsOuterAddresses(_ filter: String) -> Bool {
        // An exclusion selects no host.
        let equalities = filter.split { "&|()".contains($0) }.filter { !$0.contains("!") }.joined(separator: " ")
        let names = PacketEnd.allCases.flatMap { ["ip\($0.rawValue)", "ip6\($0.rawValue)"] }
        let words = equalities.split { !$0.isLetter && !$0.isNumber && $0 != "." }.map(String.init)
        let keys = words.filter { word in names.contains { word.hasPrefix($0) } }
        return !keys.isEmpty && keys.allSatisfy { names.contains($0) }
    }

    func applied(to query: HistoryFlowsQuery, groupsByHost: Bool, readsTunnels: Bool) -> HistoryFlowsQuery {
        func address(_ end: PacketEnd) -> String {
            let key = "\(end.key.required(readsTunnels: readsTunnels)):mac\(end.rawValue)"
            return groupsByHost ? "hostaddress:[\(key)]" : key
        }
        var query = query
        query.definition.fs = String(Self.separator)
        query.definition.keys =
            switch self {
            case .conversations: [address(.source), address(.destination)]
            case .sources: [address(.source)]
            case .destinations: [address(.destination)]
            case .services: [PacketKey.ipProtocol, .service].map { $0.ofOneHeader(isInner: readsTunnels) }
            case .inputPorts: ["agent", "inputifindex", "null:direction:-"]
            case .outputPorts: ["agent", "outputifindex", "null:direction:-"]
            case .tunnels:
                Tunnel.keys.map {
                    $0 == .vni ? $0.optional(readsTunnels: readsTunnels) : $0.required(readsTunnels: readsTunnels)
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
