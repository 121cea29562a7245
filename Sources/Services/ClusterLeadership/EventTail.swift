// Replicates the leader's events and flow records to the followers: one stream each, on which every message is confirmed before
// the next is sent. The leader publishes a record only after all followers have confirmed it, so any of them can take over with
// the next number.

internal import Clocks
internal import ClusterRPC
internal import Datagrams
internal import EventLogs
internal import Logging
internal import Membership
internal import ShardEngine
internal import Synchronization
internal import Transport
internal import Wire

enum EventTailMessage: WireCodable, Sendable {
    /// All of the leader's records follow, up to the next `whole`. They replace the follower's.
    case clear
    /// Records with consecutive numbers from these on.
    case records(events: Int64, flows: Int64, Outbox)
    /// The follower now has all records below these numbers of this generation.
    case whole(events: Int64, flows: Int64, generation: UInt64)
    /// The current time of the sources.
    case time(SourceTime)
    /// What the leader has discarded before the records that follow `clear`.
    case discarded(events: DiscardedRecords, flows: DiscardedRecords)
    /// A loss, which takes these numbers in the logs that it concerns.
    case loss(events: Int64, flows: Int64, RecordLoss)

    func encode(into writer: inout WireWriter) {
        switch self {
        case .clear: writer.write(byte: 1)
        case .records(let events, let flows, let outbox):
            writer.write(byte: 2)
            writer.write(events)
            writer.write(flows)
            writer.write(outbox)
        case .whole(let events, let flows, let generation):
            writer.write(byte: 3)
            writer.write(events)
            writer.write(flows)
            writer.write(generation)
        case .time(let time):
            writer.write(byte: 4)
            writer.write(time)
        case .discarded(let events, let flows):
            writer.write(byte: 5)
            writer.write(events)
            writer.write(flows)
        case .loss(let events, let flows, let loss):
            writer.write(byte: 6)
            writer.write(events)
            writer.write(flows)
            writer.write(loss.events)
            writer.write(loss.flows)
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        func number() throws(WireError) -> Int64 {
            let number: Int64 = try reader.value()
            guard (0...EventNumbers.max).contains(number) else { throw reader.fault(.badValue) }
            return number
        }
        switch try reader.byte() {
        case 1: self = .clear
        case 2: self = .records(events: try number(), flows: try number(), try reader.value())
        case 3: self = .whole(events: try number(), flows: try number(), generation: try reader.value())
        case 4: self = .time(try reader.value())
        case 5: self = .discarded(events: try reader.value(), flows: try reader.value())
        case 6:
            let (events, flows) = (try number(), try number())
            self = .loss(events: events, flows: flows, RecordLoss(events: try reader.value(), flows: try reader.value()))
        default: throw reader.fault(.badValue)
        }
    }
}

/// A follower in the leader's process.
final class EventTail: Sendable {
    /// Time for confirming a message; a slower or suspended follower is dropped.
    private static let confirmTime = Duration.seconds(1)

    private let stream: MessageStream
    private let ended: AsyncStream<Void>
    private let end: AsyncStream<Void>.Continuation

    init(_ stream: MessageStream) {
        self.stream = stream
        (ended, end) = AsyncStream.makeStream()
    }

    /// - Returns: whether the follower has confirmed the message.
    func deliver(_ message: EventTailMessage) async -> Bool {
        await withTaskGroup(of: Bool.self) { group in
            group.addTask(executorPreference: ReservedExecutor.replication) { [stream] in
                do throws(PeerError) {
                    try await stream.send(message, compress: true)
                    return try await stream.receive(Bool.self) ?? false
                } catch {
                    return false
                }
            }
            group.addTask(executorPreference: ReservedExecutor.replication) {
                await JobClock.machine.sleep(EventTail.confirmTime)
                return false
            }
            defer { group.cancelAll() }
            return await group.next() ?? false
        }
    }

    func close() {
        stream.cancel()
        end.finish()
    }

    func waitUntilClosed() async { for await _ in ended {} }
}

/// Follows the leader's events in a following coordinator.
final class EventFollower: Sendable {
    private let events: EventLog
    /// Lost events that no leader has counted yet.
    private let discardedCount = Mutex<UInt64>(0)
    private let view: ClusterView
    private let logger: Logger
    private let state = Mutex(State())

