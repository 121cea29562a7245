// Queries read the replica that has everything, or else the fullest one, and then report a gap. Times are seconds since
// the start.

import Bytes
import DatagramBuilding
import QueryScope
import SeededRandom
import SFlow
import Testing
import Wire

@testable import Billing
@testable import History
@testable import HistoryStorage

private func instant(_ seconds: Int64) -> Int64 { start + seconds * second }

/// Two workers with all shards, and ingest nodes whose links to them can be cut. A cut link drops its datagrams.
private final class LinkedCluster {
    struct Link: Hashable {
        let source: UInt64, worker: Int
    }

    var cuts: Set<Link> = []
    /// Without them, the workers record what those of release 0.7 did.
    var hasReceipts = true
    private(set) var workers: [BucketProcess] = []
    private(set) var now: Int64 = 0
    /// By worker: the times of the datagrams that it has got.
    private(set) var received: [Set<Int64>] = [[], []]
    private var traffic: [UInt64: Range<Int64>] = [:]
    private var completeSince: [Link: Int64] = [:]

    init() throws {
        workers = try (0..<2).map { try worker($0, files: [:], .original) }
        for worker in workers { worker.history.pass(to: start) }
    }

    /// One datagram per second, whose sample has the time as its destination. An idle node advances all clocks.
    func run(seconds: Int, from source: UInt64) {
        for _ in 0..<seconds {
            now += 1
            let number = UInt32(now)
            let sample = Framed.packet(number, DataSource(classNumber: 0, index: 1), from: 1, to: number)
            let agent = IPAddress(v4: 1 + number % 7)
            let bytes: [UInt8] = Datagram(agent: agent, sequence: number, uptime: 1000 * number, [sample]).bytes
            traffic[source] = (traffic[source]?.lowerBound ?? instant(now))..<instant(now) + 1
            for (index, worker) in workers.enumerated() {
                if cuts.contains(Link(source: source, worker: index)) {
                    completeSince[Link(source: source, worker: index)] = instant(now) + 1
                } else {
                    worker.history.ingest(bytes, at: instant(now))
                    received[index].insert(now)
                }
                worker.history.pass(to: instant(now))
                for sender in traffic.keys {
                    deliver(Link(source: sender, worker: index), count: sender == source ? 1 : 0)
                }
            }
        }
    }

    private func deliver(_ link: Link, count: Int) {
        guard hasReceipts, !cuts.contains(link), let traffic = traffic[link.source] else { return }
        let times = Intervals(from: completeSince[link] ?? 0, to: instant(now) + 1)
        let delivery = IngestDelivery(
            traffic: Intervals(traffic), delivered: times, complete: times, datagramCount: count)
        workers[link.worker].history.store.note(delivery, from: link.source)
    }

    func note(_ absence: IngestAbsence, of source: UInt64, on indices: [Int] = [0, 1]) {
        for index in indices { workers[index].history.store.note(absence, of: source) }
    }

    /// Node 1 has datagrams for five seconds. For the next ten, only node 2 reaches the workers.
    static func withSilentNode() throws -> LinkedCluster {
        let cluster = try LinkedCluster()
        cluster.run(seconds: 5, from: 1)
        cluster.cuts = [.init(source: 1, worker: 0), .init(source: 1, worker: 1)]
        cluster.run(seconds: 10, from: 2)
        return cluster
    }

    func restart(_ index: Int) throws {
        workers[index].writer.flush(isLast: true)
        var files: [String: [UInt8]] = try workers[index].files()
        if !hasReceipts {
            for name in SegmentIndex.fileNames { files[name] = try files[name].map(Self.inFormat5) }
        }
        workers[index] = try worker(index, files: files, .at(instant(now) + 1))
        workers[index].history.pass(to: instant(now) + 1)
    }

