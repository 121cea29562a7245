// A merge changes no result, and lets a query for one agent read little. StorageSimulation.swift has its failures.

import Bytes
import CZlib
import DataFiles
import DatagramBuilding
import FlowLanguage
import PacketBuilding
import PacketCounting
import QueryScope
import SFlow
import SeededRandom
import Synchronization
import Testing

@testable import History
@testable import HistoryStorage

extension SegmentWriter {
    func mergeSmallSegments(rows: ClosedRange<Int>) {
        mergePolicy.fileBytesMin = 0
        mergePolicy.limits.rows = rows
    }

    /// - Returns: the number of outputs of each merge.
    @discardableResult
    fileprivate func mergeAll(rows: ClosedRange<Int> = 40...400) throws -> [Int] {
        mergeSmallSegments(rows: rows)
        var counts: [Int] = []
        while let merge = nextMerge() {
            let outputs = try merge.run()
            try install(outputs, of: merge)
            counts.append(outputs.count)
        }
        return counts
    }
}

extension BucketProcess {
    /// A process that has only the directory of an earlier one.
    fileprivate static func restarted(_ objects: MemoryBucket = MemoryBucket(), after record: (BucketProcess) -> Void)
        throws -> BucketProcess
    {
        let first = try BucketProcess(objects, diskMax: 1 << 30)
        record(first)
        first.writer.flush(isLast: true)
        return try BucketProcess(objects, files: first.files(), diskMax: 1 << 30)
    }

    fileprivate func recordRandom(seed: UInt64, agents: UInt32, datagrams: UInt32 = 240) {
        var random = SeededGenerator(seed: seed)
        history.record(&random, datagrams: datagrams, agents: agents) { if $0 % 60 == 0 { writer.flush(isLast: true) } }
    }

    fileprivate var coordinator: HistoryCoordinator { RecordedHistory.coordinator([history]) }

    fileprivate func datagrams(betweenPages: () throws -> Void = {}) async throws -> [String] {
        let pages = try await coordinator.datagrams(of: .all, in: start..<start + 1000 * second, needsPayload: false)
        var all: [String] = []
        while let page = try await pages.next() {
            all += page.map { "\($0.arrival) \($0.weight) \($0.bytes.hashValue)" }
            try betweenPages()
        }
        #expect(await pages.unreadable.isEmpty)
        return all
    }
}

@Suite struct MergeTests {
    @Test(arguments: seeds(4)) func resultsDoNotChange(seed: UInt64) async throws {
        let process = try BucketProcess.restarted { $0.recordRandom(seed: seed, agents: seed % 2 == 0 ? 3 : 40) }
        var random = SeededGenerator(seed: seed)
        var rules = CountingSchedule()
        rules.periods = [CountingPeriod(0..<start + 150 * second, random.rules())]
        let queries = (0..<25).map { _ in random.query(rules: rules) }
        var expected: [HistoryFlows] = []
        for query in queries { expected.append(try await process.coordinator.flows(query)) }
        let datagrams = try await process.datagrams()
        #expect(datagrams.count == 240 && expected.count { !$0.flows.isEmpty } > 3)

        let exceedsDictionaries = seed % 4 == 3
        if exceedsDictionaries { process.writer.mergePolicy.limits.dictionaryBytes = 0 }
        #expect(try process.writer.mergeAll().max() == (exceedsDictionaries ? 4 : 1))
        #expect(try await process.datagrams() == datagrams)
        for (query, result) in zip(queries, expected) {
            let isEqual = try await process.coordinator.flows(query).isIdentical(to: result)
            #expect(isEqual, "\(query.definition) \(query.mode)")
        }
    }

    @Test func runningDownloadsAndScansSurvive() async throws {
        let process = try BucketProcess.restarted { $0.recordRandom(seed: 1, agents: 9) }
        let (datagrams, files) = (try await process.datagrams(), process.sampleFiles)
        let snapshot = HistorySnapshot(process.history.store)
        #expect(try await process.datagrams { try process.writer.mergeAll() } == datagrams)
        #expect(!Set(files).isSubset(of: fileNames(in: process.path)))
        var count = 0
        let parts = Layer.samples.map { HistorySnapshot.Part(layer: $0, interval: start..<start + 1000 * second) }
        let unreadable = snapshot.read(parts, agents: nil, isCancelled: { false }) { _, _, _ in count += 1 }
        #expect(unreadable.isEmpty && count == datagrams.count)
    }

    @Test func tooManyShapesMakeSeveralSegments() async throws {
        let process = try BucketProcess.restarted { process in
            for number in 0..<420 {
                let inner = geneve(7, 0x0800, options: zeros(4 * (number % 30)), ipv4(6, tcp(number, 2)))
                var labeled = label(16, bottom: true, ipv4(17, udp(1, 6081, inner)))
                for _ in 0..<number / 30 % 7 { labeled = label(16, bottom: false, labeled) }
                let frame = number < 210 ? ethernet(0x8847, labeled) : ethernet(0x8100, vlan(3, 0x8847, labeled))
                let sequence = UInt32(number + 1)
                let sample = Framed.packetSample(sequence, frame, length: UInt32(frame.count + 4))
                process.history.ingest(
                    Datagram(sequence: sequence, uptime: 1000 * sequence, [sample]).bytes,
                    at: start + Int64(number) * second)
                if number % 100 == 99 { process.writer.flush(isLast: true) }
            }
        }
        let datagrams = try await process.datagrams()
        #expect(try process.writer.mergeAll(rows: 1...1000).max() == 2)
        #expect(try await process.datagrams() == datagrams)
    }

