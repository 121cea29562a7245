// Asks which node has an address. It opens the stream on which members join, and closes it without a message.

package import Membership
internal import Transport

package enum ProbeResult: Sendable {
    case noResponse
    /// The node does not accept this one's protocol, secret or certificate, and so does not say who it is.
    case refused
    /// `hasLeader`: whether it is a coordinator that leads or has been admitted by a leader.
    case node(NodeIdentity, hasLeader: Bool)

    /// A header field in the refusals of a standby without the store.
    package static let storeLossField = "weir-store-lost"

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

    /// Whether a coordinator responds that it has lost the store.
    package func probeStoreLoss(at address: PeerAddress) async -> Bool {
        do throws(PeerError) {
            _ = try await identifyLeader(at: address)
            return false
        } catch {
            return error.headers[ProbeResult.storeLossField] != nil
        }
    }

    private func identifyLeader(at address: PeerAddress) async throws(PeerError) -> NodeIdentity {
        let client = client(to: PeerTarget(address), timeoutSeconds: Self.probeTimeout / .seconds(1))
        defer { Task { await client.close() } }
        return try await client.open(ClusterPath.member).peer
    }

    private func probe(_ address: PeerAddress) async -> ProbeResult {
        do throws(PeerError) {
            return .node(try await identifyLeader(at: address), hasLeader: true)
        } catch {
            if let node = error.headers.sender {
                return .node(node, hasLeader: error.status == ClusterPath.notLeadingStatus)
            }
            return error.status != nil || error.reason == .tls ? .refused : .noResponse
        }
    }
}
