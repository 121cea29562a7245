// When an agent's names have changed. The history gets them at once, because a restart may give their ifIndexes to
// other ports before it would look again.

internal import AgentRecords

struct NameChanges: Sendable, BitwiseCopyable {
    /// The time from which the current names apply; 0 for the agent's start. Unit: nanoseconds since the Unix epoch.
    private(set) var since: Int64 = 0
    private var recorded: Int64 = 0
    /// Whether the history lacks the latest change.
    var isPending = false

    /// Ports are polled one after the other, so changes within this time are one. Unit: nanoseconds.
    private static var durationMax: Int64 { 150_000_000_000 }

    init() {}

    /// After a snapshot. The history of this worker may lack the names, or have earlier ones, whose end it must know.
    init(restoredSince since: Int64) {
        self.since = since
        isPending = true
    }

    mutating func noteRestart(at arrival: Int64) { since = arrival }

    mutating func noteChange(at arrival: Int64) {
        if arrival - since > NameChanges.durationMax { since = arrival }
        isPending = true
    }

    /// Whether to record a profile now. That costs as much as a poll of all ports, so changes are combined.
    mutating func takePending(at arrival: Int64) -> Bool {
        guard isPending, arrival - recorded >= 2 * SubAgentReport.period else { return false }
        recorded = arrival
        isPending = false
        return true
    }
}

extension Agent {
    /// The time from which the current names apply. Unit: nanoseconds since the Unix epoch.
    package var namesSince: Int64 { max(nameChanges.since, firstArrival) }
}
