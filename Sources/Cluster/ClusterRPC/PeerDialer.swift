// Opens a node's connections to other nodes: all with the same TLS settings and common counters.

package import Logging
package import NIOCore
package import Transport

package struct PeerDialer: Sendable {
    private let group: any EventLoopGroup
    private let logger: Logger
    /// The node's certificate and its trust roots; nil in a cluster without TLS.
    package let tls: PeerTLS?
    /// nil in a cluster without a shared secret.
    package let secret: ClusterSecret?
    /// Counters for all connections of this node, incoming and outgoing.
    package let counters = PeerCounters()

    package init(group: any EventLoopGroup, tls: PeerTLS?, secret: ClusterSecret? = nil, logger: Logger) {
        self.group = group
        self.tls = tls
        self.secret = secret
        self.logger = logger
    }

    /// A client for one other node; it connects when a stream is opened.
    package func client(to address: PeerAddress) -> PeerClient { client(to: address, connectTimeoutSeconds: nil) }

    func client(to address: PeerAddress, connectTimeoutSeconds: Double?) -> PeerClient {
        var configuration = PeerClient.Configuration(host: address.host, port: address.port)
        if let connectTimeoutSeconds { configuration.connectTimeoutSeconds = connectTimeoutSeconds }
        configuration.tls = tls
        configuration.credentials = { [secret] in secret?.headers ?? [:] }
        configuration.counters = counters
        return PeerClient(configuration, group: group, logger: logger)
    }
}
