// The bytes and requests that a query needs from a bucket whose objects have their real size.

import Bytes
import DatagramBuilding
import FlowLanguage
import PacketBuilding
import QueryScope
import SFlow
import SeededRandom
import Synchronization
import Testing

@testable import History
@testable import HistoryStorage

private let agentCount: UInt32 = 64
private let oneAgent: AgentSelector = .listed(addresses: [IPAddress(v4: 7)], names: [])
private let objectBytes = 1 << 20

extension BucketProcess {
    /// Every agent sends once per minute. A random URL makes a sample as large as a hundred usual ones.
    fileprivate func recordSamples(minutes: Range<UInt32>) {
        var random = SeededGenerator(seed: UInt64(minutes.lowerBound))
        for minute in minutes {
            for agent in 1...agentCount {
                let url = Framed(1005) { record in
                    for word in [1, 1_000] as [UInt32] { record.u32(word) }
                    for _ in 0..<250 { record.u32(.random(in: 0 ... .max, using: &random)) }
                    record.u32(0)
                }
                let packet = ethernet(0x0800, ipv4(6, tcp(Int(minute), 2)))
                let sample = Framed.packetSample(minute + 1, packet, length: 100, records: [url])
                let datagram = Datagram(
                    agent: IPAddress(v4: agent), sequence: minute + 1, uptime: 60_000 * minute, [sample])
                history.ingest(datagram.bytes, at: start + Int64(60 * minute) * second + Int64(agent))
            }
            writer.flush(isLast: true)
        }
    }

    /// Every agent has 64 ports with random rates, and a batch has twenty polls of each.
    fileprivate func recordPolls(batchCount: Int64) {
        var random = SeededGenerator(seed: 1)
        for poll in 0..<20 * batchCount {
            let arrival = start + 20 * poll * second
            history.recorder.clock.note(arrival: arrival)
            for agent in 1...agentCount {
                let points = (1...64 as ClosedRange<UInt32>).map { port in
                    var rates = PortPoint.Values.zero
                    for metric in 0..<4 { rates[metric] = .random(in: 1...1e9, using: &random) }
                    return PortPoint(
                        ifIndex: port, interval: arrival - 20 * second..<arrival, means: rates, maxima: rates)
                }
                let bytes = points.reduce(0) { $0 + $1.byteCount(isRollup: false) }
                let entry = Entry(arrival: arrival, agent: IPAddress(v4: agent), payloadBytes: bytes)
                history.recorder.append(entry, to: Layer.ports.lowerBound) { output in
                    for point in points { point.write(to: &output, arrival: arrival, isRollup: false) }
                }
            }
            history.recorder.clock.note(processed: arrival)
            if poll % 20 == 19 { writer.flush(isLast: true) }
        }
    }
}

/// An archive, and the process that has written it.
private struct Archive {
    let objects = MemoryBucket()
    let owner: BucketProcess

    init(merges: Bool = false, _ record: (BucketProcess) -> Void) throws {
        objects.state.withLock { $0.partBytes = objectBytes }
        let first = try BucketProcess(MemoryBucket(), diskMax: 10 << 30)
        record(first)
        owner = try BucketProcess(objects, files: first.files(), diskMax: 10 << 30)
        owner.writer.mergePolicy.limits.rows = 200...400
        while merges, let merge = owner.writer.nextMerge() { try owner.writer.install(merge.run(), of: merge) }
        try #require(owner.upload())
    }

    func segments(of layers: Range<Int>) -> [Segment] {
        (owner.history.store.disk as? SegmentReader).map { Array($0.index.segments[layers].joined()) } ?? []
    }

    func bytes(of layers: Range<Int>) -> Int { segments(of: layers).reduce(0) { $0 + $1.fileBytes } }

    /// Runs a query on a process with an empty cache, and checks that it has the result of the owner.
    func downloads<Result: Equatable>(of query: (HistoryCoordinator) async throws -> Result) async throws -> (
        bytes: Int, requests: Int
    ) {
        let expected = try await query(RecordedHistory.coordinator([owner.history], now: end))
        let reader = try newReader()
        let coordinator = RecordedHistory.coordinator([reader.history], now: end)
        objects.state.withLock { ($0.downloadedBytes, $0.downloadCount) = (0, 0) }
        #expect(try await query(coordinator) == expected)
        let first = objects.state.withLock { ($0.downloadedBytes, $0.downloadCount) }
        #expect(try await query(coordinator) == expected)
        #expect(objects.state.withLock { $0.downloadCount } == first.1, "the second query reads the cache")
        withExtendedLifetime(reader) {}
        return first
    }

    func newReader() throws -> BucketProcess {
        let reader = try BucketProcess(objects, cacheBytes: 1 << 26)
        reader.idle(until: (end - start) / second)
        return reader
    }

    var end: Int64 { start + 7_200 * second }
}

