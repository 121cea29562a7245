// Executors for work whose delay other nodes take for a failure. Swift's cooperative pool has one thread per core and
// does not preempt, so a few long queries occupy all of it. A serial dispatch queue gets a thread regardless.
//
// A task that prefers such an executor still waits for the pool if it calls `Task.sleep` (use `JobClock`), awaits a
// `Task` without the preference, or enters an actor that pool tasks use too (give that actor the `actorExecutor`).

private import Dispatch

package final class ReservedExecutor: TaskExecutor {
    /// Acquires and renews the leader lease.
    package static let election = ReservedExecutor("weir-election")
    /// Sends and receives the heartbeats of members.
    package static let membership = ReservedExecutor("weir-membership")
    /// Sends events to standby coordinators, and confirms them.
    package static let replication = ReservedExecutor("weir-replication")
    /// Runs the steps of a replay. Their many short tasks would each wake another thread of the pool.
    package static let replay = ReservedExecutor("weir-steps")
    /// For the unstructured tasks that a step of a replay awaits, which do not inherit its preference.
    @TaskLocal package static var ofStep: ReservedExecutor?

    private let serial: QueueExecutor

    private init(_ label: String) { serial = QueueExecutor(label) }

    package var actorExecutor: UnownedSerialExecutor { serial.asUnownedSerialExecutor() }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        serial.queue.async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}

private final class QueueExecutor: SerialExecutor {
    let queue: DispatchQueue

    init(_ label: String) { queue = DispatchQueue(label: label) }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async { job.runSynchronously(on: self.asUnownedSerialExecutor()) }
    }
}
