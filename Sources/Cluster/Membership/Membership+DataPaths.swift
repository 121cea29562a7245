// Derives from the members' heartbeats which workers lack the datagrams of an ingest node, and what follows for their
// shards.

internal import Bytes

/// The state of the data path, for users.
package struct DataPathStatus: Sendable {
    /// Sorted by the names of their ends.
    package var faults: [DataPaths.Fault] = []
    /// The names of the workers that are the primary of a shard, so that their faults affect results.
    package var primaries: Set<String> = []
    /// The names of the ingest nodes whose datagrams reach a worker.
    package var deliveringNodes: Set<String> = []
    /// The sorted names of the ingest nodes whose datagrams a primary lacks, whether or not they are still running.
    package var missingNodes: [String] = []

    package init() {}
}

extension Membership {
    /// Takes note of the latest heartbeats. Call it before `nextMap`.
    package mutating func reviewDataPaths(now: Int64) {
        let running = runningIngestNodes(now: now)
        var observed: [DataPaths.Link: DataPaths.Fault] = [:]
        for worker in upWorkers(now: now) {
            for (ingest, name) in running {
                // The ingest node knows best, because a worker cannot tell a backlog from current datagrams.
                let reported = reportedState(from: ingest, named: name, to: worker, now: now)
                guard let state = reported ?? worker.heartbeat.ingestLinks[ingest]?.state, state != .current else {
                    continue
                }
                observed[DataPaths.Link(ingest: ingest, worker: worker.join.incarnation)] = DataPaths.Fault(
                    ingestNode: name, worker: worker.join.name, state: state, hasBacklog: reported != nil)
            }
        }
        for (ingest, name) in running where members[name].map({ isAlive($0, now) }) != true {
            observed[DataPaths.Link(ingest: ingest, worker: nil)] = DataPaths.Fault(
                ingestNode: name, worker: nil, state: .cut)
        }
        let workers = mappedWorkers
        func isAwaited(_ link: DataPaths.Link) -> Bool {
            workers.contains { $0.join.incarnation == link.worker && $0.heartbeat.ingestLinks[link.ingest] != nil }
        }
        dataPaths.update(observed, running: Set(running.keys), isAwaited: isAwaited, map: map, now: now)
    }

    /// The order for each worker, by name.
    package func dataPathOrders(now: Int64) -> [String: DataPathOrder] {
        let running = runningIngestNodes(now: now)
        let feeds = feeds(now: now)
        let absent = Set(absentWorkers(now: now).map(\.incarnation))
        var orders: [String: DataPathOrder] = [:]
        for (shard, owners) in map.owners.enumerated() {
            guard let primary = owners.primary, let replica = owners.replica,
                absent.contains(feeds[primary].incarnation) || feeds[primary].lags(behind: feeds[replica])
            else { continue }
            orders[map.workers[replica].name, default: DataPathOrder()].reportedShards.insert(shard)
        }
        let primaries = primaryNames
        for worker in mappedWorkers {
            var order = orders[worker.join.name] ?? DataPathOrder()
            for (ingest, name) in running {
                let reported = reportedState(from: ingest, named: name, to: worker, now: now)
                // A new worker gets nothing until the ingest node has its map, which matters only once it serves
                // queries.
                let isDue =
                    reported != nil || worker.heartbeat.ingestLinks[ingest] != nil
                    || primaries.contains(worker.join.name)
                if isDue { order.ingestNodes[ingest] = IngestLink(name: name, state: reported ?? .current) }
            }
            orders[worker.join.name] = order
        }
        return orders
    }

    package func dataPathStatus(now: Int64) -> DataPathStatus {
        var status = DataPathStatus()
        status.faults = dataPaths.faults.values.ordered {
            ($0.ingestNode, $0.worker ?? "") < ($1.ingestNode, $1.worker ?? "")
        }
        status.primaries = primaryNames
        status.deliveringNodes = Set(deliveringIngestNodes(now: now).values)
        var missing = Set(
            status.faults.filter { $0.isConfirmed && $0.worker.map(status.primaries.contains) == true }.map(
                \.ingestNode))
        let running = runningIngestNodes(now: now)
        for worker in upWorkers(now: now) where status.primaries.contains(worker.join.name) {
            let silent = worker.heartbeat.ingestLinks.filter { $1.state != .current && running[$0] == nil }
            missing.formUnion(silent.values.map(\.name))
        }
        status.missingNodes = missing.ordered()
        return status
    }

