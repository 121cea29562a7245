// Datagrams that reach a shard's former owner are drops only if the current owner may lack them.

import AgentRecords
import Bytes
import Datagrams
import Membership
import MetricCatalogue
import Testing

@testable import Worker

@Suite struct DuplicateTests {
    private func map(epoch: UInt64, primary: Int, incoming: Int? = nil, lostIn: UInt64 = 0) -> ShardMap {
        var map = ShardMap(
            epoch: epoch, shardCount: 1, replicas: 1,
            workers: [
                .init(name: "a", incarnation: 1, address: "a:1"), .init(name: "b", incarnation: 2, address: "b:1"),
            ])
        map.owners[0].primary = primary
        map.owners[0].incoming = incoming
        map.owners[0].incomingSince = incoming == nil ? 0 : epoch
        map.owners[0].lostIn = lostIn
        return map
    }

    /// The epochs, of 1 to 4, under which a datagram counts as dropped at the first worker after these maps.
    private func droppedEpochs(after maps: [ShardMap]) async -> [UInt64] {
        let running = RunningShards(
            pool: ExecutorPool(executors: 1, shards: 1, expiry: .standard, catalogue: .standard, events: nil),
            incarnation: 1)
        defer { running.pool.stop() }
        for map in maps { _ = await running.adopt(map) }
        var dropped: [UInt64] = []
        for epoch: UInt64 in 1...4 {
            let before = running.refusedCount
            let batch = await running.batches.takeSuspending()
            batch.envelopes.append(Envelope(offset: 0, byteCount: 0, udpSource: IPAddress(v4: 1), arrival: 1, shard: 0))
            running.admit(batch, .init(kind: .datagrams, epoch: epoch, number: epoch), from: 9) {}
            running.pool.accept(batch)
            if running.refusedCount > before { dropped.append(epoch) }
        }
        await running.pool.drain()
        #expect(running.datagramCount == 0)
        return dropped
    }

    @Test func datagramsThatBothOwnersReceivedDuringAHandoverAreNotDrops() async {
        let maps = [map(epoch: 1, primary: 0), map(epoch: 2, primary: 0, incoming: 1), map(epoch: 4, primary: 1)]
        #expect(await droppedEpochs(after: maps) == [1, 4])
    }

    @Test func datagramsOfAShardThatRestartedEmptyAreDrops() async {
        #expect(
            await droppedEpochs(after: [map(epoch: 1, primary: 0), map(epoch: 4, primary: 1, lostIn: 4)]) == [
                1, 2, 3, 4,
            ])
    }
}
