// Pins the history around each event, attacks included, so that the minutes that explain it are not downsampled.

internal import Bytes
package import EventLogs
package import History
package import QueryDistribution
internal import QueryScope
internal import ShardEngine
package import Supervision
internal import Synchronization

package actor EventPins {
    private let events: EventLog
    private let history: HistoryCoordinator
    /// The ID of the log's next event at the last poll.
    private let polledID = Mutex<Int64?>(nil)
    private var lastID: Int64 = -1

    /// Time before and after an event. Unit: nanoseconds.
    private static let margin: Int64 = 120_000_000_000

    package static func times(around time: Int64) -> Intervals {
        time < historyTimeMax ? Intervals(from: max(0, time - margin), to: time + margin) : Intervals()
    }

    package init(events: EventLog, queries: QueryCoordinator) { (self.events, history) = (events, queries.history) }

    package nonisolated var job: Job {
        var job = Job("history-pins", every: .milliseconds(500), .followsData) { _ in await self.poll() }
        job.isIdle = { [self] in polledID.withLock { $0 } == events.events.nextID }
        return job
    }

    /// Pins the events since the last call. Every coordinator that has the events does so; pinning twice has no effect.
    private func poll() async {
        polledID.withLock { [next = events.events.nextID] in $0 = next }
        guard events.events.nextID != lastID + 1 else { return }
        // The log starts again from lower IDs when a coordinator follows another leader. It then returns all events.
        let nextID = events.events.nextID
        let new = await events.events(after: lastID, thresholds: [], limit: nil, timeout: .zero)
        lastID = new.first?.id ?? nextID - 1
        var pins: [IPAddress: Intervals] = [:]
        for event in new where event.record.agent != Place.fabric.agent {
            pins[event.record.agent, default: Intervals()].formUnion(EventPins.times(around: event.record.time))
        }
        if !pins.isEmpty { await history.pin(pins) }
    }
}
