// What the leader distributes besides shard maps and the workers' definitions. Members of released versions do not get it.

internal import Bytes
internal import Membership
internal import Queries
internal import ShardEngine
internal import Wire

struct MemberFeeds {
    enum Update: Sendable {
        /// A definition document with the forwarding definitions and tenants.
        case forwarding(version: UInt64, document: [UInt8])
        case tenantPorts([UInt8])
        /// Unless it is complete, workers retain the names that they have from earlier leaders.
        case deviceNames(DeviceDirectory, isComplete: Bool)
    }

    private var forwarding: (version: UInt64, document: [UInt8]) = (0, Array("{}".utf8))
    private var tenantPorts: [UInt8]?
    private var deviceNames: DeviceDirectory = [:], areNamesComplete = false

    /// Sent directly after the welcome; an ingest node waits for the first of these orders before it takes datagrams.
    func greet(_ session: MemberSession) {
        if session.takesNames { orders(changed: deviceNames, prunes: areNamesComplete).forEach(session.send) }
        guard session.forwards else { return }
        session.send(.definitions(version: forwarding.version, document: forwarding.document))
        if let tenantPorts { session.send(.tenantPorts(tenantPorts)) }
    }

    /// Sends the update unless it changes nothing.
    /// - Returns: whether it was sent.
    mutating func publish(_ update: Update, to sessions: some Collection<MemberSession>) -> Bool {
        let order: MemberOrder
        switch update {
        case .forwarding(let version, let document):
            guard document != forwarding.document else { return false }
            (forwarding, order) = ((version, document), .definitions(version: version, document: document))
        case .tenantPorts(let ports):
            guard ports != tenantPorts else { return false }
            (tenantPorts, order) = (ports, .tenantPorts(ports))
        case .deviceNames(let names, let isComplete):
            let changed = names.filter { $1 !== deviceNames[$0] }
            let prunes = isComplete && (!areNamesComplete || deviceNames.keys.contains { names[$0] == nil })
            (deviceNames, areNamesComplete) = (names, isComplete)
            let orders = orders(changed: changed, prunes: prunes)
            for session in sessions where session.takesNames { orders.forEach(session.send) }
            return !orders.isEmpty
        }
        for session in sessions where session.forwards { session.send(order) }
        return true
    }

    /// Split so that no message exceeds the size limit.
    private func orders(changed: DeviceDirectory, prunes: Bool) -> [MemberOrder] {
        var updates: [DeviceDirectoryUpdate] = [], part: DeviceDirectory = [:], count = 0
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
        return updates.map { .deviceNames($0.wireBytes) }
    }
}

extension MemberSession {
    var forwards: Bool { role == .ingest && protocolVersion >= ForwardingStatistics.protocolVersion }
    fileprivate var takesNames: Bool { role == .worker && protocolVersion >= NamingQuery.protocolVersion }
}