private func samplesQuery(of agents: AgentSelector, minutes: Range<Int64> = 1..<58) -> HistoryFlowsQuery {
    let interval = start + 60 * minutes.lowerBound * second..<start + 60 * minutes.upperBound * second
    var query = HistoryFlowsQuery(
        FlowDefinition(keys: ["tcpsourceport"], value: "bytes"), agents: agents, interval: interval)
    query.mode = .sum
    query.count = 100
    return query
}

private func totals(_ query: HistoryFlowsQuery) -> (HistoryCoordinator) async throws -> [String: Double] {
    { coordinator in
        let result = try await coordinator.flows(query)
        #expect(!result.flows.isEmpty && result.gaps.isEmpty)
        return result.totals
    }
}

@Suite struct BucketDownloadTests {
    @Test func oneAgentDownloadsItsOwnPartsOfMergedSegments() async throws {
        let archive = try Archive(merges: true) { $0.recordSamples(minutes: 0..<59) }
        let stored = archive.bytes(of: Layer.samples)
        let all = try await archive.downloads(of: totals(samplesQuery(of: .all)))
        #expect(all.bytes < stored * 21 / 20 && all.requests <= 13)
        let one = try await archive.downloads(of: totals(samplesQuery(of: oneAgent)))
        #expect(one.bytes < stored / 4 && one.requests <= 15)

        archive.objects.state.withLock { $0.ignoresRanges = true }
        let withoutRanges = try await archive.downloads(of: totals(samplesQuery(of: oneAgent)))
        #expect(withoutRanges.bytes <= all.bytes && withoutRanges.requests <= all.requests)
    }

    @Test func aShortIntervalDownloadsItsOwnBatches() async throws {
        let archive = try Archive { $0.recordSamples(minutes: 0..<59) }
        let all = try await archive.downloads(of: totals(samplesQuery(of: oneAgent)))
        let short = try await archive.downloads(of: totals(samplesQuery(of: .all, minutes: 30..<33)))
        #expect(all.requests <= 14, "consecutive batches share a request")
        #expect(short.bytes < all.bytes * 2 / 5 && short.requests <= 10)
    }

    @Test func onePortDownloadsTheFramesOfItsAgent() async throws {
        let archive = try Archive { $0.recordPolls(batchCount: 3) }
        func downloads(of term: String, at agents: AgentSelector) async throws -> (bytes: Int, requests: Int) {
            let query = try HistoryMetricsQuery(
                [HistoryMetricsQuery.Term(term)], agents: agents, interval: start..<start + 1_100 * second,
                step: 20 * second)
            return try await archive.downloads { coordinator in
                let points = try await coordinator.metrics(query).series.flatMap(\.points)
                #expect(points.contains { $0 != nil })
                return points
            }
        }
        let one = try await downloads(of: "5.ifinoctets", at: oneAgent)
        #expect(one.bytes < archive.bytes(of: Layer.ports) / 4 && one.requests <= 12)
        let all = try await downloads(of: "sum:ifinoctets", at: .all)
        #expect(all.requests <= 8, "each object takes one request")
    }

    @Test(arguments: [false, true]) func aDamagedRangeIsAGap(isTruncated: Bool) async throws {
        let archive = try Archive(merges: true) { $0.recordSamples(minutes: 0..<20) }
        let largest = try #require(archive.segments(of: Layer.samples).max { $0.fileBytes < $1.fileBytes })
        archive.objects.state.withLock { state in
            for (key, object) in state.objects where key.contains("/\(largest.name).0.") {
                let rest = isTruncated ? [] : object.bytes.dropFirst(4_096).map { $0 ^ 1 }
                state.objects[key]?.bytes = object.bytes.prefix(4_096) + rest
            }
        }
        let reader = try archive.newReader()
        let coordinator = RecordedHistory.coordinator([reader.history], now: archive.end)
        #expect(try await !coordinator.flows(samplesQuery(of: oneAgent, minutes: 1..<19)).gaps.isEmpty)
        #expect(reader.bucket.readFailure == nil && reader.bucket.health.error != nil)
    }

    @Test func aSmallLayerIsMergedIntoSeveralParts() throws {
        let process = try BucketProcess(MemoryBucket(), diskMax: 10 << 30)
        var random = SeededGenerator(seed: 1)
        for number in 1...UInt32(3_700) {
            let samples = (0..<12).map { _ in
                let (source, destination) = (
                    UInt32.random(in: 0 ... .max, using: &random), UInt32.random(in: 0 ... .max, using: &random)
                )
                return Framed.packet(number, DataSource(classNumber: 0, index: 1), from: source, to: destination)
            }
            let datagram = Datagram(
                agent: IPAddress(v4: 1 + number % agentCount), sequence: number, uptime: 1_000 * number, samples)
            process.history.ingest(datagram.bytes, at: start + Int64(number) * second)
            if number % 600 == 0 { process.writer.flush(isLast: true) }
        }
        process.writer.flush(isLast: true)
        let merge = try #require(process.writer.nextMerge())
        let output = try #require(try merge.run().first)
        let header = try BatchHeader(output.file.read(0..<BatchHeader.byteCount))
        #expect(merge.source.fileBytes < objectBytes / 2 && header.frameCount >= 4)
    }
}
