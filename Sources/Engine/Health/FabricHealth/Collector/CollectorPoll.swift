// What one status of Weir's processes means, compared with the previous one.

struct CollectorPoll {
    let status: CollectorStatus
    /// Whether the kernel has dropped any datagrams since the previous poll.
    let hasDrops: Bool
    /// Whether the kernel has dropped most datagrams since the previous poll.
    let isOverloaded: Bool
    /// Whether a shard has lost its state since the previous poll.
    let hasLostShard: Bool
    /// The faulty links between Weir's nodes that cost data.
    let lossyLinks: [CollectorStatus.FaultyLink]
    /// Whether the time since the previous poll is unaccounted for: Weir has just started or was suspended, or the
    /// clock has jumped.
    let isDiscontinuous: Bool
    /// Whether an ingest node is missing, or a cluster has none that receives.
    private let lacksIngestNodes: Bool

    /// - Parameter ingestNodes: updated with `status`.
    init(_ status: CollectorStatus, after previous: CollectorStatus, isFirst: Bool, _ ingestNodes: IngestNodes) {
        let dropped: UInt64 = Self.increase(from: previous.dropped, to: status.dropped)
        let received: UInt64 = Self.increase(from: previous.received, to: status.received)
        let hasNoReceiver: Bool = status.ingestNodes != nil && !ingestNodes.isAnyReceiving
        self.status = status
        hasDrops = dropped > 0
        // The first totals may cover any length of time.
        isOverloaded = !isFirst && dropped > received
        hasLostShard = status.hasLostShard(since: previous)
        lossyLinks = status.faultyLinks.filter(\.affectsResults)
        isDiscontinuous = isFirst || status.pause > 0 || status.hasClockJumped
        lacksIngestNodes = hasNoReceiver || ingestNodes.isAnyMissing
    }

    /// False in a single server, which has no ingest nodes.
    var isOfCluster: Bool { status.ingestNodes != nil }

    /// Whether datagrams are lost whichever ingest node they are sent to.
    var mayMissAnyAgent: Bool { isOverloaded || !lossyLinks.isEmpty }

    /// Whether the datagrams of some or all agents are lost.
    var isLosingDatagrams: Bool { lacksIngestNodes || mayMissAnyAgent }

    /// 0 if the total has fallen, as it does when an ingest node restarts.
    private static func increase(from old: UInt64, to new: UInt64) -> UInt64 { new > old ? new - old : 0 }
}

extension CollectorStatus {
    /// Whether a shard has lost its state since an earlier status, also while an earlier loss is still warming up.
    func hasLostShard(since previous: CollectorStatus) -> Bool {
        guard isWarming else { return false }
        return !previous.isWarming || lossEpoch > previous.lossEpoch
    }
}
