// When a worker tells a rolling restart that the next one may be stopped.

import Membership
import Testing

@testable import Worker

@Suite struct ReadinessTests {
    private let start = ContinuousClock.now
    private var readiness = Readiness(incarnation: 3)

    /// Passes a map of one shard to the third worker, and returns whether that is ready.
    private mutating func note(workers count: UInt64, incoming: Int?, after delay: Duration = .zero) -> Bool {
        let workers = (1...count).map { ShardMap.Worker(name: "w\($0)", incarnation: $0, address: "127.0.0.1:\($0)") }
        var map = ShardMap(shardCount: 1, replicas: 2, workers: workers)
        (map.owners[0].primary, map.owners[0].incoming) = (0, incoming)
        readiness.note(map, at: start + delay)
        return readiness.isReady
    }

    @Test mutating func aMapFromBeforeTheJoinDoesNotCount() {
        let results = [note(workers: 2, incoming: nil), note(workers: 3, incoming: 2), note(workers: 3, incoming: nil)]
        #expect(results == [false, false, true])
    }

    @Test mutating func handoversBetweenOtherWorkersDelayReadiness() {
        let results = [note(workers: 3, incoming: 1), note(workers: 3, incoming: nil)]
        #expect(results == [false, true])
    }

    @Test mutating func laterHandoversDoNotEndReadiness() {
        let results = [note(workers: 3, incoming: nil), note(workers: 3, incoming: 2)]
        #expect(results == [true, true])
    }

    @Test mutating func theWaitEndsOnceAtItsLimit() {
        _ = note(workers: 3, incoming: 2)
        _ = note(workers: 3, incoming: 2, after: .seconds(200))
        let ended = [299, 300, 301].map { readiness.endOverdueWait(at: start + .seconds($0)) }
        #expect(ended == [false, true, false])
        #expect(readiness.isReady)
    }

    @Test mutating func aWorkerThatNoMapIncludesIsNeverReady() {
        _ = note(workers: 2, incoming: nil)
        let hasEnded = readiness.endOverdueWait(at: start + .seconds(3_600))
        #expect(!hasEnded && !readiness.isReady)
    }
}
