// The connection to one worker: receiving threads fill a queue, and a task sends it over a stream. After a failure it opens new
// streams until the worker is removed from the map.

internal import ClusterRPC
internal import Datagrams
internal import Logging
internal import Membership
internal import NIOCore
internal import Synchronization
internal import Transport

final class WorkerLink: Sendable {
    struct Settings: Sendable {
        /// Name of the sending process.
        var name: String
        var incarnation: UInt64
        var queue: QueueLimit
        /// Number of shards in the cluster.
        var shardCount: Int
        /// Whether the source is a file, which can wait for slow workers.
        var waitsForRoom = false
    }

    /// Bytes passed to the stream at once. Large, because each time costs two thread switches, but not more than a worker
    /// processes before it confirms.
    private static let sentBytesMax = 512 << 10

    /// A healthy worker confirms within milliseconds, and gets a message at least every second.
    private static let lagMax = Duration.seconds(2)

    let worker: ShardMap.Worker
    private let settings: Settings
    private let peers: PeerDialer
    private let logger: Logger
    private let state: Mutex<State>
    private let room = Semaphore()

    private struct State {
        var queue: ForwardQueue
        var flow = ForwardFlow()
        var thinning: Thinning
        var random = SystemRandomNumberGenerator()
        /// Both are set while the worker has accepted a stream.
        var wake: AsyncStream<Void>.Continuation?, stream: MessageStream?
        var waitingThreads = 0
        /// Whether receiving threads wait for room, as the reader of a file can; otherwise messages that do not fit are
        /// dropped.
        var holdsSource: Bool
        /// Tasks that wait until the message with this number is confirmed.
        var waiting: [(number: UInt64, continuation: CheckedContinuation<Void, Never>)] = []
        var isClosed = false, isFinished = false
        var sender: Task<Void, Never>?

        mutating func takeWaiting() -> (threads: Int, tasks: [CheckedContinuation<Void, Never>]) {
            defer { waitingThreads = 0 }
            let (all, confirmed) = (waiting, confirmedNumber)
            waiting = all.filter { $0.number > confirmed }
            return (waitingThreads, all.filter { $0.number <= confirmed }.map(\.continuation))
        }

        /// The last message that is confirmed, or that nobody needs to wait for.
        private var confirmedNumber: UInt64 { isClosed ? .max : queue.messages.first.map { $0.number - 1 } ?? .max }

        func isConfirmed(upTo number: UInt64) -> Bool { number <= confirmedNumber }
    }

    init(_ worker: ShardMap.Worker, _ settings: Settings, peers: PeerDialer, logger: Logger) {
        self.worker = worker
        self.settings = settings
        self.peers = peers
        self.logger = logger
        state = Mutex(
            State(
                queue: ForwardQueue(bytesMax: settings.queue.bytes(flow: ForwardFlow(), workers: 1)),
                thinning: Thinning(shardCount: settings.shardCount),
                holdsSource: settings.waitsForRoom))
        let sender = Task { await self.run() }
        state.withLock { $0.sender = sender }
    }

    /// Number of datagrams that wait to be sent or confirmed.
    var waitingCount: Int { state.withLock { $0.queue.datagramCount } }
    /// Whether the worker has accepted the current stream.
    var isConnected: Bool { state.withLock { $0.wake != nil } }
    /// The time at which the oldest unconfirmed message was queued; nil when there is none.
    var waitingSince: ContinuousClock.Instant? { state.withLock { $0.queue.waitingSince } }

    var linkState: LinkState {
        guard let since = waitingSince, since.duration(to: .now) >= WorkerLink.lagMax else { return .current }
        return isConnected ? .slow : .cut
    }

    /// The weight of each datagram of the batches; 0 for those that the worker does not get because it is too slow.
    /// - Parameters:
    ///   - byteCount: size of their message if none is left out.
    ///   - workers: number of workers among which the memory for queues is divided.
    ///   - isOwner: whether the worker receives the datagrams of a shard.
    /// - Returns: nil when the worker gets all of them with weight 1.
    func weights(of batches: [DatagramBatch], byteCount: Int, workers: Int, isOwner: (_ shard: Int) -> Bool) -> [UInt8]? {
        guard !settings.waitsForRoom else { return nil }
        return state.withLock { state in
            state.flow.note(byteCount, at: .now)
            state.queue.bytesMax = settings.queue.bytes(flow: state.flow, workers: workers)
            state.thinning.follow(fill: Double(state.queue.byteCount) / Double(state.queue.bytesMax))
            guard state.thinning.isActive else { return nil }
            return batches.flatMap(\.envelopes).map { isOwner($0.shard) ? state.thinning.weight(of: $0.shard, using: &state.random) : 0 }
        }
    }

    /// If configured, waits until there is room for a message, the link is closed or the source stops.
    func waitForRoom(forBytes count: Int) {
        while true {
            let isThere = state.withLock { state in
                if !state.holdsSource || state.isClosed || state.queue.hasRoom(forBytes: count) { return true }
                state.waitingThreads += 1
                return false
            }
            if isThere { return }
            room.wait()
        }
    }

