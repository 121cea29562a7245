// One neighbour through all its connections: collision resolution, reconnection, its Adj-RIB-Out and its Adj-RIB-In.
// Pure: the owner of the sockets reports their events and performs what `takeActions` returns.

package import Bytes

package struct Neighbor: Sendable {
    /// The owner's number of a connection.
    package typealias ConnectionID = Int

    package enum Action: Equatable, Sendable {
        case connect
        case send(ConnectionID, [UInt8])
        /// After all that was sent has left.
        case close(ConnectionID)
        case report(Event)
    }

    package enum Event: Equatable, Sendable {
        case up
        /// With the reason.
        case down(String)
        /// A received UPDATE is malformed and is treated as a withdrawal.
        case fault(String)
        /// A rule is no longer advertised, because the neighbour resets the session at it.
        case heldBack(Announcement.NLRI)
    }

    struct Connection {
        var session: Session
        let isOutgoing: Bool
        /// Since when nothing more can be sent; nil while it can. Unit: seconds.
        var blockedSince: Double?
    }

    package let definition: NeighborDefinition
    var connections: [ConnectionID: Connection] = [:]
    var established: ConnectionID?
    /// Unit: seconds, on the clock of all times here.
    private(set) var since = 0.0
    /// Why there is no session; nil before the first attempt.
    private(set) var reason: String?
    /// Sessions so far.
    private(set) var sessionCount = 0
    var ribOut = AdjRIBOut()
    /// The Adj-RIB-In; nil unless a source uses it.
    package private(set) var table: RouteTable?
    private var log = RouteLog()
    /// Since when the table has routes of a session that has ended. Unit: seconds.
    private var staleSince: Double?
    private var isConnecting = false
    private var nextAttempt = 0.0
    private var failureCount = 0
    private var actions: [Action] = []

    private static let retrySecondsMax = 30.0
    /// One from each side, and what a router leaves behind that restarts while it connects.
    private static let connectionsMax = 4
    /// RFC 9687 section 3.1
    private static let blockedSecondsMax = 480.0

    /// How long stale routes are retained after the session has ended: packets still follow them if only the session is
    /// down. Unit: seconds.
    private static let staleSecondsMax = 600.0

    package init(_ definition: NeighborDefinition) { self.definition = definition }

    /// Removes and returns the pending actions, in order.
    package mutating func takeActions() -> [Action] {
        defer { actions = [] }
        return actions
    }

    // MARK: Events

    /// A TCP connection was established.
    /// - Parameters:
    ///   - local: the address of this end.
    ///   - isRestarting: whether this program has started so recently that the neighbour may still retain the routes of
    ///     its predecessor.
    package mutating func connected(
        _ id: ConnectionID, isOutgoing: Bool, local: IPAddress, isRestarting: Bool, now: Double
    ) {
        if isOutgoing { isConnecting = false }
        guard connections.count < Neighbor.connectionsMax else { return actions.append(.close(id)) }
        let identifier =
            definition.routerID ?? UInt32(truncatingIfNeeded: local.isIPv6 ? local.stableHash | 1 : local.low)
        let terms = SessionTerms(
            localASN: definition.localASN, routerID: identifier, peerASN: definition.system,
            holdTime: definition.holdTime,
            families: definition.families, acceptsAddPath: definition.acceptsAddPath,
            restartTime: definition.restartTime,
            isRestarting: isRestarting)
        var session = Session(terms, now: now)
        session.keepRoutes(table != nil, again: false)
        connections[id] = Connection(session: session, isOutgoing: isOutgoing)
        settle(id, now: now)
    }

    /// The requested connection attempt has failed.
    package mutating func connectFailed(_ why: String, now: Double) {
        isConnecting = false
        fail("connection failed: \(why)", now: now)
    }

    package mutating func received(_ bytes: some Sequence<UInt8>, on id: ConnectionID, now: Double) {
        let before = connections[id]?.session.phase
        connections[id]?.session.receive(bytes, now: now)
        if before == .openSent { resolveCollision(of: id, now: now) }
        settle(id, now: now)
        learn(from: id)
    }

    /// The other end has closed the connection, or it broke.
    package mutating func disconnected(_ id: ConnectionID, _ why: String, now: Double) {
        guard let connection = connections.removeValue(forKey: id) else { return }
        let isEarly = connection.session.peer == nil
        end(
            id, isEarly ? "\(why) before sending OPEN; check that the router has this address as a neighbor" : why,
            isReset: true, now: now)
    }

    package mutating func setWritable(_ isWritable: Bool, _ id: ConnectionID, now: Double) {
        let since = connections[id]?.blockedSince ?? now
        connections[id]?.blockedSince = isWritable ? nil : since
        settle(id, now: now)
    }

    /// Time has passed.
    package mutating func tick(now: Double) {
        for id in connections.keys.ordered() {
            if let since = connections[id]?.blockedSince, now - since >= Neighbor.blockedSecondsMax {
                connections[id]?.session.close(.sendHoldTimerExpired)
            }
            connections[id]?.session.tick(now: now)
            settle(id, now: now)
        }
        if let since = staleSince, now - since >= Neighbor.staleSecondsMax { removeStale([.ipv4, .ipv6]) }
        guard definition.port != nil, connections.isEmpty, !isConnecting, now >= nextAttempt else { return }
        isConnecting = true
        actions.append(.connect)
    }

    package var isEstablished: Bool { established != nil }

    /// What is to be advertised to it.
    package var exportSet: ExportSet { ribOut.exportSet }

    /// Replaces what is to be advertised.
    /// - Parameter difference: from the current export set.
    package mutating func export(_ exportSet: ExportSet, difference: Set<Announcement.NLRI>, now: Double) {
        ribOut.export(exportSet, difference: difference)
        if let established { settle(established, now: now) }
    }

    /// Its ASN: from its OPEN, or else as configured.
    package var system: UInt32? { established.flatMap { connections[$0]?.session.peer?.asn } ?? definition.system }

    /// Enables or disables the Adj-RIB-In.
    package mutating func keepTable(_ isWanted: Bool, now: Double) {
        guard isWanted != (table != nil) else { return }
        (table, log) = (isWanted ? RouteTable() : nil, RouteLog())
        staleSince = nil
        for id in connections.keys {
            connections[id]?.session.keepRoutes(isWanted, again: true)
            settle(id, now: now)
        }
    }

    /// The table as it is now; nil when nothing has changed since the last time.
    package mutating func takeView() -> RouteView? { table?.isChanged == true ? table?.makeView() : nil }

    /// The changes since a position, or the complete table; nil without a table.
    package mutating func news(since position: RoutePosition?) -> RouteChanges? {
        guard let table else { return nil }
        return log.changes(since: position).map { .changes($0, log.position) } ?? .table(table.view, log.position)
    }

    package func state(of announcement: Announcement) -> AdjRIBOut.State { ribOut.state(of: announcement) }

    /// Ends all sessions: with a NOTIFICATION, or without one if graceful restart was negotiated.
    package mutating func end(_ notification: Notification?) {
        for id in connections.keys.ordered() {
            guard var session = connections.removeValue(forKey: id)?.session else { continue }
            if notification != nil || !canRestart(session) {
                session.close(notification ?? .shutdown)
                actions.append(.send(id, session.output))
            }
            actions.append(.close(id))
        }
        established = nil
    }

    // MARK: State changes

    /// Whether both sides know graceful restart.
    private func canRestart(_ session: Session) -> Bool { definition.restartTime > 0 && session.peer?.restart != nil }

    private mutating func settle(_ id: ConnectionID, now: Double) {
        guard let connection = connections[id] else { return }
        if connection.session.phase == .established, established != id { begin(id, now: now) }
        if established == id, connection.session.phase == .established, connection.blockedSince == nil {
            advertise(id, now: now)
        }
        guard let output = connections[id]?.session.output, !output.isEmpty || connection.session.isClosed else {
            return
        }
        connections[id]?.session.output = []
        if !output.isEmpty { actions.append(.send(id, output)) }
        guard case .closed(let why) = connection.session.phase else { return }
        actions.append(.close(id))
        connections[id] = nil
        // Closing one of two connections is no failure of the neighbour.
        if why != .sent(.collision, detail: nil) { end(id, why.description, isReset: why.isUpdateError, now: now) }
    }

    private mutating func begin(_ id: ConnectionID, now: Double) {
        established = id
        since = now
        reason = nil
        failureCount = 0
        sessionCount += 1
        ribOut.begin(connections[id]?.session.families ?? [])
        actions.append(.report(.up))
    }

    /// Applies the received routes to the Adj-RIB-In.
    private mutating func learn(from id: ConnectionID) {
        guard table != nil, established == id, let session = connections[id]?.session else { return }
        guard !session.changes.isEmpty || !session.endedFamilies.isEmpty else { return }
        connections[id]?.session.changes = []
        connections[id]?.session.endedFamilies = []
        for change in session.changes {
            table?.apply(change)
            log.add(change)
        }
        if staleSince != nil { removeStale(session.endedFamilies) }
    }

    private mutating func removeStale(_ families: Set<Family>) {
        for family in families where !family.isFlowSpec {
            if let change = table?.removeStale(isIPv6: family.isIPv6) { log.add(change) }
        }
        if families.isSuperset(of: [.ipv4, .ipv6]) { staleSince = nil }
    }

    private mutating func advertise(_ id: ConnectionID, now: Double) {
        guard let session = connections[id]?.session else { return }
        // ROUTE-REFRESH requests.
        for family in session.refreshes { ribOut.refresh(family) }
        connections[id]?.session.refreshes = []
        if let fault = session.fault {
            actions.append(.report(.fault(fault)))
            connections[id]?.session.fault = nil
        }
        connections[id]?.session.output += ribOut.updates(for: session.capabilities, now: now)
    }

    /// A connection has closed. That is reported if it had the session, or if there is no other.
    private mutating func end(_ id: ConnectionID, _ why: String, isReset: Bool = false, now: Double) {
        if established == id {
            established = nil
            if let rule = ribOut.end(isReset: isReset, now: now) { actions.append(.report(.heldBack(rule))) }
            table?.markStale()
            staleSince = now
        } else if !connections.isEmpty {
            return
        }
        fail(why, now: now)
    }

    private mutating func fail(_ why: String, now: Double) {
        failureCount += 1
        nextAttempt = now + min(Neighbor.retrySecondsMax, Double(1 << min(failureCount - 1, 5)))
        (reason, since) = (why, now)
        actions.append(.report(.down(why)))
    }

    /// Closes one of two connections with the same neighbour (RFC 4271 section 6.8).
    private mutating func resolveCollision(of id: ConnectionID, now: Double) {
        guard let new = connections[id], new.session.phase == .openConfirm, let peer = new.session.peer else { return }
        for (other, connection) in connections where other != id && connection.session.phase != .openSent {
            if connection.session.phase == .established, canRestart(connection.session) {
                // A neighbour that reconnects after a graceful restart has lost the old session (RFC 4724 section 4.2).
                connections[other] = nil
                actions.append(.close(other))
                end(other, "the neighbor opened a new connection", now: now)
            } else if connection.session.phase == .established {
                connections[id]?.session.close(.collision)
            } else {
                // The side with the larger router ID retains the connection that it opened; of two from one side the
                // older one is dead.
                let keepsOutgoing = new.session.terms.routerID > peer.identifier
                let isNewKept = new.isOutgoing == keepsOutgoing || new.isOutgoing == connection.isOutgoing
                connections[isNewKept ? other : id]?.session.close(.collision)
                if isNewKept { settle(other, now: now) }
            }
        }
    }
}

extension Session.Reason {
    fileprivate var isUpdateError: Bool {
        if case .received(let notification) = self { notification.code == 3 } else { false }
    }

    var description: String {
        switch self {
        case .sent(let notification, let detail): "NOTIFICATION sent: \(detail ?? notification.description)"
        case .received(let notification): "NOTIFICATION received: \(notification.description)"
        }
    }
}