    /// The receipts are the last of the metadata, which two numbers follow.
    private static func inFormat5(_ file: [UInt8]) throws -> [UInt8] {
        let index = try SegmentIndex(VersionedFile(file, path: "index"))
        let numbers: [UInt8] = UInt64(index.nextNumber).wireBytes + UInt64(index.serial).wireBytes
        var bytes: [UInt8] = [5] + index.wireBytes.dropLast(index.metadata.receipts.wireBytes.count + numbers.count)
        bytes += numbers
        bytes.append(bigEndian: checksum(bytes))
        return bytes
    }

    private func worker(_ index: Int, files: [String: [UInt8]], _ first: RecordedIntervals.Start) throws
        -> BucketProcess
    {
        try BucketProcess(MemoryBucket(), files: files) { store in
            store.setShardCount(2)
            store.beginOwnership([0, 1], first)
            store.setPrimaries([index])
        }
    }

    /// - Parameter delay: the seconds between the last datagram and the query.
    func samples(after delay: Int64 = 10) async throws -> (times: Set<Int64>, gaps: Intervals) {
        let coordinator = RecordedHistory.coordinator(workers.map(\.history), now: instant(now + delay))
        let (counts, gaps) = try await coordinator.samples(1...now)
        #expect(counts.values.allSatisfy { $0 == 1 })
        #expect(gaps.allSatisfy { $0.reason == Shortfalls.reason })
        return (Set(counts.keys), Intervals(union: gaps.map(\.interval)))
    }
}

@Suite struct ReceiptTests {
    @Test(arguments: [true, false]) func aWorkerThatWasCutOffHidesNothing(hasReceipts: Bool) async throws {
        let cluster = try LinkedCluster()
        cluster.hasReceipts = hasReceipts
        cluster.run(seconds: 10, from: 1)
        try cluster.restart(1)
        cluster.run(seconds: 10, from: 1)
        cluster.cuts = [.init(source: 1, worker: 1)]
        cluster.run(seconds: 60, from: 1)
        cluster.cuts = []
        cluster.run(seconds: 10, from: 1)
        for worker in 0..<2 { try cluster.restart(worker) }
        let (times, gaps) = try await cluster.samples()
        #expect(times == Set(1...90) && gaps.isEmpty)
    }

    @Test func theReplicaHasWhatAStalledLinkDidNotDeliver() async throws {
        let cluster = try LinkedCluster()
        cluster.run(seconds: 5, from: 1)
        try cluster.restart(1)
        cluster.run(seconds: 5, from: 1)
        cluster.cuts = [.init(source: 1, worker: 1)]
        cluster.run(seconds: 4, from: 1)
        try cluster.restart(1)
        let (times, gaps) = try await cluster.samples()
        #expect(times == Set(1...14) && gaps.isEmpty)
    }

    @Test func datagramsOnTheirWayAreNoGap() async throws {
        let history = RecordedHistory()
        history.pass(to: start)
        let traffic = Intervals(start..<instant(10))
        let times = Intervals(0..<instant(9))
        history.store.note(
            IngestDelivery(traffic: traffic, delivered: times, complete: times, datagramCount: 1), from: 1)
        #expect(try await RecordedHistory.coordinator([history], now: instant(10)).samples(1...10).gaps.isEmpty)
        let later: [HistoryGap] = try await RecordedHistory.coordinator([history]).samples(1...10).gaps
        #expect(later.map(\.interval) == [instant(9)..<instant(10)])
    }

    @Test(arguments: [0, 1]) func downsampledDatagramsAreBetterThanNone(downsampled: Int) async throws {
        let cluster = try LinkedCluster()
        cluster.hasReceipts = false
        cluster.cuts = [.init(source: 1, worker: 1 - downsampled)]
        cluster.run(seconds: 10, from: 1)
        let times = Intervals(instant(1)..<instant(10) + 1)
        let delivery = IngestDelivery(traffic: times, delivered: times, complete: Intervals(), datagramCount: 10)
        cluster.workers[downsampled].history.store.note(delivery, from: 1)
        let result = try await cluster.samples()
        #expect(result.times == Set(1...10) && result.gaps == times)
    }

