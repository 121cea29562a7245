// Refuses a coordinator whose number of shards would hide the stored history, or differs from that of running nodes.
// As their leader it would end them all, because a worker cannot change that number.

internal import ClusterRPC
internal import ClusterStore
internal import History
internal import Membership
internal import Wire

struct ShardCountCheck {
    let own: ClusterRecord.Coordinator
    let store: any ClusterStore
    let peers: PeerDialer

    private struct Node {
        let name: String, address: PeerAddress
        let incarnation: UInt64
        let shardCount: Int
    }

    /// - Parameter earlier: the coordinators that have registered before this one.
    /// - Throws: `RegistrationRefusal`, or `StoreFault`.
    func run(earlier: [ClusterRecord.Coordinator]) async throws {
        let map: ShardMap? = try await store.read(ClusterLeader.mapKey).flatMap { try? ShardMap(wireBytes: $0.bytes) }
        let shardCount: Int = own.shardCount(stored: map)
        if let stored = map?.shardCount, RecordedIntervals.commonShardCount(stored, shardCount) == nil {
            throw RegistrationRefusal(
                description: "with \(shardCount) shards, the history that this cluster has recorded with \(stored) "
                    + "would be unreadable; omit --shards, or use a multiple or divisor of \(stored)")
        }
        let coordinators = earlier.compactMap { coordinator in
            PeerAddress(coordinator.candidate.address).map {
                Node(
                    name: coordinator.candidate.name, address: $0, incarnation: coordinator.incarnation,
                    shardCount: coordinator.shardCount(stored: map))
            }
        }
        let conflicting = (coordinators + (map.map(workers) ?? [])).filter { $0.shardCount != shardCount }
        let results = await peers.probe(conflicting.map(\.address))
        guard let (node, _) = zip(conflicting, results).first(where: { $1.mayBe($0.incarnation) }) else { return }
        throw RegistrationRefusal(
            description: "this coordinator has \(shardCount) shards, but the cluster in its store is running with "
                + "\(node.shardCount) (\(node.name) at \(node.address)). For a separate cluster, set --cluster-name or "
                + "another --store; to change the number of shards, stop all coordinators and workers first")
    }

    private func workers(of map: ShardMap) -> [Node] {
        map.workers.compactMap { worker in
            PeerAddress(worker.address).map {
                Node(name: worker.name, address: $0, incarnation: worker.incarnation, shardCount: map.shardCount)
            }
        }
    }
}

extension ClusterRecord.Coordinator {
    fileprivate func shardCount(stored map: ShardMap?) -> Int {
        ClusterLayout(registeredShardCount: shardCount).shardCount(stored: map)
    }
}
