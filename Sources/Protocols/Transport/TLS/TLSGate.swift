// The handler behind a server's TLS: counts and logs clients that fail to connect.

internal import Logging
internal import NIOCore

final class TLSGate: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let server: ServerContext
    private let layer: TLSLayer
    /// One failure may be reported as several errors.
    private var hasRefused = false

    init(server: ServerContext, layer: TLSLayer) {
        self.server = server
        self.layer = layer
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if isTLSFailure(error), !hasRefused {
            hasRefused = true
            server.load.refuse(.tls)
            server.configuration.peerCounters.failed(.tls)
            let peer: String? = context.remoteAddress.flatMap(addressText)
            switch layer {
            case .certificate: server.name(peer: peer, "TLS handshake failed: \(error)")
            case .secret: server.noteRejection(of: peer, "\(error)")
            }
        }
        context.close(promise: nil)
    }
}
