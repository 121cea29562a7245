// The clock of the control plane. It is passed in, so that the same code runs live, on a capture's time, and in
// simulated time.

package struct JobClock: Sendable {
    /// Wall-clock time, for what outlives the process or leaves it. Unit: nanoseconds since the Unix epoch.
    package let now: @Sendable () -> Int64
    /// The time for which data is queried. It differs from `now` only during and after a replay.
    package private(set) var dataTime: @Sendable () -> Int64
    /// Monotonic time, for timeouts. It continues while the machine is suspended, as leases do.
    package let elapsed: @Sendable () -> Duration
    /// Returns early when the task is cancelled.
    package let sleep: @Sendable (Duration) async -> Void
    /// Sleeps like `sleep`, and may repeat that for a short while without waking the task, as long as it is idle.
    package private(set) var sleepWhileIdle:
        @Sendable (Duration, _ isIdle: @escaping @Sendable () -> Bool) async -> Void
    /// Whether the data waits for the running job. The job should then wait for its own effects too, so that results do
    /// not depend on the pace.
    package private(set) var isStepped = false

    package init(
        now: @escaping @Sendable () -> Int64 = { SteadyClock.now }, elapsed: @escaping @Sendable () -> Duration,
        sleep: @escaping @Sendable (Duration) async -> Void
    ) {
        self.now = now
        self.elapsed = elapsed
        self.sleep = sleep
        sleepWhileIdle = { duration, _ in await sleep(duration) }
        dataTime = now
    }

    package static let machine: JobClock = {
        var clock = JobClock(
            elapsed: { .nanoseconds(monotonicNow) }, sleep: { await TimerThread.shared.sleep(for: $0) })
        clock.sleepWhileIdle = { await TimerThread.shared.sleep(for: $0, while: $1) }
        return clock
    }()

    /// This clock with the data time of the sources.
    package func following(_ sources: StateClock) -> JobClock {
        var clock = self
        clock.dataTime = { sources.now }
        return clock
    }

    /// This clock with its data time stopped at one moment.
    package func stepped(to time: Int64) -> JobClock {
        var clock = self
        clock.dataTime = { time }
        clock.isStepped = true
        return clock
    }

    /// Runs `body` after each pause until the task is cancelled. This is for timers that end with a connection or a
    /// leader term; a `Supervisor` runs the others.
    package func every(_ pause: Duration, isolation: isolated (any Actor)? = #isolation, _ body: () async -> Void) async
    {
        while true {
            await sleep(pause)
            guard !Task.isCancelled else { return }
            await body()
        }
    }
}

extension Duration {
    package var nanoseconds: Int64 { Int64(clamping: attoseconds / 1_000_000_000) }
}
