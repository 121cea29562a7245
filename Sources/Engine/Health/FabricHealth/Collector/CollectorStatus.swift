// The input of the checks of Weir's own health.

/// What Weir knows about its own processes at one poll.
package struct CollectorStatus: Sendable {
    package struct IngestNode: Sendable {
        package let name: String
        /// False while it does not respond, or does not pass its datagrams on.
        package let isReceiving: Bool

        package init(name: String, isReceiving: Bool) {
            self.name = name
            self.isReceiving = isReceiving
        }
    }

    package enum CoordinatorState: Sendable { case up, unknown, gone }

    /// nil in a single server.
    package var ingestNodes: [IngestNode]?
    package var faultyLinks: [FaultyLink] = []
    /// Shards that lack redundancy because their replicas share a machine; nil while a worker's machine is unknown.
    package var colocatedShardCount: Int?
    /// Whether each worker is running, by name. Those that leave in an orderly way are not listed.
    package var workers: [String: Bool] = [:]
    /// By name, including the leader. Those that stop in an orderly way are not listed.
    package var coordinators: [String: CoordinatorState] = [:]
    /// Totals of the datagrams that were received, and that the kernel dropped.
    package var received: UInt64 = 0, dropped: UInt64 = 0
    /// Whether all shards responded, and whether one has lost its state lately.
    package var isComplete = true, isWarming = false
    /// The version of the latest shard map in which a shard lost its state.
    package var lossEpoch: UInt64 = 0
    /// For how long the process was suspended since the last poll. Unit: nanoseconds.
    package var pause: Int64 = 0
    package var hasClockJumped = false
    /// False while the stored inventory cannot be loaded.
    package var hasInventory = true

    package init() {}
}
