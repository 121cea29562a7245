// The files of a history directory, and requests to a worker's history. Each target replaces one part of an intact
// directory, which is then opened, queried, merged and maintained. Checksums are computed here, because the fuzzer
// cannot guess them.

import Billing
import Bytes
import CountingScans
import DataFiles
import FlowLanguage
import Glibc
import HistoryMessages
import Logging
import NetworkTopology
import Queries
import QueryScope
import RDMAScans
import ShardEngine
import Wire

@testable import History
@testable import HistoryStorage

/// The first byte selects the file, index or names, and its format; the rest is its content without version and
/// checksum.
func fuzzHistoryIndex(_ input: [UInt8]) {
    guard let kind = input.first else { return }
    var files = HistoryFiles.intact
    files.contents[kind.isMultiple(of: 2) ? "index" : "names"] = versioned(
        Array(input.dropFirst()), format: 1 + kind / 2 % VersionedFile.version)
    files.use()
}

/// The first byte is the layer, the rest the segment file. The checksums of its first batch are corrected.
func fuzzHistorySegment(_ input: [UInt8]) {
    guard let layer = input.first else { return }
    var bytes = Array(input.dropFirst())
    if bytes.count >= BatchHeader.byteCount, let frameCount = try? Int(bytes.span.bytes.uint32(at: 4)) {
        let table = bytes.dropFirst(BatchHeader.byteCount).prefix(
            frameCount * (bytes[3] == UInt8(ascii: "1") ? 24 : 32))
        bytes.replaceSubrange(12..<16, with: checksumBytes(Array(table)))
        bytes.replaceSubrange(32..<36, with: checksumBytes(Array(bytes[..<32])))
    }
    HistoryFiles(segment: bytes, layer: Int(layer) % Layer.count).use()
}

/// The first byte is the layer, the rest the entries of a block. They are compacted as that layer requires.
func fuzzHistoryEntries(_ input: [UInt8]) {
    guard let layer = input.first.map({ Int($0) % Layer.count }),
        let chunk = chunk(of: Array(input.dropFirst()), layer: layer)
    else {
        return
    }
    HistoryFiles(segment: BatchHeader.batch(of: chunk), layer: layer).use()
}

/// Eight changes of three bytes each (position, bits), then the input of `fuzzHistoryEntries`. The changes apply to the
/// frame before its compression, because zstd would reject nearly all others.
func fuzzHistoryFrame(_ input: [UInt8]) {
    guard input.count > 24, var chunk = chunk(of: Array(input.dropFirst(25)), layer: Int(input[24]) % Layer.count)
    else { return }
    let changes = stride(from: 0, to: 24, by: 3).map { (Int(input[$0]) << 8 | Int(input[$0 + 1]), input[$0 + 2]) }
    let frame = chunk.frames[0].bytes
    chunk.frames[0].bytes = chunk.encoding == .parts ? changed(part: frame, changes) : changed(frame: frame, changes)
    let changesSectionIndex = chunk.encoding == .parts && input[0] >= 192
    if changesSectionIndex { chunk.frames[0].bytes = frame + changed(indexOf: frame, changes) }
    HistoryFiles(segment: BatchHeader.batch(of: chunk), layer: Int(input[24]) % Layer.count).use()
}

private typealias Change = (position: Int, bits: UInt8)

private func changed(bytes: [UInt8], _ changes: [Change]) -> [UInt8] {
    bytes.isEmpty ? changes.map(\.bits) : changes.reduce(into: bytes) { $0[$1.position % bytes.count] ^= $1.bits }
}

private func changed(frame: [UInt8], _ changes: [Change]) -> [UInt8] {
    let reader = ColumnReader()
    let writer = ColumnWriter()
    check((try? reader.begin(frame: frame)) != nil, "a frame can be read")
    let head = changed(bytes: reader.head.array, changes)
    writer.write(bytes: head.span.bytes)
    // The long columns follow the compressed head.
    let headBytes = frame[..<4].reversed().reduce(0) { (size: Int, byte: UInt8) -> Int in size << 8 | Int(byte) }
    return writer.finish() + Array(frame.dropFirst(8 + headBytes))
}