    /// Wakes the threads that wait for room, because the source is about to stop.
    func stopHolding() {
        let waiting = state.withLock { state in
            state.holdsSource = false
            return state.takeWaiting()
        }
        resume(waiting)
    }

    /// Queues a message without waiting. Receiving threads have waited for room before if configured; several at the same time
    /// may then exceed the limit by one message each.
    /// - Returns: false when there is no room.
    func offer(_ message: inout ForwardMessage, _ header: EnvelopeMessage.Header) -> Bool {
        state.withLock { state in
            guard !state.isClosed, !state.isFinished else { return false }
            guard settings.waitsForRoom || state.queue.hasRoom(forBytes: message.byteCount) else { return false }
            // Deferred messages stay in the queue for longer, which must not lead to downsampling.
            var header = header
            header.isDeferrable = header.isDeferrable && state.queue.byteCount + message.byteCount < state.queue.bytesMax / 4
            state.queue.add(number: header.number, datagrams: message.count, message.finish(header), at: .now)
            state.wake?.yield()
            return true
        }
    }

    /// The number of the last message offered.
    var lastNumber: UInt64 { state.withLock { $0.queue.lastNumber } }

    /// Waits until the worker has processed everything up to a message, or the link is closed.
    func confirmed(upTo number: UInt64) async {
        await withCheckedContinuation { continuation in
            let isConfirmed = state.withLock { state in
                if state.isConfirmed(upTo: number) { return true }
                state.waiting.append((number, continuation))
                return false
            }
            if isConfirmed { continuation.resume() }
        }
    }

    /// Ends the stream in order once everything is confirmed, so that the worker stops expecting datagrams. Returns when it has
    /// taken note, or the link is closed.
    func finish() async {
        await confirmed(upTo: lastNumber)
        let (stream, sender) = state.withLock { state in
            state.isFinished = true
            return (state.isClosed ? nil : state.stream, state.sender)
        }
        guard let stream else { return }
        stream.finish()
        await sender?.value
    }

    /// Closes the link, because the worker is gone or the process ends.
    /// - Returns: number of datagrams that were not confirmed.
    func close() -> Int {
        let (count, sender, waiting) = state.withLock { state in
            state.isClosed = true
            return (state.queue.datagramCount, state.sender, state.takeWaiting())
        }
        sender?.cancel()
        resume(waiting)
        return count
    }

    private func resume(_ waiting: (threads: Int, tasks: [CheckedContinuation<Void, Never>])) {
        for _ in 0..<waiting.threads { room.signal() }
        for task in waiting.tasks { task.resume() }
    }

    // MARK: Sending

    private func run() async {
        guard let target = PeerTarget(worker) else {
            return logger.error("Invalid worker address", metadata: ["address": "\(worker.address)"])
        }
        let client = peers.client(to: target)
        var delay = ReconnectDelay(firstSeconds: 0.02, maxSeconds: 0.5)
        var random = SystemRandomNumberGenerator()
        var saidWhy: String?
        while !Task.isCancelled {
            do {
                let stream = try await client.open(
                    ClusterPath.envelopes,
                    headers: [
                        ClusterPath.nameField: settings.name, ClusterPath.incarnationField: "\(settings.incarnation)",
                    ])
                delay.reset()
                saidWhy = nil
                try await stream.onEventLoop { try await self.forward(on: stream) }
            } catch {
                // Log each reason once, not for every attempt.
                if !Task.isCancelled, saidWhy != "\(error)" {
                    logger.notice("Failed to send datagrams to a worker", metadata: ["worker": "\(worker.name)", "error": "\(error)"])
                    saidWhy = "\(error)"
                }
            }
            if state.withLock({ $0.isFinished }) { break }
            try? await Task.sleep(for: .seconds(delay.next(using: &random)))
        }
        await client.close()
    }

    private func forward(on stream: MessageStream) async throws {
        // The worker's first message gives the number from which to continue.
        guard let begin: UInt64 = try await stream.receive() else { return }
        let (wakes, wake) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        let waiting = state.withLock { state in
            state.queue.begin(after: begin)
            (state.wake, state.stream) = (wake, stream)
            return state.takeWaiting()
        }
        defer { state.withLock { ($0.wake, $0.stream) = (nil, nil) } }
        resume(waiting)
        wake.yield()
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await self.takeConfirmations(from: stream) }
            group.addTask {
                for await _ in wakes {
                    while true {
                        let messages = self.state.withLock { $0.queue.next(bytesMax: WorkerLink.sentBytesMax).map(\.bytes) }
                        if messages.isEmpty { break }
                        try await stream.send(messages)
                    }
                }
            }
            defer {
                group.cancelAll()
                stream.cancel()
            }
            try await group.next()
        }
    }

    private func takeConfirmations(from stream: MessageStream) async throws {
        while let number: UInt64 = try await stream.receive() {
            let waiting = state.withLock { state in
                state.queue.confirm(upTo: number)
                return state.takeWaiting()
            }
            resume(waiting)
        }
    }
}
