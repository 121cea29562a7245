// A query under a map that has been replaced: the coordinator is told so, learns the new map, repeats the query, and gets a
// complete answer.

import AgentRecords
import Clocks
import ExactStatistics
import Membership
import MetricCatalogue
import Queries
import QueryDistribution
import QueryScope
import ShardEngine
import Synchronization
import Testing

@testable import Worker

/// Answers one query if it has the right map.
private struct Host: ShardHost {
    let shardCount: Int
    let isAskedBy: UInt64
    let ownEpoch: UInt64
    let name: String

    func answer<Query: GatheredQuery>(_ query: Query, at instant: Instant) async throws -> Query.Answer {
        if isAskedBy < ownEpoch { throw HostUnavailable(host: name, why: "test", newerEpoch: ownEpoch) }
        guard let answer = Arrivals(byName: [name: 1]) as? Query.Answer else { throw other }
        return answer
    }

    private var other: HostUnavailable { HostUnavailable(host: name, why: "not asked here") }
    func measure(_ query: MetricQuery, at instant: Instant) async throws -> any Measurement { throw other }
    func rows(_ query: RowQuery, at instant: Instant) -> any RowSource { NoRows() }
    func text(_ query: TextQuery, at instant: Instant) -> any TextSource { NoText() }
    func flows(_ query: ActiveFlowsQuery, at instant: Instant) async throws -> (any FlowMeasurement)? { throw other }
}

private struct NoRows: RowSource {
    func next() async throws -> [Row]? { nil }
}

private struct NoText: TextSource {
    func next() async throws -> TextPage? { nil }
}

@Suite struct OlderMapTests {
    /// Two hosts, the second of which has a newer map, according to which the first one now owns its shards.
    @Test func theCoordinatorAsksAgainByTheNewMap() async throws {
        let questions = Atomic<Int>(0), changes = ChangeSignal()
        let coordinator = QueryCoordinator(
            hosts: {
                defer { changes.notify() }
                // The map arrives while the coordinator waits for it.
                let count = questions.add(1, ordering: .relaxed).newValue
                guard count > 3 else {
                    return HostSet(
                        hosts: [
                            Host(shardCount: 1, isAskedBy: 4, ownEpoch: 4, name: "a"),
                            Host(shardCount: 1, isAskedBy: 4, ownEpoch: 5, name: "b"),
                        ], shardCount: 2, epoch: 4)
                }
                return HostSet(hosts: [Host(shardCount: 2, isAskedBy: 5, ownEpoch: 5, name: "a")], shardCount: 2, epoch: 5)
            }, clock: StateClock(.machine), catalogue: .standard, hostChanges: changes, mapWait: .seconds(60))
        let completeness = Completeness()
        let answer = try await coordinator.reporting(to: completeness).gather(KeyArrivalQuery(), at: Instant(nanoseconds: 0)).byName
        #expect(answer == ["a": 1])
        #expect(completeness.share?.isComplete == true)
    }

    /// The new map never arrives, because the store cannot be reached: the query is answered all the same, and the answer
    /// states what is missing.
    @Test func aMapThatDoesNotComeHoldsNobodyUp() async throws {
        let coordinator = QueryCoordinator(
            hosts: {
                HostSet(
                    hosts: [
                        Host(shardCount: 1, isAskedBy: 4, ownEpoch: 4, name: "a"),
                        Host(shardCount: 1, isAskedBy: 4, ownEpoch: 5, name: "b"),
                    ], shardCount: 2, epoch: 4)
            }, clock: StateClock(.machine), catalogue: .standard, mapWait: .zero)
        let completeness = Completeness()
        let answer = try await coordinator.reporting(to: completeness).gather(KeyArrivalQuery(), at: Instant(nanoseconds: 0)).byName
        #expect(answer == ["a": 1])
        #expect(completeness.share?.answered == 1)
    }

    @Test func ingestNodesNeedTheMapThatRestartedOrMovedAShard() throws {
        let workers = (1...2).map { ShardMap.Worker(name: "w\($0)", incarnation: $0, address: "127.0.0.1:\($0)") }
        var map = ShardMap(epoch: 9, shardCount: 2, replicas: 1, workers: workers)
        (map.owners[0].primary, map.owners[0].lostIn, map.owners[0].incomingSince) = (0, 3, 5)
        (map.owners[1].primary, map.owners[1].lostIn) = (1, 7)
        var ownership = Ownership(incarnation: 1)
        ownership.adopt(map, try #require(ownership.change(to: map)))
        #expect(ownership.requiredEpoch == 3)
        ownership.settle(5)
        #expect(ownership.requiredEpoch == 5)
    }

    /// A question by the first map may still be under way when the shard is copied back to the worker that gave it away.
    @Test func aShardThatComesBackIsNotClearedBeforeItsNewStateArrives() throws {
        let workers = (1...2).map { ShardMap.Worker(name: "w\($0)", incarnation: $0, address: "127.0.0.1:\($0)") }
        var ownership = Ownership(incarnation: 1)
        for (epoch, primary, incoming) in [(1, 0, nil), (2, 1, nil), (3, 1, 0)] as [(UInt64, Int, Int?)] {
            var map = ShardMap(epoch: epoch, shardCount: 1, replicas: 1, workers: workers)
            (map.owners[0].primary, map.owners[0].incoming, map.owners[0].incomingSince) = (primary, incoming, epoch)
            let change = try #require(ownership.change(to: map))
            #expect(change.demoted.contains(0) == (epoch == 3))
            ownership.adopt(map, change)
            #expect(ownership.keeps(ShardSet([0])))
        }
    }

    @Test func theWorkerNamesEachOlderMapOnce() async {
        let pool = ExecutorPool(executors: 1, shards: 4, expiry: .standard, catalogue: .standard, events: nil)
        defer { pool.stop() }
        let running = RunningShards(pool: pool, incarnation: 1)
        var map = ShardMap(
            epoch: 7, shardCount: 4, replicas: 1, workers: [ShardMap.Worker(name: "a", incarnation: 1, address: "127.0.0.1:1")])
        map.owners[2].primary = 0
        _ = await running.adopt(map)
        #expect(running.epoch == 7)
        #expect(running.answerable(ShardSet([1, 2]), epoch: 7) == ShardSet([2]))
        #expect([3, 3, 2, 5, 5].map { running.noteOlderQuestion(by: $0) } == [true, false, false, true, false])
        #expect(running.olderQuestionCount == 5)
    }
}
