// The roles of users and tokens.

/// Each role includes those before it.
package enum Role: String, CaseIterable, Comparable, Sendable {
    /// Queries, the console, and temporary flow definitions.
    case read
    /// Flow definitions, thresholds, groups, maps and the topology.
    case write
    /// BGP, DDoS mitigation, whatever these depend on, and the audit log.
    case protect
    /// Users and tokens, packet payload, and the hosts that Weir contacts.
    case admin

    package static func < (lower: Role, higher: Role) -> Bool { allCases.prefix { $0 != higher }.contains(lower) }
}
