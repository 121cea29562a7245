// The numbers of shards and replicas: as they are given, or else as the store has them, or else the defaults.

internal import Membership

package struct ClusterLayout: Sendable {
    private let givenShardCount: Int?
    private let givenReplicas: Int?

    /// Enough to distribute the load evenly over a thousand workers.
    package static let standardShardCount: Int = 1_024
    package static let standardReplicas: Int = 2

    package init(shardCount: Int? = nil, replicas: Int? = nil) {
        givenShardCount = shardCount
        givenReplicas = replicas
    }

    /// A coordinator registers with 0 shards if it has no number of its own.
    init(registeredShardCount: Int) { self.init(shardCount: registeredShardCount > 0 ? registeredShardCount : nil) }

    var registeredShardCount: Int { givenShardCount ?? 0 }

    func shardCount(stored map: ShardMap?) -> Int { givenShardCount ?? map?.shardCount ?? Self.standardShardCount }

    func replicas(stored map: ShardMap?) -> Int { givenReplicas ?? map?.replicas ?? Self.standardReplicas }
}