    @Test(arguments: [0, 1]) func theFullestReplicaLacksTheQuieterNode(fullest: Int) async throws {
        let cluster = try LinkedCluster()
        cluster.hasReceipts = false
        cluster.cuts = [.init(source: 1, worker: 1 - fullest)]
        cluster.run(seconds: 10, from: 1)
        let times = Intervals(instant(1)..<instant(10) + 1)
        for (worker, source, count) in [(fullest, UInt64(1), 10), (1 - fullest, 2, 3)] {
            let delivery = IngestDelivery(traffic: times, delivered: times, complete: times, datagramCount: count)
            cluster.workers[worker].history.store.note(delivery, from: source)
        }
        let result = try await cluster.samples()
        #expect(result.times == Set(1...10) && result.gaps == times)
    }

    /// An ingest node that is replaced never sends again.
    @Test(arguments: seeds(8)) func everySampleOfAnyReplicaIsReturned(seed: UInt64) async throws {
        var random = SeededGenerator(seed: seed)
        let cluster = try LinkedCluster()
        var source: UInt64 = 1
        for _ in 0..<20 {
            cluster.run(seconds: Int.random(in: 1...8, using: &random), from: source)
            let worker: Int = random.chance(2) ? 0 : 1
            switch Int.random(in: 0..<5, using: &random) {
            case 0: source += 1
            case 1: try cluster.restart(worker)
            default: cluster.cuts.formSymmetricDifference([.init(source: source, worker: worker)])
            }
        }
        let (times, gaps) = try await cluster.samples()
        #expect(times == cluster.received[0].union(cluster.received[1]))
        #expect(times.allSatisfy { !gaps.contains(instant($0)) })
    }

    @Test func aLossOfBothReplicasIsAGap() async throws {
        let cluster = try LinkedCluster()
        cluster.run(seconds: 5, from: 1)
        cluster.cuts = [.init(source: 1, worker: 0), .init(source: 1, worker: 1)]
        cluster.run(seconds: 5, from: 1)
        cluster.cuts = []
        cluster.run(seconds: 5, from: 1)
        #expect(try await cluster.samples().gaps == Intervals(instant(5) + 1..<instant(10) + 1))
    }

    /// The second worker does not await it, as after a restart.
    @Test func aNodeThatNoWorkerHearsIsAGapUntilItHasDelivered() async throws {
        let cluster = try LinkedCluster.withSilentNode()
        cluster.note(.awaited(until: instant(15)), of: 1, on: [0])
        let (times, gaps) = try await cluster.samples()
        #expect(times == Set(1...15) && gaps == Intervals(instant(5) + 1..<instant(15)))
        cluster.cuts = [.init(source: 1, worker: 0)]
        cluster.run(seconds: 1, from: 2)
        #expect(try await cluster.samples().gaps.isEmpty)
    }

    /// The second worker is cut off from the leader, and does not learn of the replacement.
    @Test func theGapOfADeadNodeIsStoredAndEndsWithItsReplacement() async throws {
        let cluster = try LinkedCluster.withSilentNode()
        cluster.note(.givenUp(at: instant(10)), of: 1, on: [0])
        cluster.note(.awaited(until: instant(15)), of: 1, on: [1])
        for worker in 0..<2 { try cluster.restart(worker) }
        #expect(try await cluster.samples().gaps == Intervals(instant(5) + 1..<instant(10)))
    }

    @Test func aNodeThatHasStoppedLeavesNoGapIfOneWorkerKnowsIt() async throws {
        let cluster = try LinkedCluster.withSilentNode()
        cluster.note(.stopped, of: 1, on: [0])
        cluster.note(.awaited(until: instant(15)), of: 1, on: [1])
        #expect(try await cluster.samples().gaps.isEmpty)
    }

