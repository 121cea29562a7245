// When one agent is polled: at once when it is new; soon after a restart, a new interface or a port that has come up;
// and otherwise at the refresh interval. Failures back off, and so do these events, since ports flap and datagrams can
// be forged.

internal import Queries

struct PollSchedule {
    enum Outcome { case complete, partial, failed }

    private(set) var due: Duration
    /// The end of the last poll.
    private(set) var lastPoll: Duration?
    /// Consecutive polls that were not complete, and those of them that failed.
    private(set) var retryCount = 0, failureCount = 0
    /// The agent when the last poll began, and now.
    private var polled: NamingSummary?, latest: NamingSummary
    /// The same for the last time that a port came up. Unit: nanoseconds since the Unix epoch.
    private var polledPortUp: Int64 = 0, latestPortUp: Int64 = 0
    /// Polls for events since the last periodic one.
    private var triggerCount = 0, isTriggered = false
    /// Whether the current poll follows a port's coming up, and whether the next one repeats such a poll.
    private var followsPortUp = false, isRepetition = false

    /// A neighbor may take one LLDP transmit interval to appear, which is 30 seconds by default.
    private static let neighborDelay = Duration.seconds(35)

    init(_ agent: NamingSummary, now: Duration) { (latest, due) = (agent, now) }

    /// - Parameter portUp: the last time that one of its ports came up; nil if none has recently.
    mutating func observe(_ agent: NamingSummary, portUp: Int64? = nil) {
        latest = agent
        latestPortUp = max(latestPortUp, portUp ?? 0)
        guard let polled, let lastPoll else { return }
        let hasRestarted = (agent.restarts, agent.firstArrival) != (polled.restarts, polled.firstArrival)
        let hasNewInterface =
            failureCount == 0 && agent.interfaceCount != polled.interfaceCount && agent.unpolledCount > 0
        let hasPortUp = failureCount == 0 && latestPortUp > polledPortUp
        guard hasRestarted || hasNewInterface || hasPortUp else { return }
        due = min(due, lastPoll + min(PollSchedule.doubling(.seconds(2), triggerCount), .seconds(hasPortUp ? 60 : 300)))
        isTriggered = true
    }

    mutating func begin() {
        if isTriggered { triggerCount += 1 } else if failureCount == 0, !isRepetition { triggerCount = 0 }
        followsPortUp = latestPortUp > polledPortUp
        polled = latest
        polledPortUp = latestPortUp
    }

    mutating func end(_ outcome: Outcome, refresh: Duration, now: Duration) {
        lastPoll = now
        isTriggered = false
        isRepetition = followsPortUp && outcome != .failed
        let interval = outcome == .complete ? refresh : min(refresh, PollSchedule.doubling(.seconds(10), retryCount))
        // The jitter spreads agents that appeared together.
        due = now + (isRepetition ? min(interval, PollSchedule.neighborDelay) : interval) * Double.random(in: 0.9...1)
        retryCount = outcome == .complete ? 0 : retryCount + 1
        failureCount = outcome == .failed ? failureCount + 1 : 0
    }

    private static func doubling(_ first: Duration, _ count: Int) -> Duration { first * (1 << min(count, 20)) }
}
