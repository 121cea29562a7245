// Records that were lost before they got an ID. Each loss takes one ID of its log, so that the last ID of a client
// shows whether it has been notified.

package import ShardEngine

/// The definitions whose records are lost, or may be.
package enum LostSubjects: Hashable, Sendable {
    case unknown
    case named(Set<String>)

    package static var nothing: LostSubjects { .named([]) }

    /// - Parameter wanted: empty for all.
    func includesAny(of wanted: Set<String>) -> Bool {
        guard case .named(let names) = self, !wanted.isEmpty else { return true }
        return !names.isDisjoint(with: wanted)
    }

    func union(_ other: LostSubjects) -> LostSubjects {
        guard case .named(let names) = self, case .named(let others) = other else { return .unknown }
        return .named(names.union(others))
    }
}

/// What one failure has cost both logs.
package struct RecordLoss: Hashable, Sendable {
    package var events: LostSubjects
    package var flows: LostSubjects

    package init(events: LostSubjects, flows: LostSubjects) {
        self.events = events
        self.flows = flows
    }

    /// An outbox counts its lost records without their names.
    package init(countedIn outbox: Outbox) {
        events = outbox.gaps.inEvents ? .unknown : .nothing
        flows = outbox.gaps.inFlows ? .unknown : .nothing
    }

    package var isEmpty: Bool { events == .nothing && flows == .nothing }
}
