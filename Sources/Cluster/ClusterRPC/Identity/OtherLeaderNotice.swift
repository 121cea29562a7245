// A coordinator without its store cannot read who leads. Its members tell it when they find a leader of another term.

package import Membership
package import Transport

package enum OtherLeaderNotice {
    /// From members to a coordinator, without messages.
    package static let path = "/weir/other-leader"
    private static let addressField = "weir-address"
    private static let timeoutSeconds = 1.0

    /// Tries once: the member sends it again while the cause lasts.
    static func send(_ leader: PeerAddress, to coordinator: PeerAddress, peers: PeerDialer) async {
        let client = peers.client(to: PeerTarget(coordinator), timeoutSeconds: timeoutSeconds)
        _ = try? await client.open(path, headers: [addressField: "\(leader)"])
        Task { await client.close() }
    }

    /// - Returns: an address at which the member has found that leader, or one of its followers.
    package static func receive(_ stream: MessageStream) -> PeerAddress? {
        stream.accept()
        return stream.headers[addressField].flatMap { PeerAddress($0) }
    }
}

extension ClusterIdentity {
    /// Whether another node of the cluster has the token of a term that has begun since this one.
    package func isSucceeded(by other: ClusterIdentity) -> Bool {
        guard !differs(from: other), let latest = other.tokens.last else { return false }
        return !tokens.contains(latest)
    }
}

extension PeerDialer {
    /// The address of a coordinator that leads a later term than `leader`, or follows its leader.
    package func findSuccessor(of leader: ClusterIdentity, among coordinators: [PeerAddress]) async -> PeerAddress? {
        for (address, result) in zip(coordinators, await probe(coordinators)) {
            guard case .node(let node, let hasLeader) = result, leader.isSucceeded(by: node.cluster) else { continue }
            // Otherwise its token may as well be that of an earlier term, which `leader` has never seen.
            if hasLeader || leader.sharesLeader(with: node.cluster) { return address }
        }
        return nil
    }
}
