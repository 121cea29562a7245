// Measures the CPU time of one request. Tasks share threads with the background jobs, so only their executor can.

private import Dispatch
private import Glibc
internal import Synchronization

package final class CPUMeter: TaskExecutor {
    /// For unstructured tasks, which do not inherit the executor.
    @TaskLocal package static var current: CPUMeter?

    /// With this target, it uses the threads of the cooperative pool.
    private let queue = DispatchQueue(label: "weir-metered", target: .global())
    private let nanoseconds = Atomic(0)
    /// Scans of the history have threads of their own. By worker; nil stands for this process.
    private let scans = Mutex<[String?: Int]>([:])

    package init() {}

    /// Without the scans.
    package var time: Duration { .nanoseconds(nanoseconds.load(ordering: .relaxed)) }
    /// One sum for each process.
    package var scanNanoseconds: [Int] { scans.withLock { Array($0.values) } }

    package static func measure<Result: Sendable>(_ body: () async throws -> Result) async rethrows -> (
        result: Result, meter: CPUMeter
    ) {
        let meter = CPUMeter()
        let result = try await $current.withValue(meter) {
            try await withTaskExecutorPreference(meter) { try await body() }
        }
        // The last job is counted only when it has returned.
        await withCheckedContinuation { continuation in meter.queue.async { continuation.resume() } }
        return (result, meter)
    }

    /// - Parameter start: of ``threadNanoseconds()``.
    package func addScan(onThisThreadSince start: Int) {
        addScan(nanoseconds: Self.threadNanoseconds() - start, at: nil)
    }

    package func addScan(nanoseconds: Int, at worker: String?) {
        scans.withLock { $0[worker, default: 0] &+= nanoseconds }
    }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async {
            let start = Self.threadNanoseconds()
            job.runSynchronously(on: self.asUnownedTaskExecutor())
            self.nanoseconds.add(Self.threadNanoseconds() - start, ordering: .relaxed)
        }
    }

    package static func threadNanoseconds() -> Int {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return time.tv_sec * 1_000_000_000 + time.tv_nsec
    }
}
