// Filling batches, and waiting for one when all are in use.

import Bytes
import DatagramBuilding
import Datagrams
import Foundation
import Ingest
import Synchronization
import Testing

@Suite(.timeLimit(.minutes(15))) struct BatchTests {
    /// Keeps the batches in use until the test releases them.
    private final class HoldingSink: DatagramSink {
        let shardCount = 4
        private let held = Mutex<[DatagramBatch]>([])

        func accept(_ batches: [DatagramBatch]) {
            for batch in batches { batch.startReading(by: 1) }
            held.withLock { $0 += batches }
        }

        var heldCount: Int { held.withLock { $0.count } }

        func letGo() {
            for batch in held.withLock({ list in
                defer { list = [] }
                return list
            }) { batch.finishReading() }
        }
    }

    @Test func batchesAreFilledAndFlushed() {
        let (sink, counters) = (CollectingSink(shardCount: 4), IngestCounters())
        var filler = BatchFiller(sink: sink, counters: counters)
        for number in 1...4_000 {
            let bytes = datagram(number, agent: IPAddress(v4: UInt32(number)))
            filler.add(bytes.span.bytes, udpSource: IPAddress(v4: 1), arrival: Int64(number))
        }
        #expect(sink.count == 3_072 && sink.batches == 3, "1,024 per batch")
        filler.flush()
        filler.flush()
        #expect(sink.count == 4_000 && sink.batches == 4, "an empty batch is not handed on")
        #expect(sink.received.map(\.arrival) == (1...4_000).map { Int64($0) })
        #expect(Set(sink.received.map(\.shard)) == [0, 1, 2, 3])
        #expect(counters.snapshot.datagramsReceived == 4_000)
    }

    /// A batch is passed on when the next datagram does not fit, even for datagrams of the largest size.
    @Test func largeDatagrams() {
        let (sink, counters) = (CollectingSink(), IngestCounters())
        var filler = BatchFiller(sink: sink, counters: counters)
        for number in 0..<40 {
            let bytes = [UInt8](repeating: UInt8(number), count: 65_535)
            filler.add(bytes.span.bytes, udpSource: IPAddress(v4: 1), arrival: 0)
        }
        filler.flush()
        #expect(sink.received.map { $0.bytes.first } == (0..<40).map { UInt8($0) })
        #expect(sink.received.allSatisfy { $0.bytes.count == 65_535 })
        #expect(counters.snapshot.bytesReceived == 40 * 65_535)
    }

    @Test func aPoolHasSpareBatchesUntilHalfAreInUse() {
        let pool = BatchPool(batches: 6, capacityBytes: 64, envelopesPerBatch: 1), first = pool.take()
        _ = pool.take()
        #expect(pool.hasSpare() && !pool.hasSpare(inUseMax: 4))
        _ = pool.take()
        #expect(!pool.hasSpare())
        first.isDeferrable = true
        pool.giveBack(first)
        #expect(pool.hasSpare())
        #expect(!pool.take().isDeferrable)
    }

    @Test func theForwardingBufferPassesOnEverythingInOrderBeforeItStops() {
        let sink = CollectingSink(), buffer = ForwardingBuffer(before: sink)
        let pool = BatchPool(batches: 100, capacityBytes: 64, envelopesPerBatch: 1)
        for arrival in 1...100 as ClosedRange<Int64> {
            let batch = pool.take()
            batch.envelopes.append(Envelope(offset: 0, byteCount: 0, udpSource: IPAddress(v4: 1), arrival: arrival, shard: 0))
            batch.isDeferrable = true
            buffer.accept(batch)
        }
        buffer.stop()
        #expect(sink.received.map(\.arrival) == Array(1...100))
    }

    /// A source waits while all its batches are in use, and continues when one is returned: the queue is bounded.
    @Test func sourceWaitsForOwners() async throws {
        let (sink, counters) = (HoldingSink(), IngestCounters())
        let isDone = Flag()
        Thread.detachNewThread {
            var filler = BatchFiller(sink: sink, counters: counters)
            for number in 1...40_000 {
                let bytes = datagram(number)
                filler.add(bytes.span.bytes, udpSource: IPAddress(v4: 1), arrival: 0)
            }
            filler.flush()
            isDone.set()
        }
        try await waitUntil("all batches are on their way") { sink.heldCount == 16 }
        #expect(!isDone.isSet && counters.snapshot.datagramsReceived == 16 * 1_024)
        try await waitUntil("all is handed on") {
            sink.letGo()
            return isDone.isSet
        }
        #expect(counters.snapshot.datagramsReceived == 40_000)
        sink.letGo()
    }

    @Test func poolHasNoMoreThanItsLimit() async throws {
        let pool = BatchPool(batches: 2, capacityBytes: 100, envelopesPerBatch: 1)
        let (first, second) = (pool.take(), pool.take())
        #expect(first !== second)
        first.envelopes.append(Envelope(offset: 0, byteCount: 4, udpSource: IPAddress(v4: 0), arrival: 0, shard: 0))
        let waiter = Waiter()
        Thread.detachNewThread { waiter.take(from: pool) }
        try await waitUntil("it waits") { waiter.hasStarted }
        #expect(waiter.batch == nil)
        pool.giveBack(first)
        try await waitUntil("it gets the one that came back") { waiter.batch != nil }
        #expect(waiter.batch === first && first.envelopes.isEmpty, "empty again")
    }

    @Test func batchesOfABurstReturnTheirMemory() throws {
        let pool = BatchPool(batches: 3, capacityBytes: 1 << 20, envelopesPerBatch: 1), burst = (0..<3).map { _ in pool.take() }
        #expect(pool.takeIfFree() == nil)
        for batch in burst {
            batch.writableBytes[500_000] = 7
            pool.giveBack(batch)
        }
        pool.releaseUnused()
        #expect(burst.map { $0.writableBytes[500_000] } == [7, 7, 7], "all were used in this period")
        let inUse = try #require(pool.takeIfFree(inUseMax: 1))
        #expect(pool.takeIfFree(inUseMax: 1) == nil)
        pool.giveBack(pool.take())
        pool.releaseUnused()
        #expect(burst.map { $0.writableBytes[500_000] } == [0, 7, 7])
        pool.releaseUnused()
        #expect(burst.map { $0.writableBytes[500_000] } == [0, 0, 7] && inUse === burst[2])
    }

    @Test func largeBatchesShortenTheQueueAndReturnTheirMemory() async throws {
        let pool = BatchPool(batches: 8, capacityBytes: 1 << 20, envelopesPerBatch: 1), first = pool.take()
        first.writableBytes[500_000] = 7
        first.releasesMemory = true
        let waiter = Waiter()
        Thread.detachNewThread { waiter.take(from: pool, inUseMax: 1) }
        try await waitUntil("it waits") { waiter.hasStarted }
        #expect(waiter.batch == nil)
        pool.giveBack(first)
        try await waitUntil("it gets the one that came back") { waiter.batch != nil }
        #expect(waiter.batch === first && first.writableBytes[500_000] == 0 && !first.releasesMemory)
    }

    private final class Flag: Sendable {
        private let value = Atomic<Bool>(false)
        var isSet: Bool { value.load(ordering: .acquiring) }
        func set() { value.store(true, ordering: .releasing) }
    }

    private final class Waiter: Sendable {
        private let started = Flag()
        private let taken = Mutex<DatagramBatch?>(nil)
        var hasStarted: Bool { started.isSet }
        var batch: DatagramBatch? { taken.withLock { $0 } }

        func take(from pool: BatchPool, inUseMax: Int = .max) {
            started.set()
            let batch = pool.take(inUseMax: inUseMax)
            taken.withLock { $0 = batch }
        }
    }
}
