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

    package static func measure<Result: Sendable>(_ body: () async throws -> Result) async rethrows -> (
        result: Result, time: Duration
    ) {
        let meter = CPUMeter()
        let result = try await $current.withValue(meter) {
            try await withTaskExecutorPreference(meter) { try await body() }
        }
        // The last job is counted only when it has returned.
        await withCheckedContinuation { continuation in meter.queue.async { continuation.resume() } }
        return (result, .nanoseconds(meter.nanoseconds.load(ordering: .relaxed)))
    }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async {
            let start = Self.threadNanoseconds()
            job.runSynchronously(on: self.asUnownedTaskExecutor())
            self.nanoseconds.add(Self.threadNanoseconds() - start, ordering: .relaxed)
        }
    }

    private static func threadNanoseconds() -> Int {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return time.tv_sec * 1_000_000_000 + time.tv_nsec
    }
}
