// Records how many of the shards contributed to an answer. A missing shard must never silently reduce a number: queries
// record here which shards did not answer, and the client is told.

internal import Synchronization

package final class Completeness: Sendable {
    package struct Share: Hashable, Sendable {
        /// Number of shards that contributed, and of all shards.
        package var answered: Int, all: Int
        /// Number of contributing shards that lost their state recently.
        package var warming: Int
        /// Number of ingest nodes whose time is wrong.
        package var wrongClocks = 0
        package var isComplete: Bool { answered == all }
    }

    private let state = Mutex<Share?>(nil)
    private let drops = Mutex<[String: Dropped]>([:])
    private let missingIngest = Atomic<Int>(0)

    package init() {}

    /// The least complete result of all queries so far; nil before the first.
    package var share: Share? { state.withLock { $0 } }

    package func note(answered: Int, of all: Int, warming: Int, wrongClocks: Int = 0) {
        state.withLock { share in
            let warming = max(warming, share?.warming ?? 0)
            let wrongClocks = max(wrongClocks, share?.wrongClocks ?? 0)
            share?.warming = warming
            share?.wrongClocks = wrongClocks
            if let known = share, known.all - known.answered >= all - answered { return }
            share = Share(answered: answered, all: all, warming: warming, wrongClocks: wrongClocks)
        }
    }

    /// Adopts the share of a result that was computed earlier, or for another request.
    package func note(_ share: Share) {
        note(answered: share.answered, of: share.all, warming: share.warming, wrongClocks: share.wrongClocks)
    }

    /// The highest number of ingest nodes of which a contributing worker may lack datagrams.
    package var missingIngestNodes: Int { missingIngest.load(ordering: .relaxed) }

    package func note(missingIngestNodes count: Int) { _ = missingIngest.max(count, ordering: .relaxed) }

    /// Adopts what a host has noted about itself while it responded.
    package func include(_ other: Completeness) {
        note(missingIngestNodes: other.missingIngestNodes)
        for (host, dropped) in other.drops.withLock({ $0 }) { note(dropped, by: host) }
    }

    /// Numbers of agents and flows that the answer lacks because a process was short of memory, as a header has them;
    /// nil if there are none.
    package var droppedText: String? {
        drops.withLock { drops in drops.isEmpty ? nil : drops.values.reduce(into: Dropped()) { $0.add($1) }.text }
    }

    /// - Parameter host: identifies the process; one that is asked several times counts once.
    package func note(_ dropped: Dropped, by host: String) { drops.withLock { $0[host] = dropped } }
}
