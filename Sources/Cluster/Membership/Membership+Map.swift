// Derives the next shard map from the members. A shard moves by two maps: by the first the new worker also receives its
// datagrams and fetches its state (`Owners.incoming`); once it has that, the second map makes it an owner. So every datagram is
// counted exactly once, and queries are answered all the time.

internal import Bytes

extension Membership {
    /// Number of shards that may move at the same time: their datagrams are stored in the new workers' memory until the state
    /// has arrived.
    package static let movesMaximum = 128

    /// The map that should follow the current one; nil when nothing should change. The leader first writes it to the store and
    /// then calls `adopt`.
    package mutating func nextMap(now: Int64) -> ShardMap? {
        isPlanOutdated = false
        confirmLineage(now: now)
        let alive = presentWorkers(now: now)
        // The workers know whether there was a newer map.
        if !isKept, awaitsWorkers(now: now) { return nil }
        if map.workers.isEmpty, alive.count < max(1, configuration.minWorkers) { return nil }
        reviewFreeze(present: alive, now: now)
        // Remove draining workers that have no shards left: then no node sends them anything.
        let present = alive.filter { worker in
            let wantsToGo = members[worker.name].map { $0.worker == worker && $0.heartbeat.isDraining } ?? false
            return !wantsToGo || map.hasShards(worker)
        }
        guard freeze.map({ now >= $0.end }) ?? true, !present.isEmpty else { return nil }

        // A map that the store does not have must be followed by one that it gets.
        var inputs = MapPlan.Inputs(map: verifiedMap, epochKnown: max(epochKnown, isKept ? 0 : map.epoch + 1), overrides: map.overrides)
        inputs.areLocationsKnown = !awaitsWorkers(now: now)
        for worker in present {
            let member = members[worker.name].flatMap { $0.worker == worker ? $0 : nil }
            inputs.present.append(worker)
            inputs.isDraining.append(member?.heartbeat.isDraining ?? false)
            inputs.filled.append(.init(epoch: member?.heartbeat.epoch ?? 0, shards: member?.heartbeat.filled ?? ShardSet()))
        }
        let short = shortCopies(now: now)
        // An incomplete replica is better than none while it cannot be rebuilt.
        inputs.uneven = dataPaths.blocksHandovers ? ShardSet() : short.shards.subtracting(short.lately)
        inputs.lacking = present.map { short.lacking[$0.incarnation] ?? ShardSet() }
        let unfit = unfitPrimaries(now: now)
        inputs.unfit = present.map { unfit[$0.incarnation] ?? ShardSet() }
        let candidates = Set(zip(inputs.present, inputs.isDraining).filter { !$1 }.map(\.0.name))
        if !map.hasHandovers,
            let better = balance.overrides(for: map, candidates: candidates, now: now)
        {
            inputs.overrides = better
        }
        // Most heartbeats change nothing.
        guard inputs != settledInputs else { return nil }
        let locations = Dictionary(present.map { ($0.name, location(of: $0)) }, uniquingKeysWith: { first, _ in first })
        placement.arrange(
            present.map(\.name).filter(candidates.contains), at: locations, shardCount: map.shardCount, copies: configuration.replicas)
        var plan = MapPlan(inputs, wanted: placement)
        let next = plan.next()
        if next == nil { settledInputs = inputs }
        return next
    }

    /// Uses a map that the store has accepted.
    /// - Returns: false if a member has invalidated it meanwhile. It must not be published then, and another one will replace it.
    @discardableResult package mutating func adopt(_ map: ShardMap) -> Bool {
        guard !isPlanOutdated else {
            requireEpoch(above: map.epoch + 1)
            return false
        }
        (freeze, isKept, revoked) = (nil, true, [:])
        lineage.add(own: map)
        copiesMended += map.countDemoted(from: self.map)
        self.map = map
        return true
    }

