// Replicates the leader's events and flow records to the followers: one stream each, on which every message is confirmed before
// the next is sent. The leader publishes a record only after all followers have confirmed it, so any of them can take over with
// the next number.

internal import Clocks
internal import ClusterRPC
internal import Datagrams
internal import EventLogs
internal import Membership
internal import ShardEngine
internal import Synchronization
internal import Transport
internal import Wire

enum EventTailMessage: WireCodable, Sendable {
    /// Remove all records: everything that the leader keeps follows.
    case clear
    /// Records with consecutive numbers from these on.
    case records(events: Int64, flows: Int64, Outbox)
    /// The follower now has all records below these numbers of this generation.
    case whole(events: Int64, flows: Int64, generation: UInt64)
    /// The current time of the sources.
    case time(SourceTime)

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
            group.addTask { [stream] in
                do throws(PeerError) {
                    try await stream.send(message, compress: true)
                    return try await stream.receive(Bool.self) ?? false
                } catch {
                    return false
                }
            }
            group.addTask {
                try? await Task.sleep(for: EventTail.confirmTime)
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
    private let view: ClusterView
    private let generation = Mutex<UInt64?>(nil)

    /// Pause between two attempts to connect to the leader. Unit: milliseconds.
    private static let pauseMilliseconds = 100

    init(_ events: EventLog, _ view: ClusterView) {
        self.events = events
        self.view = view
    }

    /// The generation of numbers of which this coordinator has all records; nil when it was dropped or has never followed to
    /// the end.
    var wholeGeneration: UInt64? {
        get { generation.withLock { $0 } }
        set { generation.withLock { $0 = newValue } }
    }

    /// The current time of the sources, by this coordinator's clock.
    var time: SourceTime { SourceTime(isCapture: view.clock.isCapture, watermark: view.clock.now) }

    /// Follows the leader until the task is cancelled.
    func follow(_ leader: PeerClient) async {
        while !Task.isCancelled {
            do throws(PeerError) {
                let stream = try await leader.open(ClusterPath.events)
                while let message: EventTailMessage = try await stream.receive() {
                    take(message)
                    try await stream.send(true)
                }
            } catch {}
            try? await Task.sleep(for: .milliseconds(EventFollower.pauseMilliseconds))
        }
    }

    func take(_ message: EventTailMessage) {
        switch message {
        case .clear:
            wholeGeneration = nil
            events.clear()
        case .records(let firstEvent, let firstFlow, let outbox):
            events.goOn(event: firstEvent, flow: firstFlow)
            events.follow(outbox)
        case .whole(let event, let flow, let generation):
            events.goOn(event: event, flow: flow)
            wholeGeneration = generation
        case .time(let time): view.note(time)
        }
    }
}
