// Retries of throttled and failed requests. All requests of this module are idempotent.

internal import Glibc
internal import OutboundHTTP

/// Exponential backoff with jitter, which keeps workers from retrying at the same moment.
struct Backoff {
    /// The time after the first failure within which retries begin. It is short, because queries wait for them.
    static let budget = Duration.seconds(2)

    /// The upper bound of the next delay. Five delays fit into the budget.
    private var ceiling = Duration.milliseconds(60)

    /// Returns the delay before the next attempt, or nil to give up.
    /// - Parameters:
    ///   - elapsed: the time since the first failure.
    ///   - retryAfter: the delay that the server has requested. It is followed for up to half the budget.
    mutating func next(elapsed: Duration, retryAfter: Duration? = nil) -> Duration? {
        let jittered = ceiling * Double.random(in: 0.5...1)
        let requested = min(retryAfter ?? .zero, Self.budget / 2)
        let delay = max(jittered, requested)
        guard elapsed + delay <= Self.budget else { return nil }
        ceiling *= 2
        return delay
    }
}

extension OutboundHTTPClient {
    /// Returns the last response, which may be an error. Timeouts and refused connections are not retried: they would
    /// only make each query wait longer during an outage.
    func sendWithRetries(_ request: OutboundRequest) throws -> OutboundResponse {
        var outcome = Result { try sendAndWait(request) }
        var backoff = Backoff()
        let start = ContinuousClock.now
        while isTransient(outcome) {
            let retryAfter = try? outcome.get().retryAfter
            guard let delay = backoff.next(elapsed: start.duration(to: .now), retryAfter: retryAfter) else { break }
            usleep(UInt32(delay / .microseconds(1)))
            outcome = Result { try sendAndWait(request) }
        }
        return try outcome.get()
    }

    private func isTransient(_ outcome: Result<OutboundResponse, any Error>) -> Bool {
        switch outcome {
        case .success(let response): ErrorResponse(response)?.isTransient ?? false
        case .failure(let error): (error as? OutboundError)?.isLostConnection ?? false
        }
    }
}

extension OutboundResponse {
    fileprivate var retryAfter: Duration? { header("retry-after").flatMap { UInt16($0) }.map { .seconds($0) } }
}

extension OutboundError {
    /// The messages of libcurl for a connection that ends early, which `reason` does not distinguish from a refusal.
    private static let lostConnectionMessages = [
        "Connection reset", "Connection died", "Broken pipe", "Empty reply", "transfer closed", "bytes missing",
        "SSL_read", "SSL_write", "HTTP/2 stream", "closed the connection",
    ]

    fileprivate var isLostConnection: Bool {
        reason != .timeout && Self.lostConnectionMessages.contains { description.contains($0) }
    }
}
