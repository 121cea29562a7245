// What is protected, the thresholds, and the permitted mitigations.

package import Bytes
internal import FloodSampling
package import Packets

package struct Policy: Hashable, Sendable {
    package enum Mode: String, CaseIterable, Sendable {
        /// Alert without mitigating.
        case watch
        /// Mitigate when an operator approves.
        case ask
        case automatic
    }

    package enum Action: String, CaseIterable, Sendable {
        /// FlowSpec rules.
        case limit, mark, redirect, discard
        /// Routes: RTBH for the target, or its covering /24 or /48 towards a scrubber.
        case blackhole, divert
        /// Left to the receiver of a web hook.
        case hook
    }

    /// How the rates of different agents are combined.
    package enum Aggregation: String, CaseIterable, Sendable {
        /// The largest agent.
        case max
        /// All agents together.
        case sum
        /// The edge ports of the topology or the inferred entry ports together, or the largest agent if that is more.
        case edge
    }

    package struct Group: Hashable, Sendable {
        package var name: String
        package var prefixes: [AddressPrefix]
        /// nil: the global setting applies.
        package var mode: Mode?
        package var actions: [Action]?
        /// By the name of the kind, as are the following two.
        package var thresholds: [String: Thresholds] = [:]
        /// For all addresses of the group together.
        package var groupThresholds: [String: Thresholds] = [:]
        package var actionsByKind: [String: [Action]] = [:]
        package var learn: Double?

        package init(name: String, prefixes: [AddressPrefix]) { (self.name, self.prefixes) = (name, prefixes) }
    }

    /// The attributes of the routes for `blackhole` or `divert`.
    package struct RouteSettings: Hashable, Sendable {
        package var nextHop: IPAddress?, nextHop6: IPAddress?
        package var communities: String?, largeCommunities: String?

        package init(communities: String? = nil) { self.communities = communities }
    }

    /// Settings for one BGP neighbor that override the global ones.
    package struct Upstream: Hashable, Sendable {
        package var neighbor: String
        package var blackhole = RouteSettings(), divert = RouteSettings()

        package init(neighbor: String) { self.neighbor = neighbor }
    }

    package var groups: [Group] = []
    package var mode = Mode.watch
    /// The first is taken at once, each further one if the attack still passes after ``patience``.
    package var actions: [Action] = [.discard]
    package var actionsByKind: [String: [Action]] = [:]
    /// Unit: seconds.
    package var patience = 10.0
    package var thresholds: [String: Thresholds] = [:]
    /// Thresholds are this multiple of the last week's baseline; nil or 0: they are as configured.
    package var learn: Double?
    /// Learned thresholds are at least this share of the configured ones.
    package var floor = 0.1
    /// The thresholds of a /24 or /48, as a multiple of those of a host.
    package var prefixFactor = 5.0
    /// The thresholds of a prefix, as a multiple of those of a prefix that is four bits longer. Applies beyond /24 and
    /// /48.
    package var widePrefixFactor = 4.0
    /// The thresholds for traffic from a protected host, as a multiple of those for traffic to it; 0 disables the
    /// detection.
    package var outgoingFactor = 2.0
    package var aggregation = Aggregation.edge
    /// Targets that are never mitigated.
    package var exceptions: [AddressPrefix] = []
    /// Sources whose packets are neither counted nor dropped.
    package var partners: [AddressPrefix] = []
    /// Sources whose packets are not counted.
    package var excludedSources: [AddressPrefix] = []
    /// Tunnels that mitigations spare. Traffic in the declared ones counts by its inner header.
    package var tunnels: [Tunnel] = []
    /// Whether undeclared tunnels are recognized by their traffic.
    package var learnsTunnels = true
    /// How long the rate must be below the thresholds before an attack ends. Unit: seconds.
    package var hold = 60.0
    package var rulesMax = 20
    /// The shortest prefixes in rules and blackholes.
    package var lengthMin = 24, lengthMin6 = 48
    /// Unit: byte/s.
    package var rate = 1_250_000.0
    /// A DSCP.
    package var marking = "cs1"
    package var redirect: RuleMember?
    package var blackhole = RouteSettings(communities: "blackhole"), divert = RouteSettings()
    package var upstreams: [Upstream] = []
    /// The BGP neighbors that receive mitigations; empty for all.
    package var neighbors: [String] = []
    /// The names of all BGP neighbors. Needed only with ``upstreams``.
    package var allNeighbors: [String] = []

    package init() {}

    /// Thresholds that ordinary traffic to one address rarely reaches.
    package static func defaultThresholds(of kind: FloodKind) -> Thresholds {
        switch kind {
        case .amplification, .syn, .synAck, .fragment: Thresholds(packets: 20_000, bits: 200e6)
        case .icmp: Thresholds(packets: 10_000, bits: 100e6)
        case .rst: Thresholds(packets: 100_000)
        case .udp: Thresholds(packets: 150_000, bits: 2e9)
        case .quic, .other: Thresholds(packets: 300_000, bits: 3e9)
        case .pshAck: Thresholds(packets: 500_000)
        // Every download from the address causes these.
        case .ack: Thresholds(packets: 1_000_000)
        case .tcp: Thresholds()
        case .total: Thresholds(packets: 2_000_000, bits: 10e9)
        }
    }

    /// The group with the longest prefix that contains the target.
    package func group(of target: AddressPrefix) -> Group? {
        var found: (length: Int, group: Group)?
        for group in groups {
            for prefix in group.prefixes where prefix.length > found?.length ?? -1 && prefix.contains(target) {
                found = (prefix.length, group)
            }
        }
        return found?.group
    }

    /// The global mode `watch` overrides those of groups: it is the emergency stop.
    package func mode(of group: Group) -> Mode { mode == .watch ? .watch : group.mode ?? mode }

    /// Whether mitigations of a wider target leave this one out.
    func isException(_ target: AddressPrefix, within wide: AttackKey) -> Bool {
        exceptions.contains { $0.contains(target) && (wide.scope == .group || !$0.contains(wide.target)) }
    }

    /// All actions that occur anywhere.
    package var allActions: Set<Action> {
        groups.reduce(into: Set(actions + actionsByKind.values.joined())) {
            $0.formUnion(($1.actions ?? []) + $1.actionsByKind.values.joined())
        }
    }

    /// Per host.
    func thresholds(of kind: FloodKind, in group: Group) -> Thresholds {
        configuredThresholds(of: kind, in: group) ?? Policy.defaultThresholds(of: kind)
    }

    func configuredThresholds(of kind: FloodKind, in group: Group) -> Thresholds? {
        group.thresholds[kind.name] ?? thresholds[kind.name]
    }

    /// nil where thresholds are not learned.
    func learningFactor(of group: Group) -> Double? { (group.learn ?? learn).flatMap { $0 > 0 ? $0 : nil } }
}

extension AddressPrefix {
    /// The longest prefix that is routed on the internet: /24 or /48.
    var blockLength: Int { address.isIPv6 ? 48 : 24 }
}

/// Finds the group of an address by longest prefix match.
struct GroupIndex {
    private var groups: [AddressPrefix: Int] = [:]
    /// Longest first.
    private let lengths: [Int], lengths6: [Int]

    init(_ policy: Policy) {
        for (index, group) in policy.groups.enumerated() {
            for prefix in group.prefixes where groups[prefix] == nil { groups[prefix] = index }
        }
        lengths = Set(groups.keys.lazy.filter { !$0.address.isIPv6 }.map(\.length)).ordered(by: >)
        lengths6 = Set(groups.keys.lazy.filter(\.address.isIPv6).map(\.length)).ordered(by: >)
    }

    func match(_ target: AddressPrefix) -> (prefix: AddressPrefix, group: Int)? {
        for length in target.address.isIPv6 ? lengths6 : lengths where length <= target.length {
            if let prefix = AddressPrefix(target.address, length: length), let group = groups[prefix] {
                return (prefix, group)
            }
        }
        return nil
    }
}
