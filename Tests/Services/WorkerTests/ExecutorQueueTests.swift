// An executor defers live datagrams for a limited time, and never beyond a query.

import AgentRecords
import Bytes
import DatagramBuilding
import Datagrams
import FairWaiting
import History
import HistoryStorage
import Logging
import MetricCatalogue
import QueryScope
import ShardEngine
import Synchronization
import Testing
import Worker

@Suite struct ExecutorQueueTests {
    private final class Finished: Sendable { let count = Atomic(0) }

    private let batches = BatchPool(batches: 4, capacityBytes: 1 << 16, envelopesPerBatch: 64)
    private let finished = Finished()
    private let pool: ExecutorPool
    private let history: HistoryService

    init() throws {
        history = try HistoryService(.init(memoryMax: 16 << 20, executors: 1), logger: Logger(label: "history"))
        pool = ExecutorPool(executors: 1, shards: 1, expiry: .standard, catalogue: .standard, history: history)
    }

    private func stop() {
        pool.stop()
        history.stop()
    }

    private func send(_ agents: ClosedRange<UInt32>, at time: Int64 = 1) {
        let batch = batches.take()
        for (index, agent) in agents.enumerated() {
            let bytes = Datagram(agent: IPAddress(v4: agent), sequence: 1, uptime: 1_000, []).bytes
            UnsafeMutableRawBufferPointer(rebasing: batch.writableBytes[(index << 10)...]).copyBytes(from: bytes)
            batch.envelopes.append(
                Envelope(
                    offset: index << 10, byteCount: bytes.count, udpSource: IPAddress(v4: 1), arrival: time, shard: 0))
        }
        batch.whenFinished = { [finished] in finished.count.add(1, ordering: .relaxed) }
        batch.isDeferrable = true
        pool.accept(batch)
    }

    @Test func queriesAndShutdownSeeWaitingDatagrams() async {
        send(1...50)
        send(51...100)
        #expect(await pool.executors[0].run { $0[0].agents.count } == 100)
        send(101...150)
        stop()
        #expect(finished.count.load(ordering: .relaxed) == 3)
    }

    @Test func historyQueriesSeeWaitingDatagrams() async throws {
        defer { stop() }
        history.store.beginOwnership([0], .original)
        let node = try #require(pool.history)
        let second: Int64 = 1_000_000_000
        let coordinator = HistoryCoordinator(nodes: { [node] }, now: { 10 * second }, context: QueryContext(.request))
        for agent in 1...5 as ClosedRange<UInt32> {
            let time = Int64(agent) * second
            send(agent...agent, at: time)
            let pages = try await coordinator.datagrams(of: .all, in: time..<time + second)
            #expect(try await pages.next()?.map(\.agent) == [IPAddress(v4: agent)])
        }
    }

    @Test(arguments: [5, 50] as [UInt32]) func processedWithoutAQueryOrFurtherDatagrams(count: UInt32) async throws {
        defer { stop() }
        send(1...count)
        #expect(try await comesTrue { finished.count.load(ordering: .relaxed) == 1 })
        send(1...count)
        #expect(try await comesTrue { finished.count.load(ordering: .relaxed) == 2 })
    }
}