    // MARK: The map

    /// For each worker, by incarnation, the shards of which it must not be the primary while they have another replica.
    func unfitPrimaries(now: Int64) -> [UInt64: ShardSet] {
        // Reports under older maps count too, or each new map would make a short replica look complete.
        let reports = alive(.ingest, now: now).map(\.heartbeat.short) + [dataPaths.short.report(now: now)]
        let feeds = feeds(now: now)
        var unfit: [UInt64: ShardSet] = [:]
        for (shard, owners) in map.owners.enumerated() {
            guard let primary = owners.primary.map({ feeds[$0] }), let replica = owners.replica.map({ feeds[$0] })
            else { continue }
            let isDoubtful = replica.isHeldDown || !replica.isKnown || !primary.isKnown
            let isShort = reports.contains { $0.lacking[replica.incarnation]?.contains(shard) == true }
            if primary.lags(behind: replica) {
                unfit[primary.incarnation, default: ShardSet()].insert(shard)
            } else if replica.faults > primary.faults || !primary.isDraining && (isDoubtful || isShort) {
                unfit[replica.incarnation, default: ShardSet()].insert(shard)
            }
        }
        return unfit
    }

    /// How well a worker of the map receives datagrams.
    private struct Feed {
        let incarnation: UInt64
        /// False until the worker has reported to this leader.
        let isKnown: Bool
        let isUp: Bool, isDraining: Bool, isHeldDown: Bool
        /// Numbers of ingest nodes.
        let faults: Int, confirmedFaults: Int

        func lags(behind other: Feed) -> Bool { other.isKnown && other.isUp && confirmedFaults > other.faults }
    }

    /// In the order of the map's workers.
    private func feeds(now: Int64) -> [Feed] {
        let faults = Dictionary(grouping: dataPaths.faults, by: \.key.worker)
        return map.workers.map { worker in
            let member = joinedMember(worker)
            let own = faults[worker.incarnation] ?? []
            return Feed(
                incarnation: worker.incarnation, isKnown: member?.heartbeat.epoch ?? 0 > 0,
                isUp: member.map { isResponsive($0, now) } ?? false, isDraining: member?.heartbeat.isDraining ?? false,
                isHeldDown: dataPaths.isHeldDown(worker.incarnation), faults: own.count,
                confirmedFaults: own.count(where: \.value.isConfirmed))
        }
    }

    // MARK: Members

    private var primaryNames: Set<String> { Set(map.primaries.map(\.worker.name)) }

    private func isResponsive(_ member: Member, _ now: Int64) -> Bool {
        member.isConnected && now - member.lastSeen < configuration.silenceMaximum / 2
    }

    /// A worker that misses its heartbeats is failing itself, and its links say nothing.
    private func upWorkers(now: Int64) -> [Member] { mappedWorkers.filter { isResponsive($0, now) } }

    private var mappedWorkers: [Member] { map.workers.compactMap(joinedMember) }

    private func joinedMember(_ worker: ShardMap.Worker) -> Member? {
        members[worker.name].flatMap { $0.join.incarnation == worker.incarnation ? $0 : nil }
    }

    /// The names of the ingest nodes with live sFlow that the leader or a worker hears, by incarnation.
    private func runningIngestNodes(now: Int64) -> [UInt64: String] {
        var nodes = deliveringIngestNodes(now: now)
        for node in alive(.ingest, now: now) where !node.heartbeat.workerLinks.isEmpty {
            nodes[node.join.incarnation] = node.heartbeat.isDraining ? nil : node.join.name
        }
        return nodes
    }

    private func deliveringIngestNodes(now: Int64) -> [UInt64: String] {
        var nodes: [UInt64: String] = [:]
        for worker in upWorkers(now: now) {
            for (ingest, link) in worker.heartbeat.ingestLinks
            where link.state == .current && worker.ingestNodes[ingest] != nil {
                nodes[ingest] = link.name
            }
        }
        return nodes
    }

    /// nil unless the ingest node reaches the leader and has a map with this worker.
    private func reportedState(from ingest: UInt64, named name: String, to worker: Member, now: Int64) -> LinkState? {
        guard let node = members[name], node.join.incarnation == ingest, isAlive(node, now) else { return nil }
        return node.heartbeat.workerLinks[worker.join.incarnation]
    }
}
