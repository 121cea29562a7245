// A worker that gets a lost shard must not report earlier times as recorded: they would read as zero.

import AgentRecords
import Bytes
import Datagrams
import History
import HistoryStorage
import Logging
import Membership
import MetricCatalogue
import Testing

@testable import Worker

@Suite struct LostShardHistoryTests {
    @Test func messagesThatWereQueuedUnderAnOlderMapDoNotBeginIt() async throws {
        let second: Int64 = 1_000_000_000
        let history = try HistoryService(.init(memoryMax: 16 << 20, executors: 1), logger: Logger(label: "history"))
        let pool = ExecutorPool(executors: 1, shards: 2, expiry: .standard, catalogue: .standard, history: history)
        defer {
            pool.stop()
            history.stop()
        }
        history.store.setShardCount(2)
        let running = RunningShards(pool: pool, incarnation: 1)
        for epoch: UInt64 in 1...2 {
            var map = ShardMap(
                epoch: epoch, shardCount: 2, replicas: 1,
                workers: [
                    .init(name: "a", incarnation: 1, address: "a:1"), .init(name: "b", incarnation: 2, address: "b:1"),
                ])
            map.owners[0].primary = 0
            map.owners[1].primary = epoch == 1 ? 1 : 0
            map.owners[1].lostIn = epoch == 1 ? 0 : epoch
            _ = await running.adopt(map)
        }

        for (epoch, arrival) in [(1, 10), (2, 20)] as [(UInt64, Int64)] {
            let batch = await running.batches.takeSuspending()
            batch.envelopes.append(
                Envelope(offset: 0, byteCount: 0, udpSource: IPAddress(v4: 1), arrival: arrival * second, shard: 0))
            running.admit(batch, .init(kind: .datagrams, epoch: epoch, number: epoch), from: 9) {}
            pool.accept(batch)
        }
        await pool.drain()
        let node = try #require(pool.history)
        let gaps = try await HistoryCoordinator(
            nodes: { [node] }, now: { 30 * second }, context: QueryContext(.request)
        ).status().gaps
        #expect(gaps.map(\.interval) == [10 * second..<20 * second] && gaps.map(\.shardCount) == [1])
    }
}
