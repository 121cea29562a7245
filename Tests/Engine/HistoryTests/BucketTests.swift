// Archives in a bucket: who reads them, what is deleted, and failures. StorageModelTests has random sequences.

import Bytes
import DataFiles
import DatagramBuilding
import Glibc
import QueryScope
import SeededRandom
import SFlow
import Synchronization
import Testing

@testable import History
@testable import HistoryStorage
@testable import ObjectStorage

@Suite struct Buckets {
    private let objects = MemoryBucket()

    private func archive(_ seconds: Range<UInt32>, by process: BucketProcess? = nil) throws {
        let departed = try process ?? BucketProcess(objects)
        departed.record(seconds)
        setTime(Int64(seconds.upperBound))
        #expect(departed.upload())
    }

    /// A member of a cluster with one shard.
    private func worker(_ first: RecordedIntervals.Start) throws -> BucketProcess {
        try BucketProcess(objects) { store in
            store.join(cluster: 1)
            store.beginOwnership([0], first)
        }
    }

    private func setTime(_ seconds: Int64) { objects.state.withLock { $0.now = start + seconds * second } }

    @Test func replicasCountOnceAndHaveNoPayload() async throws {
        try archive(0..<100, by: worker(.original))
        let replica = try worker(.at(start + 50 * second))
        replica.record(50..<150)
        replica.upload()
        let reader = try BucketProcess(objects)
        #expect(try await reader.read(0..<150) == (150, false))
        #expect(try await reader.read(0..<150, needsPayload: true) == (0, true))
    }

    @Test func theFinalUploadReplacesLostObjects() async throws {
        let owner = try BucketProcess(objects)
        owner.record(0..<100)
        owner.upload()
        for key in objects.keys where key.split(separator: ".").contains("segment") { try objects.delete(key) }
        #expect(owner.bucket.synchronize(owner.history.store, isFinal: true))
        #expect(try await BucketProcess(objects).read(0..<100) == (100, false))
    }