private func changed(indexOf part: [UInt8], _ changes: [Change]) -> [UInt8] {
    let index = SectionIndex.appended(to: part, ifAtLeast: 0).suffix(SectionIndex.byteCount)
    let table = changed(bytes: Array(index.dropLast(8)), changes)
    return table + checksumBytes(table) + index.suffix(4)
}

/// The high byte of a position selects the section.
private func changed(part: [UInt8], _ changes: [Change]) -> [UInt8] {
    let frames = [PartSection.entries, .templates, .records].map(\.index)
    var rest = SectionReader(part)
    var result: [UInt8] = []
    for index in 0..<PartSection.count {
        let stored = try? rest.take(rest.number()).withBytes { $0.withUnsafeBytes { Array($0) } }
        check(stored != nil, "a part has all sections")
        let own = changes.filter { $0.position >> 8 % PartSection.count == index }
        let section = frames.contains(index) ? changed(frame: stored ?? [], own) : changed(bytes: stored ?? [], own)
        result.append(leb128: section.count)
        result += section
    }
    return result + part.suffix(8)
}

/// The first byte is the tier, the rest a summary's frame before its compression. An hourly one is also merged into a
/// daily one.
func fuzzHistorySummary(_ input: [UInt8]) {
    guard let tier = input.first.flatMap({ SummaryTier(rawValue: $0 % 2) }) else { return }
    let writer = ColumnWriter()
    writer.write(bytes: input.span.bytes.extracting(droppingFirst: 1))
    let frame = writer.finish()
    let summary = FrameSummary(hashes: 0...UInt64.max, agentCount: 1, bytes: input.count, encodedBytes: frame.count)
    let files = HistoryFiles(segment: BatchHeader.batch([(summary, frame)], .summary, recorded), layer: tier.layer)
    let trial = HistoryTrial.next()
    files.open(for: trial) { store in
        for query in trial.select(among: SummaryQuery.allCases) {
            waitFor {
                do { try await query.run(on: store) } catch {
                    check(false, "a damaged summary is a gap, not an error: \(error)")
                }
            }
        }
    }
}

private enum SummaryQuery: CaseIterable {
    case countingEvidence, bytes, framesOfFirstHalf, dailySummary

    func run(on store: HistoryStore) async throws {
        let coordinator = makeCoordinator(for: store)
        func readFlows(_ value: String, in interval: Range<Int64>) async throws {
            var flows = HistoryFlowsQuery(
                FlowDefinition(keys: ["ipsource"], value: value), agents: .all, interval: interval)
            flows.allowsSummaries = true
            flows.step = 1200 * second
            for flow in try await coordinator.flows(flows).flows { check(flow.total.isFinite, "a total is a number") }
        }

        switch self {
        case .countingEvidence: _ = try await coordinator.countingEvidence(of: .all, source: nil, in: recorded)
        case .bytes: try await readFlows("bytes", in: recorded)
        case .framesOfFirstHalf: try await readFlows("frames", in: recorded.prefix(recorded.count / 2))
        case .dailySummary: summarizeDay(of: store)
        }
    }

    private func summarizeDay(of store: HistoryStore) {
        let later = recorded.upperBound + SummaryTier.daily.period
        store.add(nil, to: SummaryTier.hourly.layer) { $0.summaries.advance(.hourly, to: later) }
        store.note(arrival: later)
        store.note(processed: later, by: 0)
        var summarizer = Summarizer(store)
        summarizer.rowsMin = 1
        _ = summarizer.summarizeNext()
    }
}

func fuzzHistoryRequest(_ input: [UInt8]) {
    guard let message = decoded(AnyHistoryRequest.self, input) else { return }
    let again: AnyHistoryRequest? = try? AnyHistoryRequest(wireBytes: message.encoded(.tagged), .tagged)
    check(again != nil, "a request can be written and read again")
    func respond(to request: some HistoryRequest, _ store: HistoryStore) {
        _ = try? StoreNode(store: store).respondNow(to: request)
    }
    HistoryFiles.intact.open(for: .complete) { respond(to: message.request, $0) }
}

