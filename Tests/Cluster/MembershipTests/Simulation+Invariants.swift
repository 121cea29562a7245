// The invariants of `Simulation`. They compare the leader's maps with what the processes really hold.

import Membership

extension Simulation {
    struct Evidence {
        /// The newest epoch that an ingest node has followed.
        var followedEpoch: UInt64 = 0
        /// Whether a leader had to go on from a restored store, because no member with a newer map could reach it.
        var hasLostNewestMap = false
        /// The incarnations of the workers that a map has replaced. Their copies no longer count.
        var givenUp: Set<UInt64> = []
        /// The maps that a leader made without knowing any other, which give empty shards to their owners.
        var firstMaps: [ShardMap] = []
        /// The shards that a map restarts although a worker has a complete copy. They are lost when datagrams follow
        /// that map.
        var needlessRestarts: [(shard: Int, epoch: UInt64, primary: ShardMap.Worker?, holder: Int)] = []
        /// For each shard, since when its primary has lagged behind a complete replica.
        var laggingSince = [Int64?](repeating: nil, count: Simulation.shardCount)
        /// For each worker, since when it has received the datagrams of all ingest nodes.
        var fedSince: [Int: Int64] = [:]
    }

    /// The time that heartbeats and the confirmation of a fault take. Unit: nanoseconds.
    private static let detectionTime: Int64 = 8 * second

    mutating func checkPublication(of next: ShardMap) {
        if next.epoch <= max(stored?.epoch ?? 0, leader.map.epoch) { violation = "map \(next.epoch) is not the newest" }
        if let freeze = leader.freeze, now < freeze.end { violation = "a frozen leader makes map \(next.epoch)" }
        if leader.map.workers.isEmpty { evidence.firstMaps.append(next) }
        if leader.map.epoch < evidence.followedEpoch, !mayStillLearnOfNewestMap { evidence.hasLostNewestMap = true }
        let counted: [Int] = workers.filter(isDiscoverable)
        for (shard, owners) in next.owners.enumerated() {
            let places = owners.places.compactMap(\.self)
            if owners.primary == nil || Set(places).count < places.count {
                violation = "shard \(shard) has the owners \(owners)"
            }
            guard owners.lostIn == next.epoch, !losesMessages else { continue }
            guard let holder = counted.first(where: { hasCompleteCopy($0, of: shard) }) else { continue }
            evidence.needlessRestarts.append((shard, next.epoch, next.primary(of: shard), holder))
        }
        evidence.givenUp = evidence.givenUp.union(leader.map.workers.map(\.incarnation)).subtracting(
            next.workers.map(\.incarnation))
    }

    /// Whether the leader can know that a worker's copies count: it has heard that worker, or it hears an ingest node.
    private func isDiscoverable(_ worker: Int) -> Bool {
        guard !evidence.givenUp.contains(nodes[worker].incarnation) else { return false }
        return leader.members[nodes[worker].name] != nil || ingests.contains(where: isHeard)
    }

    /// Whether only new processes have joined a new leader so far, and a running member can still correct its map.
    private var mayStillLearnOfNewestMap: Bool {
        guard !losesMessages, now - leaderStart < configuration.takeoverGrace else { return false }
        guard leader.members.values.allSatisfy({ $0.join.epoch == 0 }) else { return false }
        return nodes.contains { $0.isRunning && $0.epoch >= evidence.followedEpoch }
    }

    mutating func checkAdoption(of map: ShardMap, by index: Int) {
        guard !evidence.hasLostNewestMap else { return }
        if nodes[index].role == .worker { return checkRestartsAreCounted(in: map, by: index) }
        evidence.followedEpoch = max(map.epoch, evidence.followedEpoch)
        for restart in evidence.needlessRestarts where map.owners[restart.shard].lostIn == restart.epoch {
            guard map.primary(of: restart.shard) == restart.primary, hasCompleteCopy(restart.holder, of: restart.shard)
            else { continue }
            violation =
                "map \(restart.epoch) restarts shard \(restart.shard) although \(nodes[restart.holder].name) has it"
        }
        evidence.needlessRestarts.removeAll { $0.epoch <= map.epoch }
    }

