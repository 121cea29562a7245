// The status of a neighbour, for the API and for metrics.

package struct NeighborStatus: Sendable {
    /// As BGP names it (RFC 4271 section 8.2.2), in lower case.
    package let state: String
    package var isUp: Bool { state == NeighborStatus.established }
    fileprivate static let established = "established"
    /// For how long that is so. Unit: seconds.
    package let seconds: Double
    /// Why there is no session.
    package let reason: String?
    package let sessionCount: Int
    /// AS number and identifier that the neighbour gave in this session, and the families that both speak.
    package let system: UInt32?
    package let identifier: UInt32?
    package let families: [Family]
    package let advertisedRoutes: Int
    package let advertisedRules: Int
    /// Routes and rules that are for the neighbour, but not advertised.
    package let refusedCount: Int
    /// Prefixes and rules that the neighbour has announced and withdrawn in this session.
    package let announcedCount: Int
    package let withdrawnCount: Int
    /// Routes advertised to the neighbour and withdrawn in this session.
    package let routesAdvertisedTotal: Int
    package let routesWithdrawnTotal: Int
    package let table: Table?

    /// The Adj-RIB-In.
    package struct Table: Sendable {
        /// Prefixes.
        package let ipv4Count: Int
        package let ipv6Count: Int
        /// Those for which there was no room.
        package let refusedCount: Int
        package var count: Int { ipv4Count + ipv6Count }
    }
}

extension Neighbor {
    package var families: Set<Family> { established.flatMap { connections[$0]?.session.families } ?? [] }

    package func status(now: Double) -> NeighborStatus {
        let session = established.flatMap { connections[$0]?.session }
        return NeighborStatus(
            state: state, seconds: max(0, now - since), reason: reason, sessionCount: sessionCount,
            system: session?.peer?.asn,
            identifier: session?.peer?.identifier, families: Family.allCases.filter(families.contains),
            advertisedRoutes: ribOut.advertisedCount(flowSpec: false),
            advertisedRules: ribOut.advertisedCount(flowSpec: true),
            refusedCount: ribOut.refusedCount,
            announcedCount: session?.announcedCount ?? 0, withdrawnCount: session?.withdrawnCount ?? 0,
            routesAdvertisedTotal: ribOut.routesAdvertisedTotal, routesWithdrawnTotal: ribOut.routesWithdrawnTotal,
            table: table?.status)
    }

    private var state: String {
        if established != nil { return NeighborStatus.established }
        if connections.values.contains(where: { $0.session.phase == .openConfirm }) { return "openconfirm" }
        if !connections.isEmpty { return "opensent" }
        return definition.port == nil ? "active" : "connect"
    }
}
