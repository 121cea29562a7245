// The secret that nodes present when they open a stream. It keeps out whoever merely reaches the cluster port; against
// eavesdroppers the cluster needs TLS.

internal import DataFiles
package import Logging
internal import Membership
internal import NIOCore
internal import Secrets
internal import Synchronization
package import Transport

package final class ClusterSecret: Sendable {
    /// The first secret is sent and all are accepted, so that the secret can be rotated node by node.
    private let file: WatchedFile<[Secret]>
    /// Whether streams without any secret are accepted, while the secret is being introduced.
    private let isOptional: Bool
    private let logger: Logger
    private let throttle = Mutex(LogThrottle())

    /// HPACK encoders never index this field (RFC 7541, section 7.1.3).
    private static let headerName = "authorization", scheme = "Bearer "
    /// In a response: the server has verified the client's secret, so it has the same one.
    private static let confirmationField = "weir-authenticated"

    package init(path: String, isOptional: Bool, logger: Logger) throws {
        (self.isOptional, self.logger) = (isOptional, logger)
        file = try WatchedFile(path: path, sizeMax: Secret.fileBytesMax, parse: { try Secret.list(in: $0) }) {
            failure in
            guard let failure else { return logger.notice("Reloaded the cluster secret") }
            logger.error(
                "Failed to reload the cluster secret; the previous one stays in use", metadata: ["error": "\(failure)"])
        }
    }

    func authorize(_ headers: inout HTTPHeaderFields) {
        headers.add(ClusterSecret.headerName, ClusterSecret.scheme + (file.value.first?.text ?? ""))
    }

    /// Refuses a server that has no secret.
    func verify(_ response: PeerResponse, from server: NodeIdentity) throws(PeerError) {
        guard !isOptional, response.headers[ClusterSecret.confirmationField] == nil else { return }
        let message = "\(server) has no cluster secret: give all nodes the same --cluster-secret-file"
        log("Rejected a node without the cluster secret", peer: server.name, reason: message)
        throw PeerError(.refused, message, status: 401)
    }

    package func guarding(_ streams: any StreamAcceptor) -> any StreamAcceptor {
        Guarded(secret: self, streams: streams)
    }

    private func isPresented(in headers: HTTPHeaderFields) -> Bool {
        guard let given = headers[ClusterSecret.headerName]?.dropFirst(ClusterSecret.scheme.count) else { return false }
        return file.value.contains { $0.matches(given) }
    }

    private func check(_ stream: MessageStream) throws(StreamRefusal) {
        if isPresented(in: stream.headers) {
            return stream.addResponseHeaders([ClusterSecret.confirmationField: "true"])
        }
        let isMissing = stream.headers[ClusterSecret.headerName] == nil
        let isAccepted = isMissing && isOptional
        let peer = stream.remoteAddress ?? "unknown"
        let reason = isMissing ? "the cluster secret is missing" : "the cluster secret is wrong"
        log(
            isAccepted ? "Accepted a node without the cluster secret" : "Rejected a connection to the cluster port",
            peer: peer, reason: reason)
        if !isAccepted {
            throw StreamRefusal(status: 401, message: "\(reason): give all nodes the same --cluster-secret-file")
        }
    }

    private func log(_ message: Logger.Message, peer: String, reason: String) {
        let now = Double(NIODeadline.now().uptimeNanoseconds) / 1e9
        guard let suppressed = throttle.withLock({ $0.admit(peer, nowSeconds: now) }) else { return }
        logger.warning(message, metadata: ["peer": "\(peer)", "reason": "\(reason)", "suppressed": "\(suppressed)"])
    }

    private struct Guarded: StreamAcceptor {
        let secret: ClusterSecret
        let streams: any StreamAcceptor

        func accepts(path: String) -> Bool { streams.accepts(path: path) }

        func serve(_ stream: MessageStream) async throws {
            try secret.check(stream)
            try await streams.serve(stream)
        }

        /// A stranger must not be able to raise an alert about refused nodes.
        func note(_ mismatch: ProtocolMismatch) {
            if secret.isOptional || secret.isPresented(in: mismatch.headers) { streams.note(mismatch) }
        }
    }
}
