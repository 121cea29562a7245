// Stored data says whose it is and which times it covers. InstallationSimulation.swift has random sequences.

import Bytes
import SeededRandom
import Synchronization
import Testing
import Wire

@testable import History
@testable import HistoryStorage

@Suite struct StoredProvenance {
    private let objects = MemoryBucket()

    private func cluster(replicas: Int = 1, shardCount: Int = 4, at time: Int64 = 0) async throws -> SimulatedCluster {
        let cluster = try SimulatedCluster(objects, replicas: replicas, shardCount: shardCount, at: time)
        try await cluster.coordinator(at: time).distributeProvenance()
        return cluster
    }

    @Test func ownershipOutlastsAThousandRestarts() async throws {
        let cluster = try await cluster(shardCount: 136)
        for time in Int64(1)...1000 {
            cluster.receive(at: time)
            // In a rolling restart each shard leaves and returns. Opening the directory each time would take minutes.
            let store = cluster.workers[0].history.store
            store.endOwnership(cluster.shards(of: 0))
            store.beginOwnership(cluster.shards(of: 0), .at(start + time * second + 1))
            if time % 500 == 0 { try cluster.restart(0, retainsDisk: time < 1000, at: time) }
        }
        let (counts, gaps) = try await cluster.coordinator(at: 1000).samples(1...1000)
        #expect(Array(counts.values) == Array(repeating: 1, count: 1000))
        #expect(gaps == [])
    }

    @Test func outagesAndOwnershipExpireWithTheData() async throws {
        let cluster = try await cluster()
        for time in Int64(1)...20 { cluster.receive(at: time) }
        let outages: [Range<Int64>] = (0..<6000).map { start + second + Int64($0) * 1000 }.map { $0..<$0 + 500 }
        let leader = cluster.coordinator(at: 20)
        for known in [outages[..<5000], outages[1000...], outages[..<0]] {
            leader.outages.ofCollector = [Range<Int64>](known)
            try await leader.distributeProvenance()
        }
        for index in 0..<2 { try cluster.restart(index, retainsDisk: true, at: 20) }
        for time in Int64(21)...30 { cluster.receive(at: time) }
        #expect(try await cluster.coordinator(at: 30).samples(1...30).gaps.map(\.interval) == outages)
        let store = cluster.workers[0].history.store
        store.expire(before: start + 25 * second, followedBy: 0)
        let metadata = store.state.withLock { $0.metadata }
        #expect(metadata.provenance.outages.isEmpty && metadata.ownership.closedCount == 0 && store.runs.count == 1)
    }

    @Test(arguments: [false, true]) func anOpenOutageLastsUntilItsEndIsKnown(hasEnded: Bool) async throws {
        let cluster = try await cluster()
        for time in Int64(1)...20 { cluster.receive(at: time) }
        let leader = cluster.coordinator(at: 20)
        for end in [Int64.max, hasEnded ? start + 15 * second : .max] {
            leader.outages.ofCollector = [start + 10 * second..<end]
            try await leader.distributeProvenance()
            cluster.upload()
        }
        let gaps = try await self.cluster(at: 30).coordinator(at: 30).samples(1...20).gaps
        #expect(gaps.map(\.interval) == [start + 10 * second..<start + (hasEnded ? 15 * second : 20 * second + 1)])
    }

    @Test func trafficAtTwoClustersIsAGapWithAReason() async throws {
        let own = try await cluster()
        let other = try await cluster()
        for time in Int64(1)...30 { own.receive(at: time) }
        own.upload()
        #expect(try await !own.coordinator(at: 30).status().isBucketShared)
        for time in Int64(10)...20 { other.receive(at: time) }
        other.upload()
        own.upload()
        let (counts, gaps) = try await own.coordinator(at: 30).samples(1...30)
        #expect(Array(counts.values) == Array(repeating: 1, count: 30))
        #expect(gaps.map(\.interval) == [start + 10 * second..<start + 20 * second + 1])
        #expect(gaps.first?.reason?.hasPrefix("another installation") == true)
        #expect(try await own.coordinator(at: 30).status().isBucketShared)
        objects.state.withLock { $0.now += 600 * second }
        for _ in 0..<2 { own.upload() }
        #expect(try await !own.coordinator(at: 30).status().isBucketShared)
    }

