// When the deferred recipients of one e-mail destination are retried. The backoff belongs to the address, so a full
// mailbox costs one attempt per interval however many incidents wait for it, and delays no other mailbox.

struct MailboxBackoff {
    private var retries: [String: (delay: Duration, time: Duration)] = [:]

    private static let firstDelay = Duration.seconds(1)
    private static let delayMax = Duration.seconds(60)

    func isWaiting(_ mailbox: String, at now: Duration) -> Bool { retries[mailbox].map { now < $0.time } ?? false }

    func hasFailed(_ mailbox: String) -> Bool { retries[mailbox] != nil }

    mutating func record(attempted: [String], deferred: Set<String>, at now: Duration) {
        for mailbox in attempted where !deferred.contains(mailbox) { retries[mailbox] = nil }
        for mailbox in deferred where !isWaiting(mailbox, at: now) {
            let delay = retries[mailbox].map { min($0.delay * 2, Self.delayMax) } ?? Self.firstDelay
            retries[mailbox] = (delay, now + delay)
        }
    }
}
