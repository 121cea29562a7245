// A worker claims only what ingest nodes have sent to it completely, and what it has then recorded. Times are seconds.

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

/// Has both shards under the first map.
private final class ReceivingWorker {
    private let history: HistoryService
    private let running: RunningShards
    private var number: UInt64 = 0

    init() async throws {
        history = try HistoryService(.init(memoryMax: 16 << 20, executors: 1), logger: Logger(label: "history"))
        history.store.setShardCount(2)
        let pool = ExecutorPool(executors: 1, shards: 2, expiry: .standard, catalogue: .standard, history: history)
        running = RunningShards(pool: pool, incarnation: 1)
        await adopt(epoch: 1, primaries: [0, 0])
    }

    deinit {
        running.pool.stop()
        history.stop()
    }

    func adopt(epoch: UInt64, primaries: [Int]) async {
        let workers: [ShardMap.Worker] = (1...2).map { .init(name: "w\($0)", incarnation: $0, address: "w\($0):1") }
        var map = ShardMap(epoch: epoch, shardCount: 2, replicas: 1, workers: workers)
        for (shard, primary) in primaries.enumerated() { map.owners[shard].primary = primary }
        _ = await running.adopt(map)
    }

    /// A message under the first map.
    func receive(at time: Int64, shard: Int = 0, from ingest: UInt64 = 9, completeSince: Int64 = 0) async {
        number += 1
        var header = EnvelopeMessage.Header(kind: .datagrams, epoch: 1, number: number)
        header.progress.trafficSince = 10 * second
        header.progress.completeSince = completeSince * second
        header.progress.until = time * second + 1
        let batch = await running.batches.takeSuspending()
        batch.envelopes.append(
            Envelope(offset: 0, byteCount: 0, udpSource: IPAddress(v4: 1), arrival: time * second, shard: shard))
        running.admit(batch, header, from: ingest) {}
        running.pool.accept(batch)
        await running.pool.drain()
    }

    /// Without the shards that another worker has.
    func incompleteTimes() async throws -> [Range<Int64>] {
        let node = try #require(running.pool.history)
        let gaps: [HistoryGap] = try await HistoryCoordinator(
            nodes: { [node] }, now: { 2_000 * second }, context: QueryContext(.request)
        ).status().gaps
        return gaps.filter { $0.reason != nil }.map {
            $0.interval.lowerBound / second..<$0.interval.upperBound / second
        }
    }
}

@Suite struct DeliveryTests {
    @Test func downsamplingIsAGap() async throws {
        let worker = try await ReceivingWorker()
        for time: Int64 in [10, 20] { await worker.receive(at: time) }
        #expect(try await worker.incompleteTimes() == [])
        await worker.receive(at: 40, completeSince: 30)
        #expect(try await worker.incompleteTimes() == [20..<30])
    }

    @Test func aDatagramThatComesAfterItsShardHasLeftIsAGap() async throws {
        let worker = try await ReceivingWorker()
        for time: Int64 in [10, 30] { await worker.receive(at: time, from: 8) }
        await worker.adopt(epoch: 2, primaries: [0, 1])
        await worker.receive(at: 20, shard: 1)
        await worker.receive(at: 40)
        // The shard has no other node here, so its gap continues after it has left at 30.
        #expect(try await worker.incompleteTimes() == [20..<2_000])
    }

    @Test func aDatagramThatIsTooLateToBeRecordedIsAGap() async throws {
        let worker = try await ReceivingWorker()
        await worker.receive(at: 10)
        for time: Int64 in [10, 400, 800] { await worker.receive(at: time, from: 8) }
        for time: Int64 in [20, 810] { await worker.receive(at: time) }
        #expect(try await worker.incompleteTimes() == [10..<20])
    }
}
