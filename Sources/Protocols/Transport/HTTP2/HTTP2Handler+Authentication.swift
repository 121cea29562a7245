// Whether a server's HTTP/2 connection comes from a node that may open message streams.

private import NIOCore

extension HTTP2Handler {
    /// Why it may not, for the operators of both nodes; nil if it may.
    var authenticationFailure: String? {
        let layers: [TLSLayer] = server.tlsLayers
        switch layers.first(where: { tlsHandler(of: $0)?.isReady != true }) {
        case .certificate:
            return "the cluster certificate is missing: give all nodes --cluster-tls-cert, --cluster-tls-key and "
                + "--cluster-tls-ca"
        case .secret: return "the cluster secret is missing: \(PreSharedKey.advice)"
        case nil:
            let isStranger: Bool = layers.isEmpty && server.configuration.requiresOwnUser && !isFromOwnUser
            return isStranger ? PeerProtocol.otherUser : nil
        }
    }

    /// Whether the key of this connection has been removed since its handshake.
    var hasRevokedKey: Bool {
        guard let identity = tlsHandler(of: .secret)?.keyIdentity else { return false }
        return server.configuration.preSharedKeys?().contains { $0.identity == identity } != true
    }

    private func tlsHandler(of layer: TLSLayer) -> TLSHandler? {
        (try? context?.pipeline.syncOperations.context(name: layer.rawValue))?.handler as? TLSHandler
    }
}
