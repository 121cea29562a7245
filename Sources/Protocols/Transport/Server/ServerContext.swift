// Data shared by all connections of a server, and its timeouts in ticks, the unit that connections count in.

internal import Logging
internal import NIOCore
private import Synchronization

struct ServerContext: Sendable {
    let configuration: HTTPServerConfiguration
    let semantics: HTTPSemantics
    let load: ServerLoad
    let places: ConnectionSlots
    let timeouts: ConnectionTimeouts
    let logger: Logger
    /// Nil without certificate files.
    let tls: PeerTLSContexts?
    private let misbehaving = EventThrottle()
    private let rejecting = EventThrottle()
    private let refusing = EventThrottle()

    init(configuration: HTTPServerConfiguration, responder: any HTTPResponder, logger: Logger) {
        self.configuration = configuration
        semantics = HTTPSemantics(responder: responder, configuration: configuration)
        load = ServerLoad()
        places = ConnectionSlots(countMax: configuration.maxConnections)
        timeouts = ConnectionTimeouts(configuration)
        self.logger = logger
        tls = configuration.tls.map { PeerTLSContexts($0, side: .server, logger: logger) }
    }

    /// The outermost first. A message stream needs all of them.
    var tlsLayers: [TLSLayer] {
        let hasCertificate: Bool = tls != nil || configuration.selfSigned != nil
        return (hasCertificate ? [.certificate] : []) + (configuration.preSharedKeys == nil ? [] : [.secret])
    }

    func makeHandler(for layer: TLSLayer) throws -> TLSHandler {
        if layer == .secret { return try TLSHandler(keys: configuration.preSharedKeys?() ?? [], side: .server) }
        guard let context = try tls?.current() ?? configuration.selfSigned?().context else {
            throw TLSError.refused("the server has no certificate")
        }
        return try TLSHandler(context)
    }

    /// Logs a peer that has failed to authenticate, at most once a minute for each cause.
    func noteRejection(of address: String?, _ cause: String) {
        let peer: String = address ?? "unknown"
        guard let swallowed = rejecting.admit("\(peer) \(cause)") else { return }
        logger.warning(
            "Rejected a connection to the \(configuration.portName)",
            metadata: ["peer": "\(peer)", "reason": "\(cause)", "suppressed": "\(swallowed)"])
    }

    /// Logs a misbehaving peer, at most once a minute.
    func name(peer address: String?, _ offence: String) {
        let peer = address ?? "unknown"
        guard let swallowed = misbehaving.admit(peer) else { return }
        logger.info("Protocol violation by a peer", metadata: ["peer": "\(peer)", "violation": "\(offence)", "suppressed": "\(swallowed)"])
    }

    /// Admits or refuses a request whose header fields have been received.
    func admit(path: String, query: String?, on place: ConnectionSlot) -> Admission {
        let isLongPoll = configuration.isLongPoll(path, query)
        // The last quarter is reserved for requests that are answered at once.
        let requestsMax = isLongPoll ? configuration.maxRequests * 3 / 4 : configuration.maxRequests
        guard load.takeRequest(limit: requestsMax) else {
            let kind = isLongPoll ? " (long polls)" : ""
            return .refused("too many concurrent requests\(kind); the limit is \(requestsMax): try again later")
        }
        let ticket = RequestTicket(server: self, place: place)
        guard !isLongPoll || ticket.beginLongPoll() else {
            return .refused(
                "the limit of \(places.countMax) long-polling connections was reached\(option): omit timeout, or try again later")
        }
        return .admitted(ticket)
    }

    private var option: String { configuration.maxConnectionsOption.map { " (\($0))" } ?? "" }

    enum Admission {
        case admitted(RequestTicket)
        /// The reason, for the client.
        case refused(String)
    }

    /// Counts a refused connection and makes its response.
    var fullHouse: HTTPResponse {
        refusal(
            503, because: "the limit of \(places.countMax) connections was reached\(option): try again later",
            as: .tooManyConnections)
    }

