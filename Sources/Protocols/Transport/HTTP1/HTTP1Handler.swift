// HTTP/1.0 and 1.1 (RFC 9112), receiving: turns NIO's message parts into requests and refuses malformed ones. It sits behind
// NIO's pipelining handler, which lets one request through at a time.

internal import NIOCore
internal import NIOHTTP1

final class HTTP1Handler: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    struct Incoming {
        var request: HTTPRequest
        var isKeepAlive: Bool
        var httpVersion: HTTPVersion
        var ticket: RequestTicket
    }

    struct Outgoing {
        var id: Int
        var method: String
        var isKeepAlive: Bool
        var httpVersion: HTTPVersion
        var task: Task<Void, Never>
        /// The request's share of the server-wide limits, held until the response is sent.
        var ticket: RequestTicket
        /// Set while the task waits for the connection to become writable.
        var ready: EventLoopPromise<Void>?
        /// Everything but the end of the message has been written. The end too waits until the connection is writable, since it
        /// lets the next pipelined request in: a client that sends requests and reads nothing must not pile up responses.
        var isWhole = false
    }

    enum State {
        case awaitingRequest(headBegun: Bool)
        case receiving(Incoming)
        case answering(Outgoing)
        /// The last response is being sent; input is ignored.
        case closing
    }

    let server: ServerContext
    /// Nil for a connection that is refused at once.
    private let place: ConnectionSlot?
    var state = State.awaitingRequest(headBegun: false) { didSet { ageTicks = 0 } }
    /// Ticks since the state changed.
    private var ageTicks = 0
    /// Body of the request being received. Kept outside `state`, where every append would copy the whole buffer.
    private var body = ByteBuffer()
    private var exchangeCount = 0
    private var remoteAddress: String?
    private var connection: HTTPConnection?
    private var isFromOwnUser: Bool = false
    var context: ChannelHandlerContext?

    init(server: ServerContext, place: ConnectionSlot?) {
        self.server = server
        self.place = place
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        remoteAddress = context.remoteAddress.flatMap(addressText)
        connection = HTTPConnection(context)
        isFromOwnUser = SocketOwner.isThisUser(client: context.remoteAddress, server: context.localAddress)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        abandon()
        self.context = nil
    }

    func channelActive(context: ChannelHandlerContext) {
        if place == nil { refuse(server.fullHouse, context) }
        context.fireChannelActive()
    }

    func channelInactive(context: ChannelHandlerContext) {
        abandon()
        context.fireChannelInactive()
    }

    private func abandon() {
        if case .answering(let outgoing) = state {
            outgoing.task.cancel()
            outgoing.ready?.fail(ExchangeOver())
        }
        body = ByteBuffer()
        state = .closing
    }

    // MARK: Requests

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch (unwrapInboundIn(data), state) {
        case (.head(let head), .awaitingRequest): receive(head, context)
        case (.body(let piece), .receiving(let incoming)): receive(piece, of: incoming, context)
        case (.end, .receiving(let incoming)): answer(incoming, context)
        default: break
        }
    }

    private func receive(_ head: HTTPRequestHead, _ context: ChannelHandlerContext) {
        var headers = HTTPHeaderFields()
        headers.reserveCapacity(head.headers.count)
        for (name, value) in head.headers { headers.add(name, value) }
        let method = head.method.rawValue
        // CONNECT asks for a tunnel, and a 1.1 request must name its host (RFC 9112, section 3.2).
        guard method != "CONNECT", let target = RequestTarget(head.uri),
            head.version != .http1_1 || headers.values("host").count == 1
        else { return refuse(400, context) }
        if method == "POST", server.configuration.streams?.accepts(path: target.path) == true {
            return refuse(505, because: "this path serves message streams, which require HTTP/2", context)
        }
        guard (headers["content-length"].flatMap(Int.init) ?? 0) <= server.configuration.bodyLimit(path: target.path) else {
            return refuse(413, method: method, path: target.path, context)
        }
        guard let place else { return }
        let ticket: RequestTicket
        switch server.admit(path: target.path, query: target.query, on: place) {
        case .admitted(let admitted): ticket = admitted
        case .refused(let why): return refuse(503, method: method, because: why, context)
        }
        var request = HTTPRequest(
            method: method, path: target.path, query: target.query, headers: headers,
            version: head.version == .http1_0 ? .http10 : .http1, remoteAddress: remoteAddress, connection: connection)
        request.isFromOwnUser = isFromOwnUser
        // NIO's decoder stops after a request that offers an upgrade. Upgrades are not supported, so this request is the
        // connection's last.
        let offersUpgrade = headers["upgrade"] != nil
        state = .receiving(
            Incoming(
                request: request, isKeepAlive: head.isKeepAlive && !offersUpgrade, httpVersion: head.version, ticket: ticket))
        if head.version == .http1_1, headers.contains(token: "100-continue", in: "expect") {
            context.writeAndFlush(wrapOutboundOut(.head(HTTPResponseHead(version: head.version, status: .continue))), promise: nil)
        }
    }

    private func receive(_ piece: ByteBuffer, of incoming: Incoming, _ context: ChannelHandlerContext) {
        let (method, path) = (incoming.request.method, incoming.request.path)
        guard body.readableBytes + piece.readableBytes <= server.configuration.bodyLimit(path: path) else {
            return refuse(413, method: method, path: path, context)
        }
        guard incoming.ticket.reserve(bodyBytes: piece.readableBytes) else { return refuse(503, method: method, context) }
        body.writeImmutableBuffer(piece)
    }

    private func answer(_ incoming: Incoming, _ context: ChannelHandlerContext) {
        server.load.messageReceived()
        exchangeCount += 1
        var request = incoming.request
        request.body = body
        body = ByteBuffer()
        let exchange = Exchange(
            id: exchangeCount, host: NIOLoopBound(self, eventLoop: context.eventLoop), semantics: server.semantics,
            ticket: incoming.ticket, logger: server.logger)
        state = .answering(
            Outgoing(
                id: exchangeCount, method: incoming.request.method, isKeepAlive: incoming.isKeepAlive,
                httpVersion: incoming.httpVersion, task: exchange.start(request), ticket: incoming.ticket))
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        // Bytes arrived without a complete head: a request has begun, and its time limit with it.
        if case .awaitingRequest(headBegun: false) = state { state = .awaitingRequest(headBegun: true) }
        context.fireChannelReadComplete()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        resume(context)
        context.fireChannelWritabilityChanged()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case ConnectionEvent.tick? = event as? ConnectionEvent else {
            return context.fireUserInboundEventTriggered(event)
        }
        ageTicks += 1
        switch state {
        case .awaitingRequest(headBegun: false) where ageTicks > server.timeouts.idleTicks: context.close(promise: nil)
        case .awaitingRequest(headBegun: true) where ageTicks > server.timeouts.headerTicks: refuse(408, context)
        case .receiving(let incoming) where ageTicks > server.timeouts.bodyTicks:
            refuse(408, method: incoming.request.method, context)
        default: break
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch (error as? HTTPParserError, state) {
        case (_, .closing): break
        // The peer disconnected within a request, or the connection failed.
        case (.invalidEOFState, _), (nil, _): context.close(promise: nil)
        case (.headerOverflow, _): refuse(431, context)
        case (.invalidVersion, _): refuse(505, context)
        default: refuse(400, context)
        }
    }

    /// Responds without the responder and closes the connection: the client's remaining input belongs to the refused request.
    private func refuse(
        _ status: Int, method: String = "GET", path: String = "*", because text: String? = nil, _ context: ChannelHandlerContext
    ) {
        refuse(server.refusal(status, method: method, path: path, because: text), context)
    }

    private func refuse(_ response: HTTPResponse, _ context: ChannelHandlerContext) {
        abandon()
        // Write past the pipelining handler: if the head is late or malformed, it does not know of a request yet.
        let sender = (try? context.pipeline.syncOperations.context(handlerType: HTTPServerPipelineHandler.self)) ?? context
        sender.write(wrapOutboundOut(.head(head(of: response, httpVersion: .http1_1, isKeepAlive: false))), promise: nil)
        if case .bytes(let bytes) = response.body { sender.write(wrapOutboundOut(.body(.byteBuffer(bytes))), promise: nil) }
        sender.write(wrapOutboundOut(.end(nil)), promise: nil)
        context.triggerUserOutboundEvent(ConnectionEvent.linger, promise: nil)
    }
}

/// The address without its port; an IPv4-mapped one (RFC 4291, section 2.5.5.2) in IPv4 form.
func addressText(_ address: SocketAddress) -> String? {
    guard let text = address.ipAddress else { return nil }
    return text.hasPrefix("::ffff:") && text.contains(".") ? String(text.dropFirst(7)) : text
}