    /// The copies of shards that did not receive all datagrams, as ingest nodes report them. Only reports under the current map
    /// count: older ones may include copies that were repaired since. Copies that missed a datagram just now are not repaired
    /// yet, whatever the map.
    package func shortCopies(now: Int64) -> ShortReport {
        var report = dataPaths.short.report(now: now)
        for member in alive(.ingest, now: now) {
            report.lately = report.lately.union(member.heartbeat.short.lately)
            if member.heartbeat.epoch == map.epoch { report.add(member.heartbeat.short) }
        }
        return report
    }

    /// Number of shards with an incomplete replica. A report under an older map stands until the ingest node has replaced it:
    /// otherwise each new map would show all replicas as complete for a moment.
    package func shortShardCount(now: Int64) -> Int {
        alive(.ingest, now: now).reduce(dataPaths.short.report(now: now).shards) { $0.union($1.heartbeat.short.shards) }.count
    }

    /// The map's workers that are not there, so that nobody can ask them.
    package func absentWorkers(now: Int64) -> Set<ShardMap.Worker> { Set(map.workers).subtracting(presentWorkers(now: now)) }

    /// Workers that can have shards: those that are alive, and after a change of leader those of the map that may still join.
    private func presentWorkers(now: Int64) -> [ShardMap.Worker] {
        var present = alive(.worker, now: now).map(\.worker)
        if now - start < configuration.takeoverGrace {
            present += map.workers.filter { worker in members[worker.name] == nil }
        }
        return present.ordered { $0.name < $1.name }
    }

    /// Whether nothing depends on a draining worker any more: it has no shards, or no other worker could take them; and ingest
    /// nodes send it nothing.
    package func isReleased(_ member: Member, now: Int64) -> Bool {
        guard member.join.role == .worker, member.heartbeat.isDraining else { return false }
        let others = alive(.worker, now: now).filter { !$0.heartbeat.isDraining }
        // After a failover, the workers that could take its shards may not have joined yet.
        guard !others.isEmpty else { return !awaitsWorkers(now: now) }
        return map.place(of: member.worker) == nil
            && ingestNodes(now: now).allSatisfy { $0.heartbeat.epoch >= map.epoch }
    }

    /// Whether workers of an earlier leader's map may still join; until then they do not count as gone.
    package func awaitsWorkers(now: Int64) -> Bool {
        now - start < configuration.takeoverGrace && map.workers.contains { members[$0.name] == nil }
    }

    /// Workers have processed everything that ingest nodes sent under maps older than this epoch. Ingest nodes that were silent
    /// for too long do not count, unless they still reach a worker. A new leader waits until all of them can have joined.
    package func settledEpoch(now: Int64) -> UInt64 {
        if isSuccessor, now - start < configuration.ingestPatience { return 0 }
        guard ingestNodesBlockingMoves(now: now).isEmpty else { return 0 }
        return ingestNodes(now: now).map(\.heartbeat.settledEpoch).min() ?? map.epoch
    }

    /// Names of the ingest nodes that reach a worker but not this leader, while shards are about to move. They use an older map, so
    /// the moves would lose their datagrams. A draining worker cannot wait for them: it would exit with the state of its shards.
    package func ingestNodesBlockingMoves(now: Int64) -> [String] {
        let workers = alive(.worker, now: now)
        guard map.hasHandovers,
            !workers.contains(where: { $0.heartbeat.isDraining && map.hasShards($0.worker) })
        else { return [] }
        // By name: a process that another one has replaced can never join again.
        return ingestNodesAtWorkers(now: now).subtracting(ingestNodes(now: now).map(\.join.name)).ordered { $0 < $1 }
    }

    /// Names of the ingest nodes that reach a worker.
    package func ingestNodesAtWorkers(now: Int64) -> Set<String> { Set(alive(.worker, now: now).flatMap(\.ingestNodes.values)) }

    /// Ingest nodes that may still send datagrams, whether heard lately or not.
    private func ingestNodes(now: Int64) -> [Member] {
        members.values.filter { $0.join.role == .ingest && isAwaited($0, now) }
    }
}
