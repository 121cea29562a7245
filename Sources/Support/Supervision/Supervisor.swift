// Starts the background jobs of a process, restarts them, and stops them in reverse order.
//
// Live, each job has its own task, so a slow one delays no other. During a replay and in simulations, `step(to:)` runs
// the jobs that follow the data instead: on the same schedule, but one after the other in the order of their start, so
// that results are reproducible.

package import Clocks
package import Logging
internal import Synchronization

package final class Supervisor: Sendable {
    private struct Entry {
        let job: Job
        var status: JobStatus
        var task: Task<Void, Never>?
        /// The leader term of the latest run.
        var term: Int?
        /// The data times at which the job is not due. Earlier ones are possible: a replay at its recorded pace follows
        /// the machine's clock when that is set back.
        var pauseAfterStep: Range<Int64> = 0..<0

        mutating func beginPause(at time: Int64) {
            let (end, overflows) = time.addingReportingOverflow(max(0, job.pause?(status).nanoseconds ?? .max))
            pauseAfterStep = time..<(overflows ? .max : end)
        }
    }

    private struct State {
        var entries: [Entry] = []
        var isStepping: Bool
        var isStopping = false
    }

    package let clock: JobClock
    package let leader: LeaderStatus
    private let logger: Logger
    private let hasOwnReplay: Bool
    private let state: Mutex<State>

    private static let backoffMin = Duration.seconds(1), backoffMax = Duration.seconds(60)

    /// - Parameter isStepping: whether the jobs that follow the data run only in `step(to:)`, until `endStepping()`.
    package init(
        clock: JobClock = .machine, leader: LeaderStatus = .standalone, isStepping: Bool = false, logger: Logger
    ) {
        self.clock = clock
        self.leader = leader
        self.logger = logger
        hasOwnReplay = isStepping
        state = Mutex(State(isStepping: isStepping))
    }

    /// In the order of their start.
    package var statuses: [JobStatus] { state.withLock { $0.entries.map(\.status) } }

    /// Does nothing after `stop()`.
    package func start(_ jobs: [Job]) {
        state.withLock { state in
            guard !state.isStopping else { return }
            state.entries += jobs.map {
                Entry(job: $0, status: JobStatus(name: $0.name, isLeaderOnly: $0.options.contains(.leaderOnly)))
            }
            startTasks(&state)
        }
    }

    /// Runs the jobs that are due at this time of the data. Calls must not overlap.
    /// - Parameter time: nanoseconds since the Unix epoch.
    package func step(to time: Int64) async {
        for (index, isIdle) in dueJobs(at: time) {
            // An earlier job of this step may have given it work.
            if !isIdle() { await runOnce(index, on: clock.stepped(to: time)) }
            change(index) { $0.beginPause(at: time) }
        }
    }

    /// Takes a step at once if all jobs that are due are idle.
    /// - Returns: false if the caller must call `step(to:)`.
    package func skipStep(to time: Int64) -> Bool {
        let due = dueJobs(at: time)
        guard due.allSatisfy({ $0.isIdle() }) else { return false }
        for job in due { change(job.index) { $0.beginPause(at: time) } }
        return true
    }

    private func dueJobs(at time: Int64) -> [(index: Int, isIdle: @Sendable () -> Bool)] {
        state.withLock { state in
            guard state.isStepping, !state.isStopping else { return [] }
            return state.entries.indices.compactMap { index in
                let isStepped = state.entries[index].task == nil && state.entries[index].job.pause != nil
                guard isStepped, !state.entries[index].pauseAfterStep.contains(time) else {
                    return nil
                }
                return (index, state.entries[index].job.isIdle)
            }
        }
    }

    /// From now on the clock schedules all jobs.
    package func endStepping() {
        state.withLock { state in
            state.isStepping = false
            if !state.isStopping { startTasks(&state) }
        }
    }

    /// Returns when all jobs have ended. A job may rely on those that were started before it.
    package func stop() async {
        let entries = state.withLock { state in
            defer { state.isStopping = true }
            return state.isStopping ? [] : state.entries
        }
        for (index, entry) in entries.enumerated().reversed() {
            entry.task?.cancel()
            await entry.task?.value
            await entry.job.onStop()
            change(index) { $0.status.state = .stopped }
        }
    }

    private func startTasks(_ state: inout State) {
        for (index, entry) in state.entries.enumerated() where entry.task == nil {
            if state.isStepping, entry.job.options.contains(.followsData) { continue }
            state.entries[index].task = Task { await runRepeatedly(index, entry.job) }
        }
    }

    private func runRepeatedly(_ index: Int, _ job: Job) async {
        var backoff = Duration.zero
        while !Task.isCancelled {
            await runOnce(index, on: clock)
            let status = change(index) { $0.status }
            if let pause = job.pause?(status) {
                await clock.sleepWhileIdle(pause, job.isIdle)
                continue
            }
            let wasStable = status.lastDuration ?? .zero >= Supervisor.backoffMax
            backoff =
                wasStable ? Supervisor.backoffMin : min(max(backoff * 2, Supervisor.backoffMin), Supervisor.backoffMax)
            await clock.sleep(backoff)
        }
    }

    private func runOnce(_ index: Int, on clock: JobClock) async {
        let job = change(index) { $0.job }
        if job.options.contains(.leaderOnly), await !confirmLeadership(index, job) { return }
        // A cluster learns the time of a replay at its end. Until then, a job would date its findings 1970.
        let hasDataTime = hasOwnReplay || clock.dataTime() != 0
        if job.options.contains(.followsData), !hasDataTime { return }
        let begin = clock.elapsed()
        let now = clock.now()
        change(index) { entry in
            entry.status.state = .running
            entry.status.lastRun = now
        }
        var failure: String?
        do {
            try await job.run(clock)
            if job.pause == nil { failure = "ended unexpectedly" }
        } catch {
            failure = "\(error)"
        }
        guard !Task.isCancelled else { return }
        let duration = clock.elapsed() - begin
        let previous = change(index) { entry in
            defer { entry.status.error = failure }
            entry.status.state = .idle
            entry.status.lastDuration = duration
            entry.status.runs += 1
            if failure != nil { entry.status.failures += 1 }
            return entry.status.error
        }
        // Only changes are logged: some jobs run five times per second.
        if let failure, previous == nil {
            logger.error("Background job failed", metadata: ["job": "\(job.name)", "error": "\(failure)"])
        } else if failure == nil, previous != nil {
            logger.notice("Background job recovered", metadata: ["job": "\(job.name)"])
        }
    }

    /// Another coordinator may have led between two runs, however short the pause, so a new term begins with the
    /// standby state too.
    private func confirmLeadership(_ index: Int, _ job: Job) async -> Bool {
        let term = await leader.term()
        let previous = change(index) { entry in
            defer { entry.term = term }
            if term == nil {
                entry.status.state = .standby
                entry.status.error = nil
            }
            return entry.term
        }
        if term == nil || previous != nil && previous != term { await job.onStandby() }
        return term != nil
    }

    private func change<Value: Sendable>(_ index: Int, _ body: (inout Entry) -> Value) -> Value {
        state.withLock { body(&$0.entries[index]) }
    }
}
