// Runs the history of one process: the thread that maintains and persists it, and the threads of scans. None of them is an executor.

internal import Clocks
internal import Datagrams
package import History
package import Logging
internal import Synchronization

package final class HistoryService: Sendable {
    package struct Configuration: Sendable {
        /// Unit: bytes.
        package var memoryMax: Int, diskMax: Int
        package var directory: String?
        package var executors: Int
        /// The limit of the whole process, which determines how many scans run at a time. Unit: bytes.
        package var processMemoryMax = Int.max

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
        var hasCheckedClock = false
    }

    package let store: HistoryStore
    package let scans: ScanThreads
    private let maintenance: Mutex<Maintenance>
    private let stopping = Semaphore(), stopped = Semaphore()
    private let logger: Logger

    /// Time between two writes, which is what a crash loses; longer while there is nothing to write. Unit: nanoseconds.
    private static let flushInterval: Int64 = 2_000_000_000, idleFlushInterval: Int64 = 30_000_000_000

    /// Throws if the directory cannot be used.
    package init(_ configuration: Configuration, logger: Logger) throws {
        let store = HistoryStore(bytesMax: configuration.memoryMax, writers: configuration.executors)
        (self.store, self.logger) = (store, logger)
        scans = ScanThreads(processMemoryMax: configuration.processMemoryMax)
        var writer: SegmentWriter?
        if let path = configuration.directory {
            writer = try SegmentWriter(path: path, bytesMax: configuration.diskMax, store: store, logger: logger)
        }
        maintenance = Mutex(Maintenance(tasks: HistoryMaintenance(store), writer: writer))
        startThread(named: "weir-history") { [self] in
            while !stopping.wait(atMost: .milliseconds(250)) { maintain() }
            maintain(isLast: true)
            stopped.signal()
        }
    }

    /// Writes what is left and ends the thread. Blocks.
    package func stop() {
        stopping.signal()
        stopped.wait()
    }

    /// Does what is due. A replay calls this as well, because it may be much faster than the thread. Blocks.
    package func maintain(isLast: Bool = false) {
        maintenance.withLock { maintenance in
            maintenance.tasks.run()
            guard let writer = maintenance.writer, let seen = store.seen else { return }
            if !maintenance.hasCheckedClock, seen.upperBound + HistoryService.flushInterval < writer.until {
                logger.warning("The history directory has later times than the clock; nothing is recorded until the clock reaches them")
            }
            maintenance.hasCheckedClock = true
            let unsaved = store.unsaved, waited = monotonicNow - maintenance.lastFlush
            let bytes = unsaved.blocks.joined().reduce(0) { $0 + $1.unsavedBytes }
            let isUrgent = bytes > store.bytesMax / 8 && !writer.hasFailed
            guard isLast || isUrgent || waited >= (bytes > 0 ? HistoryService.flushInterval : HistoryService.idleFlushInterval) else {
                return
            }
            maintenance.lastFlush = monotonicNow
            writer.flush(unsaved)
        }
    }
}
