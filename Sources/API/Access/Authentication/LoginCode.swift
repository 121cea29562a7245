// The secret in a login link. It works once and briefly, so a link that ends up in a log or a recording is worthless.

internal import Bytes
internal import Secrets
internal import Synchronization

package final class LoginCode: Sendable {
    package static let lifetimeMinutes: Int = 15

    private let issued = Mutex<(code: String, expiry: ContinuousClock.Instant)?>(nil)

    /// Replaces any earlier code.
    package func issue(now: ContinuousClock.Instant = .now) -> String {
        let code: String = Cryptography.randomBytes(16).hexadecimal
        issued.withLock { $0 = (code, now + .seconds(60 * LoginCode.lifetimeMinutes)) }
        return code
    }

    func redeem(_ candidate: String, now: ContinuousClock.Instant = .now) -> Bool {
        issued.withLock { issued in
            guard let (code, expiry) = issued, now < expiry else { return false }
            guard isEqualInConstantTime(Array(code.utf8), Array(candidate.utf8)) else { return false }
            issued = nil
            return true
        }
    }
}
