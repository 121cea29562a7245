// The shards of a worker that has joined a cluster: the executors, and for which of their shards this worker receives
// datagrams, answers queries and reports events.

internal import Bytes
internal import Clocks
internal import Datagrams
internal import History
internal import HistoryStorage
internal import Membership
internal import MetricCatalogue
internal import ShardEngine
internal import Synchronization
internal import Wire

final class RunningShards: Sendable {
    let pool: ExecutorPool
    /// The metrics, with the cluster's alternative names.
    let catalogue: Catalogue
    /// Batches on their way from streams to executors; their number limits the worker's queue. A batch has the datagrams of one
    /// message and uses that message's memory.
    let batches: BatchPool
    private let state: Mutex<State>
    /// nil if no history is recorded.
    private let deliveries: DeliveryRecorder?

    /// Largest message: a batch of 128 datagrams of the maximum UDP size, with their headers. A larger one is refused, and sent
    /// again.
    static let messageBytesMax = 16 << 20
    /// Limit for messages that are processed together. Unit: bytes.
    static let messagesBytes = 1 << 20
    /// Added to the receive window of a stream of datagrams, whose sender is woken each time that half of it is reopened. Unit: bytes.
    static let extraWindowBytes = 7 << 20
    private static let batchesMax = 64
    /// Time for which shards are kept after another worker has taken them over. By then all coordinators use the new map: the
    /// leader does as soon as all workers do, and it waits at most three seconds for a dead one.
    private static let retention = Duration.seconds(10)

    private struct State {
        var ownership: Ownership
        var replicaReports = ReplicaReports()
        /// Shards that have lost their state and whose history has not begun again, with the epoch of the loss.
        var awaited: [Int: UInt64] = [:]
        /// For each ingest process: the number of the last message accepted, and the time it has announced.
        var taken: [UInt64: UInt64] = [:]
        var times: [UInt64: Int64] = [:]
        var datagrams: UInt64 = 0, notOwned: UInt64 = 0
        /// Samples counted by other workers, in the statistics of shards that moved here.
        var samplesBrought: UInt64 = 0
        var malformed: UInt64 = 0
        /// Batches that the executors have not finished: start time and number of datagrams. Executors process them in order.
        var unfinished: [(since: ContinuousClock.Instant, datagrams: Int)] = []
        /// Number of queries refused because of an older map, and the newest epoch among these.
        var olderQuestions: UInt64 = 0, olderEpoch: UInt64 = 0
    }

    init(pool: ExecutorPool, catalogue: Catalogue = .standard, incarnation: UInt64) {
        self.pool = pool
        self.catalogue = catalogue
        deliveries = pool.history.map { DeliveryRecorder($0.service.store) }
        state = Mutex(State(ownership: Ownership(incarnation: incarnation)))
        batches = BatchPool(
            batches: RunningShards.batchesMax, capacityBytes: 0, envelopesPerBatch: 256)
    }

    /// Notified when `epoch` has changed.
    let mapChanges = ChangeSignal()
    var epoch: UInt64 { state.withLock { $0.ownership.epoch } }
    var requiredEpoch: UInt64 { state.withLock { $0.ownership.requiredEpoch } }
    /// Number of datagrams accepted.
    var datagramCount: UInt64 { state.withLock { $0.datagrams } }
    /// Samples in the statistics of the shards that other workers have counted.
    var samplesBrought: UInt64 { state.withLock { $0.samplesBrought } }
    /// Number of datagrams refused that the owner of their shard may not have received.
    var refusedCount: UInt64 { state.withLock { $0.notOwned } }
    /// Number of malformed messages.
    var malformedCount: UInt64 { state.withLock { $0.malformed } }

    /// Number of datagrams received and not processed yet, and how long the oldest has been waiting.
    func waiting(at now: ContinuousClock.Instant) -> (datagrams: Int, lag: Duration) {
        state.withLock { state in
            // The first may have come after `now`.
            let lag = max(.zero, state.unfinished.first?.since.duration(to: now) ?? .zero)
            return (state.unfinished.reduce(0) { $0 + $1.datagrams }, lag)
        }
    }

    /// Number of queries refused because they used an older map.
    var olderQuestionCount: UInt64 { state.withLock { $0.olderQuestions } }

    // MARK: Ownership

    /// Uses a newer map. Shards that move to this worker store their datagrams until the old state arrives; shards that have
    /// left are cleared a little later.
    /// - Returns: reports that another worker should have sent, and may not have before it died.
    func adopt(_ map: ShardMap) async -> [[UInt8]] {
        guard let change = state.withLock({ $0.ownership.change(to: map) }) else { return [] }
        // Before this worker confirms the map: datagrams sent under it must find the shards ready.
        await pool.expect(change.begun, keeping: change.demoted)
        await pool.give(change.leaving)
        let reports = state.withLock { state in
            updateHistoryOwnership(map, change, &state)
            state.ownership.adopt(map, change)
            return state.replicaReports.take(by: map, change)
        }
        mapChanges.notify()
        await pool.stopExpecting(change.ended)
        await pool.drop(change.dropped)
        if !change.given.isEmpty { Task { await forgetLater(change.given) } }
        return reports
    }