    private struct State {
        var wholeGeneration: UInt64?
        var hasFollowed = false
        /// Whether this coordinator has numbered the latest of its records itself.
        var hasOwnRecords = false
        /// The leader's records while they arrive. Until all have, this coordinator retains its own, since it may have to lead.
        var incoming: EventLog?
    }

    /// Pause between two attempts to connect to the leader. Unit: milliseconds.
    private static let pauseMilliseconds = 100

    init(_ events: EventLog, _ view: ClusterView, logger: Logger) {
        self.events = events
        self.logger = logger
        self.view = view
    }

    /// The generation of numbers of which this coordinator has all records; nil when it was dropped or has never followed to
    /// the end.
    var wholeGeneration: UInt64? {
        get { state.withLock { $0.wholeGeneration } }
        set { state.withLock { $0.wholeGeneration = newValue } }
    }

    /// Whether another coordinator has led since this one started or last led, and may have newer records.
    var hasFollowed: Bool { state.withLock { $0.hasFollowed } }

    /// Called when this coordinator begins to lead.
    func noteLeading() { state.withLock { $0 = State(hasOwnRecords: true) } }

    /// Counts the events that an acting leader could not number before its term ended.
    func noteDiscarded(_ outbox: Outbox) {
        guard !outbox.isEmpty else { return }
        let count = outbox.eventsLost + UInt64(outbox.events.count)
        logger.warning("Discarded the events of a store outage: the leader term has ended", metadata: ["events": "\(count)"])
        discardedCount.withLock { $0 += count }
    }

    func takeDiscardedCount() -> UInt64 {
        discardedCount.withLock { count in
            defer { count = 0 }
            return count
        }
    }

    /// The current time of the sources, by this coordinator's clock.
    var time: SourceTime { SourceTime(isCapture: view.clock.isCapture, watermark: view.clock.now) }

    /// Follows the leader until the task is cancelled.
    func follow(_ leader: PeerClient) async {
        while !Task.isCancelled {
            do throws(PeerError) {
                let stream = try await leader.open(ClusterPath.events)
                while let message: EventTailMessage = try await stream.receive() {
                    // The leader awaits confirmations on this stream meanwhile.
                    if let losses = take(message) { Task { await LossReport.send(losses, to: leader) } }
                    let discarded = takeDiscardedCount()
                    if discarded > 0 { Task { await LossReport.send(Outbox(eventsLost: discarded), to: leader) } }
                    try await stream.send(true)
                }
            } catch {}
            try? await Task.sleep(for: .milliseconds(EventFollower.pauseMilliseconds))
        }
    }

    /// - Returns: the numbers of records that were discarded because the leader lacks them.
    @discardableResult func take(_ message: EventTailMessage) -> Outbox? {
        let incoming = state.withLock { state in
            state.hasFollowed = true
            return state.incoming
        }
        switch message {
        case .clear:
            wholeGeneration = nil
            state.withLock { $0.incoming = events.makeEmpty() }
        case .records(let firstEvent, let firstFlow, let outbox):
            let log = incoming ?? events
            log.goOn(event: firstEvent, flow: firstFlow)
            log.follow(outbox)
        case .whole(let event, let flow, let generation):
            let losses = incoming.flatMap(adopt)
            events.goOn(event: event, flow: flow)
            wholeGeneration = generation
            return losses
        case .time(let time): view.note(time)
        case .discarded(let ofEvents, let ofFlows):
            incoming?.events.discarded = ofEvents
            incoming?.flows.discarded = ofFlows
        case .loss(let event, let flow, let loss):
            events.goOn(event: event, flow: flow)
            events.append(loss)
        }
        return nil
    }

    /// Records that only this coordinator has are counted as lost. Under new numbers, clients that have read them would get them twice.
    private func adopt(_ incoming: EventLog) -> Outbox? {
        let hadOwnRecords = state.withLock { state in
            defer { state = State(hasFollowed: true) }
            return state.hasOwnRecords
        }
        let losses = hadOwnRecords ? events.losses(comparedTo: incoming) : Outbox()
        events.replace(with: incoming)
        guard !losses.isEmpty else { return nil }
        logger.warning(
            "Discarded events and flow records that were not replicated to the new leader before the failover",
            metadata: ["events": "\(losses.eventsLost)", "flows": "\(losses.flowsLost)"])
        return losses
    }
}
