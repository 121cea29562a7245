// The inbox of a thread that works more cheaply on many jobs at once: its caches are warm, and it is woken less often.

internal import CSocket
internal import Synchronization

/// Jobs in order, from any number of threads to one.
package final class DeferringQueue<Job: Sendable>: Sendable {
    private let state = Mutex(State())
    private let wakeUp = Semaphore()

    private struct State {
        var jobs: [Job] = []
        /// Whether a job must not be deferred; then neither are those before it.
        var isUrgent = false, isClosed = false
        /// By the monotonic clock. With a `ContinuousClock.Instant`, whose size is not fixed, each access would look up
        /// type metadata.
        var lastTaken: Duration?
        /// What the taking thread is waiting for; nil if it is running, or has been woken.
        var awaited: Awaited?
    }

    private enum Awaited { case anyJob, urgentJob }

    private enum Step {
        case run([Job]?)
        case wait(Duration?)
    }

    package init() {}

    package func add(_ job: Job, isDeferrable: Bool) {
        change { state in
            state.jobs.append(job)
            if !isDeferrable { state.isUrgent = true }
        }
    }

    /// Makes `take` return the remaining jobs at once, and then nil.
    package func close() { change { $0.isClosed = true } }

    /// Waits for jobs and removes them all. Must not be called from a task.
    /// - Parameter interval: deferrable jobs wait until so much time has passed since jobs were last taken. A job after
    ///   a silence therefore does not wait, and a thread that needs all this time for its jobs never rests.
    package func take(interval: Duration) -> [Job]? {
        while true {
            switch nextStep(interval) {
            case .run(let jobs): return jobs
            case .wait(let duration?): wakeUp.wait(atMost: duration)
            case .wait(nil): wakeUp.wait()
            }
        }
    }

    private func nextStep(_ interval: Duration) -> Step {
        state.withLock { state in
            let now = Duration.nanoseconds(csocket_monotonic_ns())
            if !state.isUrgent, !state.isClosed {
                if let last = state.lastTaken, now < last + interval {
                    state.awaited = .urgentJob
                    return .wait(last + interval - now)
                }
                if state.jobs.isEmpty {
                    state.awaited = .anyJob
                    return .wait(nil)
                }
            }
            defer {
                state.jobs = []
                state.isUrgent = false
                state.lastTaken = now
                state.awaited = nil
            }
            return .run(state.jobs.isEmpty ? nil : state.jobs)
        }
    }

    private func change(_ body: (inout State) -> Void) {
        let wakes = state.withLock { state in
            body(&state)
            guard let awaited = state.awaited, awaited == .anyJob || state.isUrgent || state.isClosed else {
                return false
            }
            state.awaited = nil
            return true
        }
        if wakes { wakeUp.signal() }
    }
}