    /// Counts a refusal and makes its response. Those for lack of room are logged, at most once a minute.
    func refusal(
        _ status: Int, method: String = "GET", path: String = "*", because text: String? = nil, as kind: HTTPRefusal? = nil
    ) -> HTTPResponse {
        let (reason, message): (HTTPRefusal, String) =
            switch status {
            case 408: (.timeout, "timed out reading the request")
            case 413: (.bodyTooLarge, "the request body exceeds \(configuration.bodyLimit(path: path)) bytes")
            case 431:
                (
                    .headerTooLarge,
                    "the URL and headers exceed \(configuration.maxHeaderBytes) bytes or \(configuration.maxHeaderFields) fields"
                )
            case 503: (.overloaded, "too many concurrent requests: try again later")
            case 505: (.malformed, "the HTTP version is not supported")
            default: (.malformed, "the request is malformed")
            }
        load.refuse(kind ?? reason)
        if status == 503, let swallowed = refusing.admit("\(kind ?? reason)") {
            logger.warning("Rejecting requests", metadata: ["reason": "\(text ?? message)", "suppressed": "\(swallowed)"])
        }
        return semantics.refusal(status: status, message: text ?? message, method: method)
    }
}

/// A log throttle shared by all connections.
private final class EventThrottle: Sendable {
    private let throttle = Mutex(LogThrottle())

    func admit(_ key: String) -> Int? {
        let nowSeconds = Double(NIODeadline.now().uptimeNanoseconds) / 1e9
        return throttle.withLock { $0.admit(key, nowSeconds: nowSeconds) }
    }
}

/// Timeouts as numbers of ticks. Each connection gets a tick at this interval and counts for how many it has been waiting: no
/// timer is moved and no clock is read per request, and tests tick by hand.
struct ConnectionTimeouts: Sendable {
    let tick: TimeAmount
    let tickSeconds: Double
    let idleTicks: Int
    let headerTicks: Int
    let bodyTicks: Int
    let lingerTicks: Int
    /// ``HTTPServerConfiguration/readerPauseSeconds``.
    let pauseTicks: Int

    init(_ configuration: HTTPServerConfiguration) {
        var shortest = min(
            configuration.idleTimeoutSeconds, configuration.requestHeaderTimeoutSeconds, configuration.requestBodyTimeoutSeconds)
        if configuration.streams != nil {
            shortest = min(
                shortest, configuration.messageStreams.pingIntervalSeconds, configuration.messageStreams.pingTimeoutSeconds)
        }
        // A quarter of the shortest timeout is exact enough; a year bounds nonsense values.
        tickSeconds = min(max(shortest / 4, 0.01), 1)
        let tickSeconds = tickSeconds
        func ticks(_ seconds: Double) -> Int { Int((min(max(seconds, 0.01), 31_536_000) / tickSeconds).rounded(.up)) }
        tick = .nanoseconds(Int64(tickSeconds * 1e9))
        idleTicks = ticks(configuration.idleTimeoutSeconds)
        headerTicks = ticks(configuration.requestHeaderTimeoutSeconds)
        bodyTicks = ticks(configuration.requestBodyTimeoutSeconds)
        lingerTicks = ticks(configuration.lingerSeconds)
        pauseTicks = ticks(configuration.readerPauseSeconds)
    }
}

/// Events that the handlers of a connection send each other through its pipeline.
enum ConnectionEvent: Sendable {
    /// Inbound: another ``ConnectionTimeouts/tick`` has passed.
    case tick
    /// Outbound: send what is written, close the sending side, throw away input until the peer closes or
    /// ``HTTPServerConfiguration/lingerSeconds`` have passed.
    case linger
    /// Outbound: a body begins that only the end of the connection delimits. Until ``linger`` has sent all of it, any
    /// end resets the connection, because the peer would take an orderly one for the end of the body.
    case unframedBody
}
