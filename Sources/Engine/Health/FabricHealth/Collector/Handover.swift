// The gap between the last record of the previous process or leader and the start of this one. If the shards have
// outlived the previous leader, they have received everything meanwhile. Otherwise Weir was not running.

internal import AgentCoverage

enum Handover: Sendable {
    /// There was no predecessor, or the gap has been classified.
    case settled
    /// The predecessor was healthy until this time, and not all shards have responded yet.
    case pending(lastListening: Int64)

    /// The duration of a normal failover, plus the age of what the previous leader has stored.
    private static let failoverMax: Int64 = 30 * second

    /// - Parameter lastListening: nil if no predecessor has stored one.
    init(lastListening: Int64?) {
        self = lastListening.map(Handover.pending) ?? .settled
    }

    /// Records the gap as a past outage, unless it was a normal failover. Call it when all shards have responded.
    /// - Parameter oldestArrival: the first datagram that any shard remembers; nil if the shards have no agents.
    mutating func settle(oldestArrival: Int64?, _ liveness: Liveness, _ outages: inout OutageLog, at now: Int64) {
        guard case .pending(let lastListening) = self else { return }
        self = .settled
        // The predecessor's clock may have been ahead.
        guard lastListening < now else { return }
        let gap: Range<Int64> = lastListening..<now
        guard let oldestArrival, oldestArrival <= lastListening else {
            outages.record(.notRunning, during: gap)
            return
        }
        // `lastListening` is the arrival of a datagram, so in an idle network it is up to a polling interval too early.
        guard let shortestInterval = liveness.expectedIntervals.first else { return }
        if gap.count > Self.failoverMax + shortestInterval { outages.record(.noLeader, during: gap) }
    }
}