    /// Shards that move here are held once their state has arrived (`ShardExecutor+Moves.swift`).
    private func updateHistoryOwnership(_ map: ShardMap, _ change: OwnershipChange, _ state: inout State) {
        guard let store = pool.history?.service.store else { return }
        let assigned = change.complete.subtracting(change.ended).shards
        let lost = assigned.filter { map.owners[$0].lostIn > state.ownership.epoch }
        store.endOwnership(change.given.union(change.dropped).shards + change.begun.keys + lost)
        let replaced = change.begun.keys.filter(state.ownership.complete.contains)
        deliveries?.noteEndOfOwnership(of: change.given.shards + replaced)
        store.beginOwnership(assigned.filter { map.owners[$0].lostIn == 0 }, .original)
        store.setPrimaries(change.primary.shards)
        state.awaited = state.awaited.filter { change.complete.contains($0.key) }
        for shard in lost { state.awaited[shard] = map.owners[shard].lostIn }
    }

    /// Begins the history of lost shards with the first message that was sent under a map that gives them to this worker. A worker
    /// that lags or was paused first receives older messages, which lack their datagrams.
    /// - Parameter time: when the message was sent; nil if that is unknown.
    func resumeHistoryOwnership(sentUnder epoch: UInt64, at time: @autoclosure () -> Int64?) {
        state.withLock { state in
            let due = state.awaited.filter { $0.value <= epoch }.keys
            guard !due.isEmpty, let time = time(), (1..<historyTimeMax).contains(time) else { return }
            pool.history?.service.store.beginOwnership(Array(due), .at(time))
            for shard in due { state.awaited[shard] = nil }
        }
    }

    /// Whether a shard has ever lost its state.
    func wasLost(_ shard: Int) -> Bool { state.withLock { $0.ownership.map?.owners[shard].lostIn ?? 0 > 0 } }

    private func forgetLater(_ shards: ShardSet) async {
        await pool.history?.updateNames()
        try? await Task.sleep(for: RunningShards.retention)
        let forgotten = state.withLock { $0.ownership.release(shards) }
        await pool.forget(forgotten)
    }

    /// The shards of a query that this worker may answer for, given the epoch of the query's map.
    func answerable(_ shards: ShardSet, epoch: UInt64) -> ShardSet {
        state.withLock { $0.ownership.answerable(shards, epoch: epoch) }
    }

    /// Whether the state of all these shards still exists.
    func keeps(_ shards: ShardSet) -> Bool { state.withLock { $0.ownership.keeps(shards) } }

    // MARK: Moving shards

    /// Arrived shards, as reported to the leader.
    var filled: ShardSet { state.withLock { $0.ownership.toldFilled } }

    /// Includes all shards that have arrived so far in the next report to the leader. They are reported together, since each
    /// report leads to a new map.
    func tellFilled() { state.withLock { $0.ownership.tellFilled() } }

    /// Called when everything sent under maps older than this epoch has been counted by its receivers.
    func settle(_ epoch: UInt64) { state.withLock { $0.ownership.settle(epoch) } }

    /// The shards that can be fetched now, by the worker that has them.
    var fetchable: [(worker: ShardMap.Worker, shards: ShardSet)] {
        state.withLock { $0.ownership.fetchable }
    }

    /// Called when a shard has arrived that was on its way since this epoch.
    func noteFilled(_ shard: Int, since epoch: UInt64) {
        state.withLock { $0.ownership.noteFilled(shard, since: epoch) }
    }

    /// Adds the samples that the statistics of a fetched shard brought along.
    func noteBrought(samples: UInt64) { state.withLock { $0.samplesBrought &+= samples } }

    /// The epoch since which a shard has been on its way; nil when it is not.
    func comingSince(_ shard: Int) -> UInt64? { state.withLock { $0.ownership.coming[shard] } }

    /// Shards whose datagrams this worker counts.
    var fed: ShardSet { state.withLock { $0.ownership.feed.shards } }

    /// Shards that this worker answers for.
    var answered: ShardSet { state.withLock { $0.ownership.primary } }

    /// The number of shards whose complete state this worker has, and of those that no other worker has.
    var remainingShardCounts: (all: Int, lastCopies: Int) {
        let ownership: Ownership = state.withLock { $0.ownership }
        let shards: [Int] = ownership.complete.shards
        return (shards.count, shards.count { ownership.map?.owners[$0].replica == nil })
    }

    /// Whether this worker may give a shard's complete state to another worker.
    func gives(_ shard: Int) -> Bool { state.withLock { $0.ownership.gives(shard) } }

    // MARK: Reports

