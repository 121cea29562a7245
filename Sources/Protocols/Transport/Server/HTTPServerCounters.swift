// The server's counters, and the gauges by which it enforces its server-wide limits. All connections share one object; it is
// atomic, because they live on several threads.

internal import NIOCore
private import Synchronization

/// A snapshot of the counters. Messages and bytes are totals of both directions over all connections since the start.
package struct HTTPServerCounters: Sendable, Hashable {
    package var connectionsCurrent = 0
    package var connectionsTotal = 0
    package var requestsInFlight = 0
    package var bufferedBodyBytes = 0
    /// Memory of large responses that wait for their clients.
    package var waitingBytes = 0
    /// Memory of large requests and responses that has been released since the start.
    package var releasedBytes = 0
    /// Complete requests handed to the responder.
    package var messagesReceived = 0
    /// Responses handed to the network in full.
    package var messagesSent = 0
    package var bytesReceived = 0
    package var bytesSent = 0
    /// Refused connections and requests by reason; every reason is present.
    package var refused: [HTTPRefusal: Int] = [:]

    /// The counters of a server that has not served anything.
    package static let none = HTTPServerCounters()
}

/// Why a connection or request was turned away.
package enum HTTPRefusal: Int, CaseIterable, Sendable {
    /// Over ``HTTPServerConfiguration/maxConnections`` while none of them rests: 503.
    case tooManyConnections
    /// Over ``HTTPServerConfiguration/maxRequests`` or ``HTTPServerConfiguration/maxBufferedBodyBytes``: 503.
    case overloaded
    /// Status 431.
    case headerTooLarge
    /// Status 413.
    case bodyTooLarge
    /// Status 400 or 505, or an HTTP/2 connection error.
    case malformed
    /// The peer was too slow in sending (408) or reading, or is a node that no longer answers (closed).
    case timeout
    /// No TLS, or no trusted certificate.
    case tls

    /// Name for metric labels.
    package var label: String { "\(self)" }
}

/// The live counters and gauges.
final class ServerLoad: Sendable {
    private let connections = Atomic<Int>(0)
    private let connectionsTotal = Atomic<Int>(0)
    private let requests = Atomic<Int>(0)
    private let bodyBytes = Atomic<Int>(0)
    private let waitingBytes = Atomic<Int>(0)
    private let releasedBytes = Atomic<Int>(0)
    private let received = Atomic<Int>(0)
    private let sent = Atomic<Int>(0)
    private let receivedBytes = Atomic<Int>(0)
    private let sentBytes = Atomic<Int>(0)
    private let quietPromise = Mutex<EventLoopPromise<Void>?>(nil)
    private let refusals = Mutex([Int](repeating: 0, count: HTTPRefusal.allCases.count))

    func add(received bytes: Int) { receivedBytes.wrappingAdd(bytes, ordering: .relaxed) }
    func add(sent bytes: Int) { sentBytes.wrappingAdd(bytes, ordering: .relaxed) }
    func messageReceived() { received.wrappingAdd(1, ordering: .relaxed) }
    func messageSent() { sent.wrappingAdd(1, ordering: .relaxed) }
    func refuse(_ reason: HTTPRefusal) { refusals.withLock { $0[reason.rawValue] += 1 } }

    func openConnection() {
        connections.wrappingAdd(1, ordering: .relaxed)
        connectionsTotal.wrappingAdd(1, ordering: .relaxed)
    }

    func closeConnection() { connections.wrappingSubtract(1, ordering: .relaxed) }

    func takeRequest(limit: Int) -> Bool { Self.take(1, from: requests, limit: limit) }
    func takeBody(bytes: Int, limit: Int) -> Bool { Self.take(bytes, from: bodyBytes, limit: limit) }

    /// Counts a waiting response. A single one may exceed the limit.
    func takeWaiting(bytes: Int, limit: Int) -> Bool {
        let sum = waitingBytes.wrappingAdd(bytes, ordering: .relaxed).newValue
        if sum <= limit || sum == bytes { return true }
        waitingBytes.wrappingSubtract(bytes, ordering: .relaxed)
        return false
    }

