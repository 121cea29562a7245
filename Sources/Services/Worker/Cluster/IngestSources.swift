// The ingest nodes that are connected to a worker, and those whose datagrams it lacks. The history records those too,
// because no receipt shows the traffic of a node that no worker hears.

internal import Clocks
internal import History
internal import Membership
internal import Synchronization

final class IngestSources: Sendable {
    private struct State {
        var roster = IngestRoster()
        /// An ingest node that has reconnected may have two streams for a moment.
        var streams: [UInt64: (name: String, count: Int)] = [:]
        var history: HistoryStore?
        /// The roster's nodes when absences were last recorded.
        var expected: Set<UInt64> = []
        /// By how much each node's clock is ahead. It follows the leader's, and that of a worker does not.
        var clockLeads: [UInt64: Int64] = [:]

        mutating func recordAbsences() {
            let earlier: Set<UInt64> = expected
            expected = roster.expected
            for node in earlier.subtracting(expected) { history?.note(.givenUp(at: time(of: node)), of: node) }
            for node in roster.missing(now: monotonicNow) { history?.note(.awaited(until: time(of: node)), of: node) }
            for node in clockLeads.keys where !expected.contains(node) { clockLeads[node] = nil }
        }

        private func time(of node: UInt64) -> Int64 { SteadyClock.now + (clockLeads[node] ?? 0) }
    }

    private let state = Mutex(State())

    /// A day. Unit: nanoseconds.
    private static let clockLeadMax: Int64 = 86_400_000_000_000

    var connected: ConnectedIngestNodes { state.withLock { $0.streams.mapValues(\.name) } }
    var missingCount: Int { state.withLock { $0.roster.missingCount(now: monotonicNow) } }

    func attach(_ history: HistoryStore?) { state.withLock { $0.history = history } }

    /// Called for each query of the history, because there are no heartbeats without a leader.
    func recordAbsences() { state.withLock { $0.recordAbsences() } }

    /// Called for each heartbeat.
    func reviewLinks() -> [UInt64: IngestLink] {
        state.withLock { state in
            state.roster.expire(now: monotonicNow)
            state.recordAbsences()
            return state.roster.links(now: monotonicNow)
        }
    }

    func countStreams(_ change: Int, of incarnation: UInt64, name: String) {
        state.withLock { state in
            let count = (state.streams[incarnation]?.count ?? 0) + change
            state.streams[incarnation] = count > 0 ? (name, count) : nil
            if change > 0 { state.roster.heard(incarnation, now: monotonicNow) }
        }
    }

    func follow(_ listed: [UInt64: IngestLink]) {
        state.withLock { $0.roster.follow(listed, connected: Set($0.streams.keys), now: monotonicNow) }
    }

    /// - Parameter time: by the clock of that node.
    func heard(_ incarnation: UInt64, announcing time: Int64, isMapOutdated: Bool) {
        state.withLock { state in
            let now: Int64 = SteadyClock.now
            state.clockLeads[incarnation] = min(max(time, now) - now, Self.clockLeadMax)
            state.roster.heard(incarnation, now: monotonicNow)
            state.roster.noteMap(of: incarnation, isOutdated: isMapOutdated, now: monotonicNow)
        }
    }

    func stopped(_ incarnation: UInt64) {
        state.withLock { state in
            state.roster.stopped(incarnation)
            state.expected.remove(incarnation)
            state.history?.note(.stopped, of: incarnation)
        }
    }

    /// For a worker that is not in the map: ingest nodes send it nothing, not even their goodbye.
    func expectNothing() { state.withLock { ($0.roster, $0.expected) = (IngestRoster(), []) } }
}
