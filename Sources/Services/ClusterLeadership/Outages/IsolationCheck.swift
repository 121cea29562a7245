// Decides that a leader is cut off from the workers. Their absence does not show that: there may be none, or none that
// any coordinator reaches. The evidence is a standby that keeps referring workers which never arrive. Pure.

struct IsolationCheck {
    /// The referrals since a worker has last reached this coordinator.
    private var referrals: (first: ContinuousClock.Instant, last: ContinuousClock.Instant)?
    private var lastStepDown: ContinuousClock.Instant?

    /// From a standby to the leader, without messages: it has referred a worker.
    static let path = "/weir/referrals"
    /// A standby reports at most one referral in this time.
    static let reportInterval = Duration.seconds(1)
    /// Longer than a worker needs to follow a referral.
    private static let arrivalTime = Duration.seconds(5)
    /// Longer than a worker's attempts at a leader that does not respond.
    private static let referralGapMax = Duration.seconds(30)
    /// If the other coordinators do no better, the lead must not circulate.
    private static let holdTime = Duration.seconds(30)

    mutating func noteWorker() { referrals = nil }

    /// Takes a standby's report while the leader has no worker.
    /// - Returns: whether the leader must step down.
    mutating func noteReferral(at now: ContinuousClock.Instant) -> Bool {
        let first = referrals.flatMap { now - $0.last <= Self.referralGapMax ? $0.first : nil } ?? now
        referrals = (first, now)
        guard now - first >= Self.arrivalTime else { return false }
        if let lastStepDown, now - lastStepDown < Self.holdTime { return false }
        (referrals, lastStepDown) = (nil, now)
        return true
    }
}
