// What the leader distributes besides shard maps and the workers' definitions.

internal import AgentRecords
internal import Bytes
internal import Membership
internal import Wire

struct MemberFeeds {
    enum Update: Sendable {
        /// A definition document with the forwarding definitions and tenants.
        case forwarding(version: UInt64, document: [UInt8])
        case tenantPorts(EncodedMessage)
        /// Unless it is complete, workers retain the names that they have from earlier leaders.
        case deviceNames(DeviceDirectory, isComplete: Bool)
        /// Until it is allowed, workers do not write to the bucket, and ingest nodes get no forwarding definitions.
        case outbound(isAllowed: Bool)
    }

    private var forwarding: (version: UInt64, document: [UInt8]) = (0, MemberFeeds.emptyDocument)
    private var isOutboundAllowed: Bool = true
    private var tenantPorts: EncodedMessage?
    private var deviceNames: DeviceDirectory = [:], areNamesComplete = false

    private static let emptyDocument: [UInt8] = Array("{}".utf8)

    private var forwardingOrder: MemberOrder {
        .definitions(
            version: forwarding.version, document: isOutboundAllowed ? forwarding.document : Self.emptyDocument)
    }

    /// Sent directly after the welcome; an ingest node waits for the first of these orders before it takes datagrams.
    func greet(_ session: MemberSession) {
        guard session.role == .ingest else {
            session.send(.outbound(isAllowed: isOutboundAllowed))
            return send(updates(changed: deviceNames, prunes: areNamesComplete), to: [session])
        }
        session.send(forwardingOrder)
        if let tenantPorts { session.send(.tenantPorts(tenantPorts)) }
    }

    /// Sends the update unless it changes nothing.
    /// - Returns: whether it was sent.
    mutating func publish(_ update: Update, to sessions: some Collection<MemberSession>) -> Bool {
        let order: MemberOrder
        switch update {
        case .forwarding(let version, let document):
            guard document != forwarding.document else { return false }
            forwarding = (version, document)
            order = forwardingOrder
        case .outbound(let isAllowed):
            guard isAllowed != isOutboundAllowed else { return false }
            isOutboundAllowed = isAllowed
            for session in sessions where session.role == .worker { session.send(.outbound(isAllowed: isAllowed)) }
            order = forwardingOrder
        case .tenantPorts(let ports):
            guard ports != tenantPorts else { return false }
            (tenantPorts, order) = (ports, .tenantPorts(ports))
        case .deviceNames(let names, let isComplete):
            let changed = names.filter { $1 !== deviceNames[$0] }
            let prunes = isComplete && (!areNamesComplete || deviceNames.keys.contains { names[$0] == nil })
            (deviceNames, areNamesComplete) = (names, isComplete)
            let updates = updates(changed: changed, prunes: prunes)
            send(updates, to: sessions.filter { $0.role == .worker })
            return !updates.isEmpty
        }
        for session in sessions where session.role == .ingest { session.send(order) }
        return true
    }

    /// Split so that no message exceeds the size limit.
    private func updates(changed: DeviceDirectory, prunes: Bool) -> [DeviceDirectoryUpdate] {
        var updates: [DeviceDirectoryUpdate] = []
        var part: DeviceDirectory = [:]
        var count = 0
        for (agent, names) in changed {
            part[agent] = names
            count += 1 + names.names.count + names.aliases.count + 2 * names.otherNames.count
            guard count > 50_000 else { continue }
            updates.append(DeviceDirectoryUpdate(changed: part))
            (part, count) = ([:], 0)
        }
        if prunes || !part.isEmpty {
            updates.append(DeviceDirectoryUpdate(changed: part, retained: prunes ? Array(deviceNames.keys) : nil))
        }
        return updates
    }

    private func send(_ updates: [DeviceDirectoryUpdate], to sessions: [MemberSession]) {
        let orders = updates.map { MemberOrder.deviceNames(EncodedMessage($0)) }
        for session in sessions { orders.forEach(session.send) }
    }
}