private let agent = IPAddress(v4: 0x0A00_0001)
/// The times of the directory. `corpus.py` uses the same.
private let recorded: Range<Int64> = 1_700_000_000_000_000_000..<1_700_003_600_000_000_000

private struct HistoryFiles {
    var contents: [String: [UInt8]]

    static let intact: HistoryFiles = {
        let layer = DatagramForm.compact.layer(rank: 0)
        var entry: [UInt8] = []
        let payload = [UInt8](repeating: 0, count: 24) + flowDatagram
        for word in [UInt64(recorded.lowerBound), 0, agent.low, UInt64(payload.count)] { entry.append(bigEndian: word) }
        return HistoryFiles(
            segment: chunk(of: entry + payload, layer: layer).map(BatchHeader.batch) ?? [], layer: layer)
    }()

    /// The finer layers are missing, so that queries read this one.
    init(segment: [UInt8], layer: Int) {
        var index = SegmentIndex()
        index.until = recorded.upperBound
        index.metadata.ownership.begin(0, .original)
        index.metadata.ownership.end([0], seen: recorded)
        for form in DatagramForm.allCases where layer == form.pinned {
            index.metadata[pins: form][agent] = Intervals(recorded)
        }
        for other in 0..<Layer.count
        where other < layer - (Layer.isPinned(layer) ? 1 : 0) || Layer.isOriginal(layer) && !Layer.isOriginal(other) {
            index.missing[other] = Intervals(0..<recorded.upperBound)
        }
        for (tier, rollups) in Layer.ports.enumerated() where tier > 0 && rollups <= layer {
            index.metadata.rolledUntil[tier] = recorded.upperBound
        }
        if layer == Layer.usage { index.metadata.usageUntil = recorded.upperBound }
        if let tier = SummaryTier(layer: layer) {
            index.metadata.summaries.advance(tier, to: recorded.upperBound, adding: Intervals(recorded))
        }
        let extent = Extent(interval: recorded, bytes: segment.count, exemptLevels: 0)
        index.segments[layer] = [Segment(number: 1, extent: extent, fileBytes: segment.count, batchCount: 2)]
        contents = ["index": versioned(index.wireBytes), "1.segment": segment]
    }

    func use() {
        let trial = HistoryTrial.next()
        open(for: trial) { store in
            for query in trial.select(among: StoredQuery.allCases) {
                waitFor {
                    do { try await query.run(on: store) } catch {
                        check(false, "damage is a gap, not an error: \(error)")
                    }
                }
            }
        }
    }

    /// Starts a process's history on these files, and continues it after `body`.
    func open(for trial: HistoryTrial, _ body: (HistoryStore) -> Void) {
        do {
            try write()
            let store = HistoryStore(bytesMax: 1 << 20, readerCache: RetainedWindows(bytesMax: 64 << 20), writers: 1)
            let logger = Logger(label: "fuzz") { _ in SwiftLogNoOpLogHandler() }
            let writer = try SegmentWriter(
                path: scratchPath, bytesMax: 1 << 20, writesPayload: true, store: store, logger: logger)
            store.setShardCount(1)
            store.beginOwnership([0], .original)
            if trial.includes(.reading) { body(store) }
            writer.mergePolicy.fileBytesMin = 0
            // Maintenance always follows the merge, so that a complete trial reproduces its failures.
            guard trial.includes(.merging) || trial.includes(.maintenance) else { return }
            if let merge = writer.nextMerge(), let outputs = try? merge.run() {
                try writer.install(outputs, of: merge)
                if trial.includes(.merging) { body(store) }
            }
            guard trial.includes(.maintenance) else { return }
            let recorder = Recorder(store)
            recorder.clock.note(arrival: recorded.upperBound + 600 * second)
            recorder.clock.note(processed: .max)
            HistoryMaintenance(store).run()
            writer.flush()
            let written = try VersionedFile("index", in: DataDirectory(path: scratchPath, shared: true)).map {
                try SegmentIndex($0)
            }
            check(written != nil && !writer.hasFailed, "the history continues")
        } catch {
            check(false, "damage does not prevent the start, and the next index is intact: \(error)")
        }
    }

