// The two ends of a new stream, and why they must not communicate. Both ends apply the same rules. Pure.

internal import Membership

struct Handshake {
    /// The node that opens the stream, and the one that it has reached.
    let client: NodeIdentity, server: NodeIdentity
    /// The incarnation that the client means to reach, if it knows one.
    let target: UInt64?

    /// The mismatch that either end can determine. Only the server knows which clients need a leader's token.
    var mismatch: RefusedPeer.Reason? {
        if client.cluster.differs(from: server.cluster) { return .otherCluster }
        if let target, target != server.incarnation { return .otherNode }
        return nil
    }

    /// Names both ends, and says what to do.
    func message(for reason: RefusedPeer.Reason) -> String {
        "\(client) has reached \(server), \(explanation(of: reason))"
    }

    private func explanation(of reason: RefusedPeer.Reason) -> String {
        switch reason {
        case .otherCluster: "which belongs to another cluster\(adviceForMember)"
        case .otherNode: "which is not the process that it meant to reach; the address has been reused"
        case .otherLeader:
            "but they have not joined the same leader; if this persists although the cluster has a leader, one of them "
                + "belongs to a copy of the cluster"
        case .otherProtocol: "which speaks another protocol"
        }
    }

    private var adviceForMember: String {
        guard client.role != .coordinator, server.role == .coordinator else { return "" }
        let addressAdvice = "; check --coordinator and --cluster-name"
        guard let id = client.cluster.id, id != server.cluster.id else { return addressAdvice }
        guard client.role == .worker else {
            return addressAdvice + ". If that cluster has replaced its own, restart the ingest node"
        }
        return addressAdvice + ". To merge its history into that cluster, which cannot be undone, "
            + "run `weir worker --cluster-adopt \(id)`"
    }
}
