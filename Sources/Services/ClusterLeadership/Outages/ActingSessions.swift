// The members' streams of an acting leader. It cannot number events, so it leaves them in the workers' bounded queues.

internal import Membership

struct ActingSessions {
    /// Connections that know that the leader is acting, and those on which it has ignored a report.
    private var informed: Set<UInt64> = [], ignored: Set<UInt64> = []

    /// A confirmation covers all earlier reports, so a stream on which one was ignored accepts no later one.
    mutating func acceptsReport(on session: MemberSession, isActing: Bool) -> Bool {
        if isActing { ignored.insert(session.connection) }
        return !ignored.contains(session.connection)
    }

    /// Informs the members of a change. A worker sends its ignored reports again when it rejoins.
    mutating func update(_ sessions: some Collection<MemberSession>, isActing: Bool) {
        for session in sessions {
            if informed.contains(session.connection) != isActing { session.send(.acting(isActing)) }
            if !isActing, ignored.contains(session.connection) { session.end() }
        }
        informed = isActing ? Set(sessions.map(\.connection)) : []
    }

    mutating func remove(_ session: MemberSession) { ignored.remove(session.connection) }
}
