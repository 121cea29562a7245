// When one agent is polled: at once when it is new, soon after a restart or a new interface, and otherwise at the refresh interval.
// Failures back off, and so do restarts and new interfaces, since datagrams can be forged.

internal import Queries

struct PollSchedule {
    private(set) var due: Duration
    /// The end of the last poll.
    private(set) var lastPoll: Duration?
    private(set) var failureCount = 0
    /// The agent when the last poll began, and now.
    private var polled: NamingSummary?, latest: NamingSummary
    /// Polls for restarts and new interfaces since the last periodic one.
    private var triggerCount = 0, isTriggered = false

    init(_ agent: NamingSummary, now: Duration) { (latest, due) = (agent, now) }

    mutating func observe(_ agent: NamingSummary) {
        latest = agent
        guard let polled, let lastPoll, !isTriggered else { return }
        let hasRestarted = (agent.restarts, agent.firstArrival) != (polled.restarts, polled.firstArrival)
        let hasNewInterface = failureCount == 0 && agent.interfaceCount != polled.interfaceCount && agent.unpolledCount > 0
        guard hasRestarted || hasNewInterface else { return }
        due = min(due, lastPoll + min(PollSchedule.doubling(.seconds(2), triggerCount), .seconds(300)))
        isTriggered = true
    }

    mutating func begin() {
        if isTriggered { triggerCount += 1 } else if failureCount == 0 { triggerCount = 0 }
        polled = latest
    }

    mutating func end(hasSucceeded: Bool, refresh: Duration, now: Duration) {
        (lastPoll, isTriggered) = (now, false)
        // The jitter spreads agents that appeared together.
        due = now + (hasSucceeded ? refresh : min(refresh, PollSchedule.doubling(.seconds(10), failureCount))) * Double.random(in: 0.9...1)
        failureCount = hasSucceeded ? 0 : failureCount + 1
    }

    private static func doubling(_ first: Duration, _ count: Int) -> Duration { first * (1 << min(count, 20)) }
}
