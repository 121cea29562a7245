// HTTP/1 and HTTP/2 on one port: the first bytes tell which one a client speaks (RFC 9113, section 3.3, prior knowledge). The
// handler installs the protocol's handlers, passes on what it has read and removes itself.

private import Logging
internal import NIOCore
internal import NIOHTTP1

final class ProtocolSniffer: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    /// The client's connection preface (RFC 9113, section 3.4).
    static let preface = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8)

    private let server: ServerContext
    private let place: ConnectionSlot
    private var received = ByteBuffer()
    private var waitedTicks = 0

    init(server: ServerContext, place: ConnectionSlot) {
        self.server = server
        self.place = place
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var piece = unwrapInboundIn(data)
        if received.readableBytes == 0 { waitedTicks = 0 }
        received.writeBuffer(&piece)
        let compared = min(received.readableBytes, Self.preface.count)
        guard received.readableBytesView.prefix(compared).elementsEqual(Self.preface.prefix(compared)) else {
            return hand(to: http1Handlers(server, HTTP1Handler(server: server, place: place)), context)
        }
        guard compared == Self.preface.count else { return }
        do {
            hand(to: [try HTTP2Handler(server: server, place: place)], context)
        } catch {
            server.logger.warning("Failed to create an HTTP/2 session", metadata: ["error": "\(error)"])
            context.close(promise: nil)
        }
    }

    private func hand(to handlers: [any ChannelHandler], _ context: ChannelHandlerContext) {
        do {
            try context.pipeline.syncOperations.addHandlers(handlers, position: .after(self))
            context.fireChannelRead(wrapInboundOut(received))
            context.pipeline.syncOperations.removeHandler(self, promise: nil)
        } catch {
            context.close(promise: nil)  // the channel has closed meanwhile
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent { return context.close(promise: nil) }
        guard case ConnectionEvent.tick? = event as? ConnectionEvent else {
            return context.fireUserInboundEventTriggered(event)
        }
        // A client that has sent nothing may wait as long as between requests; after the first bytes the time limit for header
        // fields applies.
        waitedTicks += 1
        let isSilent = received.readableBytes == 0
        if waitedTicks > (isSilent ? server.timeouts.idleTicks : server.timeouts.headerTicks) {
            if !isSilent { server.load.refuse(.timeout) }
            context.close(promise: nil)
        }
    }
}

/// The handlers of an HTTP/1 connection, the given one last.
func http1Handlers(_ server: ServerContext, _ handler: HTTP1Handler) -> [any ChannelHandler] {
    var limits = NIOHTTPDecoderLimitConfiguration()
    limits.maxHeaderFieldSize = server.configuration.maxHeaderBytes
    limits.maxHeaderListSize = server.configuration.maxHeaderBytes
    limits.maxHeaderFieldCount = server.configuration.maxHeaderFields
    // HTTP1Handler sets the framing itself, since it knows about HEAD; the encoder would write the end of a chunked body
    // after its empty one.
    var encoding = HTTPResponseEncoder.Configuration()
    encoding.automaticallySetFramingHeaders = false
    return [
        HTTPResponseEncoder(configuration: encoding),
        ByteToMessageHandler(HTTPRequestDecoder(leftOverBytesStrategy: .dropBytes, limitConfiguration: limits)),
        HTTPServerPipelineHandler(), handler,
    ]
}
