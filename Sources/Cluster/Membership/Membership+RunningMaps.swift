// Reconciles the leader's map with the maps that members report when they join. Those say who really holds each shard,
// whereas a store that was restored or lost has an old map or none.

/// Tells the maps of earlier leaders from those that this leader has made without knowing them. Both can have the same
/// epochs.
struct MapLineage: Sendable {
    /// The epoch of the newest map of an earlier leader.
    private var inheritedEpoch: UInt64
    /// The hashes of this leader's maps.
    private var ownMaps: Set<Int> = []
    /// Whether datagrams follow this leader's map, so that the state under any other one is stale.
    private(set) var isConfirmed = false

    private static let ownMapsMax = 1_024

    init(inheriting map: ShardMap) { inheritedEpoch = map.workers.isEmpty ? 0 : map.epoch }

    func isSuperseded(by map: ShardMap) -> Bool {
        !isConfirmed && !map.workers.isEmpty && map.epoch > inheritedEpoch && !ownMaps.contains(map.hashValue)
    }

    mutating func inherit(_ map: ShardMap) { inheritedEpoch = map.epoch }

    mutating func add(own map: ShardMap) {
        guard !isConfirmed else { return }
        ownMaps.insert(map.hashValue)
        if ownMaps.count == MapLineage.ownMapsMax { confirm() }
    }

    mutating func confirm() { (isConfirmed, ownMaps) = (true, []) }
}

extension Membership {
    /// Called before the member is listed.
    mutating func reconcile(with running: ShardMap, of join: Join, now: Int64) {
        guard running.shardCount == map.shardCount, running != map else { return }
        if lineage.isSuperseded(by: running) { return continueFrom(running, now: now) }
        // The member ignores a map that is not newer than its own.
        if running.epoch == map.epoch { requireEpoch(above: map.epoch + 1) }
        guard let worker = map.worker(of: join) else { return }
        revokeShards(of: worker, missingIn: running)
    }

    private mutating func continueFrom(_ running: ShardMap, now: Int64) {
        let abandoned: ShardMap = map
        map = running
        lineage.inherit(running)
        requireEpoch(above: abandoned.epoch)
        (isKept, isSuccessor, isPlanOutdated) = (false, true, true)
        // The workers of this map get the same time to join as those of a stored one.
        (start, freeze, suspicionEnd) = (now, nil, .min)
        revoked = [:]
        for (name, member) in members {
            guard let worker = running.worker(of: member.join) else { continue }
            members[name]?.address = worker.address
            let hasFollowed: Bool = !abandoned.workers.isEmpty && member.join.epoch <= abandoned.epoch
            if hasFollowed { revokeShards(of: worker, missingIn: abandoned) }
        }
    }

    /// Takes the shards from a worker that the leader's map attributes to it, but that the worker's own map does not.
    private mutating func revokeShards(of worker: ShardMap.Worker, missingIn own: ShardMap) {
        let assigned = map.shards(of: worker)
        let place: Int? = own.workers.firstIndex { $0.name == worker.name && $0.incarnation == worker.incarnation }
        let missing: [Int] = assigned.primary.union(assigned.replica).shards.filter { shard in
            let isHeld: Bool = place != nil && own.owners[shard].places.contains(place)
            return !isHeld && map.owners[shard].lostIn <= own.epoch
        }
        guard !missing.isEmpty else { return }
        revoked[worker] = ShardSet(missing).union(revoked[worker] ?? ShardSet())
        requireEpoch(above: map.epoch + 1)
        isPlanOutdated = true
    }

    /// The map from which the next one is derived.
    var verifiedMap: ShardMap {
        var verified: ShardMap = map
        verified.replicas = configuration.replicas
        for (worker, shards) in revoked {
            let place: Int? = map.place(of: worker)
            for shard in shards.shards {
                if verified.owners[shard].primary == place { verified.owners[shard].primary = nil }
                if verified.owners[shard].replica == place { verified.owners[shard].replica = nil }
            }
        }
        return verified
    }

    /// Confirms the map when running members have had time to join, and its workers and an ingest node use it.
    mutating func confirmLineage(now: Int64) {
        guard !lineage.isConfirmed, isKept, !map.workers.isEmpty, now - start >= configuration.takeoverGrace else {
            return
        }
        let followers: [Member] = members.values.filter { isAlive($0, now) && $0.heartbeat.epoch == map.epoch }
        guard followers.contains(where: { $0.join.role == .ingest }) else { return }
        if Set(followers.map(\.worker)).isSuperset(of: map.workers) { lineage.confirm() }
    }
}

extension ShardMap {
    func worker(of join: Join) -> Worker? {
        workers.first { $0.name == join.name && $0.incarnation == join.incarnation }
    }
}