    @Test func aTestDatagramClaimsNoLaterTimes() async throws {
        let old = try await cluster()
        let new = try await cluster()
        for time in Int64(1)...60 { (time == 1 || time > 50 ? new : old).receive(at: time) }
        old.upload()
        new.upload()
        let (counts, gaps) = try await new.coordinator(at: 60).samples(1...60)
        #expect(counts.count == 60 && gaps == [])
    }

    @Test func aStandbyWithoutItsBucketReportsNoZeros() async throws {
        let active = try await cluster()
        let standby = try await cluster()
        for time in Int64(1)...10 { active.receive(at: time) }
        standby.idle(until: 30)
        active.upload()
        standby.upload()
        objects.fail(after: 0)
        standby.upload()
        #expect(try await standby.coordinator(at: 30).samples(20...30).gaps.map(\.reason) == ["unreachable"])
    }

    @Test func anIdleClusterHidesNoLostWorker() async throws {
        let own = try await cluster()
        let idle = try await cluster()
        own.idle(until: 30)
        idle.idle(until: 30)
        idle.upload()
        let survivor = RecordedHistory.coordinator([own.workers[0].history])
        #expect(try await survivor.samples(1...30).gaps.map(\.shardCount) == [2])
    }

    @Test func aClusterReplacesOneWithoutAnID() async throws {
        let old = try SimulatedCluster(objects, at: 0)
        let new = try await cluster(at: 10)
        for time in Int64(1)...30 { (time < 20 ? old : new).receive(at: time) }
        old.idle(until: 30)
        old.upload()
        new.upload()
        for first in [Int64(1), 12] {
            let (counts, gaps) = try await new.coordinator(at: 30).samples(first...30)
            #expect(counts.count == 31 - Int(first) && gaps == [])
        }
        objects.refuse(objects.keys.filter { $0.hasPrefix("archives/") })
        for _ in 0..<2 {
            let gaps = try await new.coordinator(at: 30).samples(12...15).gaps
            #expect(!gaps.isEmpty, "the idle replacement is no replica")
        }
    }

    @Test func idleTimesAreUnknownUntilTheBucketIsReached() async throws {
        let cluster = try await cluster()
        for time in Int64(20)...30 { cluster.receive(at: time) }
        for index in 0..<2 { try cluster.restart(index, retainsDisk: true, at: 30) }
        objects.fail(after: 0)
        #expect(try await cluster.coordinator(at: 30).samples(1...19).gaps.map(\.reason) == ["unreachable"])
        objects.recover()
        cluster.upload()
        #expect(try await cluster.coordinator(at: 30).samples(1...30).gaps == [])
    }

    @Test func summariesOfAReplacementAreNotProrated() async throws {
        let old = try await cluster()
        let new = try await cluster()
        let times = stride(from: Int64(100), through: 14_400, by: 100)
        for time in times {
            (time < 5000 ? old : new).receive(at: time)
            for cluster in [old, new] { cluster.idle(until: time) }
        }
        for worker in old.workers + new.workers {
            var summarizer = Summarizer(worker.history.store)
            while summarizer.summarizeNext() {}
            worker.upload()
        }
        let first = start - start % hour
        var query = HistoryFlowsQuery([], value: "frames", in: first..<first + 5 * hour)
        query.preferredSource = .summaries
        let result = try await new.coordinator(at: 14_400).flows(query)
        #expect(result.sources.hasSummaries)
        #expect(result.flows.map { $0.total.rounded() } == [144_000])
    }

    @Test(arguments: [1, 2]) func aRefusedObjectCostsOnlyItsShards(replicas: Int) async throws {
        let cluster = try await cluster(replicas: replicas)
        for time in Int64(1)...28 { cluster.receive(at: time) }
        let prefixes = cluster.workers.map { ArchiveObject.prefix(of: $0.bucket.ownArchive) }
        cluster.upload()
        for prefix in prefixes {
            objects.refuse(objects.keys.filter { $0.hasPrefix(prefix) && $0.split(separator: ".").contains("segment") })
            let reader = try BucketProcess(objects)
            let (counts, gaps) = try await RecordedHistory.coordinator([reader.history]).samples(
                1...28)
            if replicas == 2 {
                #expect(counts.count == 28 && gaps == [])
                #expect(try await BucketProcess(objects).read(1..<29) == (28, false))
            } else {
                #expect(!counts.isEmpty && !gaps.isEmpty)
                #expect(gaps.allSatisfy { $0.shardCount == 2 && $0.reason?.hasSuffix("InvalidObjectState") == true })
                #expect(reader.bucket.health.error?.hasPrefix(prefix) == true)
            }
            objects.state.withLock { $0.refused = [] }
            reader.upload()
            #expect(reader.bucket.health == .working)
        }
    }

