// Limits password guessing. Pure: the time is an argument.
//
// Attempts are limited per client and user name, and at a higher limit per client. Behind a NodePort or a proxy many
// clients share one address, so a guesser must not lock out the others: see `PasswordVerifier` for who still gets
// through.

internal import Bytes

struct LoginThrottle {
    static let windowSeconds = 60.0
    static let failuresPerUser = 5, failuresPerClient = 30
    /// Attempts that have failed or still wait for their hash. This bounds the names that a client can add to the
    /// table.
    static let attemptsPerClient = 100
    static let clientsMax = 10_000

    private struct Window {
        let start: Double
        var failures = 0
        /// By the hash of the name, which can be long.
        var attempts: [Int: Int] = [:]
    }

    private var windows: [String: Window] = [:]
    private var lastPurge = -Double.infinity

    /// Seconds until this client may try this user's password again; nil if it may now.
    func delay(client: String, user: String, now: Double) -> Double? {
        delay(client, now) { $0.attempts[user.hashValue, default: 0] >= LoginThrottle.failuresPerUser }
    }

    /// Seconds until this client may have any password hashed again; nil if it may now.
    func delay(client: String, now: Double) -> Double? {
        delay(client, now) { $0.failures >= LoginThrottle.failuresPerClient }
    }

    /// Seconds until this client may add a password to the queue; nil if it may now.
    func admissionDelay(client: String, now: Double) -> Double? {
        delay(client: client, now: now)
            ?? delay(client, now) { $0.attempts.values.reduce(0, +) >= LoginThrottle.attemptsPerClient }
    }

    /// - Parameter count: -1 takes back an attempt that has succeeded.
    mutating func addAttempts(_ count: Int, client: String, user: String, now: Double) {
        update(client, now) { window in
            let sum = window.attempts[user.hashValue, default: 0] + count
            window.attempts[user.hashValue] = sum > 0 ? sum : nil
        }
    }

    mutating func addFailure(client: String, now: Double) { update(client, now) { $0.failures += 1 } }

    private mutating func update(_ client: String, _ now: Double, _ change: (inout Window) -> Void) {
        if now - lastPurge >= LoginThrottle.windowSeconds {
            windows = windows.filter { now - $0.value.start < LoginThrottle.windowSeconds }
            lastPurge = now
        }
        let key = key(client)
        var window = current(key, now) ?? Window(start: now)
        change(&window)
        windows[key] = window.failures > 0 || !window.attempts.isEmpty ? window : nil
    }

    private func delay(_ client: String, _ now: Double, if isExceeded: (Window) -> Bool) -> Double? {
        current(key(client), now).flatMap { isExceeded($0) ? $0.start + LoginThrottle.windowSeconds - now : nil }
    }

    private func current(_ key: String, _ now: Double) -> Window? {
        windows[key].flatMap { now - $0.start < LoginThrottle.windowSeconds ? $0 : nil }
    }

    /// One IPv6 host can use a whole /64. When the table is full, all further clients share one entry.
    private func key(_ client: String) -> String {
        let key = IPAddress(client).flatMap { AddressPrefix($0, length: $0.isIPv6 ? 64 : 32) }?.description ?? ""
        return windows[key] != nil || windows.count < LoginThrottle.clientsMax ? key : ""
    }
}
