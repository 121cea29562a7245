// The keys that describe the ends of a packet, for IPv4 and IPv6 alike.
//
// A packet has up to three pairs of ends: the tunnel between two switches, the hosts, and the guests in a host's own
// tunnel. One header cannot show who has added a tunnel, so `TrafficTraits` lists the endpoints of the switches.

package struct EndKey: Hashable, Sendable {
    package enum Field: String, CaseIterable, Sendable {
        /// As a key, the primary address of the host. In filters and functions, the address in the packet.
        case source, destination
        case sourceAddress = "sourceaddress"
        case destinationAddress = "destinationaddress"
        case sourcePort = "sourceport"
        case destinationPort = "destinationport"
        case sourceWorkload = "sourceworkload"
        case destinationWorkload = "destinationworkload"
        case transport, service

        /// nil if both ends have the same value.
        var end: PacketEnd? {
            switch self {
            case .source, .sourceAddress, .sourcePort, .sourceWorkload: .source
            case .destination, .destinationAddress, .destinationPort, .destinationWorkload: .destination
            case .transport, .service: nil
            }
        }

        package var isAddress: Bool { isHost || self == .sourceAddress || self == .destinationAddress }
        var isHost: Bool { self == .source || self == .destination }
        var isPort: Bool { self == .sourcePort || self == .destinationPort }
        var needsPorts: Bool { isPort || self == .service }
        var isWorkload: Bool { self == .sourceWorkload || self == .destinationWorkload }

        /// The same field of a response.
        package var opposite: Field {
            switch self {
            case .source: .destination
            case .destination: .source
            case .sourceAddress: .destinationAddress
            case .destinationAddress: .sourceAddress
            case .sourcePort: .destinationPort
            case .destinationPort: .sourcePort
            case .sourceWorkload: .destinationWorkload
            case .destinationWorkload: .sourceWorkload
            case .transport, .service: self
            }
        }
    }

    package enum Level: String, CaseIterable, Sendable {
        /// The first and the last IP header, whoever has added them.
        case outer, inner
        case tunnel, host, guest
    }

    package var field: Field
    package var level: Level

    /// An address has one owner at any level, so workloads need no prefix.
    static let all = Level.allCases.flatMap { level in
        Field.allCases.filter { !$0.isWorkload || level == .outer || level == .inner }.map { EndKey($0, at: level) }
    }

    private static let byName = Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0) })

    package init(_ field: Field, at level: Level) {
        self.field = field
        self.level = level
    }

    package init?(name: String) {
        guard let key = Self.byName[name] else { return nil }
        self = key
    }

    package var name: String {
        switch level {
        case .outer: field.rawValue
        case .inner: field.rawValue + ".inner"
        case .tunnel, .host, .guest: level.rawValue + field.rawValue
        }
    }

    var needsSwitchEndpoints: Bool { level != .outer && level != .inner }
    var groupsHosts: Bool { field.isHost && level != .tunnel }
    /// Whether every packet has a value.
    var isUniversal: Bool { level != .tunnel && level != .guest }
}