    @Test func aShortfallIsAGapOfItsShardsOnly() async throws {
        let cluster = try SimulatedCluster(MemoryBucket(), at: 0)
        for time: Int64 in 1...10 { cluster.receive(at: time) }
        let times = Intervals(instant(1)..<instant(10))
        let delivery = IngestDelivery(traffic: times, delivered: times, complete: times, datagramCount: 10)
        cluster.workers[0].history.store.note(delivery, from: 1)
        let gaps: [HistoryGap] = try await cluster.coordinator(at: 20).samples(1...10).gaps
        #expect(
            gaps == [HistoryGap(interval: times.ranges[0], shardCount: 2, neededCount: 4, reason: Shortfalls.reason)])
    }

    /// Both ingest nodes pause for longer than an installation counts as active.
    @Test func anInstallationDoesNotLackTheDatagramsOfAnother() async throws {
        let objects = MemoryBucket()
        let former: [SimulatedCluster] = try (0..<2).map { _ in try SimulatedCluster(objects, replicas: 2, at: 0) }
        for (index, cluster) in former.enumerated() {
            try await cluster.coordinator(at: Int64(index)).distributeProvenance()
            let (first, last) = (Int64(1 + index), Int64(100 + index))
            for time in [first, last] { cluster.receive(at: time) }
            cluster.idle(until: 110)
            let traffic = Intervals(instant(first)..<instant(last) + 1)
            let times = Intervals(0..<instant(110))
            let delivery = IngestDelivery(traffic: traffic, delivered: times, complete: times, datagramCount: 2)
            for worker in cluster.workers { worker.history.store.note(delivery, from: UInt64(index)) }
            cluster.upload()
        }
        let present = try SimulatedCluster(objects, at: 120)
        let (counts, gaps) = try await present.coordinator(at: 120).samples(1...105)
        #expect(counts == [1: 1, 2: 1, 100: 1, 101: 1])
        #expect(gaps.isEmpty)
    }

    /// The primary misses ten minutes of polls. The stored rates of two nodes would not fit together.
    @Test func anHourIsBilledFromTheReplicaThatHasAllOfIt() async throws {
        let origin: Int64 = PolledCluster.origin
        let end: Int64 = origin + 3 * PortHour.length
        let missed: Range<Int64> = origin + 4_010 * second..<origin + 4_610 * second
        let nodes: [RecordedHistory] = [RecordedHistory(), RecordedHistory()]
        nodes[0].store.setPrimaries([0])
        var random = SeededGenerator(seed: 1)
        for time in stride(from: origin + 7 * second, to: end, by: Int(30 * second)) {
            var rates = PortPoint.Values.zero
            rates[0] = Float.random(in: 1e6..<1e8, using: &random)
            let poll = PortPoint(ifIndex: 1, interval: time - 30 * second..<time, means: rates, maxima: rates)
            for node in nodes { node.pass(to: time) }
            for node in nodes.dropFirst(missed.contains(time) ? 1 : 0) {
                node.record([poll], of: IPAddress(v4: 1), at: time)
            }
        }
        let all = Intervals(origin..<end)
        for (node, times) in zip(nodes, [all.subtracting(Intervals(missed)), all]) {
            node.store.note(IngestDelivery(traffic: all, delivered: times, complete: times, datagramCount: 1), from: 1)
            let maintenance = HistoryMaintenance(node.store)
            for _ in 0..<4 { maintenance.run() }
        }
        var query = UsageQuery(agents: .all, interval: origin + PortHour.length / 2..<origin + 5 * PortHour.length / 2)
        query.step = PortHour.slotLength
        let expected: PortUsage = try await RecordedHistory.coordinator([nodes[1]], now: end).usage(query)
        let both: PortUsage = try await RecordedHistory.coordinator(nodes, now: end).usage(query)
        #expect(expected.rows.count == 1 && both.rows == expected.rows && both.gaps.isEmpty)

        let alone: PortUsage = try await RecordedHistory.coordinator([nodes[0]], now: end).usage(query)
        #expect(alone.gaps.map(\.interval) == [missed])
        #expect(alone.rows.map { $0.details.warnings.contains(.lostDatagrams) } == [true])
    }
}
