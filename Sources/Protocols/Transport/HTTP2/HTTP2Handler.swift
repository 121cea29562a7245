// A server's HTTP/2 connection: feeds the codec with the channel's bytes, assembles requests and runs an exchange for each. An
// exchange has the number of its stream.

private import Logging
internal import NIOCore

final class HTTP2Handler: ChannelDuplexHandler, HTTP2Owner {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = IOData
    typealias OutboundOut = IOData

    /// A stream from its request's header fields until it closes.
    struct ActiveStream {
        enum Phase {
            case receiving
            case answering(Task<Void, Never>)
            /// The request was refused; the rest of it is discarded.
            case refused
            /// A message stream, served by the task.
            case messages(MessageEndpoint, Task<Void, Never>)
        }
        var phase = Phase.receiving
        var request: HTTPRequest
        var ticket: RequestTicket?
        /// Set while the task waits for the stream's windows to take its last chunk.
        var ready: EventLoopPromise<Void>?
        /// Ticks since the phase began; while answering, ticks in which the peer read nothing of the body bytes that wait.
        var ageTicks = 0
        var unsentBytes = 0
        /// Size of the request body that the responder holds.
        var answeringBodyBytes = 0

        /// Ticks since the client last took some of the response.
        var stalledTicks: Int {
            if case .answering = phase { unsentBytes > 0 ? ageTicks : 0 } else { 0 }
        }

        var isMessages: Bool {
            if case .messages = phase { true } else { false }
        }
    }

    let server: ServerContext
    let place: ConnectionSlot
    let driver: HTTP2Driver
    var streams: [Int32: ActiveStream] = [:]
    /// Request body bytes that responders hold. While they exceed the limit for one body, the connection's window is not
    /// reopened for received bytes (``withheldBytes``). Responders do not wait for input, so this cannot deadlock.
    var answeringBodyBytes = 0
    var withheldBytes = 0

    private(set) var remoteAddress: String?
    private var connection: HTTPConnection?
    private(set) var isFromOwnUser: Bool = false
    private var isDraining = false
    private var isReadHeld = false
    var idleTicks = 0
    var headerTicks = 0
    var liveness: PeerLiveness
    /// The error that streams get when the connection ends.
    var ending = PeerError(.closed, "the connection was closed")

    var session: HTTP2Session { driver.session }
    var context: ChannelHandlerContext? { driver.context }

    init(server: ServerContext, place: ConnectionSlot) throws(HTTP2Error) {
        self.server = server
        self.place = place
        let configuration = server.configuration
        var limits = configuration.streams == nil ? HTTP2Limits() : HTTP2Limits(configuration.messageStreams)
        limits.maxConcurrentStreams = configuration.maxStreamsPerConnection
        limits.maxHeaderBytes = configuration.maxHeaderBytes
        limits.maxHeaderFields = configuration.maxHeaderFields
        driver = HTTP2Driver(session: try HTTP2Session.server(limits: limits))
        liveness = PeerLiveness(
            intervalSeconds: configuration.messageStreams.pingIntervalSeconds,
            timeoutSeconds: configuration.messageStreams.pingTimeoutSeconds, tickSeconds: server.timeouts.tickSeconds)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        driver.attach(self, context)
        remoteAddress = context.remoteAddress.flatMap(addressText)
        connection = HTTPConnection(context)
        isFromOwnUser = SocketOwner.isThisUser(client: context.remoteAddress, server: context.localAddress)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        abandonAll()
        driver.detach()
    }

    func channelInactive(context: ChannelHandlerContext) {
        driver.isClosing = true
        abandonAll()
        context.fireChannelInactive()
    }

    func abandonAll() {
        for id in Array(streams.keys) { close(stream: id, ending) }
    }

    // MARK: Bytes in and out

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        liveness.received()
        do {
            try driver.receive(unwrapInboundIn(data))
        } catch {
            server.load.refuse(.malformed)
            server.logger.debug("HTTP/2 connection closed", metadata: ["reason": "\(error.reason.rawValue)"])
            driver.isClosing = true
            ending = PeerError(.protocolError, "the peer does not support HTTP/2 (\(error.reason.rawValue))")
            nameOffence()
            context.triggerUserOutboundEvent(ConnectionEvent.linger, promise: nil)
            abandonAll()
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        driver.flush()
        context.fireChannelReadComplete()
    }

    /// Stops reading while the peer does not read its responses: that limits what it can make the server queue.
    func read(context: ChannelHandlerContext) {
        if context.channel.isWritable {
            context.read()
        } else {
            isReadHeld = true
        }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        driver.flush()
        if isReadHeld, context.channel.isWritable {
            isReadHeld = false
            context.read()
        }
        context.fireChannelWritabilityChanged()
    }

    func handle(_ event: HTTP2Event) {
        switch event {
        case .headers(let id, let fields, let isOversized): open(stream: id, fields, isOversized: isOversized)
        case .data(let id, let bytes): receive(bytes, stream: id)
        case .messageEnd(let id): endRequest(stream: id)
        case .bodyDrained(let id): bodyDrained(stream: id)
        case .responseSent(let id): responseSent(stream: id)
        case .streamClosed(let id, let code): close(stream: id, code == 0 ? nil : PeerError(resetCode: code))
        case .pingAcknowledged(.liveness): liveness.acknowledged()
        case .pingAcknowledged(.shutdown): if isDraining { session.goAway() }
        case .goAway: break  // the client will open no more streams
        case .connectionError(let code):
            server.load.refuse(.malformed)
            ending = PeerError(.protocolError, "HTTP/2 connection error \(code)")
            nameOffence()
            server.logger.debug("HTTP/2 connection error", metadata: ["code": "\(code)"])
        }
    }

    /// Logs a protocol error on ports between nodes only; on a public port such errors are common.
    private func nameOffence() {
        if server.configuration.streams != nil { server.name(peer: remoteAddress, ending.message) }
    }

    func makeRequest(method: String, target: RequestTarget, headers: HTTPHeaderFields) -> HTTPRequest {
        var request = HTTPRequest(
            method: method, path: target.path, query: target.query, headers: headers, version: .http2,
            remoteAddress: remoteAddress, connection: connection)
        request.isFromOwnUser = isFromOwnUser
        return request
    }

    // MARK: Time and the end

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent {
            isDraining = true
            session.announceShutdown()
            driver.flush()
        } else if case ConnectionEvent.tick? = event as? ConnectionEvent {
            tick(context)
        } else {
            context.fireUserInboundEventTriggered(event)
        }
    }
}