    @Test func oneAgentNeedsFewObjectsOfTheBucket() async throws {
        let objects = MemoryBucket()
        let process = try BucketProcess.restarted(objects) { $0.recordRandom(seed: 1, agents: 40, datagrams: 900) }
        let query = HistoryFlowsQuery(
            FlowDefinition(keys: ["ipsource"], value: "bytes"),
            agents: .listed(addresses: [IPAddress(v4: 7)], names: []),
            interval: start + second..<start + 900 * second)
        func read() async throws -> (totals: [String: Double], downloads: Int) {
            #expect(process.upload())
            let reader = try BucketProcess(objects, cacheBytes: 1 << 24)
            reader.idle(until: 1000)
            objects.state.withLock { $0.downloadCount = 0 }
            return (try await reader.coordinator.flows(query).totals, objects.state.withLock { $0.downloadCount })
        }
        let before = try await read()
        try process.writer.mergeAll()
        let after = try await read()
        #expect(!before.totals.isEmpty && after.totals == before.totals)
        #expect(after.downloads < before.downloads / 2)
    }

    @Test(arguments: [false, true]) func damageCostsOnlyItsAgents(isTruncated: Bool) async throws {
        let intact = try BucketProcess.restarted { $0.recordRandom(seed: 1, agents: 40, datagrams: 900) }
        try intact.writer.mergeAll()
        var query = HistoryFlowsQuery(
            FlowDefinition(keys: ["agent"], value: "frames"), agents: .all,
            interval: start + 10 * second..<start + 800 * second)
        (query.mode, query.isExact, query.count) = (.sum, true, 40)
        let expected = try await intact.coordinator.flows(query)
        var files = try intact.files()
        let name = try #require(intact.sampleFiles.max { files[$0]?.count ?? 0 < files[$1]?.count ?? 0 })
        var bytes = try #require(files[name])
        if isTruncated { bytes.removeLast() } else { bytes[bytes.count / 2] ^= 1 }
        files[name] = bytes

        let damaged = try BucketProcess(MemoryBucket(), files: files, diskMax: 1 << 30)
        let result = try await damaged.coordinator.flows(query)
        withExtendedLifetime(damaged) {}
        #expect(expected.gaps.isEmpty && !result.gaps.isEmpty)
        #expect((30..<40).contains(result.totals.count { expected.totals[$0.key] == $0.value }))
    }

    @Test func aWindowIsNoLongerThanRetentionAllows() throws {
        let process = try BucketProcess(MemoryBucket(), diskMax: 1 << 30)
        process.writer.mergePolicy = MergePolicy(process.writer.sizes, retention: 2_400 * second, workingBytes: 0)
        process.writer.mergeSmallSegments(rows: 40...400)
        process.record(0..<400)
        #expect(try process.writer.mergeAll().count >= 3)
        let extents = Layer.samples.flatMap { process.history.store.disk?.extents(of: $0) ?? [] }
        #expect(extents.allSatisfy { $0.interval.count <= 120 * second })
    }

    @Test func anInterruptedMergeLeavesNoFiles() throws {
        let process = try BucketProcess.restarted { $0.record(0..<200) }
        process.writer.mergeSmallSegments(rows: 40...400)
        let (merge, files) = (try #require(process.writer.nextMerge()), try process.files())
        var stepCount = 0
        _ = try merge.run { stepCount += 1 }
        for var remaining in 0..<stepCount {
            #expect(throws: CancellationError.self) {
                try merge.run { if exchange(&remaining, with: remaining - 1) == 0 { throw CancellationError() } }
            }
        }
        #expect(try stepCount > 1 && process.files() == files)
    }
}

@Suite struct SectionIndexTests {
    @Test func checksumsEqualThoseOfZlib() {
        var random = SeededGenerator(seed: 1)
        let bytes = (0..<700).map { _ in UInt8.random(in: 0 ... .max, using: &random) }
        for end in 3...bytes.count {
            #expect(uLong(checksum(bytes, 3..<end)) == crc32_z(0, Array(bytes[3..<end]), end - 3))
        }
    }

    @Test func damageIsFoundWhenItsSectionIsRead() async throws {
        var random = SeededGenerator(seed: 1)
        let intact = try BucketProcess.restarted { process in
            for number in 1...UInt32(200) {
                // Random URLs make up most of the part.
                let url = Framed(1005) { record in
                    for word in [1, 800] as [UInt32] { record.u32(word) }
                    for _ in 0..<200 { record.u32(.random(in: 0 ... .max, using: &random)) }
                    record.u32(0)
                }
                let packet = ethernet(0x0800, ipv4(6, tcp(1, 2)))
                let sample = Framed.packetSample(number, packet, length: 100, records: [url])
                let datagram = Datagram(sequence: number, uptime: 1000 * number, [sample])
                process.history.ingest(datagram.bytes, at: start + Int64(number) * second)
            }
        }
        var files = try intact.files()
        let name = try #require(intact.sampleFiles.max { files[$0]?.count ?? 0 < files[$1]?.count ?? 0 })
        files[name]?[SectionIndex.partBytesMin] ^= 1
        let process = try BucketProcess(MemoryBucket(), files: files)
        let sources = HistoryFlowsQuery(value: "frames")
        #expect(try await Array(process.coordinator.flows(sources).totals.values) == [2_000])
        #expect(try await process.read(1..<200).hasGaps)
        #expect(process.history.store.disk?.error != nil)
        #expect(try await !process.coordinator.flows(sources).unreadable.isEmpty)
    }
}
