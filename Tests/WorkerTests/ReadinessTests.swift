// When a worker tells a rolling restart that the next one may be stopped.

import Membership
import Testing

@testable import Worker

@Suite struct ReadinessTests {
    private let workers = (1...3).map { ShardMap.Worker(name: "w\($0)", incarnation: $0, address: "127.0.0.1:\($0)") }

    /// Whether the third worker is ready after each of these maps of one shard.
    private func readiness(after maps: [(workers: Int, incoming: Int?)]) throws -> [Bool] {
        var ownership = Ownership(incarnation: 3)
        return try maps.map { step in
            let members = Array(workers.prefix(step.workers))
            var map = ShardMap(epoch: ownership.epoch + 1, shardCount: 1, replicas: 2, workers: members)
            (map.owners[0].primary, map.owners[0].incoming) = (0, step.incoming)
            ownership.adopt(map, try #require(ownership.change(to: map)))
            return ownership.isReady
        }
    }

    @Test func aMapFromBeforeTheJoinDoesNotCount() throws {
        #expect(try readiness(after: [(2, nil), (3, 2), (3, nil)]) == [false, false, true])
    }

    @Test func handoversBetweenOtherWorkersDelayReadiness() throws {
        #expect(try readiness(after: [(3, 1), (3, nil)]) == [false, true])
    }

    @Test func laterHandoversDoNotEndReadiness() throws {
        #expect(try readiness(after: [(3, nil), (3, 2)]) == [true, true])
    }
}
