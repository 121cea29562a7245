// Scheduling, restarts, leadership and shutdown of background jobs, in simulated time.

import Clocks
import FairWaiting
import InMemoryLogging
import Logging
import SimulatedTime
import Supervision
import Synchronization
import Testing

/// What jobs have done, in order.
final class Trace: Sendable {
    private let entries = Mutex<[String]>([])

    var all: [String] { entries.withLock { $0 } }
    func add(_ entry: String) { entries.withLock { $0.append(entry) } }
}

private final class Election: Sendable {
    let term = Mutex<Int?>(1)
}

@Suite struct SupervisorTests {
    private let time = SimulatedTime(), trace = Trace(), election = Election(), log = InMemoryLogHandler()

    private func supervisor(isStepping: Bool = false) -> Supervisor {
        Supervisor(
            clock: time.clock, leader: LeaderStatus { election.term.withLock { $0 } }, isStepping: isStepping,
            logger: Logger(label: "test") { _ in log })
    }

    /// Waits until the only job sleeps this long, and wakes it.
    private func pass(_ seconds: Double) async throws {
        try #require(try await comesTrue { time.sleepers == [.seconds(seconds)] }, "\(time.sleepers)")
        time.advance(seconds: seconds)
    }

    @Test func aFailedJobKeepsItsScheduleAndIsLoggedOnce() async throws {
        let supervisor = supervisor()
        let start = time.now
        supervisor.start([
            Job("flaky", every: .seconds(10)) { _ in
                trace.add("run")
                time.advance(seconds: 0.25)
                if trace.all.count < 4 { throw JobError("disk full") }
            }
        ])
        for _ in 0..<2 { try await pass(10) }
        try #require(try await comesTrue { supervisor.statuses[0].runs == 3 })
        var status = supervisor.statuses[0]
        #expect(status.failures == 3 && status.error == "disk full" && status.lastDuration == .milliseconds(250))
        #expect(status.lastRun == start + 20_500_000_000)
        try await pass(10)
        try #require(try await comesTrue { time.sleepers == [.seconds(10)] })
        status = supervisor.statuses[0]
        #expect(status.runs == 4 && status.failures == 3 && status.error == nil && status.state == .idle)
        #expect(log.entries.map(\.message) == ["Background job failed", "Background job recovered"])
        await supervisor.stop()
    }

    @Test func aContinuousJobIsRestartedWithBackoff() async throws {
        let supervisor = supervisor()
        supervisor.start([
            Job(continuous: "short-lived") { _ in
                trace.add("run")
                if trace.all.count == 9 { time.advance(seconds: 3600) }
            }
        ])
        for seconds in [1.0, 2, 4, 8, 16, 32, 60, 60, 1, 2] { try await pass(seconds) }
        #expect(supervisor.statuses[0].error == "ended unexpectedly")
        await supervisor.stop()
    }

    @Test func jobsStopInReverseOrderAndAreAwaited() async throws {
        let supervisor = supervisor()
        supervisor.start(
            ["a", "b", "c"].map { name in
                var job = Job(continuous: name) { clock in
                    await clock.sleep(.seconds(1))
                    for _ in 0..<100 { await Task.yield() }
                    trace.add("\(name) ended")
                }
                job.onStop = { trace.add("\(name) stopped") }
                return job
            })
        try #require(try await comesTrue { time.sleepers.count == 3 })
        await supervisor.stop()
        await supervisor.stop()
        supervisor.start([Job(continuous: "late") { _ in }])
        #expect(trace.all == ["c ended", "c stopped", "b ended", "b stopped", "a ended", "a stopped"])
        #expect(supervisor.statuses.map(\.state) == [.stopped, .stopped, .stopped])
        #expect(log.entries.isEmpty)
    }

