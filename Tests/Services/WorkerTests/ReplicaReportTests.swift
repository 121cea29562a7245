// The reports of shards while another worker is responsible for reporting.

import AgentRecords
import Membership
import MetricCatalogue
import ShardEngine
import Testing
import Wire

@testable import Worker

@Suite struct ReplicaReportTests {
    private let outbox = Outbox(eventsLost: 1)

    /// One shard and some workers, the first of which is tested.
    private func map(_ epoch: UInt64, of workers: [UInt64] = [1, 2], primary: Int, replica: Int? = nil) -> ShardMap {
        var map = ShardMap(
            epoch: epoch, shardCount: 1, replicas: 2,
            workers: workers.map { ShardMap.Worker(name: "w\($0)", incarnation: $0, address: "127.0.0.1:\($0)") })
        (map.owners[0].primary, map.owners[0].replica) = (primary, replica)
        return map
    }

    private func withShards(_ body: (RunningShards) async -> Void) async {
        let pool = ExecutorPool(executors: 1, shards: 1, expiry: .standard, catalogue: .standard, events: nil)
        defer { pool.stop() }
        await body(RunningShards(pool: pool, incarnation: 1))
    }

    @Test func aReplicaTellsWhatItsPrimaryMayNotHaveTold() async {
        await withShards { running in
            #expect(await running.adopt(map(1, primary: 1, replica: 0)) == [])
            #expect(running.keepOrTake(outbox, of: 0) == nil)
            #expect(await running.adopt(map(2, primary: 0)) == [outbox.encoded(.tagged)])
            #expect(running.keepOrTake(outbox, of: 0) == outbox.encoded(.tagged))
            #expect(await running.adopt(map(3, primary: 0, replica: 1)) == [])
        }
    }

    @Test func aReplicaReportsForAPrimaryThatLags() async {
        await withShards { running in
            #expect(await running.adopt(map(1, primary: 1, replica: 0)) == [])
            #expect(running.keepOrTake(outbox, of: 0) == nil)
            #expect(running.startReporting(ShardSet([0])) == [outbox.encoded(.tagged)])
            #expect(running.keepOrTake(outbox, of: 0) == outbox.encoded(.tagged))
            #expect(running.startReporting(ShardSet()) == [])
            #expect(running.keepOrTake(outbox, of: 0) == nil)
        }
    }

    /// A link to the leader may fail just when a shard moves. The new owner's state is that after the event, so it does not report it.
    @Test(arguments: [(primary: 1, replica: 2), (2, 0), (2, 1)])
    func whatAPrimaryHadToTellIsNotLostWhenTheShardMovesBeforeItDies(moved: (primary: Int, replica: Int)) async {
        await withShards { running in
            #expect(await running.adopt(map(1, of: [1, 2, 3], primary: 1, replica: 0)) == [])
            #expect(running.keepOrTake(outbox, of: 0) == nil)
            #expect(await running.adopt(map(2, of: [1, 2, 3], primary: moved.primary, replica: moved.replica)) == [])
            #expect(await running.adopt(map(3, of: [1, 3], primary: 1)) == [outbox.encoded(.tagged)])
            #expect(await running.adopt(map(4, of: [1], primary: 0)) == [])
        }
    }

    /// A worker that was given up and returns still processes what had been sent to it. Its shards have been started again
    /// elsewhere, so that its reports are obsolete when it receives them back.
    @Test func shardsThatWentAwayTellNothingWhenTheyComeBack() async {
        await withShards { running in
            #expect(await running.adopt(map(1, primary: 0)) == [])
            #expect(await running.adopt(map(2, primary: 1)) == [])
            #expect(running.keepOrTake(outbox, of: 0) == nil)
            #expect(await running.adopt(map(3, primary: 0)) == [])
            // The worker was a replica before.
            #expect(await running.adopt(map(4, primary: 1, replica: 0)) == [])
            #expect(running.keepOrTake(outbox, of: 0) == nil)
            #expect(await running.adopt(map(5, primary: 1)) == [])
            #expect(await running.adopt(map(6, primary: 0)) == [])
        }
    }
}
