// A thread that owns shards. All access to a shard happens here, one job after the other: batches of datagrams in order of
// arrival, with the turns of queries in between (`ReaderQueue`). Therefore shards need no locks. Batches that have queued up are
// processed together, which costs less per datagram (`DatagramQueue`). Live datagrams are deferred for that purpose, until the next
// query at the latest.

internal import Bytes
package import Datagrams
package import History
internal import Membership
internal import QueryScope
package import ShardEngine

package final class ShardExecutor: Sendable {
    /// Index of the executor in the process. It owns the shards `index`, `index + executorCount`, …
    package let index: Int
    let executorCount: Int
    private let events: (any EventSink)?
    let history: HistoryStore?
    private let queue = DeferringQueue<Job>()
    private let stopped = Semaphore()

    enum Job: Sendable {
        case batches([DatagramBatch])
        case work(@Sendable (Owned) -> Void)
        case read(Reader, wanted: ShardSet?)
        /// Keeps the thread from waiting while queries are incomplete.
        case resumeReaders
    }

    /// State that only the executor's thread uses.
    package final class Owned {
        package let shards: [Shard]
        /// The same, for every datagram: counting a reference would wait for a shard that is not in the cache.
        fileprivate let references: [Uncounted<Shard>]
        fileprivate var lastSweep: Int64 = 0
        var lastAdvance: Int64 = 0
        /// The number of the last batch of each process that sends batches.
        var positions = BatchPositions()
        /// Shards on their way to this worker, with their stored datagrams; by index in `shards`.
        var coming: [Int: ComingShard] = [:]
        /// Shards that are being copied to another worker, with the last batches that both received; by index in `shards`.
        var leaving: [Int: LeavingShard] = [:]
        /// For shards that have arrived: by sender, the last batch that their state includes and that may still arrive here; by
        /// index in `shards`.
        var brought: [Int: [UInt64: UInt64]] = [:]
        /// The batches that are processed together; this executor's datagrams of them, with the indices of their shards; and the
        /// newest arrival of all.
        fileprivate var batches: [DatagramBatch] = []
        fileprivate let datagrams: DatagramQueue
        fileprivate var touched: [Int] = []
        fileprivate var newest = Int64.min
        /// Whether shards other than those of a batch may have reports.
        fileprivate var mayAllReport = true
        fileprivate let recorder: Recorder?
        fileprivate var readers = ReaderQueue()

        /// - Parameter shards: they share their working memory.
        fileprivate init(shards: [Shard], recorder: Recorder?) {
            self.recorder = recorder
            (self.shards, references) = (shards, shards.map(Uncounted.init))
            datagrams = DatagramQueue(shards.first?.memory ?? IngestMemory())
        }

        /// Shards whose time advances: all but those that wait for their old state.
        var present: [Shard] {
            coming.isEmpty ? shards : shards.indices.filter { coming[$0] == nil }.map { shards[$0] }
        }

        /// Measures how far time stamps go back between datagrams.
        fileprivate var lateness = Lateness()

        /// The time as of which expired values were removed last. It lags behind the clock: agents with slow clocks must not lose
        /// visible values because of other agents on the same executor. Unit: nanoseconds since the Unix epoch.
        private(set) var swept: Int64 = 0

        /// Removes expired values, at intervals of `sweepInterval`.
        fileprivate func sweep(at instant: Int64) {
            guard instant - lastSweep > ShardExecutor.sweepInterval else { return }
            lastSweep = instant
            swept = max(swept, instant - lateness.allowance)
            for shard in present { shard.removeExpired(asOf: swept) }
            mayAllReport = true
        }

        /// Called when the clock was set back: starts again from there.
        fileprivate func goBack(to instant: Int64) {
            lastAdvance = instant
            lastSweep = instant
            swept = min(swept, instant - Shard.latenessMax)
        }
    }

    /// A quarter of the receiver's long queue, so that it can fill the rest meanwhile.
    private static let batchesTogetherMax = 256

    /// Time between two removals of expired values, by the arrivals of datagrams. Unit: nanoseconds.
    fileprivate static let sweepInterval: Int64 = 60_000_000_000

    /// Time between two checks for logged flows that have ended, and the delay of that clock behind the newest arrival:
    /// datagrams from another node may arrive later with earlier time stamps. Unit: nanoseconds.
    private static let advanceInterval: Int64 = 1_000_000_000
    static let advanceDelay: Int64 = 2_000_000_000

    /// - Parameters:
    ///   - events: receives the shards' reports.
    ///   - makeShards: called on the executor's own thread.
    package init(
        index: Int, of executorCount: Int, events: (any EventSink)?, history: HistoryStore? = nil,
        makeShards: @escaping @Sendable (Recorder?) -> [Shard]
    ) {
        self.index = index
        self.executorCount = executorCount
        self.events = events
        self.history = history
        history?.addExecutor(index)
        startThread(named: "weir-shard-\(index)") { [self] in
            ProcessMemory.prepareHeap()
            let recorder = history.map { Recorder($0, writer: index) }
            run(Owned(shards: makeShards(recorder), recorder: recorder))
            stopped.signal()
        }
    }

    /// Queues batches, of which this executor processes its own datagrams.
    package func ingest(_ batches: [DatagramBatch]) { queue.add(.batches(batches), isDeferrable: batches.allSatisfy(\.isDeferrable)) }

    /// Runs a query in turns, of which the first comes after everything queued before.
    /// - Parameter wanted: the shards to include; nil for all.
    func enqueue(_ reader: Reader, on wanted: ShardSet?) { queue.add(.read(reader, wanted: wanted), isDeferrable: false) }

    /// Runs `body` on the executor's thread, after everything queued before.
    package func run<Result: Sendable>(_ body: @escaping @Sendable ([Shard]) -> Result) async -> Result {
        await work { body($0.shards) }
    }

    /// Runs `body` on the executor's thread, after everything queued before, with access to all state of the executor.
    func work<Result: Sendable>(_ body: @escaping @Sendable (Owned) -> Result) async -> Result {
        await withCheckedContinuation { continuation in
            queue.add(.work { owned in continuation.resume(returning: body(owned)) }, isDeferrable: false)
        }
    }

    /// Advances the shards' time, after everything queued before.
    package func advance(to instant: Int64) async {
        await work { [self] owned in
            let instant = max(0, instant)
            if owned.lastAdvance - instant > Shard.latenessMax { owned.goBack(to: instant) }
            // The instant lags behind the clock, and may be before the start of the process.
            if instant > 0 { owned.recorder?.clock.note(announced: ShardExecutor.clockTime(announcing: instant)) }
            owned.recorder?.clock.note(processed: instant)
            advance(owned, to: instant)
            owned.sweep(at: instant)
            report(owned)
        }
    }

    /// Drops state to save memory.
    func drop(_ what: Droppable) async -> Dropped {
        await work { owned in owned.present.drop(what, at: max(owned.lateness.newest, owned.lastAdvance)) }
    }

    /// Processes everything in the queue, then ends the thread. Blocks.
    package func stop() {
        queue.close()
        stopped.wait()
    }

    private func run(_ owned: Owned) {
        while let jobs = queue.take(interval: owned.shards.first?.deferral ?? .zero) {
            owned.readers.noteOtherWork()
            for job in jobs {
                switch job {
                case .batches(let batches):
                    for batch in batches {
                        take(batch, owned)
                        if owned.batches.count >= ShardExecutor.batchesTogetherMax || owned.datagrams.count >= DatagramQueue.countMax {
                            ingestTaken(owned)
                        }
                    }
                case .work(let body):
                    ingestTaken(owned)
                    body(owned)
                    owned.mayAllReport = true
                case .read(let reader, let wanted):
                    ingestTaken(owned)
                    owned.readers.add(reader, of: shards(wanted, of: owned))
                    if owned.readers.isDue { runReaders(owned) }
                case .resumeReaders: break
                }
            }
            ingestTaken(owned)
            runReaders(owned)
            if !owned.readers.isEmpty { queue.add(.resumeReaders, isDeferrable: false) }
        }
    }

    private func runReaders(_ owned: Owned) {
        guard !owned.readers.isEmpty else { return }
        owned.readers.run()
        owned.mayAllReport = true
    }

    private func shards(_ wanted: ShardSet?, of owned: Owned) -> [Shard] {
        guard let wanted else { return owned.shards }
        return owned.shards.indices.filter { wanted.contains(index + $0 * executorCount) }.map { owned.shards[$0] }
    }

    /// Queues this executor's datagrams of a batch.
    private func take(_ batch: DatagramBatch, _ owned: Owned) {
        if let origin = batch.origin { owned.positions.note(origin) }
        var newest = owned.lastSweep, oldest = Int64.max
        let recorder = owned.recorder.map(Uncounted.init)
        for envelope in batch.envelopes {
            newest = max(newest, envelope.arrival)
            oldest = min(oldest, envelope.arrival)
            recorder?.with { recorder in
                if recorder.isStep(to: envelope.arrival) { owned.datagrams.ingestAll() }
                recorder.clock.note(arrival: envelope.arrival)
            }
            guard envelope.shard % executorCount == index else { continue }
            let shard = envelope.shard / executorCount
            batch.withBytes(of: envelope) { bytes in
                if owned.hasMoves, owned.hold(bytes, envelope, of: shard, batch.origin) { return }
                owned.references[shard].with {
                    owned.datagrams.append(
                        bytes, for: $0, udpSource: envelope.udpSource, arrival: envelope.arrival, weight: envelope.weight)
                }
                owned.touched.append(shard)
            }
        }
        owned.lateness.note(oldest: oldest, newest: newest)
        owned.batches.append(batch)
        owned.newest = max(owned.newest, newest)
    }

    /// Processes the queued datagrams, and returns their batches.
    private func ingestTaken(_ owned: Owned) {
        guard !owned.batches.isEmpty else { return }
        owned.datagrams.ingestAll()
        owned.recorder?.clock.note(processed: owned.newest)
        for batch in owned.batches { batch.finishReading() }
        if owned.newest - owned.lastAdvance > ShardExecutor.advanceInterval + ShardExecutor.advanceDelay {
            advance(owned, to: owned.newest - ShardExecutor.advanceDelay)
        }
        owned.sweep(at: owned.newest)
        if owned.mayAllReport || owned.touched.count > owned.shards.count {
            report(owned)
        } else {
            for place in owned.touched.filter({ owned.shards[$0].hasReports }).ordered() where owned.shards[place].hasReports {
                report(owned, place)
            }
        }
        owned.batches.removeAll(keepingCapacity: true)
        owned.touched.removeAll(keepingCapacity: true)
        owned.newest = .min
    }

    private func advance(_ owned: Owned, to instant: Int64) {
        for shard in owned.present { shard.advance(to: instant) }
        owned.lastAdvance = max(owned.lastAdvance, instant)
        owned.mayAllReport = true
    }

    /// Delivers the reports of the shards.
    func report(_ owned: Owned) {
        for place in owned.shards.indices where owned.shards[place].hasReports { report(owned, place) }
        owned.mayAllReport = false
    }

    private func report(_ owned: Owned, _ place: Int) {
        let outbox = owned.shards[place].takeOutbox()
        events?.accept(outbox, of: index + place * executorCount)
    }
}