    @Test func aLeaderOnlyJobBeginsEachTermFromStandby() async {
        let supervisor = supervisor(isStepping: true)
        var job = Job("leader", every: .seconds(1), [.leaderOnly, .followsData]) { _ in trace.add("run") }
        job.onStandby = { trace.add("standby") }
        supervisor.start([job])
        var states: [JobStatus.State] = []
        for term in [1, 1, nil, 2, 3] {
            election.term.withLock { $0 = term }
            time.advance(seconds: 1)
            await supervisor.step(to: time.now)
            states.append(supervisor.statuses[0].state)
        }
        #expect(trace.all == ["run", "run", "standby", "run", "standby", "run"])
        #expect(states == [.idle, .idle, .standby, .idle, .idle])
    }

    @Test func aJobThatFollowsTheDataWaitsForItsTime() async throws {
        let capture = StateClock(.capture)
        let supervisor = Supervisor(clock: time.clock.following(capture), logger: Logger(label: "test") { _ in log })
        supervisor.start([Job("check", every: .seconds(1), .followsData) { trace.add("\($0.dataTime())") }])
        try #require(try await comesTrue { time.sleepers.count == 1 })
        capture.advance(to: 7)
        time.advance(seconds: 1)
        try #require(try await comesTrue { !trace.all.isEmpty })
        #expect(trace.all == ["7"])
        await supervisor.stop()
    }

    @Test func stepsFollowTheScheduleAndThenTheClockDoes() async throws {
        let supervisor = supervisor(isStepping: true)
        supervisor.start(
            [("slow", 1000), ("fast", 400)].map { name, milliseconds in
                Job(name, every: .milliseconds(milliseconds), .followsData) {
                    trace.add($0.isStepped ? "\(name) \($0.dataTime() / 1_000_000)" : "\(name) live")
                }
            })
        for milliseconds: Int64 in [0, 200, 400, 600, 800, 1000, 1200, 100] {
            await supervisor.step(to: milliseconds * 1_000_000)
        }
        #expect(
            trace.all == ["slow 0", "fast 0", "fast 400", "fast 800", "slow 1000", "fast 1200", "slow 100", "fast 100"])
        supervisor.endStepping()
        await supervisor.step(to: .max)
        try #require(try await comesTrue { time.sleepers.count == 2 })
        #expect(trace.all.dropFirst(8).sorted() == ["fast live", "slow live"])
        await supervisor.stop()
    }

    @Test func anIdleJobIsOmittedButRetainsItsSchedule() async {
        let supervisor = supervisor(isStepping: true)
        let producer = Job("producer", every: .milliseconds(1000), .followsData) { _ in trace.add("work") }
        var consumer = Job("consumer", every: .milliseconds(400), .followsData) {
            trace.add("done \($0.dataTime() / 1_000_000)")
        }
        consumer.isIdle = { trace.all.last != "work" }
        supervisor.start([producer, consumer])
        var steps: [Int64] = []
        for milliseconds in stride(from: Int64(0), through: 2000, by: 200)
        where !supervisor.skipStep(to: milliseconds * 1_000_000) {
            steps.append(milliseconds)
            await supervisor.step(to: milliseconds * 1_000_000)
        }
        #expect(steps == [0, 1000, 1200, 2000])
        #expect(trace.all == ["work", "done 0", "work", "done 1200", "work", "done 2000"])
    }

    @Test func aSignalEndsAWaitAndSoDoTheLimitAndCancellation() async throws {
        let signal = ChangeSignal()
        func waiting(for count: Int) async throws -> Task<Bool, Never> {
            let task = Task { await signal.wait(atMost: .seconds(5), on: time.clock) { trace.all.count >= count } }
            try #require(try await comesTrue { time.sleepers == [.seconds(5)] })
            return task
        }
        var task = try await waiting(for: 2)
        for _ in 0..<2 {
            trace.add("change")
            signal.notify()
        }
        #expect(await task.value)
        try #require(try await comesTrue { time.sleepers.isEmpty })
        task = try await waiting(for: 3)
        time.advance(seconds: 5)
        #expect(await !task.value)
        task = try await waiting(for: 3)
        task.cancel()
        #expect(await !task.value)
    }
}
