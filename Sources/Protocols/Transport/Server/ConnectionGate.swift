// The handler next to the socket: everything about a connection that does not depend on its protocol. It counts bytes, sends
// the timer ticks, closes connections whose peer has stopped reading, and keeps refused ones open until the peer has read the
// refusal.

private import Glibc
internal import NIOCore

final class ConnectionGate: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = IOData
    typealias OutboundOut = IOData

    private let server: ServerContext
    private let place: ConnectionSlot?
    private let lingerSeconds: Double
    private var ticking: RepeatedTask?
    private var isLingering = false
    private var lingerDeadline: Scheduled<Void>?
    private var resetsOnClose = false
    private var unsentBytes = 0
    private var stalledTicks = 0
    private var idleTicks = 0

    /// - Parameters:
    ///   - place: nil for a refused connection.
    ///   - lingers: whether a refused connection stays open until the client has read the refusal.
    init(server: ServerContext, place: ConnectionSlot?, lingers: Bool = true) {
        lingerSeconds = lingers ? min(max(server.configuration.lingerSeconds, 0), 60) : 0
        self.server = server
        self.place = place
    }

    func channelActive(context: ChannelHandlerContext) {
        let channel = context.channel
        ticking = context.eventLoop.scheduleRepeatedTask(initialDelay: server.timeouts.tick, delay: server.timeouts.tick) { _ in
            channel.pipeline.fireUserInboundEventTriggered(ConnectionEvent.tick)
        }
        context.fireChannelActive()
    }

    func channelInactive(context: ChannelHandlerContext) {
        ticking?.cancel()
        lingerDeadline?.cancel()
        context.fireChannelInactive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        server.load.add(received: unwrapInboundIn(data).readableBytes)
        if !isLingering { context.fireChannelRead(data) }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        if isLingering {
            context.read()
        } else {
            context.fireChannelReadComplete()
        }
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        server.load.add(sent: unwrapOutboundIn(data).readableBytes)
        context.write(data, promise: promise)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case ConnectionEvent.tick? = event as? ConnectionEvent { checkProgress(context) }
        context.fireUserInboundEventTriggered(event)
    }

    func triggerUserOutboundEvent(context: ChannelHandlerContext, event: Any, promise: EventLoopPromise<Void>?) {
        switch event as? ConnectionEvent {
        case .linger?: if !isLingering { linger(context) }
        case .unframedBody?: setResetsOnClose(true, context.channel)
        default: return context.triggerUserOutboundEvent(event, promise: promise)
        }
        promise?.succeed()
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        guard resetsOnClose, mode == .all else { return context.close(mode: mode, promise: promise) }
        // Bypass TLS, whose closing message is an orderly end too.
        let tls = try? context.pipeline.syncOperations.context(handlerType: TLSHandler.self)
        (tls ?? context).close(promise: promise)
    }

    /// As an option of the socket, it also takes effect when the process is killed.
    private func setResetsOnClose(_ resets: Bool, _ channel: any Channel) {
        guard resets != resetsOnClose else { return }
        resetsOnClose = resets
        _ = (channel as? any SocketOptionProvider)?.setSoLinger(Glibc.linger(l_onoff: resets ? 1 : 0, l_linger: 0))
    }

    private func linger(_ context: ChannelHandlerContext) {
        isLingering = true
        // Succeeds once everything written has been sent, which a slow reader can delay for long.
        let sent = context.eventLoop.makePromise(of: Void.self)
        let channel = context.channel
        let seconds = lingerSeconds
        sent.futureResult.assumeIsolated().whenComplete { _ in
            guard channel.isActive else { return }
            self.setResetsOnClose(false, channel)
            self.lingerDeadline = channel.eventLoop.scheduleTask(in: .nanoseconds(Int64(seconds * 1e9))) { channel.close(promise: nil) }
        }
        context.flush()
        context.close(mode: .output, promise: sent)
        context.read()
    }

    /// Closes the connection when the peer has read nothing for as long as an idle one may last: unread output holds memory and
    /// one of the limited connections.
    private func checkProgress(_ context: ChannelHandlerContext) {
        let unsent = (try? context.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
        stalledTicks = unsent > 0 && unsent == unsentBytes ? stalledTicks + 1 : 0
        unsentBytes = unsent
        if let place {
            idleTicks = place.isBusy || unsent > 0 ? 0 : idleTicks + 1
            place.idleTicks = max(idleTicks, stalledTicks - server.timeouts.pauseTicks)
        }
        if stalledTicks > server.timeouts.idleTicks {
            server.load.refuse(.timeout)
            context.close(promise: nil)
        }
    }
}

extension ChannelHandlerContext {
    /// Closes once everything written so far has been sent.
    func closeAfterFlush() {
        let channel = self.channel
        let sent = eventLoop.makePromise(of: Void.self)
        sent.futureResult.whenComplete { _ in channel.close(promise: nil) }
        writeAndFlush(NIOAny(IOData.byteBuffer(ByteBuffer())), promise: sent)
    }
}
