// Runs the history of one process: the threads that compact, maintain and persist it, and those of scans. None of them
// is an executor.

internal import RDMAScans
package import Clocks
internal import DataFiles
internal import Datagrams
package import History
package import Logging
internal import Synchronization

package final class HistoryService: Sendable {
    package struct Configuration: Sendable {
        /// Unit: bytes.
        package var memoryMax: Int, diskMax: Int
        package var directory: String?
        /// If false, the history continues in memory when a full disk prevents creating the directory.
        package var requiresDirectory = true
        /// Whether datagrams are written in their original form too.
        package var writesPayload = false
        /// Requires a directory.
        package var bucket: HistoryBucket.Configuration?
        /// Unit: seconds.
        package var retention: Int?
        /// The clock by which data expires.
        package var clock = StateClock(.machine)
        package var executors: Int
        /// The limit of the whole process, which determines how many scans run at a time. Unit: bytes.
        package var processMemoryMax = Int.max
        /// For the recent RDMA samples. Unit: bytes.
        package var rdmaMemoryMax = 64 << 20

        package init(memoryMax: Int, directory: String? = nil, diskMax: Int = 0, executors: Int) {
            self.memoryMax = memoryMax
            self.directory = directory
            self.diskMax = diskMax
            self.executors = executors
        }
    }

    private struct Maintenance {
        let tasks: HistoryMaintenance
        let writer: SegmentWriter?
        var lastFlush = monotonicNow
        var retention: Retention?
        var clockOffset: Int64?
        var flushedInstallation: Installation?
        var ownershipDroppedUntil: Int64 = 0
    }

    package let store: HistoryStore
    package let scans: ScanThreads
    package let isPersistent: Bool
    private let clock: StateClock
    private let maintenance: Mutex<Maintenance>
    private let summaries: SummaryThread?
    private let merges: MergeThread?
    private let stopping = Semaphore(), stopped = Semaphore()
    private let compactions = DeferringQueue<Void>()
    private let logger: Logger
    private let uploads: UploadThread?

    /// Time between two writes, which is what a crash loses; longer while there is nothing to write. Unit: nanoseconds.
    private static let flushInterval: Int64 = 2_000_000_000, idleFlushInterval: Int64 = 30_000_000_000
    /// Each write replaces the entire index, so a larger one than this is written less often.
    private static let indexBytesPerFlush = 2 << 20
    /// With the time for draining, these fit into the 60 seconds that a pod or unit has to stop.
    private static let handoverWaitMax = Duration.seconds(15), stopWaitMax = Duration.seconds(10)

    /// Throws if the directory cannot be used.
    package init(_ configuration: Configuration, logger: Logger) throws {
        // Compaction takes about half of the time that a datagram costs.
        func pool(_ name: String) -> ThreadPool { ThreadPool(named: name, threadCount: configuration.executors / 2) }
        let store = HistoryStore(
            bytesMax: configuration.memoryMax, readerCache: RetainedWindows(bytesMax: configuration.rdmaMemoryMax),
            writers: configuration.executors, threads: pool("weir-compaction")
        ) { [compactions] in
            compactions.add((), isDeferrable: false)
        }
        (self.store, self.logger) = (store, logger)
        let period = configuration.retention.map { Int64($0) * 1_000_000_000 }
        var writer: SegmentWriter?
        if let path = configuration.directory {
            do {
                writer = try SegmentWriter(
                    path: path, bytesMax: configuration.diskMax, writesPayload: configuration.writesPayload,
                    store: store, threads: pool("weir-history"), retention: period, logger: logger)
            } catch let error as StoreError where error.reason == .diskFull && !configuration.requiresDirectory {
                logger.error(
                    "Failed to open the history directory; the history is in memory only",
                    metadata: ["error": "\(error)"])
                store.note(directoryError: "\(error)")
            }
        }
        let activity = writer?.activity ?? DiskActivity()
        scans = ScanThreads(
            processMemoryMax: configuration.processMemoryMax, cores: configuration.executors, disk: activity)
        (isPersistent, clock) = (writer != nil, configuration.clock)
        let retention = period.map(Retention.init)
        if var settings = configuration.bucket, let writer {
            settings.openBytesMax = max(settings.openBytesMax, configuration.memoryMax / 8)
            settings.partBytes = writer.sizes.partBytes
            let bucket = HistoryBucket(
                settings, directory: writer.directory, activity: activity, claim: writer.claim, retention: period,
                logger: logger
            ) { configuration.clock.now }
            store.archives = bucket
            uploads = UploadThread(bucket, store: store)
        } else {
            uploads = nil
        }
        maintenance = Mutex(Maintenance(tasks: HistoryMaintenance(store), writer: writer, retention: retention))
        summaries = isPersistent ? SummaryThread(store, threads: pool("weir-summaries")) : nil
        merges = isPersistent ? MergeThread(store, scans: scans, logger: logger) : nil
        maintenance.withLock { _ = expire(&$0) }
        merges?.start(mergeWriter)
        let backups: RunningBackups = RunningBackups { [weak self] scope in
            guard let self else { throw HistoryBackupError("the process is stopping") }
            return try snapshot(of: scope)
        }
        if isPersistent { store.backups = backups }
        startThread(named: "weir-compaction") { [self] in
            while compactions.take(interval: .zero) != nil { store.compactIfFull() }
            // The last write must not overlap with a compaction.
            stopping.signal()
        }
        startThread(named: "weir-history") { [self] in
            while !stopping.wait(atMost: .milliseconds(250)) {
                maintain(isLast: false)
                backups.expire()
            }
            maintain(isLast: true)
            stopped.signal()
        }
    }

    private var mergeWriter: MergeThread.Writer {
        MergeThread.Writer { [self] spared in
            maintenance.withLock { $0.writer?.nextMerge(except: spared) }
        } install: { [self] outputs, merge in
            try maintenance.withLock { try $0.writer?.install(outputs, of: merge) }
        }
    }

    /// Writes what is left and ends the threads. Blocks.
    package func stop() {
        summaries?.stop()
        merges?.stop()
        compactions.close()
        stopped.wait()
        if uploads?.upload(within: HistoryService.stopWaitMax) == false {
            logger.error("Failed to upload the history before stopping; its latest part is only in the directory")
        }
        uploads?.stop()
    }

    /// Uploads everything, so that others can serve it from the moment that this process stops responding. Blocks.
    package func handOver() {
        guard let uploads else { return }
        // Its result would have to be uploaded too.
        merges?.stop()
        maintenance.withLock { $0.writer?.flush(isLast: true) }
        _ = uploads.upload(within: HistoryService.handoverWaitMax)
    }

    /// Writes what is only in memory, and returns the history as it is then. Blocks.
    private func snapshot(of scope: BackupScope) throws -> DirectorySnapshot {
        try maintenance.withLock { maintenance in
            guard let writer = maintenance.writer else { fatalError("BUG: a backup without a directory") }
            if store.seen == nil { writer.flushFacts() } else { writer.flush(isLast: true) }
            return try writer.snapshot(of: scope)
        }
    }

    /// Records in the directory, if there is one, to which cluster it belongs. Blocks.
    package func storeClusterID(_ id: String) throws {
        try maintenance.withLock { try $0.writer?.store(clusterID: id) }
    }

    /// Does what is due. A replay calls this as well, because it may be much faster than the thread. Blocks.
    package func maintain() {
        summaries?.catchUp()
        maintain(isLast: false)
    }

    private func maintain(isLast: Bool) {
        maintenance.withLock { maintenance in
            maintenance.tasks.run(isLast: isLast)
            reportClockStep(&maintenance)
            reportDroppedOwnership(&maintenance)
            let expiry = expire(&maintenance).flatMap {
                maintenance.retention?.isDeletionDue(at: now) == true ? $0 : nil
            }
            if expiry != nil { store.expireCoverage() }
            guard let writer = maintenance.writer else { return expiry == nil ? () : store.compact() }
            let waited = monotonicNow - maintenance.lastFlush
            guard store.seen != nil || expiry != nil else {
                // A correction of the past must survive a restart, even if no datagram has arrived yet.
                guard writer.hasUnsavedFacts, isLast || waited >= Self.flushInterval else { return }
                maintenance.lastFlush = monotonicNow
                return writer.flushFacts()
            }
            let unsaved = writer.unsaved
            let isUrgent = unsaved.evictableBytes > store.bytesMax / 16 && !writer.hasFailed
            let busyInterval = Self.flushInterval * Int64(1 + writer.indexBytes / Self.indexBytesPerFlush)
            let isSaved = unsaved.isEmpty && !writer.hasUnsavedFacts
            let isIdle = isSaved && !writer.hasFailed && maintenance.flushedInstallation == store.installation
            let interval = isIdle ? Self.idleFlushInterval : busyInterval
            guard isLast || isUrgent || expiry != nil || waited >= interval else { return }
            maintenance.lastFlush = monotonicNow
            maintenance.flushedInstallation = store.installation
            writer.flush(isLast: isLast, expiry: expiry)
        }
    }

    private var now: Int64 { min(max(0, clock.now), historyTimeMax - 1) }

    /// - Returns: the time before which files may be deleted; nil without a retention period.
    private func expire(_ maintenance: inout Maintenance) -> Int64? {
        maintenance.retention?.apply(to: store, now: now, monotonic: monotonicNow)
    }

    private func reportDroppedOwnership(_ maintenance: inout Maintenance) {
        let until = store.ownershipDroppedUntil
        guard exchange(&maintenance.ownershipDroppedUntil, with: until) != until else { return }
        logger.warning("The history has reached its limit of shard moves; its oldest times are no longer readable")
    }

    private func reportClockStep(_ maintenance: inout Maintenance) {
        let before = maintenance.clockOffset
        maintenance.clockOffset = store.clockOffset
        guard let before, let after = maintenance.clockOffset, after != before else { return }
        logger.notice(
            after < before
                ? "The time of arriving datagrams stepped forward; the history has a gap for the skipped time"
                : "The time of arriving datagrams stepped backward; the history hides what it has of the repeated times"
        )
    }
}
