// Forwards each datagram to the workers that own its shard. This is all that an ingest node does with datagrams; in a single
// process the executors take its place.

internal import Clocks
package import ClusterRPC
package import Datagrams
package import Logging
package import Membership
internal import Synchronization
internal import Transport

package final class ShardForwarder: DatagramSink, Sendable {
    package struct Counters: Hashable, Sendable {
        /// Number of datagrams received, and number of copies sent to workers, which is higher with replicas.
        package var received: UInt64 = 0, passedOn: UInt64 = 0
        /// Copies that were not sent to slow workers, because others of the same shard represent them.
        package var thinned: UInt64 = 0
        /// Dropped copies: no worker owns the shard, a worker's queue is full, or a worker disappeared before it confirmed
        /// them.
        package var noOwner: UInt64 = 0, queueFull: UInt64 = 0, ownerGone: UInt64 = 0

        package init() {}

        fileprivate mutating func add(_ other: Counters) {
            received += other.received
            passedOn += other.passedOn
            noOwner += other.noOwner
            queueFull += other.queueFull
            thinned += other.thinned
            ownerGone += other.ownerGone
        }
    }

    package let shardCount: Int
    private let settings: WorkerLink.Settings
    private let peers: PeerDialer
    private let logger: Logger
    private let state = Mutex(State())
    private let hasMap = Semaphore()
    private let short = Mutex(ShortCopies())
    /// Locked while a batch is added to the workers' queues, so that all queues have the same order.
    private let order = Mutex(Order())
    /// Called when `settledEpoch` has increased.
    private let onSettled: @Sendable () -> Void

    private struct Order {
        /// The number of the last message.
        var number: UInt64 = 0
        var ledger = ProgressLedger()
        /// The one under which the last message was sent.
        private var routing: WorkerRouting?

        mutating func beginMessage(by next: WorkerRouting) {
            number += 1
            guard routing !== next else { return }
            let former: [WorkerLink] = routing?.links ?? []
            ledger.adopt(formerIndices: next.links.map { link in former.firstIndex { $0 === link } })
            routing = next
        }
    }

    private struct State {
        var routing: WorkerRouting?
        var isStopped = false
        var waitingThreads = 0
        var counters = Counters()
        var settledEpoch: UInt64 = 0
    }

    /// - Parameters:
    ///   - name: name of this process, for the workers' logs.
    ///   - queue: limit for the queue of a slow worker.
    ///   - waitsForRoom: whether a slow worker blocks the source (a file) instead of losing datagrams.
    ///   - onSettled: called when `settledEpoch` has increased.
    package init(
        shardCount: Int, name: String, incarnation: UInt64, queue: QueueLimit, waitsForRoom: Bool, peers: PeerDialer, logger: Logger,
        onSettled: @escaping @Sendable () -> Void = {}
    ) {
        self.onSettled = onSettled
        self.shardCount = shardCount
        settings = WorkerLink.Settings(
            name: name, incarnation: incarnation, queue: queue, shardCount: shardCount, waitsForRoom: waitsForRoom)
        self.peers = peers
        self.logger = logger
    }

    // MARK: The map

    package var epoch: UInt64 { state.withLock { $0.routing?.map.epoch ?? 0 } }

    /// Workers have processed everything that was sent under maps older than this epoch.
    package var settledEpoch: UInt64 { state.withLock { $0.settledEpoch } }

    /// Uses a newer map. Workers in both maps keep their queues.
    package func adopt(_ map: ShardMap) {
        guard map.shardCount == shardCount else { return }
        // Update this before the epoch, so that whoever sees the new epoch also sees the copies that the map repairs.
        short.withLock { $0.adopt(map) }
        let (gone, waiting) = state.withLock { state -> ([WorkerLink], Int) in
            guard map.epoch > state.routing?.map.epoch ?? 0, !state.isStopped else { return ([], 0) }
            let old = state.routing?.links ?? []
            let links = map.workers.map { worker in
                old.first { $0.worker == worker } ?? WorkerLink(worker, settings, peers: peers, logger: logger)
            }
            state.routing = WorkerRouting(map: map, links: links)
            defer { state.waitingThreads = 0 }
            return (old.filter { link in !links.contains { $0 === link } }, state.waitingThreads)
        }
        for _ in 0..<waiting { hasMap.signal() }
        let lost = gone.reduce(0) { $0 + $1.close() }
        if lost > 0 { state.withLock { $0.counters.ownerGone += UInt64(lost) } }
        // Before any shard moves, its owner must know that it has everything that was forwarded so far.
        sendToAll(.progress)
        Task { await settle(map.epoch) }
    }

    /// Waits until workers have processed everything sent under older maps, then reports the epoch as settled.
    private func settle(_ epoch: UInt64) async {
        // Threads that still use an older map hold the lock until their batch is queued.
        let sent = order.withLock { _ in links.map { (link: $0, number: $0.lastNumber) } }
        for (link, number) in sent { await link.confirmed(upTo: number) }
        let isNew = state.withLock { state in
            defer { state.settledEpoch = max(epoch, state.settledEpoch) }
            return epoch > state.settledEpoch
        }
        if isNew { onSettled() }
    }

    // MARK: Datagrams

    package func accept(_ batches: [DatagramBatch]) {
        var group: [DatagramBatch] = [], groupBytes = EnvelopeMessage.headerBytes
        for batch in batches {
            let byteCount = batch.envelopes.reduce(0) { $0 + EnvelopeMessage.byteCount(of: $1) }
            if !group.isEmpty, groupBytes + byteCount > settings.queue.messageBytes {
                forward(group)
                (group, groupBytes) = ([], EnvelopeMessage.headerBytes)
            }
            group.append(batch)
            groupBytes += byteCount
        }
        forward(group)
    }

    /// Sends one message to each worker that owns any of the datagrams.
    private func forward(_ batches: [DatagramBatch]) {
        for batch in batches { batch.startReading(by: 1) }
        defer { for batch in batches { batch.finishReading() } }
        var counters = Counters()
        counters.received = UInt64(batches.reduce(0) { $0 + $1.envelopes.count })
        defer { state.withLock { $0.counters.add(counters) } }
        while true {
            // Datagrams that arrive before the first map wait for it; the limited number of batches limits their memory, and the
            // rest stays in the socket's buffer.
            guard let routing = waitForMap() else {
                counters.noOwner = counters.received
                return
            }
            var sorted = WorkerMessages(batches, by: routing)
            for (link, message) in zip(routing.links, sorted.messages) where message.count > 0 {
                link.waitForRoom(forBytes: message.byteCount)
            }
            let (isSent, full) = order.withLock { order -> (Bool, [Int]) in
                // If a newer map has arrived meanwhile, sort the datagrams again by that.
                guard isCurrent(routing) else { return (false, []) }
                order.beginMessage(by: routing)
                if let arrivals = sorted.arrivals { order.ledger.note(arrivals) }
                for worker in sorted.short.keys { order.ledger.noteDownsampling(for: worker) }
                var header = EnvelopeMessage.Header(kind: .datagrams, epoch: routing.map.epoch, number: order.number)
                header.isDeferrable = batches.allSatisfy(\.isDeferrable)
                return (true, send(&sorted.messages, by: routing, header, &order.ledger, &counters))
            }
            guard !isSent else {
                (counters.noOwner, counters.thinned) = (sorted.noOwner, sorted.thinned)
                for place in full { sorted.noteShort(of: batches, at: place, by: routing) }
                noteShort(sorted.short, by: routing)
                return
            }
        }
    }

    private func isCurrent(_ routing: WorkerRouting) -> Bool { state.withLock { $0.routing === routing } }

    private func noteShort(_ shards: [Int: ShardSet], by routing: WorkerRouting) {
        guard !shards.isEmpty else { return }
        let now = monotonicNow
        short.withLock { short in
            for (place, shards) in shards { short.note(shards, at: place, by: routing.map, now: now) }
        }
    }

    /// Copies of shards that did not receive all datagrams.
    package var shortCopies: ShortReport { short.withLock { $0.report(now: monotonicNow) } }

    /// - Returns: indices of the workers whose queues are full.
    private func send(
        _ messages: inout [ForwardMessage], by routing: WorkerRouting, _ header: EnvelopeMessage.Header, _ ledger: inout ProgressLedger,
        _ counters: inout Counters
    ) -> [Int] {
        var full: [Int] = [], header = header
        for place in messages.indices where messages[place].count > 0 {
            let count = UInt64(messages[place].count)
            header.progress = ledger[place]
            if routing.links[place].offer(&messages[place], header) {
                counters.passedOn += count
            } else {
                counters.queueFull += count
                ledger.noteDrop(for: place)
                full.append(place)
            }
        }
        return full
    }

    private func waitForMap() -> WorkerRouting? {
        while true {
            let (routing, isStopped) = state.withLock { state in
                if state.routing == nil, !state.isStopped { state.waitingThreads += 1 }
                return (state.routing, state.isStopped)
            }
            if let routing { return routing }
            if isStopped { return nil }
            hasMap.wait()
        }
    }

    /// Tells the workers that no datagram with an earlier arrival will follow. Unit: nanoseconds since the Unix epoch.
    package func advance(to time: Int64) { sendToAll(.time, time: time) }

    /// Sends a message without datagrams.
    private func sendToAll(_ kind: EnvelopeMessage.Kind, time: Int64 = 0) {
        order.withLock { order in
            guard kind == .time || order.ledger.hasTraffic, let routing = state.withLock({ $0.routing }) else { return }
            order.beginMessage(by: routing)
            var header = EnvelopeMessage.Header(kind: kind, epoch: routing.map.epoch, number: order.number, time: time)
            for (worker, link) in routing.links.enumerated() {
                var message = ForwardMessage()
                header.progress = order.ledger[worker]
                _ = link.offer(&message, header)
            }
        }
    }

    // MARK: Statistics

    package var counters: Counters { state.withLock { $0.counters } }

    /// Number of copies that wait to be sent or confirmed.
    package var waitingCount: Int { links.reduce(0) { $0 + $1.waitingCount } }

    /// Age of the oldest copy that waits for a worker, which is the delay of the slowest worker. Zero when none waits.
    package var lag: Duration { links.compactMap(\.waitingSince).min().map { $0.duration(to: .now) } ?? .zero }

    /// By the worker's incarnation. Empty for a source that waits for slow workers, because nothing is missing then.
    var linkStates: [UInt64: LinkState] {
        guard !settings.waitsForRoom else { return [:] }
        return Dictionary(links.map { ($0.worker.incarnation, $0.linkState) }, uniquingKeysWith: { first, _ in first })
    }

    /// False without a map.
    var reachesAllWorkers: Bool {
        let links = links
        return !links.isEmpty && links.allSatisfy(\.isConnected)
    }

    private var links: [WorkerLink] { state.withLock { $0.routing?.links ?? [] } }

    /// Waits until the workers have processed everything, and know that.
    package func drain() async {
        sendToAll(.progress)
        for link in links { await link.confirmed(upTo: link.lastNumber) }
    }

    /// Wakes all threads that wait for a map or for room in a queue, because the source is about to stop.
    package func stopHolding() {
        let (waiting, links) = state.withLock { state in
            state.isStopped = true
            return (state.waitingThreads, state.routing?.links ?? [])
        }
        for _ in 0..<waiting { hasMap.signal() }
        for link in links { link.stopHolding() }
    }

    /// Like `drain`, and then notifies the workers that this node ends. One that is unreachable does not delay the others.
    package func finish() async {
        guard !settings.waitsForRoom else { return await drain() }
        sendToAll(.progress)
        await withDiscardingTaskGroup { group in
            for link in links { group.addTask { await link.finish() } }
        }
    }

    /// Closes all links. Copies that are not confirmed by then count as lost.
    package func stop() {
        stopHolding()
        let lost = links.reduce(0) { $0 + $1.close() }
        state.withLock { $0.counters.ownerGone += UInt64(lost) }
    }
}
