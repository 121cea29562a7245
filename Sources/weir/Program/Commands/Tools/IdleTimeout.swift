// Ends a download that receives nothing. TCP keepalives reach only the next hop, which may be a proxy.

internal import Synchronization

final class IdleTimeout: Sendable {
    private let limit: Duration
    /// nil while the receiver is busy: a slow pipe is not the server's fault.
    private let idleSince: Mutex<ContinuousClock.Instant?> = Mutex(.now)

    init(_ limit: Duration) { self.limit = limit }

    func receiving<Result>(_ body: () -> Result) -> Result {
        idleSince.withLock { $0 = nil }
        defer { idleSince.withLock { $0 = .now } }
        return body()
    }

    /// - Returns: nil if the download was cancelled for being idle.
    func run<Result: Sendable>(_ download: @escaping @Sendable () async throws -> Result) async throws -> Result? {
        try await withThrowingTaskGroup(of: Result?.self) { group in
            group.addTask { try await download() }
            group.addTask {
                while self.idleTime < self.limit { try await Task.sleep(for: self.limit - self.idleTime) }
                return nil
            }
            defer { group.cancelAll() }
            return try await group.next() ?? nil
        }
    }

    private var idleTime: Duration { idleSince.withLock { $0?.duration(to: .now) ?? .zero } }
}