    private func write() throws {
        // A new directory, because a task of the last input may still hold the lock of the old one.
        removeScratch()
        let directory = try DataDirectory(path: scratchPath, shared: true)
        for (name, bytes) in contents { try directory.create(name).writeAll(bytes) }
    }
}

private enum StoredQuery: CaseIterable {
    case status, flows, sumOfHeaders, filteredFlows, usage, metrics, datagrams

    func run(on store: HistoryStore) async throws {
        let coordinator = makeCoordinator(for: store)
        switch self {
        case .status:
            _ = try await coordinator.status()
        case .flows, .sumOfHeaders, .filteredFlows:
            let result = try await coordinator.flows(flowsQuery)
            for flow in result.flows { check(flow.total.isFinite, "a total is a number") }
        case .usage:
            _ = try await coordinator.usage(UsageQuery(agents: .all, interval: recorded))
        case .metrics:
            let terms = try ["ifinoctets", "sum:ifinoctets"].map { try HistoryMetricsQuery.Term($0) }
            _ = try await coordinator.metrics(
                HistoryMetricsQuery(terms, agents: .all, interval: recorded, step: 1200 * second))
        case .datagrams:
            _ = try await coordinator.datagrams(of: .all, in: recorded, needsPayload: false).next()
        }
    }

    private var flowsQuery: HistoryFlowsQuery {
        let keys = ["ipsource", "null:[ifname:inputifindex]:none"]
        var flows = HistoryFlowsQuery(FlowDefinition(keys: keys, value: "bytes"), agents: .all, interval: recorded)
        flows.step = 1200 * second
        guard self != .flows else { return flows }
        // A sum that reads only headers decodes only some columns.
        flows.definition.keys = [
            "macdestination", "stack", "null:ipsource:none", "null:ip6destination:none", "null:tcpflags:none",
        ]
        flows.mode = .sum
        guard self != .sumOfHeaders else { return flows }
        flows.mode = .dedup
        flows.definition.filter = "ipsource=10.0.0.1|vlansource=null"
        return flows
    }
}

private func makeCoordinator(for store: HistoryStore) -> HistoryCoordinator {
    HistoryCoordinator(
        nodes: { [StoreNode(store: store)] }, now: { recorded.upperBound }, context: QueryContext(.request))
}

/// Responds as a worker does, through messages.
private struct StoreNode: HistoryNode {
    let store: HistoryStore

    func respond<Request: HistoryRequest>(to request: Request, as _: QueryClass) async throws -> Request.Response {
        try respondNow(to: request)
    }

    func respondNow<Request: HistoryRequest>(to request: Request) throws -> Request.Response {
        let context = ScanContext(store: store, environment: FlowEnvironment(seed: 1), topology: .empty, routes: nil) {
            false
        }
        return try Request.Response(wireBytes: try request.respond(context).encoded(.tagged), .tagged)
    }
}

private func chunk(of entries: [UInt8], layer: Int) -> EncodedChunk? {
    let block = Block(copying: entries.span.bytes, in: blockMemory)
    return ChunkEncoder().encode([BlockSlice(block, from: 0)], as: Layer.encoding(of: layer))
}

private let blockMemory = BlockMemory(blockBytes: 1 << 20, bytesMax: 1 << 20)

private func versioned(_ content: [UInt8], format: UInt8 = VersionedFile.version) -> [UInt8] {
    let bytes = [format] + content
    return bytes + checksumBytes(bytes)
}

private func checksumBytes(_ bytes: [UInt8]) -> [UInt8] { withUnsafeBytes(of: checksum(bytes).bigEndian, Array.init) }

/// In memory, because every input synchronizes files.
private let scratchPath: String = {
    atexit { removeScratch() }
    return "/dev/shm/weir-fuzz-\(getpid())"
}()

private func removeScratch() {
    for name in fileNames(in: scratchPath) + [DirectoryLock.fileName] { unlink("\(scratchPath)/\(name)") }
    rmdir(scratchPath)
}
