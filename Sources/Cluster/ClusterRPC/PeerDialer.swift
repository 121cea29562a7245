// Opens a node's connections to other nodes: all with the same TLS settings, identity checks and counters.

package import Logging
package import Membership
package import NIOCore
package import Transport

package struct PeerDialer: Sendable {
    private let group: any EventLoopGroup
    private let logger: Logger
    /// The node's certificate and its trust roots; nil in a cluster without TLS.
    package let tls: PeerTLS?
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
        self.secret = secret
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

    func client(to target: PeerTarget, connectTimeoutSeconds: Double) -> PeerClient {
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
        configuration.counters = counters
        configuration.credentials = { [secret, gate] in
            var headers = gate.requestHeaders(target: target().incarnation)
            secret?.authorize(&headers)
            return headers
        }
        configuration.verify = { [secret, gate] response throws(PeerError) in
            guard let node = try gate.verify(response, from: target()) else { return }
            try secret?.verify(response, from: node)
            if response.isAccepted { onAccepted(node) }
        }
        return configuration
    }
}
