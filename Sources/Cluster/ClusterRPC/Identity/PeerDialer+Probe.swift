// Asks which node has an address. It opens the stream on which members join, and closes it without a message.

package import Membership
internal import Transport

package enum ProbeResult: Sendable {
    case noResponse
    /// The node does not accept this one's protocol, secret or certificate, and so does not say who it is.
    case refused
    /// `hasLeader`: whether it is a coordinator that leads or has been admitted by a leader.
    case node(NodeIdentity, hasLeader: Bool)

    /// Whether the process with this incarnation may be the one that has responded.
    package func mayBe(_ incarnation: UInt64) -> Bool {
        switch self {
        case .noResponse: false
        case .refused: true
        case .node(let node, _): node.incarnation == incarnation
        }
    }
}

extension PeerDialer {
    private static let probeTimeout = Duration.seconds(1)

    /// - Returns: the results in the order of the addresses.
    package func probe(_ addresses: [PeerAddress]) async -> [ProbeResult] {
        await withTaskGroup(of: (Int, ProbeResult).self) { group in
            for (index, address) in addresses.enumerated() { group.addTask { (index, await probe(address)) } }
            var results = [ProbeResult](repeating: .noResponse, count: addresses.count)
            for await (index, result) in group { results[index] = result }
            return results
        }
    }

    private func probe(_ address: PeerAddress) async -> ProbeResult {
        let client = client(to: PeerTarget(address), timeoutSeconds: Self.probeTimeout / .seconds(1))
        defer { Task { await client.close() } }
        do throws(PeerError) {
            let stream = try await client.open(ClusterPath.member)
            return .node(try stream.peer, hasLeader: true)
        } catch {
            if let node = error.headers.sender {
                return .node(node, hasLeader: error.status == ClusterPath.notLeadingStatus)
            }
            return error.status != nil || error.reason == .tls ? .refused : .noResponse
        }
    }
}