    func giveBack(requests requestCount: Int, bodyBytes byteCount: Int, waitingBytes waitingCount: Int) {
        bodyBytes.wrappingSubtract(byteCount, ordering: .relaxed)
        waitingBytes.wrappingSubtract(waitingCount, ordering: .relaxed)
        releasedBytes.wrappingAdd(byteCount + waitingCount, ordering: .relaxed)
        let left = requests.wrappingSubtract(requestCount, ordering: .sequentiallyConsistent).newValue
        if left == 0 { quietPromise.withLock { $0.take() }?.succeed() }
    }

    /// Fulfils the promise as soon as no request is under way. One promise at a time.
    func whenQuiet(_ promise: EventLoopPromise<Void>) {
        quietPromise.withLock { $0 = promise }
        if requests.load(ordering: .sequentiallyConsistent) == 0 { quietPromise.withLock { $0.take() }?.succeed() }
    }

    private static func take(_ amount: Int, from gauge: borrowing Atomic<Int>, limit: Int) -> Bool {
        if gauge.wrappingAdd(amount, ordering: .relaxed).newValue <= limit { return true }
        gauge.wrappingSubtract(amount, ordering: .relaxed)
        return false
    }

    var snapshot: HTTPServerCounters {
        let refused = refusals.withLock { $0 }
        return HTTPServerCounters(
            connectionsCurrent: connections.load(ordering: .relaxed),
            connectionsTotal: connectionsTotal.load(ordering: .relaxed),
            requestsInFlight: requests.load(ordering: .relaxed),
            bufferedBodyBytes: bodyBytes.load(ordering: .relaxed),
            waitingBytes: waitingBytes.load(ordering: .relaxed),
            releasedBytes: releasedBytes.load(ordering: .relaxed),
            messagesReceived: received.load(ordering: .relaxed),
            messagesSent: sent.load(ordering: .relaxed),
            bytesReceived: receivedBytes.load(ordering: .relaxed),
            bytesSent: sentBytes.load(ordering: .relaxed),
            refused: Dictionary(uniqueKeysWithValues: HTTPRefusal.allCases.map { ($0, refused[$0.rawValue]) }))
    }
}

/// One request's share of the server-wide limits. Released when the last holder drops it: the connection holds it while the
/// request arrives, then the task that answers, even if the client has disconnected.
final class RequestTicket: Sendable {
    private let server: ServerContext
    private let place: ConnectionSlot
    private let bodyBytes = Atomic<Int>(0)
    private let waitingBytes = Atomic<Int>(0)
    private let isLongPoll = Atomic<Bool>(false)

    /// Responses below this size are not counted as waiting.
    private static let largeBytes = 64 * 1024

    /// The ticket of a request that ``ServerLoad/takeRequest(limit:)`` has counted.
    init(server: ServerContext, place: ConnectionSlot) {
        self.server = server
        self.place = place
        place.beginRequest()
    }

    /// Counts the request as a long poll; false when there are too many.
    func beginLongPoll() -> Bool {
        guard server.places.beginLongPoll(on: place) else { return false }
        isLongPoll.store(true, ordering: .relaxed)
        return true
    }

    /// Reserves memory for a piece of the body; false when the server holds too much already.
    func reserve(bodyBytes count: Int) -> Bool {
        guard server.load.takeBody(bytes: count, limit: server.configuration.maxBufferedBodyBytes) else { return false }
        bodyBytes.wrappingAdd(count, ordering: .relaxed)
        return true
    }

    /// Counts a response as waiting for its client.
    /// - Returns: the response to send, which is a refusal when too much waits already.
    func hold(_ response: HTTPResponse, method: String) -> HTTPResponse {
        let count = response.body.waitingBytes
        let limit = server.configuration.maxWaitingBytes
        guard count >= Self.largeBytes else { return response }
        if server.load.takeWaiting(bytes: count, limit: limit) {
            waitingBytes.store(count, ordering: .relaxed)
            return response
        }
        // Makes room for the next request.
        server.places.closeIdlestReader()
        return server.refusal(
            503, method: method,
            because: "the limit of \(limit >> 20) MiB of responses buffered for slow clients was reached: try again later")
    }

    deinit {
        if isLongPoll.load(ordering: .relaxed) { server.places.endLongPoll(on: place) }
        place.endRequest()
        server.load.giveBack(
            requests: 1, bodyBytes: bodyBytes.load(ordering: .relaxed), waitingBytes: waitingBytes.load(ordering: .relaxed))
    }
}
