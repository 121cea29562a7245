// Decides whether a member joins a leader that knows none of its tokens. That is normal for a new process, and after a
// restart of the coordinators. But the leader may also run on a copy of the store or on an empty one, at an address
// that has been reused. The member's other coordinators tell these cases apart.

internal import Membership

actor LeaderCheck {
    private typealias Witness = (node: NodeIdentity, address: PeerAddress, hasLeader: Bool)

    private let coordinators: [PeerAddress]
    /// The cluster whose history this member takes to another one.
    private let adoptedID: ClusterID?
    private let peers: PeerDialer
    private var firstObjection: ContinuousClock.Instant?

    /// Longer than a failover takes. A coordinator that still has no leader by then may have lost its store for good.
    private static let leaderlessTimeMax = Duration.seconds(15)
    /// A standby without the store looks for a leader five times per second.
    private static let confirmationTime = Duration.milliseconds(500), confirmationPause = Duration.milliseconds(50)

    init(coordinators: [PeerAddress], adoptedID: ClusterID?, peers: PeerDialer) {
        self.coordinators = coordinators
        self.adoptedID = adoptedID
        self.peers = peers
    }

    /// Why the member must not join this leader now; nil if it may.
    func objection(to leader: NodeIdentity, at address: PeerAddress) async -> String? {
        if let adoptedID, leader.cluster.id == adoptedID {
            return "\(leader) leads the cluster that --cluster-adopt names; check --coordinator, or remove that option"
        }
        let own = peers.identity.cluster
        if own.sharesLeader(with: leader.cluster) { return nil }
        let witnesses = await witnesses(for: own)
        let objectors = witnesses.filter { !$0.node.cluster.sharesLeader(with: leader.cluster) }
        // One that has lost the store can still prove that this leader has it registered.
        let leaderless = own.tokens.isEmpty ? [] : objectors.filter { !$0.hasLeader }.map(\.address)
        for objector in leaderless {
            Task { [peers] in await OtherLeaderNotice.send(address, to: objector, peers: peers) }
        }
        // For a member without tokens, the leader is one of the witnesses, so agreement proves nothing.
        let isConfirmed = !own.tokens.isEmpty && objectors.count < witnesses.count
        guard !isConfirmed, let objector = objectors.first else { return nil }
        if firstObjection == nil, await awaitConfirmation(of: leader, by: leaderless) { return nil }
        let start = firstObjection ?? .now
        firstObjection = start
        let isOverdue = start.duration(to: .now) > Self.leaderlessTimeMax
        if isOverdue, !objectors.contains(where: \.hasLeader) { return nil }
        return "\(leader) is unknown to \(objector.node), so one of them belongs to another cluster or to a copy; "
            + "stop that one, or remove its address from --coordinator"
    }

    func joined() { firstObjection = nil }

    /// Waits a moment for one of these witnesses to follow the leader, which is quicker than another attempt to join.
    private func awaitConfirmation(of leader: NodeIdentity, by witnesses: [PeerAddress]) async -> Bool {
        let deadline = ContinuousClock.now + Self.confirmationTime
        while !witnesses.isEmpty, .now < deadline, (try? await Task.sleep(for: Self.confirmationPause)) != nil {
            for case .node(let node, _) in await peers.probe(witnesses) {
                let isOwn = peers.identity.cluster.sharesLeader(with: node.cluster)
                if isOwn, node.cluster.sharesLeader(with: leader.cluster) { return true }
            }
        }
        return false
    }

    /// The configured coordinators that belong to the member's cluster, as far as it can tell.
    private func witnesses(for own: ClusterIdentity) async -> [Witness] {
        zip(coordinators, await peers.probe(coordinators)).compactMap { address, result -> Witness? in
            guard case .node(let node, let hasLeader) = result, node.role == .coordinator else { return nil }
            guard !node.cluster.tokens.isEmpty, !own.differs(from: node.cluster) else { return nil }
            if !own.tokens.isEmpty { return own.sharesLeader(with: node.cluster) ? (node, address, hasLeader) : nil }
            return own.id == nil || own.id == node.cluster.id ? (node, address, hasLeader) : nil
        }
    }
}
