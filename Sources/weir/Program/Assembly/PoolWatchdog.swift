// Ends a node whose cooperative pool has stopped for good. Its lease renewals and heartbeats do not need that pool, so
// it would otherwise remain the leader, win an election, or own shards forever. Resigning would not be enough: closing
// its streams and BGP sessions needs the pool too.

internal import Dispatch
internal import Glibc
internal import Logging
internal import Synchronization

final class PoolWatchdog: Sendable {
    /// Far longer than any query should take, because a worker loses what it has only in memory.
    private static let stalledSecondsMax = 120

    private let logger: Logger
    private let hasProbeRun = Atomic(false)

    init(logger: Logger) { self.logger = logger }

    /// It runs until the process ends.
    func start() {
        DispatchQueue(label: "weir-watchdog").async {
            while self.probe() {}
            self.logger.exitProcess(
                "Exiting so that other nodes take over: the thread pool is unresponsive",
                metadata: ["seconds": "\(PoolWatchdog.stalledSecondsMax)"])
        }
    }

    /// Whether the pool runs a task in time. Counts pauses instead of reading a clock, so that a process that was
    /// suspended does not end when it resumes.
    private func probe() -> Bool {
        Task { self.hasProbeRun.store(true, ordering: .relaxed) }
        for _ in 0..<PoolWatchdog.stalledSecondsMax {
            sleep(1)
            if hasProbeRun.exchange(false, ordering: .relaxed) { return true }
        }
        return false
    }
}
