// Equal requests share a computation, which ends when nobody waits for it.

import Clocks
import FairWaiting
import SimulatedTime
import Supervision
import Testing

@Suite struct SharedComputationTests {
    private let time = SimulatedTime(), trace = Trace(), shared = SharedComputation<String>()

    /// Requests a computation that takes a second.
    private func request(_ name: String, count: Int = 1) async throws -> [Task<Void, any Error>] {
        let before = shared.waiterCount
        let tasks = (0..<count).map { _ in
            Task {
                try await shared.run(name) {
                    await time.clock.sleep(.seconds(1))
                    trace.add(Task.isCancelled ? "\(name) cancelled" : name)
                    if name == "bad" { throw JobError("failed") }
                }
            }
        }
        try #require(try await comesTrue { shared.waiterCount == before + count && time.sleepers.count == 1 })
        return tasks
    }

    private func finish(_ count: Int) async throws {
        for _ in 0..<count {
            try #require(try await comesTrue { time.sleepers.count == 1 })
            time.advance(seconds: 1)
        }
    }

    @Test func requestsShareTheNextComputation() async throws {
        let tasks = try await request("a") + request("a", count: 100) + request("b") + request("a", count: 100)
        let failing = try await request("bad", count: 2)
        try await finish(4)
        for task in tasks { try await task.value }
        for task in failing { await #expect(throws: JobError.self) { try await task.value } }
        #expect(trace.all == ["a", "a", "b", "bad"])
    }

    @Test func abandonedComputationsEndOrNeverBegin() async throws {
        let running = try await request("a")
        let queued = try await request("a", count: 200)
        let shared = try await request("b", count: 2)
        for task in queued + [shared[0]] + running {
            task.cancel()
            await #expect(throws: CancellationError.self) { try await task.value }
        }
        try #require(try await comesTrue { trace.all == ["a cancelled"] })
        try await finish(1)
        try await shared[1].value
        #expect(trace.all == ["a cancelled", "b"])
    }
}
