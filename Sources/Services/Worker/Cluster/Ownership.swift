// This worker's role for each shard, according to the maps it has received, and the progress of shards that move to it. A pure
// state machine: maps and the leader's messages go in, changes come out (`OwnershipChange`). The shards themselves are
// elsewhere.

internal import Membership

struct Ownership: Sendable {
    private let incarnation: UInt64
    private(set) var map: ShardMap?
    /// Decides which datagrams of a message are counted.
    struct Feed: Sendable {
        fileprivate(set) var shards = ShardSet()
        /// For shards copied to other workers: the epoch from which on those receive datagrams too. Datagrams sent under older
        /// maps are refused, since the copy would miss them; they come from ingest nodes that were given up.
        fileprivate var floors: [Int: UInt64] = [:]
        fileprivate var highestFloor: UInt64 = 0
        /// For each shard: the epochs of earlier maps under which its current primary has received all datagrams.
        fileprivate var coveredEpochs: [Range<UInt64>] = []

        /// - Parameter epoch: that of the map that the sender used.
        func takes(_ shard: Int, by epoch: UInt64) -> Bool {
            shards.contains(shard) && (epoch >= highestFloor || epoch >= floors[shard] ?? 0)
        }

        /// Whether the shard has moved away and its owner has the datagram, too. Ingest nodes send to both until they get the map.
        func isDuplicate(_ shard: Int, by epoch: UInt64) -> Bool {
            !shards.contains(shard) && coveredEpochs.indices.contains(shard) && coveredEpochs[shard].contains(epoch)
        }
    }

    private(set) var feed = Feed()
    /// Shards that this worker answers for, and all shards whose complete state it has, replicas included.
    private(set) var primary = ShardSet(), complete = ShardSet()
    /// Shards on their way to this worker, with the epoch since which it receives their datagrams, and those of them that have
    /// arrived.
    private(set) var coming: [Int: UInt64] = [:]
    private var filled = ShardSet()
    /// Arrived shards that the leader has been told about.
    private(set) var toldFilled = ShardSet()
    private(set) var settledEpoch: UInt64 = 0
    /// Shards that other workers have taken over. Their last state is kept for queries that use the previous map.
    private(set) var retained = ShardSet()
    /// For shards that have left: the epoch since which the next owner receives their datagrams.
    private var handedOverSince: [Int: UInt64] = [:]

    /// - Parameter incarnation: this worker process's.
    init(incarnation: UInt64) { self.incarnation = incarnation }

    var epoch: UInt64 { map?.epoch ?? 0 }

    /// Under an older map than this, datagrams of this worker's shards are sent to a former owner, or refused here.
    var requiredEpoch: UInt64 { complete.shards.reduce(feed.highestFloor) { max($0, map?.owners[$1].lostIn ?? 0) } }

    /// The consequences of a map for this worker; nil if the map is not newer.
    func change(to map: ShardMap) -> OwnershipChange? {
        guard map.epoch > epoch else { return nil }
        return OwnershipChange(from: coming, complete: complete, retained: retained, to: map, of: incarnation)
    }

    /// Uses a map from now on. The shards must be ready for datagrams sent under it.
    mutating func adopt(_ map: ShardMap, _ change: OwnershipChange) {
        for shard in change.given.shards { handedOverSince[shard] = self.map?.owners[shard].incomingSince }
        feed.coveredEpochs = map.owners.enumerated().map { shard, owners in
            owners.primary == nil ? 0..<0 : min(max(owners.lostIn, handedOverSince[shard] ?? 0), map.epoch)..<map.epoch
        }
        self.map = map
        (feed.shards, primary, complete) = (change.fed, change.primary, change.complete)
        coming = change.coming
        filled = ShardSet(filled.shards.filter { change.coming[$0] != nil && change.begun[$0] == nil })
        toldFilled = ShardSet(toldFilled.shards.filter(filled.contains))
        retained = retained.union(change.given).subtracting(change.fed)
        closeOff()
    }

    /// Once a shard's state may be copied to another worker, refuse datagrams sent under older maps: the copy would miss them.
    private mutating func closeOff() {
        guard let map else { return }
        let moved = complete.shards.filter { map.owners[$0].incomingSince > 0 && map.owners[$0].incomingSince <= settledEpoch }
        feed.floors = Dictionary(uniqueKeysWithValues: moved.map { ($0, map.owners[$0].incomingSince) })
        feed.highestFloor = feed.floors.values.max() ?? 0
    }

    /// Ends the retention of shards.
    /// - Returns: those of them that were still retained.
    mutating func release(_ shards: ShardSet) -> ShardSet {
        let released = ShardSet(shards.shards.filter(retained.contains))
        retained = retained.subtracting(released)
        return released
    }

    /// The shards of a query that this worker may answer for, given the epoch of the query's map.
    func answerable(_ shards: ShardSet, epoch: UInt64) -> ShardSet {
        ShardSet(
            shards.shards.filter { shard in
                if retained.contains(shard) { return epoch < self.epoch }
                // Who asks by an older map does not know when a shard has begun anew since, and would take the answer for whole.
                return complete.contains(shard) && map?.owners[shard].lostIn ?? 0 <= epoch
            })
    }

    /// Whether the state of all these shards still exists. Shards on their way back keep their old state until the new one
    /// arrives.
    func keeps(_ shards: ShardSet) -> Bool {
        let kept = complete.union(retained)
        return shards.shards.allSatisfy { kept.contains($0) || coming[$0] != nil }
    }

    // MARK: Moving shards

    /// Called when everything sent under maps older than this epoch has been counted by its receivers.
    mutating func settle(_ epoch: UInt64) {
        guard epoch > settledEpoch else { return }
        settledEpoch = epoch
        closeOff()
    }

    /// The shards that can be fetched now, by the worker that has them.
    var fetchable: [(worker: ShardMap.Worker, shards: ShardSet)] {
        guard let map else { return [] }
        let ready = ShardSet(coming.filter { $0.value <= settledEpoch && !filled.contains($0.key) }.keys)
        guard !ready.isEmpty else { return [] }
        return map.primaries.map { ($0.worker, ShardSet($0.shards.shards.filter(ready.contains))) }.filter { !$0.1.isEmpty }
    }

    /// Called when a shard has arrived that was on its way since this epoch.
    mutating func noteFilled(_ shard: Int, since epoch: UInt64) {
        if coming[shard] == epoch { filled.insert(shard) }
    }

    /// Includes all shards that have arrived so far in the next report to the leader. They are reported together, since each
    /// report leads to a new map.
    mutating func tellFilled() { toldFilled = filled }

    /// Whether this worker may give a shard's complete state to another worker: only once it has counted everything that was
    /// not sent to that worker as well.
    func gives(_ shard: Int) -> Bool {
        guard primary.contains(shard), let map else { return false }
        return map.owners[shard].incoming != nil && map.owners[shard].incomingSince <= settledEpoch
    }
}
