// Opens a node's connections to other nodes: all with the same TLS settings, identity checks and counters.

package import Logging
package import Membership
package import NIOCore
internal import Synchronization
package import Transport

package struct PeerDialer: Sendable {
    private let group: any EventLoopGroup
    private let logger: Logger
    private let failures: HandshakeFailureLog
    /// The node's certificate and its trust roots; nil in a cluster without certificates.
    package let tls: PeerTLS?
    package let certificateExpiry: CertificateExpiry?
    /// nil in a cluster without a shared secret.
    package let secret: ClusterSecret?
    package let identity: LocalIdentity
    package let gate: IdentityGate
    /// Counters for all connections of this node, incoming and outgoing.
    package let counters = PeerCounters()

    package init(
        group: any EventLoopGroup, tls: PeerTLS?, secret: ClusterSecret? = nil, identity: LocalIdentity, logger: Logger
    ) {
        self.group = group
        self.tls = tls
        certificateExpiry = tls.map(CertificateExpiry.init)
        self.secret = secret
        failures = HandshakeFailureLog(logger: logger)
        self.identity = identity
        gate = IdentityGate(identity, logger: logger)
        self.logger = logger
    }

    /// A client for one other node; it connects when a stream is opened.
    package func client(to target: PeerTarget) -> PeerClient { client(to: { target }) { _ in } }

    /// A client for a node whose address is fixed, but whose incarnation may become known later.
    /// - Parameter onAccepted: called with the node whenever it accepts a stream.
    package func client(
        to target: @escaping @Sendable () -> PeerTarget, onAccepted: @escaping @Sendable (NodeIdentity) -> Void
    ) -> PeerClient {
        PeerClient(configuration(for: target, onAccepted: onAccepted), group: group, logger: logger)
    }

    package func client(to target: PeerTarget, connectTimeoutSeconds: Double) -> PeerClient {
        var configuration = configuration(for: { target })
        configuration.connectTimeoutSeconds = connectTimeoutSeconds
        return PeerClient(configuration, group: group, logger: logger)
    }

    /// - Parameter timeoutSeconds: for connecting, and again for the response.
    func client(to target: PeerTarget, timeoutSeconds: Double) -> PeerClient {
        var configuration = configuration(for: { target })
        configuration.connectTimeoutSeconds = timeoutSeconds
        configuration.openTimeoutSeconds = timeoutSeconds
        return PeerClient(configuration, group: group, logger: logger)
    }

    private func configuration(
        for target: @escaping @Sendable () -> PeerTarget,
        onAccepted: @escaping @Sendable (NodeIdentity) -> Void = { _ in }
    ) -> PeerClient.Configuration {
        let address = target().address
        var configuration = PeerClient.Configuration(host: address.host, port: address.port)
        configuration.tls = tls
        configuration.preSharedKeys = secret?.keys
        configuration.requiresOwnUser = true
        configuration.onTLSFailure = { [failures] in failures.add($0) }
        configuration.counters = counters
        configuration.credentials = { [gate] in gate.requestHeaders(target: target().incarnation) }
        configuration.verify = { [gate] response throws(PeerError) in
            guard let node = try gate.verify(response, from: target()) else { return }
            if response.isAccepted { onAccepted(node) }
        }
        return configuration
    }
}

/// Logs each cause at most once a minute, since every caller retries.
private final class HandshakeFailureLog: Sendable {
    private let logger: Logger
    private let throttle = Mutex(LogThrottle())

    init(logger: Logger) { self.logger = logger }

    func add(_ error: PeerError) {
        let now: Double = Double(NIODeadline.now().uptimeNanoseconds) / 1e9
        guard let suppressed = throttle.withLock({ $0.admit(error.message, nowSeconds: now) }) else { return }
        logger.warning(
            "Failed to connect to a node", metadata: ["error": "\(error.message)", "suppressed": "\(suppressed)"])
    }
}
