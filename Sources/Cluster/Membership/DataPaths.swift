// The leader's record of the links on which ingest nodes fail to deliver their datagrams, although both ends are
// running.

package struct DataPaths: Sendable {
    /// The incarnations of a link's ends.
    struct Link: Hashable, Sendable {
        let ingest: UInt64
        /// nil for the link to the leader.
        let worker: UInt64?
    }

    package struct Fault: Hashable, Sendable {
        package let ingestNode: String
        /// nil if the node reaches workers, but not the leader.
        package let worker: String?
        package let state: LinkState
        /// Whether it has lasted for `confirmationTime`.
        package internal(set) var isConfirmed = false
        /// Whether the ingest node is known to hold datagrams that the worker lacks.
        var hasBacklog = false
        /// Unit: nanoseconds.
        var since: Int64 = 0
    }

    /// The two ends report at different moments, and a worker that was paused needs a moment to catch up. Unit:
    /// nanoseconds.
    static let confirmationTime: Int64 = 3_000_000_000
    /// A worker gets no shards back for this long after a fault, so that a flapping link does not move them back and
    /// forth. Unit: nanoseconds.
    static let holdDownTime: Int64 = 10_000_000_000

    private(set) var faults: [Link: Fault] = [:]
    /// Links whose ingest node has vanished with a backlog, which it may still deliver if it was only cut off.
    private var undelivered: Set<Link> = []
    /// By the worker's incarnation. Unit: nanoseconds.
    private var holdDownEnds: [UInt64: Int64] = [:]
    /// Replicas that lack a backlog for good.
    private(set) var short = ShortCopies()

    /// Handovers wait until all workers have acknowledged what was sent under older maps.
    var blocksHandovers: Bool { faults.contains { $0.key.worker != nil && $0.value.isConfirmed } }

    func isHeldDown(_ worker: UInt64) -> Bool { holdDownEnds[worker] != nil }

    /// - Parameters:
    ///   - observed: the faults that members report now.
    ///   - running: the ingest nodes that the leader or a worker hears.
    ///   - isAwaited: whether the worker still expects the ingest node to return.
    mutating func update(
        _ observed: [Link: Fault], running: Set<UInt64>, isAwaited: (Link) -> Bool, map: ShardMap, now: Int64
    ) {
        short.adopt(map)
        undelivered.formUnion(faults.filter { $0.value.hasBacklog }.keys)
        undelivered = undelivered.filter { !running.contains($0.ingest) }
        for link in undelivered where !isAwaited(link) {
            undelivered.remove(link)
            noteLostBacklog(link, map: map, now: now)
        }
        let earlier = faults
        faults = observed
        for (link, var fault) in observed {
            fault.since = earlier[link]?.since ?? now
            fault.isConfirmed = now - fault.since >= Self.confirmationTime
            fault.hasBacklog = fault.hasBacklog || fault.isConfirmed || earlier[link]?.hasBacklog == true
            faults[link] = fault
        }
        holdDownEnds = holdDownEnds.filter { $0.value > now }
        for worker in undelivered.union(faults.filter(\.value.isConfirmed).keys).compactMap(\.worker) {
            holdDownEnds[worker] = now + Self.holdDownTime
        }
    }

    private mutating func noteLostBacklog(_ link: Link, map: ShardMap, now: Int64) {
        guard let place = map.workers.firstIndex(where: { $0.incarnation == link.worker }) else { return }
        let shards = map.shards(of: map.workers[place])
        short.note(shards.primary.union(shards.replica), at: place, by: map, now: now)
    }
}
