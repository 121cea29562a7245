// Temporary credentials, fetched on first use. They are refreshed after half their lifetime, so that the other half
// can bridge an outage of the service.

internal import Synchronization

final class CredentialCache: Sendable {
    private struct Attempt {
        /// The times at which no other attempt is due. A clock that is set back also leaves this range.
        let pause: Range<Duration>
        let result: Result<TemporaryCredentials, any Error>

        var error: (any Error)? {
            guard case .failure(let error) = result else { return nil }
            return error
        }
    }

    private let now: @Sendable () -> Duration
    private let fetch: @Sendable () throws -> TemporaryCredentials
    private let onRefresh: @Sendable ((any Error)?) -> Void
    private let latest = Mutex<TemporaryCredentials?>(nil)
    /// The last attempt to fetch credentials. Its lock is held during a fetch, so that only one runs at a time.
    private let lastAttempt = Mutex<Attempt?>(nil)

    /// The longest time for which revoked credentials stay in use.
    private static let refreshIntervalMax = Duration.seconds(1800)
    /// The pause after a failure while the old credentials are valid. Each attempt may delay a query by a timeout.
    private static let retryInterval = Duration.seconds(30)
    /// The pause after a failure without valid credentials.
    private static let urgentRetryInterval = Duration.seconds(2)

    /// - Parameter now: returns the time since the Unix epoch.
    init(
        now: @escaping @Sendable () -> Duration, fetch: @escaping @Sendable () throws -> TemporaryCredentials,
        onRefresh: @escaping @Sendable ((any Error)?) -> Void
    ) {
        self.now = now
        self.fetch = fetch
        self.onRefresh = onRefresh
    }

    /// Returns valid credentials. It waits for the fetch of another thread only if there are none.
    func credentials() throws -> S3Credentials {
        _ = lastAttempt.withLockIfAvailable { refreshIfDue(&$0) }
        if let valid { return valid.key }
        return try lastAttempt.withLock { refreshIfDue(&$0) }.result.get().key
    }

    private var valid: TemporaryCredentials? {
        guard let credentials = latest.withLock({ $0 }), now() < credentials.expiration else { return nil }
        return credentials
    }

    private func refreshIfDue(_ last: inout Attempt?) -> Attempt {
        if let last, last.pause.contains(now()) { return last }
        let attempt = refresh()
        let wasFailing = last?.error != nil
        let isFailing = attempt.error != nil
        if isFailing != wasFailing { onRefresh(attempt.error) }
        last = attempt
        return attempt
    }

    private func refresh() -> Attempt {
        do {
            let credentials = try fetch()
            let time = now()
            guard time < credentials.expiration else {
                throw ObjectStoreError("the new credentials have already expired: check the system clock")
            }
            latest.withLock { $0 = credentials }
            let interval = min((credentials.expiration - time) / 2, Self.refreshIntervalMax)
            return Attempt(pause: time..<time + interval, result: .success(credentials))
        } catch {
            let time = now()
            let validity = (valid?.expiration ?? time) - time
            let interval = max(Self.urgentRetryInterval, min(validity / 2, Self.retryInterval))
            return Attempt(pause: time..<time + interval, result: .failure(error))
        }
    }
}
