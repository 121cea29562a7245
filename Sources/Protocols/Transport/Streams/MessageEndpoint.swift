// One end of a message stream at its connection: the state of both directions. Used on the event loop only. Tasks reach it
// through a MessageStream, the connection's handler directly.
//
// Back-pressure: received bytes count against the windows until a task takes them. Whatever follows the first complete small
// message is kept undecoded, so that a flood of tiny messages takes no more memory than the window allows.

internal import NIOCore

final class MessageEndpoint {
    /// Bytes that may wait for the peer's window before senders are suspended.
    private static let unsentBytesMax = 64 * 1024
    /// Size from which messages are decoded on arrival.
    private static let largeBytesMin = 4096

    let stream: Int32
    let limits: MessageStreamLimits
    let outcome = StreamOutcome()
    /// Nil once the stream has closed and all its messages have been taken.
    private var driver: HTTP2Driver?
    private let counters: PeerCounters
    private let traffic: TrafficCounter

    // Sending.
    /// Header fields of a response that has not been started; nil at the client.
    private var pendingHead: HTTPHeaderFields?
    /// Sent with the head, or with a refusal.
    private(set) var responseHeaders = HTTPHeaderFields()
    private(set) var hasFinished = false
    private(set) var hasEndedService = false
    private var senders: [MessageWaiter] = []
    /// Why sending fails after the peer has closed the stream. Messages that it sent before can still be taken.
    private var sendFailure: PeerError?

    // Receiving.
    private(set) var receivedBytes = 0
    private var decoder: MessageDecoder
    /// Decoded messages in order; all but the last are large.
    private var ready: [FramedMessage] = []
    /// Received bytes behind them that are not decoded yet.
    private var unread = ByteBuffer()
    /// Bytes of the first ready message, or of the incomplete one in `decoder`, that were returned to the windows early.
    private var earlyBytes = 0
    private var receivers: [MessageWaiter] = []
    private var hasReceivedEnd = false, isServingScheduled = false
    /// Set once no task will take messages any more: received bytes are discarded.
    private var isDiscarding = false
    private(set) var failure: PeerError?
    /// Set once the connection has closed the stream.
    private var isClosed = false

    /// - Parameter head: at a server, the header fields that start the response; nil at a client.
    init(
        driver: HTTP2Driver, stream: Int32, limits: MessageStreamLimits, head: HTTPHeaderFields?, counters: PeerCounters,
        path: String
    ) {
        self.driver = driver
        self.stream = stream
        self.limits = limits
        self.counters = counters
        traffic = counters.traffic(path: path)
        pendingHead = head
        decoder = MessageDecoder(messageBytesMax: limits.messageBytesMax)
        traffic.opened()
    }

    /// Whether the peer may still be told no.
    var canRefuse: Bool { pendingHead != nil && failure == nil }

    var unsentBytes: Int { driver?.session.unsentBytes(stream: stream) ?? 0 }

    // MARK: From the tasks

    func addResponseHeaders(_ headers: HTTPHeaderFields) {
        for field in headers.fields { responseHeaders.add(field.name, field.value) }
    }

    func sendHead(_ headers: HTTPHeaderFields = [:]) {
        guard var head = pendingHead, failure == nil, let driver else { return }
        pendingHead = nil
        for field in responseHeaders.fields + headers.fields { head.add(field.name, field.value) }
        driver.session.submitResponse(stream: stream, status: 200, headers: head, endsStream: false)
        driver.scheduleFlush()
    }

    func send(_ messages: [FramedMessage], _ waiter: MessageWaiter) {
        if let error = failure ?? sendFailure { return waiter.resume(.failure(error)) }
        guard !hasFinished, let driver else {
            return waiter.resume(.failure(PeerError(.closed, "the stream is closed for sending")))
        }
        if waiter.call.isCancelled { return waiter.resume(.failure(.callCancelled)) }
        sendHead()
        for message in messages {
            for piece in message.pieces() { driver.session.append(piece, to: stream) }
            traffic.sent(message)
        }
        driver.scheduleFlush()
        if unsentBytes <= Self.unsentBytesMax {
            waiter.resume(.success([]))
        } else {
            senders.append(waiter)
        }
    }