    @Test func lostObjectsAreFoundWithoutAQuery() throws {
        let departed = try BucketProcess(objects)
        departed.record(0..<10)
        departed.upload()
        let written = objects.keys
        for key in written where key.hasPrefix("archives/") { try objects.delete(key) }
        let process = try BucketProcess(objects)
        for _ in 0..<2 { process.upload() }
        #expect(process.bucket.health.error?.hasSuffix("missing from the bucket") == true)
        for key in written { try objects.delete(key) }
        for _ in 0..<2 { process.upload() }
        #expect(process.bucket.health.error?.hasSuffix("before its expiry") == true)
        departed.upload()
        process.upload()
        #expect(process.bucket.health == .working)
    }

    /// Periods are in seconds, and the archive is 2,000 seconds old.
    @Test func onlyItsOwnerOrTheOverrideShortensAnArchive() throws {
        let cases: [(owner: Int64?, other: Int64?, override: Int?, isDeleted: Bool)] = [
            (9000, 365, nil, false), (nil, 365, nil, false), (365, 9000, nil, false), (365, nil, 9000, false),
            (365, nil, nil, false), (1000, 365, nil, false), (365, 1000, nil, true), (9000, 9000, 365, true),
            (nil, nil, 365, true),
        ]
        for one in cases {
            let objects = MemoryBucket()
            let owner = try BucketProcess(objects, retention: one.owner.map { $0 * second })
            owner.record(0..<10)
            owner.upload()
            let written = objects.keys
            objects.state.withLock { $0.now += 2000 * second }
            let other = try BucketProcess(objects, retention: one.other.map { $0 * second }, override: one.override)
            for _ in 0..<3 { other.upload() }
            #expect(objects.keys.intersection(written) == (one.isDeleted ? [] : written), "\(one)")
            #expect(other.bucket.health == .working)
        }
    }

    @Test(arguments: [10 << 30, 1 << 40, 4 << 40, 64 << 40]) func aDirectoryCanFillItsLimit(capacity: Int) {
        let sizes = SegmentSizes(capacity: capacity)
        #expect(sizes.chargedBytesMin <= sizes.segmentBytes / 4, "only small segments count as more than their size")
        #expect(1000 * Layer.count * sizes.chargedBytesMin < capacity / 8, "restarts displace little")
        #expect(capacity / sizes.partBytes < 4_000_000, "the archive can be listed")
    }

    @Test(arguments: [2048, 8192]) func anArchiveSurvivesAnotherPartSize(partBytes: Int) async throws {
        let first = try BucketProcess(objects)
        first.record(0..<100)
        first.upload()
        objects.state.withLock { $0.partBytes = partBytes }
        let next = try BucketProcess(objects, files: first.files())
        objects.state.withLock { $0.partsLeft = 0 }
        for _ in 0..<3 { next.upload() }
        #expect(try await BucketProcess(objects).read(0..<100) == (100, false))
        objects.recover()
        next.record(200..<210)
        #expect(next.upload())
        #expect(try await BucketProcess(objects).read(0..<210).count == 110)
    }

    @Test(arguments: seeds(20)) func intervalsEqualSetsOfTimes(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let ranges = (0..<16).map { _ in
            let first = Int64.random(in: 0..<60, using: &random)
            return first..<first + .random(in: 0..<6, using: &random)
        }
        func times(_ intervals: Intervals) -> Set<Int64> { Set((0..<70).filter(intervals.contains)) }
        let a = ranges[..<8].reduce(into: Intervals()) { $0.insert($1) }
        let b = Intervals(union: Array(ranges[8...]))
        #expect(times(a) == Set(ranges[..<8].joined()) && times(b) == Set(ranges[8...].joined()))
        #expect((try? Intervals(wireBytes: a.wireBytes)) == a, "adjacent ranges are merged")
        #expect(times(a.subtracting(b)) == times(a).subtracting(times(b)))
        for range in ranges {
            var rest = a
            rest.remove(range)
            #expect(rest == a.subtracting(Intervals(range)))
            #expect(times(a.clamped(to: range)) == times(a).intersection(range))
            #expect(a.overlaps(range) == !times(a).isDisjoint(with: range))
        }
        #expect(a.joined(to: 2).ranges.count == min(2, a.ranges.count) && a.subtracting(a.joined(to: 2)).isEmpty)
    }
}
