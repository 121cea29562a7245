// Deadlines of requests between nodes. Pings show only that the peer's network thread runs. A request that may take
// long therefore has a limit for silence, and the peer sends keepalives, which are empty messages, while it works.

internal import Clocks
internal import NIOCore
package import Transport
package import Wire

extension PeerError {
    package static let deadlineExceeded = PeerError(.timeout, "the node is connected, but does not respond")
}

/// - Parameter body: must end when it is cancelled.
/// - Throws: ``PeerError/deadlineExceeded``, or the error of `body`.
package func withDeadline<Value: Sendable>(
    _ limit: Duration, _ body: @escaping @Sendable () async throws(PeerError) -> Value
) async throws(PeerError) -> Value {
    let first = await withTaskGroup(of: Result<Value, PeerError>.self) { group in
        group.addTask {
            do throws(PeerError) { return .success(try await body()) } catch { return .failure(error) }
        }
        group.addTask {
            await JobClock.machine.sleep(limit)
            return .failure(Task.isCancelled ? PeerError(.cancelled, "the request was cancelled") : .deadlineExceeded)
        }
        defer { group.cancelAll() }
        return await group.next()
    }
    return try (first ?? .failure(.deadlineExceeded)).get()
}

extension PeerClient {
    /// Opens a stream and sends its first message.
    package func open(
        _ path: String, headers: HTTPHeaderFields = [:], sending request: some WireCodable, within limit: Duration
    ) async throws(PeerError) -> MessageStream {
        let message = ByteBuffer(bytes: request.encoded(.tagged))
        return try await withDeadline(limit) { () throws(PeerError) in
            let stream = try await self.open(path, headers: headers)
            try await stream.send(message)
            return stream
        }
    }
}

extension MessageStream {
    private static let keepaliveInterval = Duration.milliseconds(500)

    /// The next message other than a keepalive, decoded; nil at the end.
    /// - Parameter limit: begins again with each keepalive.
    package func receive<Value: WireCodable>(_ type: Value.Type = Value.self, within limit: Duration)
        async throws(PeerError) -> Value?
    {
        while let message = try await receiveBytes(within: limit) {
            if message.readableBytes > 0 { return try decode(message) as Value }
        }
        return nil
    }

    private func receiveBytes(within limit: Duration) async throws(PeerError) -> ByteBuffer? {
        try await withDeadline(limit) { () throws(PeerError) in try await self.receive() }
    }

    /// Sends keepalives while `body` runs.
    /// - Parameter hasProgressed: whether the work has advanced since the last call. The default is for work whose
    ///   parts have their own deadlines.
    package func sendingKeepalives<Value: Sendable>(
        if hasProgressed: () -> Bool = { true }, during body: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        try await withThrowingTaskGroup(of: Value?.self) { group in
            group.addTask { .some(try await body()) }
            defer { group.cancelAll() }
            while true {
                group.addTask {
                    await JobClock.machine.sleep(Self.keepaliveInterval)
                    return .none
                }
                if case .some(.some(let value)) = try await group.next() { return value }
                try Task.checkCancellation()
                if hasProgressed() { try await send(ByteBuffer()) }
            }
        }
    }
}
