// An acting leader's own events, such as those of DDoS detection, until it can number them.

internal import ShardEngine

struct PostponedEvents {
    private var events: [ThresholdEvent] = []
    private var lostCount: UInt64 = 0

    /// Later ones count as lost.
    private static let countMax = 10_000

    mutating func add(_ new: [ThresholdEvent]) {
        let accepted = new.prefix(Self.countMax - events.count)
        events += accepted
        lostCount += UInt64(new.count - accepted.count)
    }

    mutating func take() -> Outbox {
        defer { self = PostponedEvents() }
        return Outbox(events: events, eventsLost: lostCount)
    }
}
