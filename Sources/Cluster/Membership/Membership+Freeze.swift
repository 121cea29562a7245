// Decides when the map stays as it is although workers are missing. Giving up a worker that is only cut off from the
// leader would discard the state that it has.

extension Membership {
    package struct Freeze: Hashable, Sendable {
        /// Names of the missing workers.
        package internal(set) var awaited: [String] = []
        /// The time at which the living workers take over. Unit: nanoseconds.
        package internal(set) var end: Int64
        /// Signs of life postpone the end until this time at most. Unit: nanoseconds.
        let limit: Int64
    }

    /// The longest freeze, as a multiple of `freezeMaximum`. Nobody monitors the agents of the missing shards
    /// meanwhile.
    package static let freezeExtension: Int64 = 10

    /// - Parameter present: the workers that could take over.
    mutating func reviewFreeze(present: [ShardMap.Worker], now: Int64) {
        let gone = map.workers.filter { !present.contains($0) }
        guard !gone.isEmpty else {
            freeze = nil
            return
        }
        // Heartbeats run out one after the other, so late workers count as well. A worker that was restarted does not
        // count: the new process proves that the old one is dead.
        let vanished = map.workers.filter { present.contains($0) ? isLate($0, now) : !isReplaced($0, now) }
        let lastHolders = lastHolders(among: gone + vanished).filter(vanished.contains)
        let fed = lastHolders.filter { mayBeFed($0, now) }
        let isCutOff: Bool =
            haveIngestNodesVanished(with: vanished, now) || fed.contains { hasOutlivedReports($0, now) }
        let showsLife: Bool = isCutOff || !fed.isEmpty
        // One of two workers may simply fail.
        let areTooMany: Bool = vanished.count > 1 && vanished.count * 3 > map.workers.count
        // Without replication, every single failure concerns a last copy, and must not delay the failover.
        let protectsLastCopies: Bool = min(map.replicas, map.workers.count) > 1 || vanished.count > 1
        let mayStillJoin: Bool = protectsLastCopies && lastHolders.contains { members[$0.name] == nil }
        // Workers also come back one after the other, so the suspicion outlasts its cause.
        let areReturning: Bool = (isFrozen ? vanished : lastHolders).contains { mayBeReturning($0, now) }
        if isCutOff || areTooMany || mayStillJoin || areReturning {
            suspicionEnd = now + configuration.silenceMaximum
        }
        guard showsLife || now < suspicionEnd else {
            freeze = nil
            return
        }

        let duration: Int64 = configuration.freezeMaximum
        let fresh = Freeze(end: now + duration, limit: now + Membership.freezeExtension * duration)
        // The time runs only while a worker could take over. Otherwise the first one to return would get all shards.
        var freeze: Freeze = present.isEmpty ? fresh : self.freeze ?? fresh
        if let lastSign = showsLife ? now : lastReturn {
            freeze.end = min(freeze.limit, max(freeze.end, lastSign + configuration.takeoverGrace))
        }
        freeze.awaited = gone.map(\.name)
        self.freeze = freeze
    }

    /// The holders of the shards that have no copy outside these workers.
    private func lastHolders(among workers: [ShardMap.Worker]) -> [ShardMap.Worker] {
        let places = Set(workers.compactMap(map.place))
        var found: Set<Int> = []
        for owners in map.owners {
            let holders: [Int] = [owners.primary, owners.replica].compactMap(\.self)
            if holders.allSatisfy(places.contains) { found.formUnion(holders) }
        }
        return found.map { map.workers[$0] }
    }

    private func isReplaced(_ worker: ShardMap.Worker, _ now: Int64) -> Bool {
        members[worker.name].map { $0.join.incarnation != worker.incarnation && isAlive($0, now) } ?? false
    }

    private func isLate(_ worker: ShardMap.Worker, _ now: Int64) -> Bool {
        members[worker.name].map { $0.worker == worker && now - $0.lastSeen >= configuration.silenceMaximum / 2 }
            ?? false
    }

    /// Whether all ingest nodes fell silent together with one of these workers. They may still reach it, and not the
    /// others.
    private func haveIngestNodesVanished(with workers: [ShardMap.Worker], _ now: Int64) -> Bool {
        guard let last = lastIngestHeartbeat, now - last >= configuration.silenceMaximum / 2 else { return false }
        return workers.contains {
            members[$0.name].map { abs($0.lastSeen - last) < configuration.silenceMaximum / 2 } ?? false
        }
    }

    /// Whether a worker still acknowledges datagrams, or ingest nodes are running and none of them can report that.
    private func mayBeFed(_ worker: ShardMap.Worker, _ now: Int64) -> Bool {
        let reporting: [Member] = alive(.ingest, now: now).filter { $0.heartbeat.epoch > 0 }
        guard reporting.isEmpty else {
            return reporting.contains { $0.heartbeat.workerLinks[worker.incarnation] == .current }
        }
        return members[worker.name]?.hasIsolatedIngestNode == true || !ingestNodesAtWorkers(now: now).isEmpty
    }

    /// Whether the ingest nodes have had time to notice it if a silent worker is dead.
    private func hasOutlivedReports(_ worker: ShardMap.Worker, _ now: Int64) -> Bool {
        members[worker.name].map { now - $0.lastSeen >= 2 * configuration.silenceMaximum } ?? true
    }

    /// Whether a member that was gone at the same time as this worker has just returned: the cause was probably the
    /// network.
    private func mayBeReturning(_ worker: ShardMap.Worker, _ now: Int64) -> Bool {
        guard let lastReturn else { return false }
        let lastSeen: Int64 = members[worker.name]?.lastSeen ?? start + configuration.takeoverGrace
        return lastReturn - lastSeen >= configuration.silenceMaximum / 2
            && now - lastReturn < configuration.takeoverGrace
    }
}