    func finish() {
        guard !hasFinished, failure == nil, sendFailure == nil, let driver else { return }
        sendHead()
        hasFinished = true
        driver.session.endBody(stream: stream)
        driver.scheduleFlush()
    }

    func take(_ waiter: MessageWaiter) {
        // Asking for a message accepts the stream.
        sendHead()
        if waiter.call.isCancelled { return waiter.resume(.failure(.callCancelled)) }
        if let failure { return waiter.resume(.failure(failure)) }
        receivers.append(waiter)
        serveReceivers()
    }

    func widenWindow(by byteCount: Int) {
        driver?.session.widenWindow(stream: stream, by: byteCount)
        driver?.scheduleFlush()
    }

    func giveUp(_ call: MessageCall) {
        func extract(_ waiters: inout [MessageWaiter]) -> MessageWaiter? {
            waiters.firstIndex { $0.call === call }.map { waiters.remove(at: $0) }
        }
        (extract(&receivers) ?? extract(&senders))?.resume(.failure(.callCancelled))
    }

    /// Called when the last reference to the stream is dropped.
    func abandon() {
        if hasFinished && hasReceivedEnd {
            discard()
        } else if !hasEndedService {
            fail(PeerError(.cancelled, "the stream was released"))
        }
    }

    /// Called when the server's task has returned: the client's remaining messages are discarded.
    func endService() {
        hasEndedService = true
        finish()
        discard()
    }

    /// Called when the server refuses the stream by an ordinary response, which the connection then treats as one.
    func endRefused(_ reason: PeerError.Reason) {
        isClosed = true
        traffic.closed()
        end(PeerError(reason, "the stream was refused"))
    }

    /// Ends both directions and resets the stream, so that the peer's calls fail too.
    func fail(_ error: PeerError) {
        guard failure == nil, let driver else { return }
        driver.session.reset(stream: stream, code: error.resetCode)
        driver.scheduleFlush()
        end(error)
    }

    // MARK: From the connection

    func receive(_ bytes: ByteBuffer) {
        traffic.received(bytes: bytes.readableBytes)
        receivedBytes += bytes.readableBytes
        if isDiscarding || failure != nil {
            // Reopen the connection's window for the other streams.
            driver?.session.consume(stream: stream, streamBytes: 0, connectionBytes: bytes.readableBytes)
            return
        }
        if unread.readableBytes == 0 {
            unread = bytes
        } else {
            unread.writeImmutableBuffer(bytes)
        }
        guard receivers.first?.bytesMax ?? 0 > 0, let eventLoop = driver?.context?.eventLoop else { return serveReceivers() }
        // A task that takes several messages at once gets all that the connection is reading.
        if let offence = decode() { return fail(offence) }
        guard !isServingScheduled else { return }
        isServingScheduled = true
        eventLoop.assumeIsolated().execute {
            self.isServingScheduled = false
            if self.failure == nil { self.serveReceivers() }
        }
    }

    func receiveEnd() {
        hasReceivedEnd = true
        serveReceivers()
    }

    /// All queued bytes are in frames: resumes the senders.
    func drained() {
        let waiters = senders
        senders = []
        for waiter in waiters { waiter.resume(.success([])) }
    }

