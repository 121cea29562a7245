// The counters of an ingest node that forwards datagrams: each copy is accounted for, whether a worker accepts it or not.

import Bytes
import ClusterRPC
import Datagrams
import Logging
import Membership
import NIOPosix
import Testing

@testable import Ingest

@Suite struct ShardForwarderTests {
    /// Workers that never answer: their queues fill up, then datagrams are thinned, and then they are dropped.
    @Test(arguments: [1, 2]) func booksBalanceWhenWorkersDoNotAnswer(replicas: Int) throws {
        let group = MultiThreadedEventLoopGroup.singleton
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let workers = (0..<2).map { ShardMap.Worker(name: "w\($0)", incarnation: UInt64($0), address: "127.0.0.1:1") }
        var map = ShardMap(epoch: 1, shardCount: 4, replicas: replicas, workers: workers)
        for shard in 0..<3 {
            map.owners[shard].primary = shard % 2
            if replicas > 1 { map.owners[shard].replica = 1 - shard % 2 }
        }
        let forwarder = ShardForwarder(
            shardCount: 4, name: "test", incarnation: 7, queue: .bytes(100_000), waitsForRoom: false,
            peers: PeerDialer(group: group, tls: nil, identity: LocalIdentity(.worker), logger: logger), logger: logger)
        forwarder.adopt(map)
        let pool = BatchPool(batches: 1, capacityBytes: 8_192, envelopesPerBatch: 8)
        for _ in 0..<3_000 {
            let batch = pool.take()
            for place in 0..<8 {
                batch.envelopes.append(
                    Envelope(offset: 0, byteCount: 200, udpSource: IPAddress(v4: 1), arrival: 1, shard: place % 4))
            }
            forwarder.accept(batch)
        }
        let counters = forwarder.counters
        let (owned, orphaned) = (UInt64(3_000 * 6 * replicas), UInt64(3_000 * 2))
        #expect(counters.received == 24_000)
        #expect(counters.noOwner == orphaned)
        #expect(counters.passedOn + counters.thinned + counters.queueFull == owned)
        #expect(counters.thinned > counters.passedOn)
        #expect(counters.queueFull > 0)
        #expect(forwarder.waitingCount == Int(counters.passedOn))
        // With two copies, one may have what the other one lacks.
        let short = forwarder.shortCopies
        #expect(short.shards == (replicas > 1 ? ShardSet(0..<3) : ShardSet()))
        #expect(short.lately == short.shards)
        #expect(short.lacking.keys.allSatisfy { $0 < 2 })
        forwarder.stop()
        #expect(forwarder.counters.ownerGone == counters.passedOn)
    }

    /// A burst that is passed on at once fills a small queue gradually, so that downsampling starts before anything is dropped.
    @Test func collectedBatchesAreDownsampledBeforeTheyAreDropped() {
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        var map = ShardMap(
            epoch: 1, shardCount: 1, replicas: 1, workers: [ShardMap.Worker(name: "w", incarnation: 1, address: "127.0.0.1:1")])
        map.owners[0].primary = 0
        let forwarder = ShardForwarder(
            shardCount: 1, name: "test", incarnation: 7, queue: .bytes(256 << 10), waitsForRoom: false,
            peers: PeerDialer(group: MultiThreadedEventLoopGroup.singleton, tls: nil, identity: LocalIdentity(.ingest), logger: logger),
            logger: logger)
        defer { forwarder.stop() }
        forwarder.adopt(map)
        let pool = BatchPool(batches: 400, capacityBytes: 1_024, envelopesPerBatch: 1), batches = (0..<400).map { _ in pool.take() }
        for batch in batches {
            batch.envelopes.append(Envelope(offset: 0, byteCount: 1_000, udpSource: IPAddress(v4: 1), arrival: 1, shard: 0))
        }
        forwarder.accept(batches)
        let counters = forwarder.counters
        #expect(counters.received == 400 && counters.passedOn + counters.thinned == 400)
        #expect(counters.thinned > 0 && counters.queueFull == 0)
        #expect(pool.hasSpare(inUseMax: 2), "all batches are returned")
    }

    /// The reader of a file waits for a worker that does not answer, until it is stopped.
    @Test(.timeLimit(.minutes(15))) func aWaitingReaderIsLetGo() async {
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        var map = ShardMap(
            epoch: 1, shardCount: 1, replicas: 1, workers: [ShardMap.Worker(name: "w", incarnation: 1, address: "127.0.0.1:1")])
        map.owners[0].primary = 0
        let forwarder = ShardForwarder(
            shardCount: 1, name: "test", incarnation: 7, queue: .bytes(1_000), waitsForRoom: true,
            peers: PeerDialer(group: MultiThreadedEventLoopGroup.singleton, tls: nil, identity: LocalIdentity(.ingest), logger: logger),
            logger: logger)
        forwarder.adopt(map)
        let passed = Semaphore()
        startThread(named: "reader") {
            let pool = BatchPool(batches: 1, capacityBytes: 8_192, envelopesPerBatch: 8)
            for _ in 0..<10 {
                let batch = pool.take()
                batch.envelopes.append(Envelope(offset: 0, byteCount: 900, udpSource: IPAddress(v4: 1), arrival: 1, shard: 0))
                forwarder.accept(batch)
            }
            passed.signal()
        }
        while forwarder.waitingCount == 0 { try? await Task.sleep(for: .milliseconds(1)) }
        #expect(forwarder.waitingCount == 1)
        forwarder.stopHolding()
        await withCheckedContinuation { continuation in
            startThread(named: "waiter") {
                passed.wait()
                continuation.resume()
            }
        }
        #expect(forwarder.waitingCount == 10)
        forwarder.stop()
    }
}
