// Deadlines of requests between nodes. Pings show only that the peer's network thread runs. A request that may take
// long therefore has a limit for silence, and the peer sends keepalives, which are empty messages, while it works.

internal import Clocks
internal import NIOCore
package import Transport
package import Wire

extension PeerError {
    package static let deadlineExceeded = PeerError(.timeout, "the node is connected, but does not respond")
}

/// - Parameters:
///   - timer: returns at the deadline.
///   - body: must end when it is cancelled.
/// - Throws: ``PeerError/deadlineExceeded``, or the error of `body`.
private func withDeadline<Value: Sendable>(
    _ timer: @escaping @Sendable () async -> Void, of body: @escaping @Sendable () async throws(PeerError) -> Value
) async throws(PeerError) -> Value {
    let first = await withTaskGroup(of: Result<Value, PeerError>.self) { group in
        group.addTask {
            do throws(PeerError) { return .success(try await body()) } catch { return .failure(error) }
        }
        group.addTask {
            await timer()
            return .failure(Task.isCancelled ? PeerError(.cancelled, "the request was cancelled") : .deadlineExceeded)
        }
        defer { group.cancelAll() }
        return await group.next()
    }
    return try (first ?? .failure(.deadlineExceeded)).get()
}

/// Returns once a count has stayed the same for an entire period, or when the task is cancelled.
private func waitForStandstill(of count: () async -> Int, period: Duration, onChange: () -> Void = {}) async {
    var previous = await count()
    while true {
        await JobClock.machine.sleep(period)
        guard !Task.isCancelled else { return }
        let current = await count()
        guard current != previous else { return }
        previous = current
        onChange()
    }
}

extension PeerClient {
    /// Opens a stream and sends its first message.
    package func open(
        _ path: String, headers: HTTPHeaderFields = [:], sending request: some WireCodable, within limit: Duration
    ) async throws(PeerError) -> MessageStream {
        let stream = try await withDeadline {
            await JobClock.machine.sleep(limit)
        } of: { () throws(PeerError) in
            try await self.open(path, headers: headers)
        }
        try await stream.send(request, within: limit)
        return stream
    }
}

extension MessageStream {
    private static let keepaliveInterval = Duration.milliseconds(500)

    /// - Parameter limit: begins again if any bytes have been sent by then.
    package func send(_ value: some WireCodable, within limit: Duration) async throws(PeerError) {
        let message = ByteBuffer(bytes: value.encoded(.tagged))
        try await withDeadline {
            await waitForStandstill(of: { await self.byteCounts().unsent }, period: limit)
        } of: { () throws(PeerError) in
            try await self.send(message)
        }
    }

    /// The next message other than a keepalive, decoded; nil at the end.
    /// - Parameters:
    ///   - limit: begins again with each keepalive, and if a part of the message has arrived by then.
    ///   - onProgress: called in both cases.
    package func receive<Value: WireCodable>(
        _ type: Value.Type = Value.self, within limit: Duration, onProgress: @escaping @Sendable () -> Void = {}
    ) async throws(PeerError) -> Value? {
        while let message = try await receiveBytes(within: limit, onProgress: onProgress) {
            if message.readableBytes > 0 { return try decode(message) as Value }
            onProgress()
        }
        return nil
    }

    private func receiveBytes(within limit: Duration, onProgress: @escaping @Sendable () -> Void)
        async throws(PeerError) -> ByteBuffer?
    {
        try await withDeadline {
            await waitForStandstill(of: { await self.byteCounts().received }, period: limit, onChange: onProgress)
        } of: { () throws(PeerError) in
            try await self.receive()
        }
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