    /// A worker that becomes an owner without the complete state learns that from the map, and so do queries.
    private mutating func checkRestartsAreCounted(in map: ShardMap, by worker: Int) {
        let node = nodes[worker]
        guard let place = node.place(in: map) else { return }
        for (shard, owners) in map.owners.enumerated() where owners.primary == place || owners.replica == place {
            if case .incoming(_, true) = node.copies[shard] { continue }
            if node.copies[shard] == .complete || owners.lostIn > node.epoch { continue }
            if evidence.firstMaps.contains(where: { $0.epoch > node.epoch && node.place(in: $0) != nil }) { continue }
            violation =
                "map \(map.epoch) gives shard \(shard) to \(node.name), whose copy is \(node.copies[shard]), and counts no loss"
        }
    }

    /// No shard is served from a lagging copy for longer than it takes to notice that.
    mutating func checkPrimaries() {
        let senders = senders
        for worker in workers {
            let incarnation = nodes[worker].incarnation
            let isFed = !senders.isEmpty && senders.allSatisfy { nodes[$0].peers[incarnation]?.lastDelivery == now }
            evidence.fedSince[worker] = isFed ? evidence.fedSince[worker] ?? now : nil
        }
        for shard in 0..<Self.shardCount {
            let since: Int64? =
                !losesMessages && !cuts.isEmpty && hasLaggingPrimary(shard) ? evidence.laggingSince[shard] ?? now : nil
            evidence.laggingSince[shard] = since
            if let since, now - since > Self.detectionTime {
                violation = "the primary of shard \(shard) lags behind its replica"
            }
        }
    }

    private func hasLaggingPrimary(_ shard: Int) -> Bool {
        let map = leader.map
        guard !leader.isFrozen, let primary = map.primary(of: shard).flatMap(process),
            let replica = map.owners[shard].replica.flatMap({ process(of: map.workers[$0]) })
        else { return false }
        let isCut = senders.contains {
            !connects($0, primary) && isHeard($0) && nodes[$0].peers[nodes[primary].incarnation] != nil
        }
        return isCut && isHeard(primary) && isHeard(replica) && hasCompleteCopy(replica, of: shard)
    }

    private func isHeard(_ index: Int) -> Bool {
        guard let member = leader.members[nodes[index].name], member.join.incarnation == nodes[index].incarnation else {
            return false
        }
        return leader.state(of: member, now: now) == .up
    }

    private func hasCompleteCopy(_ worker: Int, of shard: Int) -> Bool {
        guard nodes[worker].isRunning, nodes[worker].copies[shard] == .complete, let since = evidence.fedSince[worker]
        else { return false }
        return now - since >= Self.detectionTime
    }

    // MARK: After the faults

    /// What is still wrong; nil once the cluster has recovered.
    var unsettled: String? {
        let map = leader.map
        if leader.isFrozen { return "the map is frozen" }
        if map != stored { return "map \(map.epoch) is not stored" }
        if map.hasHandovers { return "shards are still moving" }
        for node in nodes {
            guard let member = leader.members[node.name], member.join.incarnation == node.incarnation,
                leader.state(of: member, now: now) == .up
            else { return "\(node.name) is not up" }
            if node.map != map { return "\(node.name) has another map (\(node.epoch)) than the leader (\(map.epoch))" }
        }
        if map.workers.compactMap(process).count != workers.count { return "the map's workers are not those that live" }
        return map.owners.indices.lazy.compactMap(misplacement).first
    }

    private func misplacement(of shard: Int) -> String? {
        let map = leader.map
        let holders: [Int] = [map.owners[shard].primary, map.owners[shard].replica].compactMap {
            $0.flatMap { process(of: map.workers[$0]) }
        }
        let complete: [Location] = holders.filter { nodes[$0].copies[shard] == .complete }.map { nodes[$0].location }
        guard complete.count == configuration.replicas else {
            return "shard \(shard) has \(complete.count) complete copies"
        }
        let all: [Location] = workers.map { nodes[$0].location }
        if Set(complete.map(\.machine)).count < min(complete.count, Set(all.map(\.machine)).count) {
            return "shard \(shard) is on one machine"
        }
        if Set(complete.map(\.zone)).count < min(complete.count, Set(all.map(\.zone)).count) {
            return "shard \(shard) is in one zone"
        }
        return nil
    }
}
