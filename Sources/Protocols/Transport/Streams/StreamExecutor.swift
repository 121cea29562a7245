// Runs tasks on the event loop of a message stream. Elsewhere, each message that they send or receive wakes two
// threads.

private import Dispatch
internal import NIOCore

final class StreamExecutor: TaskExecutor {
    private let eventLoop: any EventLoop
    private let outcome: StreamOutcome

    init(eventLoop: any EventLoop, outcome: StreamOutcome) { (self.eventLoop, self.outcome) = (eventLoop, outcome) }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        let run: @Sendable () -> Void = { unsafe job.runSynchronously(on: self.asUnownedTaskExecutor()) }
        // Once the stream has ended, the event loop may shut down, and the task must still finish.
        if outcome.value == nil { eventLoop.execute(run) } else { DispatchQueue.global().async(execute: run) }
    }
}
