// TLS in a channel, next to the socket: plain bytes for the handlers behind it. A client's must be there before the
// channel is active.

internal import NIOCore

final class TLSHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private enum State {
        case open
        /// The peer's closing message is awaited until the deadline.
        case closing(deadline: Scheduled<Void>)
        case over
    }

    /// The most that may wait for a peer that has TLS itself answer, for example by new keys, and does not read.
    private static let unreadAnswersBytesMax = 16 * 1024

    private let session: TLSSession
    private let closingTime: TimeAmount
    private var state = State.open
    /// They wait for a flush, and for the end of the handshake.
    private var writes = MarkedCircularBuffer<(bytes: ByteBuffer, promise: EventLoopPromise<Void>?)>(initialCapacity: 8)
    private var unreadAnswersBytes = 0
    /// The error of writes that are never sent.
    private var ending: any Error = ChannelError.ioOnClosedChannel
    /// Whether the handlers behind have been given bytes since the last `channelReadComplete`.
    private var hasDelivered = false

    /// - Parameter serverName: the name or address that the server's certificate must have; nil: any.
    init(_ context: TLSContext, serverName: String? = nil, keys: [PreSharedKey] = []) throws(TLSError) {
        session = try TLSSession(context, serverName: serverName, keys: keys)
        closingTime = context.closingTime
    }

    /// For a connection that is authenticated by a pre-shared key.
    convenience init(keys: [PreSharedKey], side: TLSContext.Side) throws(TLSError) {
        try self.init(TLSContext.forPreSharedKeys(side), keys: keys)
    }

    /// Whether the handshake has succeeded.
    var isReady: Bool { session.isReady }

    /// At a server, after the handshake: the identity of the client's pre-shared key.
    var keyIdentity: String? { session.offeredIdentity }

    // MARK: Input

    func channelActive(context: ChannelHandlerContext) {
        // The others begin to count the time now: a handshake may never end.
        context.fireChannelActive()
        receive(ByteBuffer(), context)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { receive(unwrapInboundIn(data), context) }

    private func receive(_ bytes: ByteBuffer, _ context: ChannelHandlerContext) {
        if case .over = state { return }
        var plain = ByteBuffer()
        var failure: TLSError?
        do throws(TLSError) { try session.receive(bytes, into: &plain) } catch { failure = error }
        unreadAnswersBytes = context.channel.isWritable ? 0 : unreadAnswersBytes + session.output.readableBytes
        // Before anything is sent: if that fails, the channel first reads what is left, and closes.
        if case .open = state, plain.readableBytes > 0 {
            hasDelivered = true
            context.fireChannelRead(wrapInboundOut(plain))
        }
        send(context)
        if unreadAnswersBytes > Self.unreadAnswersBytesMax {
            failure = .refused("the peer sends requests without reading the responses")
        }
        if let failure {
            finish(context, failure)
        } else if session.peerHasEnded {
            end(context)
            finish(context)
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        // Whoever asked for bytes still waits if there were only parts of records.
        guard hasDelivered else { return context.read() }
        hasDelivered = false
        context.fireChannelReadComplete()
    }

    func channelInactive(context: ChannelHandlerContext) {
        if case .open = state { finish(context, session.isReady ? .cutOff : .endedInHandshake) }
        finish(context)
        context.fireChannelInactive()
    }

    // MARK: Output

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        writes.append((unwrapOutboundIn(data), promise))
    }

    func flush(context: ChannelHandlerContext) {
        writes.mark()
        send(context)
    }

    /// Sends what has been flushed, if the handshake is done, and what TLS itself has to say.
    private func send(_ context: ChannelHandlerContext) {
        while session.isReady, writes.hasMark, let (bytes, promise) = writes.popFirst() {
            do throws(TLSError) {
                try session.send(bytes)
                // The others go with what follows them.
                if let promise { context.write(wrapOutboundOut(session.takeOutput()), promise: promise) }
            } catch {
                promise?.fail(error)  // nothing can follow the closing message
            }
        }
        let rest = session.takeOutput()
        if rest.readableBytes > 0 { context.write(wrapOutboundOut(rest), promise: nil) }
        context.flush()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        while let write = writes.popFirst() { write.promise?.fail(ending) }
    }

    // MARK: Closing

    /// Says that nothing follows, and closes when the peer has said so too. What it has not received yet could be lost
    /// if the socket were closed while bytes from the peer arrive.
    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        if mode != .input { end(context) }
        guard mode == .all else { return context.close(mode: mode, promise: promise) }
        context.channel.closeFuture.cascade(to: promise)
        guard case .open = state else { return }
        guard session.isReady, !session.peerHasEnded else { return finish(context) }
        state = .closing(
            deadline: context.eventLoop.assumeIsolated().scheduleTask(in: closingTime) { self.finish(context) })
        context.read()
    }

    private func end(_ context: ChannelHandlerContext) {
        session.end()
        send(context)
    }

    /// Closes the channel at once.
    private func finish(_ context: ChannelHandlerContext, _ error: TLSError? = nil) {
        switch state {
        case .open: break
        case .closing(let deadline): deadline.cancel()
        case .over: return
        }
        state = .over
        if let error {
            ending = error
            context.fireErrorCaught(error)
        }
        context.close(promise: nil)
    }
}