    @Test(arguments: [false, true]) func overwrittenObjectsAreRepaired(afterRestart: Bool) async throws {
        var owner = try BucketProcess(objects)
        owner.record(0..<100)
        owner.upload()
        for key in objects.keys where key.hasPrefix("archives/") {
            try objects.put(key, try #require(try objects.get(key, bytesMax: .max)).reversed())
        }
        let reader = try BucketProcess(objects, cacheBytes: 4 << 20)
        #expect(try await reader.read(0..<100).hasGaps)
        if afterRestart { owner = try BucketProcess(objects, files: owner.files()) }
        #expect(owner.bucket.synchronize(owner.history.store, isFinal: true))
        #expect(try await reader.read(0..<100) == (100, false))
    }

    @Test func aDamagedSegmentReplacesNoObject() async throws {
        let first = try BucketProcess(objects)
        first.record(0..<100)
        first.upload()
        var files = try first.files()
        for name in files.keys where name.hasSuffix(".segment") { files[name]?[80] ^= 1 }
        objects.state.withLock { $0.etagSalt += 1 }
        let next = try BucketProcess(objects, files: files)
        for _ in 0..<3 { #expect(next.bucket.synchronize(next.history.store)) }
        #expect(try await BucketProcess(objects).read(0..<100) == (100, false))
    }

    @Test func aRestartTransfersNoIntactPart() throws {
        let first = try BucketProcess(objects)
        first.record(0..<100)
        first.upload()
        let next = try BucketProcess(objects, files: first.files())
        objects.state.withLock { ($0.partsLeft, $0.downloadCount) = (0, 0) }
        #expect(next.bucket.synchronize(next.history.store))
        #expect(objects.state.withLock { $0.downloadCount } == 2, "the probe and the manifest")
    }

    @Test func anUnfinishedUploadDoesNotDisplaceACompleteReplica() async throws {
        try archive(0..<1100, by: worker(.original))
        let process = try worker(.at(start + 10 * second))
        process.record(10..<100)
        process.upload()
        process.record(100..<1100)
        objects.state.withLock { $0.partsLeft = 12 }
        #expect(!process.upload())
        #expect(try await BucketProcess(objects).read(0..<1100) == (1100, false))
    }

    @Test(arguments: [false, true]) func recordingOutlastsDeletedFiles(withDirectory: Bool) async throws {
        let process = try BucketProcess(objects)
        process.record(0..<100)
        process.upload()
        for name in try process.files().keys { unlink("\(process.path)/\(name)") }
        if withDirectory { removeDirectory(process.path) }
        process.record(100..<200)
        for _ in 0..<3 { #expect(process.upload() && !process.writer.hasFailed) }
        #expect(try await BucketProcess(objects).read(0..<200) == (200, false), "the bucket has everything")
        let restarted = try BucketProcess(MemoryBucket(), files: process.files())
        #expect(try await restarted.read(0..<200) == (200, false), "and so has the directory")
        #expect(try await restarted.read(0..<100, needsPayload: true).hasGaps)
    }

    @Test(arguments: [false, true]) func damagedSegmentsAreRestored(isDeleted: Bool) async throws {
        let first = try BucketProcess(objects)
        first.record(0..<100)
        first.upload()
        var files = try first.files()
        for name in first.sampleFiles { if isDeleted { files[name] = nil } else { files[name]?[80] ^= 1 } }
        let next = try BucketProcess(objects, files: files)
        let disk = try #require(next.history.store.disk as? SegmentReader)
        #expect((disk.error != nil) == isDeleted, "a deletion is found without a query")
        #expect(try await next.read(0..<100).hasGaps)
        #expect(disk.error != nil)
        #expect(disk.damage?.error(in: disk.index, now: .max) == nil)
        #expect(next.upload())
        #expect(try await next.read(0..<100) == (100, false))
        #expect(disk.error == nil)
    }

    @Test(arguments: [false, true]) func aRepairDestroysNothing(isReplicaDamaged: Bool) throws {
        let process = try BucketProcess(objects)
        process.record(0..<10)
        process.upload()
        let store = process.history.store
        let disk = try #require(store.disk as? SegmentReader)
        let name = try #require(process.sampleFiles.first)
        let uploaded = try #require(try process.files()[name])
        process.record(10..<50)
        let intact = try #require(try process.files()[name])
        #expect(intact.count > uploaded.count)
        var damaged = intact
        damaged[80] ^= 1
        try process.writer.directory.replace(name, with: damaged)
        disk.files.note(DamagedSegment(), reading: name)
        for key in objects.keys where isReplicaDamaged {
            try objects.put(key, try #require(try objects.get(key, bytesMax: .max)).reversed())
        }
        var repair = SegmentRepair(objects: objects, directory: process.writer.directory, logger: silentLogger)
        let manifest = ArchiveManifest(index: disk.index, partBytes: process.bucket.configuration.partBytes)
        try repair.run(store, from: manifest, of: process.bucket.ownArchive) { false }
        #expect(try process.files()[name] == (isReplicaDamaged ? damaged : intact))
    }

    @Test(arguments: [false, true]) func trafficMovesBetweenConcurrentServers(isClone: Bool) async throws {
        let old = try BucketProcess(objects)
        old.record(0..<20)
        old.upload()
        let new = try BucketProcess(objects, files: isClone ? old.files() : [:])
        new.idle(until: 30)
        old.record(20..<50)
        new.record(50..<100)
        old.idle(until: 70)
        #expect(old.upload() && new.upload())
        #expect(try await new.read(0..<100) == (100, false))
        #expect(try await BucketProcess(objects).read(0..<100) == (100, false))
    }

    @Test func aGrowingSegmentDoesNotReplaceItsReplicaWithDamagedBytes() async throws {
        let process = try BucketProcess(objects)
        process.record(0..<10)
        process.upload()
        let names = process.sampleFiles
        process.record(10..<20)
        process.writer.flush(isLast: true)
        for name in names {
            var damaged = try #require(try process.files()[name])
            damaged[80] ^= 1
            try process.writer.directory.replace(name, with: damaged)
        }
        for _ in 0..<3 { process.upload() }
        #expect(try await BucketProcess(objects).read(0..<20) == (20, false))
    }

    @Test func aServerReadsItsOwnTrafficBesideAnother() async throws {
        let other = try BucketProcess(objects)
        other.record(20..<21)
        other.record(79..<80)
        other.upload()
        let own = try BucketProcess(objects)
        own.record(0..<100)
        own.upload()
        #expect(try await own.read(0..<100, encodesMessages: false) == (100, true))
    }

    @Test func anUnreadableConcurrentServerIsAGap() async throws {
        try archive(0..<50)
        let standby = try BucketProcess(objects)
        standby.idle(until: 0)
        standby.record(50..<100)
        standby.upload()
        for key in objects.keys { try objects.put(key, []) }
        #expect(try await standby.read(0..<50, encodesMessages: false) == (0, true))
    }

    @Test func trafficAtTwoServersIsAGap() async throws {
        try archive(0..<100)
        try archive(50..<150)
        let reader = try BucketProcess(objects)
        #expect(try await reader.read(0..<50) == (50, false))
        #expect(try await reader.read(50..<100) == (50, true))
        #expect(try await reader.read(100..<150) == (50, false))
    }

    @Test func aShortRetentionWaitsUntilAnArchiveIsIdle() throws {
        try archive(0..<10, by: BucketProcess(objects, retention: 30 * second))
        let written = objects.keys
        let process = try BucketProcess(objects, retention: 30 * second)
        for (time, remaining) in [(Int64(900), written), (920, [])] {
            setTime(time)
            for _ in 0..<2 { process.upload() }
            #expect(objects.keys.intersection(written) == remaining)
        }
    }

    @Test func aRestoredBackupDeletesNothingNewer() async throws {
        let original = try BucketProcess(objects)
        original.record(0..<50)
        original.upload()
        let backup = try original.files()
        original.record(50..<100)
        original.upload()
        let restored = try BucketProcess(objects, files: backup)
        restored.record(200..<210)
        for _ in 0..<3 { #expect(restored.upload()) }
        #expect(try await restored.read(0..<100) == (100, false))
    }

    @Test func anUnreachableBucketIsAGapUntilItResponds() async throws {
        try archive(0..<100)
        for requests in 0..<8 {
            let reader = try BucketProcess(objects)
            reader.record(200..<210)
            objects.fail(after: requests)
            let result = try await reader.history.flows(HistoryFlowsQuery(keys: "agent"))
            #expect(result.flows.map(\.samples) == [80], "the local samples, after \(requests) requests")
            // Until the archives are known, another installation may have had traffic at the local times too.
            let ends = [start + 200 * second, start + 209 * second + 1]
            #expect(ends.contains { result.gaps.first?.interval == start..<$0 })
            #expect(reader.bucket.health == .failing("unreachable"))
            objects.recover()
            #expect(reader.upload())
            #expect(try await reader.read(0..<100) == (100, false))
        }
    }

    @Test func aSlowBucketHasRecentTimesDownsampled() async throws {
        let process = try BucketProcess(objects)
        process.record(0..<100)
        process.upload()
        process.record(100..<1100)
        objects.state.withLock { $0.partsLeft = 12 }
        #expect(!process.upload())
        let reader = try BucketProcess(objects)
        #expect(try await reader.read(0..<100) == (100, false))
        let recent = try await reader.read(100..<1100)
        #expect(!recent.hasGaps && (1..<500).contains(recent.count))
        objects.recover()
        #expect(process.upload())
        #expect(try await reader.read(0..<1100) == (1100, false))
    }

    @Test func aShorterRetentionMakesRoomInAFullBucket() async throws {
        let process = try BucketProcess(objects)
        process.record(0..<400)
        process.upload()
        objects.state.withLock { $0.bytesMax = $0.bytes }
        process.record(400..<450)
        #expect(!process.upload())
        process.history.store.expire(before: start + 400 * second, followedBy: 0)
        process.writer.flush(expiry: start + 400 * second)
        #expect((0..<3).contains { _ in process.upload() })
        #expect(try await BucketProcess(objects).read(400..<450) == (50, false))
    }

    @Test func aFailingDiskDoesNotDestroyItsArchive() async throws {
        let process = try BucketProcess(objects)
        process.record(0..<50)
        process.upload()
        process.record(50..<100)
        for name in try process.files().keys { truncate("\(process.path)/\(name)", 0) }
        for _ in 0..<4 { process.bucket.synchronize(process.history.store) }
        #expect(try await BucketProcess(objects).read(0..<50) == (50, false))
    }

    @Test func anArchiveDisplacesNoPayload() async throws {
        try archive(50..<150)
        let replica = try BucketProcess(objects)
        replica.record(10..<100)
        replica.history.store.endOwnership([0])
        #expect(try await replica.read(0..<150, needsPayload: true) == (90, true))
    }

    @Test func anArchiveCountsAsManyKeysAsItsNode() async throws {
        try archive(0..<2200)
        let definition = HistoryFlowsQuery().definition
        var query = HistoryFlowsQuery(definition, agents: .all, interval: start..<start + 2200 * second)
        query.mode = .sum
        let reader = try BucketProcess(objects)
        let result = try await RecordedHistory.coordinator([reader.history], now: start + 2200 * second).flows(query)
        #expect(!result.flows.isEmpty && !result.isTruncated)
        extendLifetime(reader)
    }

    @Test func damagedObjectsAreGaps() async throws {
        try archive(0..<60)
        for key in objects.keys {
            let intact = try #require(try objects.get(key, bytesMax: .max))
            for damaged in [Array(intact.dropLast()), intact.map { $0 ^ 1 }] {
                try objects.put(key, damaged)
                let result = try await BucketProcess(objects).read(0..<60)
                #expect(result.count == 60 || result.hasGaps, "\(key)")
            }
            try objects.put(key, intact)
        }
    }

    @Test(arguments: [32 << 10, 4 << 20]) func theCacheIsBounded(cacheBytes: Int) async throws {
        try archive(0..<200)
        let reader = try BucketProcess(objects, cacheBytes: cacheBytes)
        #expect(try await reader.read(0..<200) == (200, false))
        objects.state.withLock { $0.downloadCount = 0 }
        #expect(try await reader.read(0..<200) == (200, false))
        let downloadCount = objects.state.withLock { $0.downloadCount }
        #expect((downloadCount == 0) == (cacheBytes == 4 << 20))
        #expect(try reader.files().keys.count { $0.hasSuffix(".cached") } <= cacheBytes / (16 << 10))
    }

    @Test func retentionDeletesOnlyExpiredObjectsOfWeir() async throws {
        try archive(0..<1000, by: BucketProcess(objects, retention: 3000 * second))
        let written = objects.keys
        let prefix = ArchiveObject.prefix(of: try #require(try objects.catalog().keys.first))
        let foreign = ["notes", "manifests/notes", prefix + "notes", prefix + "1.segment.0.10.copy"]
        for key in foreign { try objects.put(key, [1]) }
        func expire(at seconds: Int64, clockError: Int64 = 0) throws -> BucketProcess {
            setTime(seconds)
            let process = try BucketProcess(objects, retention: 3000 * second, clockError: clockError)
            for _ in 0..<2 { #expect(process.upload()) }
            return process
        }
        _ = try expire(at: 2500, clockError: 86_400 * second)
        #expect(written.isSubset(of: objects.keys), "a wrong clock deletes nothing")
        #expect(try await expire(at: 3800).read(0..<1000) == (200, true))
        #expect(!written.isSubset(of: objects.keys))
        _ = try expire(at: 4100)
        #expect(written.isDisjoint(with: objects.keys))
        #expect(objects.keys.isSuperset(of: foreign))
    }

    @Test func anArchiveFollowsTheRetentionOfItsDirectory() throws {
        let process = try BucketProcess(objects)
        process.record(0..<100)
        process.upload()
        let parts = objects.keys.filter { $0.split(separator: ".").contains("segment") }
        process.record(100..<200)
        process.history.store.expire(before: start + 150 * second, followedBy: 0)
        process.writer.flush(expiry: start + 150 * second)
        for _ in 0..<3 { process.upload() }
        #expect(!parts.isEmpty && parts.isDisjoint(with: objects.keys))
    }
}
