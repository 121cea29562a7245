// The TCP connection on which a request has arrived.

package import NIOCore

package struct HTTPConnection: Sendable {
    /// Both addresses are the socket's own: on a dual-stack socket, IPv4 addresses are IPv4-mapped.
    package var local: SocketAddress
    package var remote: SocketAddress
    package var isTLS: Bool

    package init(local: SocketAddress, remote: SocketAddress, isTLS: Bool) {
        self.local = local
        self.remote = remote
        self.isTLS = isTLS
    }

    init?(_ context: ChannelHandlerContext) {
        guard let local = context.localAddress, let remote = context.remoteAddress else { return nil }
        let tls: TLSHandler? = try? context.pipeline.syncOperations.handler(type: TLSHandler.self)
        self.init(local: local, remote: remote, isTLS: tls != nil)
    }
}