    /// Called when the connection has closed the stream. If the peer had finished, its messages can still be taken.
    /// - Parameter reason: nil after an orderly end, or when the peer merely wants no more messages.
    func close(_ reason: PeerError?) {
        isClosed = true
        traffic.closed()
        let isServed = hasEndedService && reason == nil
        let error = reason ?? PeerError(.closed, "the peer closed the stream")
        if failure == nil, !hasReceivedEnd, !isServed { end(error) }
        if failure != nil { return driver = nil }
        if !hasFinished || reason != nil {
            counters.failed(error.reason)
            sendFailure = error
            for waiter in senders { waiter.resume(.failure(error)) }
            senders = []
        }
        if isServed { hasReceivedEnd = true }
        serveReceivers()
    }

    // MARK: Within

    private func end(_ error: PeerError) {
        failure = error
        counters.failed(error.reason)
        discard()
        let waiters = senders + receivers
        (senders, receivers) = ([], [])
        for waiter in waiters { waiter.resume(.failure(error)) }
        outcome.value = .failed(error)
        if isClosed { driver = nil }
    }

    private func discard() {
        isDiscarding = true
        let heldBytes = ready.reduce(0) { $0 + $1.framedBytes } + unread.readableBytes + decoder.bufferedBytes - earlyBytes
        driver?.session.consume(stream: stream, streamBytes: 0, connectionBytes: heldBytes)
        driver?.scheduleFlush()
        ready = []
        unread = ByteBuffer()
        decoder = MessageDecoder(messageBytesMax: limits.messageBytesMax)
        earlyBytes = 0
    }

    private func serveReceivers() {
        var offence = decode()
        while !receivers.isEmpty, !ready.isEmpty {
            let waiter = receivers.removeFirst()
            waiter.resume(.success(takeReady(bytesMax: waiter.bytesMax, &offence)))
        }
        if let offence { return fail(offence) }
        guard ready.isEmpty else { return }
        if hasReceivedEnd { return serveEnd() }
        // A message may be larger than the window: while a task waits for it, reopen the window early so that it can arrive.
        guard !receivers.isEmpty, decoder.bufferedBytes > earlyBytes else { return }
        giveBack(decoder.bufferedBytes - earlyBytes)
        earlyBytes = decoder.bufferedBytes
    }

    private func serveEnd() {
        guard decoder.bufferedBytes == 0 else {
            return fail(PeerError(.protocolError, "the stream ended in the middle of a message"))
        }
        let waiters = receivers
        receivers = []
        for waiter in waiters { waiter.resume(.success([])) }
        if isClosed {
            outcome.value = .drained
            driver = nil
        }
    }

    /// Decodes received bytes up to the end of the first small message.
    /// - Returns: the error that stops decoding, if any.
    private func decode() -> PeerError? {
        defer { reclaimUnread() }
        do {
            while ready.last.map({ $0.framedBytes >= Self.largeBytesMin }) ?? true, let message = try decoder.decode(&unread) {
                ready.append(message)
            }
            return nil
        } catch {
            return error
        }
    }

    /// Removes the next message and those behind it while they have at most `bytesMax` bytes together.
    private func takeReady(bytesMax: Int, _ offence: inout PeerError?) -> [FramedMessage] {
        var taken: [FramedMessage] = []
        var byteCount = 0
        while let message = ready.first, taken.isEmpty || byteCount + message.framedBytes <= bytesMax {
            ready.removeFirst()
            byteCount += message.framedBytes
            taken.append(message)
            traffic.receivedMessage()
            if ready.isEmpty, offence == nil { offence = decode() }
        }
        giveBack(byteCount - earlyBytes)
        earlyBytes = 0
        return taken
    }

    /// Reopens the windows of stream and connection by `count` bytes.
    private func giveBack(_ count: Int) {
        driver?.session.consume(stream: stream, streamBytes: count, connectionBytes: count)
        driver?.scheduleFlush()
    }

    private func reclaimUnread() {
        if unread.readableBytes == 0 {
            unread = ByteBuffer()
        } else if unread.readerIndex > unread.readableBytes {
            unread.discardReadBytes()
        }
    }
}

extension PeerError {
    static let callCancelled = PeerError(.cancelled, "the calling task was cancelled")
}
