// Verifies passwords without letting bcrypt take the CPU from ingest: results are cached, hashes are computed one at a
// time, and failures are rate-limited.

internal import Secrets
private import Dispatch

actor PasswordVerifier {
    enum Verdict: Equatable {
        case valid, invalid
        case throttled(seconds: Int)

        fileprivate init(delay: Double) { self = .throttled(seconds: Int(delay.rounded(.up))) }
    }

    /// Passwords that may wait for their hash.
    private static let pendingMax = 256

    /// The cache holds keyed digests of name, hash and password, never a password. A changed hash no longer matches.
    private let digestKey = Cryptography.randomBytes(32)
    private var verified: [String: [UInt8]] = [:]
    /// Concurrent requests of a client with the same credentials are one attempt.
    private var pending: [[UInt8]: Task<Verdict, Never>] = [:]
    /// Each attempt waits for the one before it.
    private var latest: Task<Verdict, Never>?
    private var throttle = LoginThrottle()
    private let queue = DispatchQueue(label: "weir-passwords")

    func verify(_ password: String, of name: String, in users: UsersFile, client: String, now: Double) async -> Verdict
    {
        let user = users.user(name)
        let digest = Cryptography.hmac("\(name):\(user?.hash ?? ""):\(password)", key: digestKey)
        let attempt = digest + client.utf8
        if let task = pending[attempt] { return await task.value }
        // This comes before the cache, which would otherwise confirm guesses at any rate.
        if let delay = throttle.delay(client: client, user: name, now: now) { return Verdict(delay: delay) }
        if let known = verified[name], isEqualInConstantTime(known, digest) { return .valid }

        let delay = throttle.admissionDelay(client: client, now: now)
        // Counted in advance, so that concurrent guesses cannot exceed the limit. A refused attempt counts only if the
        // cache has shown it to be wrong, so invented names take no more memory.
        if delay == nil || verified[name] != nil { throttle.addAttempts(1, client: client, user: name, now: now) }
        if let delay { return Verdict(delay: delay) }
        guard pending.count < PasswordVerifier.pendingMax else { return Verdict(delay: 1) }

        let task = Task<Verdict, Never> { [previous = latest] in
            _ = await previous?.value
            defer { pending[attempt] = nil }
            // Only now is it known how many of the client's earlier attempts were wrong.
            if let delay = throttle.delay(client: client, now: now) { return Verdict(delay: delay) }
            // Another client may have presented the same credentials meanwhile.
            var isValid = verified[name].map { isEqualInConstantTime($0, digest) } ?? false
            if !isValid { isValid = await matches(password, user?.hash ?? users.decoyHash) }
            guard isValid, user != nil else {
                throttle.addFailure(client: client, now: now)
                return .invalid
            }
            throttle.addAttempts(-1, client: client, user: name, now: now)
            verified = verified.filter { users.user($0.key) != nil }
            verified[name] = digest
            return .valid
        }
        pending[attempt] = task
        latest = task
        return await task.value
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