    /// Returns a shard's report for sending if this worker is the shard's primary, and stores it for a while if it is the
    /// replica. Reports of other shards are dropped: a worker that was given up and is back still counts old datagrams.
    func keepOrTake(_ outbox: Outbox, of shard: Int) -> [UInt8]? {
        let bytes = outbox.encoded(.tagged)
        return state.withLock { state in
            if state.ownership.primary.contains(shard) { return bytes }
            if state.ownership.feed.shards.contains(shard), let primary = state.ownership.map?.primary(of: shard) {
                if state.replicaReports.reportedShards.contains(shard) { return bytes }
                state.replicaReports.add(bytes, hasEvents: !outbox.events.isEmpty, of: shard, for: primary.incarnation)
            }
            return nil
        }
    }

    /// Sets the shards whose reports this worker sends for a primary that lags or is gone.
    /// - Returns: their retained reports.
    func startReporting(_ shards: ShardSet) -> [[UInt8]] { state.withLock { $0.replicaReports.take(reporting: shards) } }

    /// Counts a query that used an older map.
    /// - Returns: whether it is the first with this epoch.
    func noteOlderQuestion(by epoch: UInt64) -> Bool {
        state.withLock { state in
            state.olderQuestions += 1
            defer { state.olderEpoch = max(state.olderEpoch, epoch) }
            return epoch > state.olderEpoch || state.olderQuestions == 1
        }
    }

    // MARK: Datagrams

    /// The number of the last message accepted from an ingest process.
    func lastTaken(from ingest: UInt64) -> UInt64 { state.withLock { $0.taken[ingest] ?? 0 } }

    /// Prepares the datagrams of a message for `pool`, which must get them next: counts them, and removes those of other
    /// workers' shards.
    /// - Parameter finished: called when they have been processed.
    func admit(
        _ batch: DatagramBatch, _ header: EnvelopeMessage.Header, from ingest: UInt64, finished: @escaping @Sendable () -> Void
    ) {
        let number = header.number
        batch.origin = BatchOrigin(sender: ingest, number: number, epoch: header.epoch)
        batch.isDeferrable = header.isDeferrable && batches.hasSpare()
        resumeHistoryOwnership(sentUnder: header.epoch, at: batch.envelopes.map(\.arrival).min())
        let ownership = state.withLock { state -> (feed: Ownership.Feed, coming: [Int: UInt64])? in
            // If an ingest process has two streams, the newer one may repeat a message that the older one is still processing.
            guard number > state.taken[ingest] ?? 0 else { return nil }
            state.taken[ingest] = number
            return (state.ownership.feed, state.ownership.coming)
        }
        guard let (feed, coming) = ownership else {
            // The sender does not know that the message was accepted before: without this confirmation it would wait for ever if it
            // is its last.
            batch.envelopes.removeAll(keepingCapacity: true)
            batch.whenFinished = finished
            return
        }
        var unrecorded: [Envelope] = coming.isEmpty ? [] : batch.envelopes.filter { coming[$0.shard] != nil }
        var refused: [Envelope] = []
        batch.envelopes.removeAll { envelope in
            if feed.takes(envelope.shard, by: header.epoch) { return false }
            if feed.isDuplicate(envelope.shard, by: header.epoch) { unrecorded.append(envelope) } else { refused.append(envelope) }
            return true
        }
        deliveries?.note(unrecorded: unrecorded)
        let noteDelivery = deliveries?.prepare(header, from: ingest, envelopes: batch.envelopes, refused: refused)
        let taken = batch.envelopes.count, dropped = UInt64(refused.count)
        state.withLock { state in
            state.datagrams += UInt64(taken)
            state.notOwned += dropped
            if taken > 0 { state.unfinished.append((.now, taken)) }
        }
        batch.whenFinished = { [self] in
            if taken > 0 { state.withLock { _ = $0.unfinished.removeFirst() } }
            // An empty batch finishes before those that precede it. The next message covers it.
            if taken > 0 { noteDelivery?() }
            finished()
        }
    }

    /// Called with a message without datagrams, once the executors have processed all before it.
    func noteProgress(_ header: EnvelopeMessage.Header, from ingest: UInt64) {
        let isLatest = state.withLock { state in
            defer { state.taken[ingest] = max(header.number, state.taken[ingest] ?? 0) }
            return header.number >= state.taken[ingest] ?? 0
        }
        if isLatest { deliveries?.prepare(header, from: ingest)() }
    }

    /// Announces that no datagram with an arrival before `time` will follow from this ingest process. The shards' time advances
    /// to the minimum over all ingest processes.
    func advance(to time: Int64, message number: UInt64, from ingest: UInt64) async {
        let common = state.withLock { state in
            // Ignore an older stream of the same process. A newer time may be lower than the last one, if the clock was set back.
            if number >= state.taken[ingest] ?? 0 { (state.taken[ingest], state.times[ingest]) = (number, time) }
            return state.times.values.min() ?? time
        }
        await pool.advance(to: common)
    }

    /// Called when an ingest process has disconnected: its time no longer counts. The number of its last message is kept, since
    /// it may return, but only for as many processes as a cluster may have members.
    func forgetTime(of ingest: UInt64) {
        state.withLock { state in
            state.times[ingest] = nil
            if state.taken.count > ClusterLimits.membersMax { state.taken[ingest] = nil }
        }
    }

    func noteMalformed() { state.withLock { $0.malformed += 1 } }
}
