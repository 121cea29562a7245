// The history of one process: the blocks in memory, within their budget, and what is known about them. Shared by the
// recorders, the scans and the maintenance thread; the lock is never held while entries are read or written. Times are
// stored times; see `Timeline`.

internal import AgentCoverage
package import AgentRecords
package import Bytes
internal import Synchronization

package final class HistoryStore: Sendable {
    package let bytesMax: Int
    let memory: BlockMemory
    /// The size that full blocks reach together before the layer with most of them is compacted.
    package let stagingBytes: Int
    let encoder: Mutex<ParallelEncoder>
    /// Held while a scan encodes open parts, so that the others wait for those instead of repeating the work.
    let openPartLock = Mutex(())
    let state = Mutex(State())
    let retainedTotals = RetainedTotals()
    let columnCache: ColumnCache
    /// The cache of RDMA windows, without which their requests fail. Its memory comes on top of `bytesMax`.
    package let readerCache: (any ReaderCache)?
    let coverage = Mutex(CoverageLog())
    let queuedReports = Mutex<[(subAgentID: SubAgentID, report: SubAgentReport)]>([])
    let requestCompaction: (@Sendable () -> Void)?
    /// The earliest arrival, and for each executor the time up to which it has recorded everything.
    private let oldest = Atomic(Int64.max)
    private let progress: [Progress]
    private let awaitsTime = Atomic(false)

    private final class Progress: Sendable {
        let time = Atomic<Int64>(0)
        /// There may be fewer executors than writers.
        let hasExecutor = Atomic(false)
    }

    struct State {
        var layers = Array(repeating: LayerContents(), count: Layer.count)
        /// The size of all blocks and chunks, and the limit for that.
        var bytes = 0, bytesMax = 0
        var metadata = HistoryMetadata()
        var run = CurrentRun()
        /// Pins whose datagrams have not been copied yet.
        var pendingPins: [IPAddress: Intervals] = [:]
        var profiles = AgentProfiles()
        var factPages: [FactPage] = []
        var coverageBytes = 0
        /// Earlier times have no coverage; nil if none was restored.
        var coveredSince: Int64?
        var disk: (any DiskSnapshot)?
        var archives: (any HistoryArchives)?
        var backups: (any HistoryBackups)?
        /// Why there is no disk although there should be one.
        var directoryError: String?
        /// Times before this one were recorded before a restart.
        var floor: Int64 = 0
        /// The times at which earlier processes recorded any shard.
        var recordedBeforeRestart = Intervals()
        /// Earlier times of the clock are beyond the retention period, if the clock is right. This is not persisted.
        var hiddenUntil: Int64 = 0
        var usageProtection = UsageProtection()
        /// The first time of the clock that this process has seen, and its span.
        var start: (span: Timeline.Span, time: Int64)?
    }

    /// - Parameters:
    ///   - writers: number of executors. Their open blocks should take a small part of the budget.
    ///   - threads: share each compaction if one cannot keep up.
    ///   - requestCompaction: wakes a thread that calls ``compactIfFull()``. If nil, the executors do that.
    package init(
        bytesMax: Int, readerCache: (any ReaderCache)? = nil, writers: Int, threads: any ParallelWork = SerialWork(),
        requestCompaction: (@Sendable () -> Void)? = nil
    ) {
        (self.bytesMax, self.requestCompaction) = (bytesMax, requestCompaction)
        self.readerCache = readerCache
        columnCache = ColumnCache(historyBytes: bytesMax)
        encoder = Mutex(ParallelEncoder(threads))
        stagingBytes = min(bytesMax / 12, max(2, threads.threadCount) * ChunkEncoder.frameBytesMax / 2)
        progress = (0..<writers).map { _ in Progress() }
        let blockBytes = min(bytesMax / (writers + 1) / (8 * Layer.summaries.lowerBound), 64 << 10)
        memory = BlockMemory(blockBytes: blockBytes, bytesMax: bytesMax)
        state.withLock { $0.bytesMax = bytesMax - workingBytes }
    }

    /// The part of the budget that is reserved for compaction, rollups and writing to disk.
    package var workingBytes: Int { min(bytesMax / 16, max(16 << 20, bytesMax / 32)) }

    var writerCount: Int { progress.count }

    /// The size of the blocks and chunks.
    package var bytes: Int { state.withLock { $0.bytes } }

    /// The size to which the blocks grow, and how much of it is left.
    package var blockBytesMax: Int { state.withLock { $0.layers.reduce($0.bytesMax) { $0 - $1.allocatedBytes } } }
    package var unusedBytes: Int { state.withLock { max(0, $0.bytesMax - $0.bytes) } }

    // MARK: Time

    /// Called with each arrival before it is recorded, and with the time while no datagrams arrive.
    func note(arrival: Int64) {
        guard (1..<historyTimeMax).contains(arrival) else { return }
        if arrival < oldest.load(ordering: .relaxed) { _ = oldest.min(arrival, ordering: .relaxed) }
        guard awaitsTime.load(ordering: .relaxed) else { return }
        state.withLock { state in
            state.metadata.ownership.resolve(arrival)
            awaitsTime.store(false, ordering: .relaxed)
        }
    }

    /// Called by every executor with the latest arrival of each batch that it has processed.
    func note(processed time: Int64, by writer: Int) {
        if time < historyTimeMax { _ = progress[writer].time.max(time, ordering: .releasing) }
    }

    /// Called for every executor before the first datagram.
    package func addExecutor(_ writer: Int) { progress[writer].hasExecutor.store(true, ordering: .relaxed) }

    /// The times that all executors have processed; nil before the first datagram.
    package var seen: Range<Int64>? {
        var through = Int64.max
        var isAnyStarting = false
        for one in progress {
            let time = one.time.load(ordering: .acquiring)
            if time > 0 {
                through = min(through, time)
            } else if one.hasExecutor.load(ordering: .relaxed) {
                isAnyStarting = true
            }
        }
        let from = oldest.load(ordering: .relaxed)
        guard from <= through, through < .max else { return nil }
        // In a replay, the first batches of an executor can cover hours.
        return from..<(isAnyStarting ? from : through) + 1
    }

    /// The time up to which any executor has recorded.
    var newest: Int64 { progress.reduce(0) { max($0, $1.time.load(ordering: .acquiring)) } }

    /// Changes with each step of the clock, by minus its size; nil before the first datagram.
    package var clockOffset: Int64? { state.withLock { $0.start == nil ? nil : $0.metadata.timeline.last.offset } }

    // MARK: Shards

    package func setShardCount(_ count: Int) { state.withLock { $0.metadata.ownership.setShardCount(count) } }

    /// For a single server. It has one shard here, however many threads it uses.
    package func beginOwnershipOfAllShards() {
        state.withLock { $0.run.installation = .server(.random(in: 0 ... .max)) }
        setShardCount(1)
        beginOwnership([0], .original)
    }

    /// Does nothing for shards that are being recorded already.
    /// - Parameter start: by the clock.
    package func beginOwnership(_ shards: [Int], _ start: RecordedIntervals.Start) {
        state.withLock { state in
            let span = state.metadata.timeline.last
            let stored = state.start == nil ? start : start.shifted(by: span.offset, floor: max(state.floor, span.base))
            for shard in shards { state.metadata.ownership.begin(shard, stored) }
            if start == .next { awaitsTime.store(true, ordering: .relaxed) }
        }
    }

    package func endOwnership(_ shards: [Int]) {
        state.withLock { $0.metadata.ownership.end(shards, seen: seen) }
    }

    /// Grows when the oldest times become unreadable because shards have moved too often.
    package var ownershipDroppedUntil: Int64 { state.withLock { $0.metadata.ownership.droppedUntil } }

    package func setPrimaries(_ shards: [Int]) { state.withLock { $0.metadata.ownership.primaries = Set(shards) } }

    // MARK: Names

    /// - Parameter since: the time of the clock from which the profile applies.
    package func update(_ profile: AgentProfile, of agent: IPAddress, since: Int64) {
        let time = seen?.upperBound ?? 0
        state.withLock { state in
            state.profiles.update(agent, profile, since: since, at: time)
            state.profiles.evictExcess(historyBytes: bytesMax, at: time)
        }
    }

    func add(_ change: LAGChange) { state.withLock { $0.profiles.add(change) } }

    package var profiles: AgentProfiles { state.withLock { $0.profiles } }
}
