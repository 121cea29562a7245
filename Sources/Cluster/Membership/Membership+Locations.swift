// Finds the shards that the failure of one machine would lose.

extension Membership {
    /// Shards whose primary and replica are on one machine.
    package struct Colocation: Hashable, Sendable {
        package let shardCount: Int
        /// The number that counts as lost redundancy: none in a cluster that runs entirely on one machine.
        package let exposedShardCount: Int
        /// Whether the machines of all workers are known.
        package let isComplete: Bool
    }

    package var colocation: Colocation {
        let machines: [String] = map.workers.map { location(of: $0).machine }
        let count: Int = map.owners.count { owners in
            guard let primary = owners.primary, let replica = owners.replica else { return false }
            return !machines[primary].isEmpty && machines[primary] == machines[replica]
        }
        return Colocation(
            shardCount: count, exposedShardCount: spansMachines ? count : 0, isComplete: !machines.contains(""))
    }

    func location(of worker: ShardMap.Worker) -> Location {
        members[worker.name].flatMap { $0.worker == worker ? $0.join.location : nil } ?? Location()
    }
}
