// The ingest nodes that are connected to a worker, and those whose datagrams it lacks.

internal import Clocks
internal import Membership
internal import Synchronization

final class IngestSources: Sendable {
    private struct State {
        var roster = IngestRoster()
        /// An ingest node that has reconnected may have two streams for a moment.
        var streams: [UInt64: (name: String, count: Int)] = [:]
    }

    private let state = Mutex(State())

    var connected: ConnectedIngestNodes { state.withLock { $0.streams.mapValues(\.name) } }
    var missingCount: Int { state.withLock { $0.roster.missingCount(now: monotonicNow) } }

    /// Called for each heartbeat.
    func reviewLinks() -> [UInt64: IngestLink] {
        state.withLock { state in
            state.roster.expire(now: monotonicNow)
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

    func heard(_ incarnation: UInt64, isMapOutdated: Bool) {
        state.withLock { state in
            state.roster.heard(incarnation, now: monotonicNow)
            state.roster.noteMap(of: incarnation, isOutdated: isMapOutdated, now: monotonicNow)
        }
    }

    func stopped(_ incarnation: UInt64) { state.withLock { $0.roster.stopped(incarnation) } }

    /// For a worker that is not in the map: ingest nodes send it nothing, not even their goodbye.
    func expectNothing() { state.withLock { $0.roster = IngestRoster() } }
}
