// Checks the identity of the peer at both ends of every stream between nodes, before any message passes.

package import Logging
package import Membership
package import Transport

package final class IdentityGate: Sendable {
    /// Whether a coordinator has registered in the store of this node.
    package typealias RegistrationCheck = @Sendable (NodeIdentity) async -> Bool

    private let identity: LocalIdentity
    private let refusals: RefusalLog
    /// Anyone who reaches the port can cause these, so they have limits of their own and displace no others.
    private let unauthenticatedRefusals: RefusalLog

    /// RFC 9110, section 15.5.10, Conflict.
    private static let refusalStatus = 409
    /// A member uses these paths before it has a leader's token.
    private static let pathsWithoutToken = [ClusterPath.member, ClusterPath.admission]

    package init(_ identity: LocalIdentity, logger: Logger) {
        self.identity = identity
        refusals = RefusalLog(logger: logger)
        unauthenticatedRefusals = RefusalLog(logger: logger)
    }

    package var refusedPeers: [RefusedPeer] { refusals.recent + unauthenticatedRefusals.recent }

    // MARK: As the client

    func requestHeaders(target: UInt64?) -> HTTPHeaderFields {
        var headers: HTTPHeaderFields = [NodeIdentity.field: identity.fieldValue]
        headers[NodeIdentity.targetField] = target.map(String.init)
        return headers
    }

    /// - Returns: the node that has responded; nil for a refusal that has no identity, such as that of a wrong secret.
    func verify(_ response: PeerResponse, from target: PeerTarget) throws(PeerError) -> NodeIdentity? {
        if let message = response.protocolMismatch {
            refusals.add(.otherProtocol, name: nil, address: "\(target.address)", message: message)
            throw PeerError(.refused, message, status: response.status)
        }
        if !response.isAccepted, response.headers[NodeIdentity.field] == nil { return nil }
        guard let server = response.headers.sender else {
            throw PeerError(.protocolError, "\(target.address) has sent no valid identity")
        }
        let handshake = Handshake(client: identity.node, server: server, target: target.incarnation)
        var reason = handshake.mismatch
        if response.status == Self.refusalStatus { reason = reason ?? .otherLeader }
        guard let reason else { return server }
        let message = handshake.message(for: reason)
        refusals.add(reason, name: server.name, address: "\(target.address)", message: message)
        throw PeerError(.identity, message, status: Self.refusalStatus, headers: response.headers)
    }

    // MARK: As the server

    /// - Parameter streams: nil for a node that serves none.
    package func guarding(_ streams: (any StreamAcceptor)?, isRegistered: @escaping RegistrationCheck)
        -> any StreamAcceptor
    {
        Guarded(gate: self, streams: streams, isRegistered: isRegistered)
    }

    private func admit(_ stream: MessageStream, isRegistered: RegistrationCheck) async throws(StreamRefusal) {
        let targetText = stream.headers[NodeIdentity.targetField]
        let target = targetText.flatMap { UInt64($0) }
        guard let client = stream.headers.sender, target != nil || targetText == nil else {
            throw StreamRefusal(status: 400, message: "invalid \(NodeIdentity.field) or \(NodeIdentity.targetField)")
        }
        let handshake = Handshake(client: client, server: identity.node, target: target)
        var reason = handshake.mismatch
        if reason == nil, await !hasSameLeader(client, path: stream.path, isRegistered: isRegistered) {
            reason = .otherLeader
        }
        stream.addResponseHeaders([NodeIdentity.field: identity.fieldValue])
        guard let reason else { return }
        let message = handshake.message(for: reason)
        refusals.add(reason, name: client.name, address: stream.remoteAddress ?? "unknown", message: message)
        throw StreamRefusal(status: Self.refusalStatus, message: message, reason: .identity)
    }

    private func hasSameLeader(_ client: NodeIdentity, path: String, isRegistered: RegistrationCheck) async -> Bool {
        if Self.pathsWithoutToken.contains(path) { return true }
        if identity.cluster.sharesLeader(with: client.cluster) { return true }
        // A new follower has no token yet. One that was started on a copy of the store has registered only there.
        return client.role == .coordinator ? await isRegistered(client) : false
    }

    private struct Guarded: StreamAcceptor {
        let gate: IdentityGate
        let streams: (any StreamAcceptor)?
        let isRegistered: RegistrationCheck

        /// Includes the paths of other roles, so that a client learns which node has taken over an address.
        func accepts(path: String) -> Bool { path.hasPrefix(ClusterPath.prefix) }

        func serve(_ stream: MessageStream) async throws {
            try await gate.admit(stream, isRegistered: isRegistered)
            guard let streams, streams.accepts(path: stream.path) else {
                throw StreamRefusal(status: 404, message: "no message stream endpoint at \(stream.path)")
            }
            try await streams.serve(stream)
        }

        func note(_ mismatch: ProtocolMismatch) {
            let address = mismatch.remoteAddress ?? "unknown"
            gate.unauthenticatedRefusals.add(.otherProtocol, name: nil, address: address, message: mismatch.message)
        }
    }
}
