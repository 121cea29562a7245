// Chooses among the configured actions: the next one when the attack provably still passes or keeps its link saturated,
// the previous one when it has subsided. Each premature de-escalation doubles the time until the next, so actions do
// not oscillate.

struct Escalation: Hashable, Sendable {
    struct Observation {
        /// Whether the rate is above the thresholds, before or after the filter.
        var isArriving: Bool
        /// Whether there is fresh proof that the attack is forwarded in spite of the current action.
        var isPassing: Bool
        /// Whether the rate is less than half of what it was when the action was taken, so that a weaker one may
        /// suffice.
        var hasHalved: Bool
        /// nil if the link says nothing about the attack.
        var link: LinkUse?
    }

    /// Index of the current action.
    private(set) var level = 0
    /// Since when it is taken; nil if no action is. Unit: seconds since the Unix epoch, as are all times.
    private(set) var since: Double?
    /// When it was last needed.
    private var needed = 0.0
    /// Whether the previous action was stronger.
    private var isDescending = false
    /// Number of premature de-escalations.
    private(set) var relapses = 0
    /// Whether a stronger action has relieved the link.
    private var hasRelievedLink = false

    /// Unit: seconds.
    private static let backoffMax = 3600.0

    init() {}

    /// Continues with an action that another process has taken.
    init(level: Int, at now: Double) {
        self.level = level
        since = now
        needed = now
    }

    /// Moves by at most one action.
    /// - Parameters:
    ///   - last: index of the strongest action.
    ///   - patience: how long an action may take to have an effect. Unit: seconds.
    ///   - hold: how long the attack must have subsided. Unit: seconds.
    mutating func update(_ observed: Observation, last: Int, patience: Double, hold: Double, at now: Double) {
        guard let since, level <= last else { return take(min(level, last), at: now) }
        if observed.isArriving, !observed.hasHalved { needed = now }
        if let link = observed.link, level > 0, link.begin >= since, !link.isFull { hasRelievedLink = true }
        // A link that stays full under every action is not full because of the attack.
        let isSaturated = observed.link?.wasFull(since: since) ?? false && (!isDescending || hasRelievedLink)
        if observed.isPassing || isSaturated, level < last, hasPassed(patience, since: since, at: now) {
            if isDescending { relapses += 1 }
            isDescending = false
            take(level + 1, at: now)
        } else if level > 0, hasPassed(isDescending ? patience : backoff(hold), since: max(needed, since), at: now) {
            isDescending = true
            take(level - 1, at: now)
        }
    }

    private mutating func take(_ level: Int, at now: Double) {
        self.level = level
        since = now
        needed = now
    }

    private func backoff(_ hold: Double) -> Double {
        min(hold * Double(1 << min(relapses, 12)), max(hold, Escalation.backoffMax))
    }

    mutating func restartTimeout(at now: Double) { if since != nil { since = now } }

    /// Time in which samples may be missing does not count as calm. Unit: seconds.
    mutating func skip(_ seconds: Double) { needed = max(needed, since ?? 0) + seconds }

    /// Whether the weakest action has had time to reveal an attack that a stronger one was hiding.
    func allowsEnd(patience: Double, at now: Double) -> Bool {
        level == 0 && (!isDescending || since.map { hasPassed(patience, since: $0, at: now) } ?? true)
    }
}

/// The utilization of a link over an interval, from its interface counters.
package struct LinkUse: Hashable, Sendable {
    package let begin: Double
    package let end: Double
    /// From 0 to 1.
    package let share: Double
    /// Unit: bit/s.
    package let speed: Double

    private static let full = 0.9

    package init(begin: Double, end: Double, share: Double, speed: Double) {
        self.begin = begin
        self.end = end
        self.share = share
        self.speed = speed
    }

    var isFull: Bool { share >= LinkUse.full }

    /// Whether it was saturated after a time, even assuming 100 % utilization before.
    func wasFull(since time: Double) -> Bool {
        guard end > max(time, begin) else { return false }
        let before = max(0, time - begin) / (end - begin)
        return share - before >= LinkUse.full * (1 - before)
    }

    /// Whether it would have spare capacity without this rate. Unit: bit/s.
    func isFreed(by bits: Double) -> Bool { speed > 0 && share - bits / speed < LinkUse.full }
}

/// Whether so many seconds have passed, tolerating rounding errors in sums of times.
package func hasPassed(_ seconds: Double, since begin: Double, at now: Double) -> Bool { now - begin > seconds - 0.001 }
