// A message stream as the roles of a cluster see it, at either end. Its state lives on the connection's event loop
// (MessageEndpoint); this type reaches it from any task, and compresses and decompresses messages in that task.

package import NIOCore
private import Synchronization

/// One duplex stream of messages between two nodes: an HTTP/2 stream whose request body and response body both carry messages
/// (framing: FramedMessage). Dropping the last reference cancels whatever has not ended.
package final class MessageStream: Sendable {
    /// Path of the request, without a query: `/weir/member`.
    package let path: String
    /// Header fields from the peer: the response's at the client, the request's at the server.
    package let headers: HTTPHeaderFields
    /// Address of the peer without port.
    package let remoteAddress: String?

    private let endpoint: NIOLoopBound<MessageEndpoint>
    private let outcome: StreamOutcome
    private let messageBytesMax: Int

    /// Called on the endpoint's event loop.
    init(_ endpoint: MessageEndpoint, eventLoop: any EventLoop, path: String, headers: HTTPHeaderFields, remoteAddress: String?) {
        self.endpoint = NIOLoopBound(endpoint, eventLoop: eventLoop)
        self.path = path
        self.headers = headers
        self.remoteAddress = remoteAddress
        outcome = endpoint.outcome
        messageBytesMax = endpoint.limits.messageBytesMax
    }

    deinit {
        perform { $0.abandon() }
    }

    /// Server side: sends the response's head now instead of with the first message sent, or asked for.
    package func accept(headers: HTTPHeaderFields = [:]) {
        perform { $0.sendHead(headers) }
    }

    /// Server side: adds header fields to the response, whether the stream will be accepted or refused.
    package func addResponseHeaders(_ headers: HTTPHeaderFields) {
        perform { $0.addResponseHeaders(headers) }
    }

    /// Queues a message; suspends while the peer's window is full. Messages arrive in the order of the calls. If a call is
    /// cancelled, its message may or may not have been sent.
    /// - Parameter compress: with gzip level 1, from 8 KiB on, if that makes it smaller.
    package func send(_ message: ByteBuffer, compress: Bool = false) async throws(PeerError) {
        try await send([message], compress: compress)
    }

    /// Queues several messages with one hop to the event loop.
    package func send(_ messages: [ByteBuffer], compress: Bool = false) async throws(PeerError) {
        var framed: [FramedMessage] = []
        for message in messages {
            framed.append(try FramedMessage(message, compress: compress, messageBytesMax: messageBytesMax))
        }
        if case .drained? = outcome.value { throw PeerError(.closed, "the stream is closed") }
        _ = try await wait { [framed] endpoint, waiter in endpoint.send(framed, waiter) }
    }

    /// The next message; nil when the peer has sent its last. Taking a message lets the peer send more.
    package func receive() async throws(PeerError) -> ByteBuffer? { try await receive(bytesMax: 0).first }

    /// The next message and those received behind it, as long as they have at most `bytesMax` together; empty after the peer's
    /// last message.
    package func receive(bytesMax: Int) async throws(PeerError) -> [ByteBuffer] {
        let framed = try await wait(bytesMax: bytesMax) { endpoint, waiter in endpoint.take(waiter) }
        do {
            var messages: [ByteBuffer] = []
            for message in framed { messages.append(try message.unpacked(messageBytesMax: messageBytesMax)) }
            return messages
        } catch {
            perform { $0.fail(error) }
            throw error
        }
    }

    /// Adds to `MessageStreamLimits.streamWindowBytes` for this stream.
    package func widenWindow(by byteCount: Int) {
        perform { $0.widenWindow(by: byteCount) }
    }

    /// Ends this side's messages. Those sent so far still arrive.
    package func finish() {
        perform { $0.finish() }
    }

    /// Ends both directions at once. Pending and later calls throw, here and at the peer.
    package func cancel() {
        perform { $0.fail(PeerError(.cancelled, "the stream was cancelled")) }
    }

    /// The bytes received so far, including those of an incomplete message, and the bytes that wait to be sent. Both are 0
    /// once the stream has ended.
    package func byteCounts() async -> (received: Int, unsent: Int) {
        guard outcome.value == nil else { return (0, 0) }
        return await withCheckedContinuation { continuation in
            endpoint.eventLoop.execute { [endpoint] in
                continuation.resume(returning: (endpoint.value.receivedBytes, endpoint.value.unsentBytes))
            }
        }
    }

    // MARK: Reaching the event loop

    /// Runs `body` and its child tasks on the stream's event loop. For tasks that only pass messages on, and never block.
    package func onEventLoop(_ body: @Sendable () async throws -> Void) async throws {
        try await withTaskExecutorPreference(StreamExecutor(eventLoop: endpoint.eventLoop, outcome: outcome)) { try await body() }
    }

    private func perform(_ action: @escaping @Sendable (MessageEndpoint) -> Void) {
        // The event loop may have shut down after its connections closed.
        if outcome.value != nil { return }
        endpoint.eventLoop.execute { [endpoint] in action(endpoint.value) }
    }

    private func wait(
        bytesMax: Int = 0, _ action: @escaping @Sendable (MessageEndpoint, MessageWaiter) -> Void
    ) async throws(PeerError) -> [FramedMessage] {
        let call = MessageCall()
        switch outcome.value {
        case .drained?: return []
        case .failed(let error)?: throw error
        case nil: break
        }
        let result = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                endpoint.eventLoop.execute { [endpoint] in
                    action(endpoint.value, MessageWaiter(call: call, bytesMax: bytesMax, continuation: continuation))
                }
            }
        } onCancel: {
            call.cancel()
            perform { $0.giveUp(call) }
        }
        return try result.get()
    }
}

/// Identifies one call of ``MessageStream/send(_:compress:)`` or ``MessageStream/receive()``, so that cancellation finds it.
/// The flag covers a cancellation before the call has reached the event loop.
final class MessageCall: Sendable {
    private let state = Atomic<Bool>(false)

    var isCancelled: Bool { state.load(ordering: .relaxed) }

    func cancel() { state.store(true, ordering: .relaxed) }
}

struct MessageWaiter {
    let call: MessageCall
    /// For a receiver: limit for the bytes taken in one call, beside the first message.
    let bytesMax: Int
    /// Resumed with the messages for a receiver; with none after the last.
    let continuation: CheckedContinuation<Result<[FramedMessage], PeerError>, Never>

    func resume(_ result: Result<[FramedMessage], PeerError>) { continuation.resume(returning: result) }
}

/// How a stream ended, set when nothing of it is left at its connection: later calls need no hop to the event loop.
final class StreamOutcome: Sendable {
    enum Value {
        /// Both sides have finished, and all messages were taken.
        case drained
        case failed(PeerError)
    }

    private let state = Mutex<Value?>(nil)

    /// Only the first value is kept.
    var value: Value? {
        get { state.withLock { $0 } }
        set { state.withLock { $0 = $0 ?? newValue } }
    }
}
