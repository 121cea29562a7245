// A result is reused for a multiple of the time that it took.

import Clocks
import SimulatedTime
import Supervision
import Testing

struct ResultCacheTests {
    private let time = SimulatedTime()
    private let cache: ResultCache<String, Int>
    private static let reuse = Reuse(factor: 10, atMost: .seconds(60), costMin: .milliseconds(25))

    init() { cache = ResultCache(countMax: 2, retention: .seconds(100), clock: time.clock) }

    private func result(_ key: String, computing value: Int, in seconds: Double = 1, reuse: Reuse = reuse) async throws
        -> Int
    {
        try await cache.result(for: key) {
            time.advance(seconds: seconds)
            return (value, reuse)
        }
    }

    @Test(arguments: [(cost: 1.0, lifetime: 10.0), (cost: 20, lifetime: 60)])
    func theLifetimeFollowsTheCost(cost: Double, lifetime: Double) async throws {
        #expect(try await result("a", computing: 1, in: cost) == 1)
        time.advance(seconds: lifetime - 0.5)
        #expect(try await result("a", computing: 2) == 1)
        time.advance(seconds: 0.5)
        #expect(try await result("a", computing: 3) == 3)
    }

    @Test func cheapAndProvisionalResultsAreNotReused() async throws {
        #expect(try await result("a", computing: 1, in: 0.02) == 1)
        #expect(try await result("a", computing: 2, reuse: .never) == 2)
        #expect(cache["a"]?.value == 2, "those who have waited for it find it")
        #expect(try await result("a", computing: 3) == 3)
    }

    @Test func aFailureLeavesThePreviousResult() async throws {
        _ = try await result("a", computing: 1)
        time.advance(seconds: 11)
        await #expect(throws: JobError.self) { try await cache.result(for: "a") { throw JobError("failed") } }
        #expect(cache["a"]?.value == 1 && cache["a"]?.isFresh == false)
    }

    @Test func expiredResultsAreEvictedFirst() async throws {
        _ = try await result("lasting", computing: 1, in: 6)
        for key in ["a", "b"] { _ = try await result(key, computing: 1, reuse: .never) }
        #expect(cache["lasting"]?.isFresh == true && cache["a"] == nil)
    }

    @Test func oldResultsMakeRoom() async throws {
        for key in ["a", "b", "c"] { _ = try await result(key, computing: 1) }
        #expect(["a", "b", "c"].map { cache[$0] != nil } == [false, true, true])
        time.advance(seconds: 111)
        _ = try await result("d", computing: 1)
        #expect(cache["c"] == nil)
    }
}
