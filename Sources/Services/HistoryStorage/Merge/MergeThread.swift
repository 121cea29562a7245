// Merges one segment at a time, at a low priority. A merge only speeds up queries, so it pauses while compaction is
// behind, and is given up at the memory limit.

internal import Clocks
internal import DataFiles
internal import Datagrams
internal import History
internal import Logging
internal import Synchronization

final class MergeThread: Sendable {
    /// Calls the `SegmentWriter` while nothing else uses it.
    struct Writer: Sendable {
        let nextMerge: @Sendable (_ except: Set<Int>) -> SegmentMerge?
        let install: @Sendable ([SegmentMerge.Output], SegmentMerge) throws -> Void
    }

    private let store: HistoryStore
    private let scans: ScanThreads
    private let logger: Logger
    private let stopping = Semaphore()
    private let isStopped = Atomic(false)
    /// By segment: the monotonic time at which its merge failed. It is locked during a merge.
    private let failures = Mutex<[Int: Int64]>([:])

    /// The key of a failure that all merges would have.
    private static let allSegments = -1
    private static let retryInterval: Int64 = 600_000_000_000

    init(_ store: HistoryStore, scans: ScanThreads, logger: Logger) {
        self.store = store
        self.scans = scans
        self.logger = logger
    }

    func start(_ writer: Writer) {
        startThread(named: "weir-merge") { [self] in
            lowerThreadPriority()
            while !isStopped.load(ordering: .relaxed) {
                let hasMerged = failures.withLock { mergeNext(&$0, writer) }
                if !hasMerged { _ = stopping.wait(atMost: .seconds(1)) }
            }
        }
    }

    /// Waits until the temporary files are deleted. An unfinished merge is repeated after the next start.
    func stop() {
        isStopped.store(true, ordering: .relaxed)
        stopping.signal()
        failures.withLock { _ in }
    }

    private var mustEnd: Bool { isStopped.load(ordering: .relaxed) || scans.isSuspended }

    private func mergeNext(_ failures: inout [Int: Int64], _ writer: Writer) -> Bool {
        guard !mustEnd else { return false }
        failures = failures.filter { monotonicNow - $0.value < Self.retryInterval }
        guard failures[Self.allSegments] == nil else { return false }
        guard let merge = writer.nextMerge(Set(failures.keys)) else { return false }
        do {
            try writer.install(merge.run(proceed: yieldToIngest), merge)
            return true
        } catch {
            if failures.isEmpty { report(error, of: merge) }
            let isDiskFull = (failure(error) as? StoreError)?.reason == .diskFull
            failures[isDiskFull ? Self.allSegments : merge.source.number] = monotonicNow
            return false
        }
    }

    private func yieldToIngest() throws {
        while store.isCompactionDue, !mustEnd { _ = stopping.wait(atMost: .milliseconds(20)) }
        if mustEnd { throw CancellationError() }
    }

    private func failure(_ error: any Error) -> any Error {
        (error as? SystemError).map { StoreError(cannot: "merge it", $0) as any Error } ?? error
    }

    private func report(_ error: any Error, of merge: SegmentMerge) {
        guard !(error is CancellationError || error is SegmentMerge.UnsupportedEncoding) else { return }
        logger.warning(
            "Failed to merge a segment of the history; queries for single agents are slower until a retry succeeds",
            metadata: ["file": "\(merge.directory.path)/\(merge.source.name)", "error": "\(failure(error))"])
    }
}
