// Verifies passwords without letting bcrypt take the CPU from ingest: results are cached, hashes are computed one at a time, and
// failures are rate-limited.

internal import Secrets
private import Dispatch

actor PasswordVerifier {
    enum Verdict: Equatable {
        case valid, invalid
        case throttled(seconds: Int)
    }

    /// Hashes that may wait for the queue.
    private static let pendingMax = 32

    /// The cache holds keyed digests of name, hash and password, never a password. A changed hash no longer matches.
    private let digestKey = Cryptography.randomBytes(32)
    private var verified: [String: [UInt8]] = [:]
    /// Concurrent requests with the same credentials share one hash computation.
    private var pending: [[UInt8]: Task<Bool, Never>] = [:]
    private var throttle = LoginThrottle()
    private let queue = DispatchQueue(label: "weir-passwords")

    func verify(_ password: String, of name: String, in users: UsersFile, client: String, now: Double) async -> Verdict {
        let user = users.user(name)
        let digest = Cryptography.hmac("\(name):\(user?.hash ?? ""):\(password)", key: digestKey)
        if let task = pending[digest] { return await task.value ? .valid : .invalid }
        // This comes before the cache, which would otherwise confirm guesses at any rate.
        if let delay = throttle.delay(client: client, user: name, now: now) { return .throttled(seconds: Int(delay.rounded(.up))) }
        if let known = verified[name], isEqualInConstantTime(known, digest) { return .valid }

        let delay = throttle.delay(client: client, now: now) ?? (pending.count < PasswordVerifier.pendingMax ? nil : 1)
        // Counted in advance, so that concurrent guesses cannot exceed the limit.
        throttle.addFailures(1, client: client, user: name, now: now)
        if let delay { return .throttled(seconds: Int(delay.rounded(.up))) }
        let hash = user?.hash ?? users.decoyHash
        let task = Task { await matches(password, hash) && user != nil }
        pending[digest] = task
        let isValid = await task.value
        pending[digest] = nil
        guard isValid else { return .invalid }
        throttle.addFailures(-1, client: client, user: name, now: now)
        verified = verified.filter { users.user($0.key) != nil }
        verified[name] = digest
        return .valid
    }

    private func matches(_ password: String, _ hash: String?) async -> Bool {
        guard let hash else { return false }
        return await withCheckedContinuation { continuation in
            queue.async {
                let computed = Cryptography.bcrypt(password, setting: hash) ?? ""
                continuation.resume(returning: isEqualInConstantTime(Array(computed.utf8), Array(hash.utf8)))
            }
        }
    }
}
