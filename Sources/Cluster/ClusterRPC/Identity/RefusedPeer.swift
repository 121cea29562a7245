// A node with which this one has refused to communicate, for users.

package struct RefusedPeer: Hashable, Sendable {
    package enum Reason: String, Sendable {
        /// It belongs to another cluster, or its history directory does.
        case otherCluster = "other_cluster"
        /// Another process than the intended one has the address. That is normal for a moment after a restart.
        case otherNode = "other_node"
        /// The two nodes have not joined the same leader, as in a copy of the cluster. That is normal for a moment
        /// after all coordinators have restarted.
        case otherLeader = "other_leader"
        /// It runs a release that speaks another node protocol.
        case otherProtocol = "other_protocol"
    }

    /// The node's name, or its address if it speaks another protocol.
    package let name: String
    package let address: String
    package let reason: Reason
    /// Names both sides, and says what to do.
    package let message: String
    package let count: Int
    package let first: ContinuousClock.Instant, last: ContinuousClock.Instant

    /// Nodes learn of a restart or a failover in less time.
    private static let transientTimeMax = Duration.seconds(10)
    /// Anyone can claim another protocol, without authentication. A real node makes more attempts within seconds.
    private static let strayRequestsMax: Int = 10

    /// Whether it needs an operator, unlike the refusals of a restart and stray requests.
    package var isPersistent: Bool {
        if reason == .otherProtocol, count <= RefusedPeer.strayRequestsMax { return false }
        return first.duration(to: last) > RefusedPeer.transientTimeMax
    }
}
