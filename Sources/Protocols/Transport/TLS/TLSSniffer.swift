// TLS and plain HTTP on one port: a connection's first byte tells which one the client speaks. The handler installs TLS
// if it is wanted, passes on what it has read and removes itself.

internal import NIOCore

/// What a TLS session authenticates with. TLS 1.3 cannot combine the two, so a cluster that has both runs one session
/// inside the other. The raw value names the session's handler in the pipeline.
enum TLSLayer: String {
    case certificate, secret
}

final class TLSSniffer: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    /// The content type of a handshake record (RFC 8446, section 5.1). No HTTP request begins with it.
    private static let handshakeByte: UInt8 = 22

    private let server: ServerContext
    /// Those that may follow, the outermost first.
    private let layers: ArraySlice<TLSLayer>
    /// A failed write makes the channel read again, possibly before this handler has been removed.
    private var hasDecided: Bool = false

    init(server: ServerContext, layers: ArraySlice<TLSLayer>) {
        self.server = server
        self.layers = layers
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !hasDecided else { return context.fireChannelRead(data) }
        guard let firstByte = unwrapInboundIn(data).readableBytesView.first else { return }
        hasDecided = true
        do {
            if firstByte == Self.handshakeByte || requiresTLS { try beginTLS(context) }
            context.fireChannelRead(data)
            context.pipeline.syncOperations.removeHandler(self, promise: nil)
        } catch {
            context.close(promise: nil)
        }
    }

    /// A cluster port serves its probes in plain HTTP.
    private var requiresTLS: Bool {
        layers.first == .certificate && server.tls != nil && server.configuration.streams == nil
    }

    private func beginTLS(_ context: ChannelHandlerContext) throws {
        guard let layer = layers.first else {
            // The client gets status 400, from which it learns the same.
            guard server.configuration.streams != nil else { return }
            let cause: String = "the peer has a cluster secret or a certificate, which this node lacks"
            return server.noteRejection(of: context.remoteAddress.flatMap(addressText), cause)
        }
        let pipeline = context.pipeline.syncOperations
        let tls: TLSHandler = try server.makeHandler(for: layer)
        try pipeline.addHandler(tls, name: layer.rawValue, position: .after(self))
        let following: [any ChannelHandler] = [
            TLSGate(server: server, layer: layer), TLSSniffer(server: server, layers: layers.dropFirst()),
        ]
        try pipeline.addHandlers(following, position: .after(tls))
    }
}
