// Finds out whether a server has closed a connection without reading all that was sent. Syslog has no acknowledgements,
// but TCP resets such a connection.

private import Glibc
internal import NIOCore

/// It belongs next to the socket of a channel that allows remote half-closure.
final class UnreadDataDetector: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer

    /// While set, nothing is sent before the connection is closed: it would reset one that the server has closed after
    /// reading.
    var holdsWrites = false

    private let hasUnreadData: EventLoopPromise<Bool>
    private var isDecided = false

    /// How long the server may take to close the connection once TLS has ended.
    private static let lingerTime = TimeAmount.milliseconds(300)

    init(hasUnreadData: EventLoopPromise<Bool>) { self.hasUnreadData = hasUnreadData }

    func flush(context: ChannelHandlerContext) { if !holdsWrites { context.flush() } }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        guard !isDecided, context.channel.isActive else { return context.close(mode: mode, promise: promise) }
        context.channel.closeFuture.cascade(to: promise)
        context.eventLoop.assumeIsolated().scheduleTask(in: UnreadDataDetector.lingerTime) { self.finish(context) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed {
            finish(context)
        } else {
            context.fireUserInboundEventTriggered(event)
        }
    }

    /// Without an orderly end of the input, the connection was reset.
    func channelUnregistered(context: ChannelHandlerContext) {
        if !isDecided { hasUnreadData.succeed(true) }
        isDecided = true
        context.fireChannelUnregistered()
    }

    private func finish(_ context: ChannelHandlerContext) {
        guard !isDecided, let socket = context.channel as? any SocketOptionProvider else { return }
        isDecided = true
        // A server that closed before the data arrived has not acknowledged it, or has already responded with a reset.
        socket.getTCPInfo().map { $0.tcpi_state == TCP_CLOSE || $0.tcpi_state == TCP_CLOSE_WAIT && $0.tcpi_unacked > 0 }
            .recover { _ in true }.cascade(to: hasUnreadData)
        context.flush()
        context.close(promise: nil)
    }
}
