// Reports that the leader has not confirmed yet. They are numbered, so that the leader processes each once even if it is sent
// again after a broken stream.

internal import ShardEngine
internal import Wire

struct ReportQueue: Sendable {
    /// Enough for a leader that is away for a minute at a hundred reports per second.
    static let countMax = 8_192

    private(set) var lost: UInt64 = 0
    private var waiting: [(number: UInt64, bytes: [UInt8])] = []
    /// The records in dropped reports that the leader has not been informed of.
    private var eventsLost: UInt64 = 0, flowsLost: UInt64 = 0
    private var gaps = Outbox.Gaps()
    private var last: UInt64 = 0
    /// The highest number sent on the current stream.
    private var sent: UInt64 = 0

    var isEmpty: Bool { waiting.isEmpty }

    mutating func add(_ bytes: [UInt8]) {
        last += 1
        waiting.append((last, bytes))
        if waiting.count > ReportQueue.countMax {
            countLoss(of: waiting.removeFirst().bytes)
        }
    }

    private mutating func countLoss(of bytes: [UInt8]) {
        lost += 1
        guard let outbox = try? EncodedMessage(bytes: bytes).decode(Outbox.self) else { return }
        eventsLost &+= outbox.eventsLost &+ UInt64(outbox.events.count)
        flowsLost &+= outbox.flowsLost &+ UInt64(outbox.flows.count)
        gaps.formUnion(outbox.gaps)
        if !outbox.events.isEmpty { gaps.inEvents = true }
        if outbox.flows.contains(where: \.isLogged) { gaps.inFlows = true }
    }

    /// Called for a new stream: the leader may not have received what was sent on the old one.
    mutating func sendAgain() { sent = 0 }

    mutating func takeUnsent() -> [(number: UInt64, bytes: [UInt8])] {
        if eventsLost > 0 || flowsLost > 0, waiting.count < ReportQueue.countMax {
            add(Outbox(eventsLost: eventsLost, flowsLost: flowsLost, gaps: gaps).encoded(.tagged))
            (eventsLost, flowsLost) = (0, 0)
            gaps = Outbox.Gaps()
        }
        defer { sent = last }
        return waiting.filter { $0.number > sent }
    }

    mutating func taken(upTo number: UInt64) { waiting.removeAll { $0.number <= number } }
}
