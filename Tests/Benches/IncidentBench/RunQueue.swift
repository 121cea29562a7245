// Runs all tasks on the calling thread, so that a scenario is reproducible and it is known when every task waits.

/// The concurrency runtime passes each job of the global executor to this function, if there is one.
@_silgen_name("swift_task_enqueueGlobal_hook")
nonisolated(unsafe) private var enqueueHook:
    (@convention(c) (_ job: UnsafeRawPointer, _ original: UnsafeRawPointer) -> Void)?

enum RunQueue {
    nonisolated(unsafe) private static var jobs: [UnownedJob] = []

    static func install() { enqueueHook = { job, _ in RunQueue.jobs.append(unsafeBitCast(job, to: UnownedJob.self)) } }

    /// Returns when all tasks have ended or wait.
    static func drain() {
        // The runtime's representation of "no actor".
        let generic = unsafeBitCast((0, 0), to: UnownedSerialExecutor.self)
        var next = 0
        while next < jobs.count {
            let job = jobs[next]
            next += 1
            job.runSynchronously(on: generic)
        }
        jobs.removeAll(keepingCapacity: true)
    }
}

/// The sleeping tasks of one process. Times are simulated seconds.
final class Timers: @unchecked Sendable {
    private var sleepers: [(id: Int, end: Double, continuation: UnsafeContinuation<Void, Never>)] = []
    private var lastID = 0

    /// Returns early if the task is cancelled.
    func sleep(until end: Double) async {
        guard !Task.isCancelled else { return }
        lastID += 1
        let id = lastID
        await withTaskCancellationHandler {
            await withUnsafeContinuation { sleepers.append((id, end, $0)) }
        } onCancel: {
            if let index = sleepers.firstIndex(where: { $0.id == id }) {
                sleepers.remove(at: index).continuation.resume()
            }
        }
    }

    func wake(at time: Double) {
        while let index = sleepers.firstIndex(where: { $0.end <= time }) {
            sleepers.remove(at: index).continuation.resume()
        }
        RunQueue.drain()
    }
}
