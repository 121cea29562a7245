// The files of a history directory, and requests to a worker's history. Each target replaces one part of an intact directory, which
// is then opened, queried and maintained. Checksums are computed here, because the fuzzer cannot guess them.

import Bytes
import DataFiles
import FlowLanguage
import Glibc
import Logging
import NetworkTopology
import Queries
import ShardEngine
import Wire

@testable import History
@testable import HistoryStorage

/// The first byte selects the file, index or names; the rest is its content without version and checksum.
func fuzzHistoryIndex(_ input: [UInt8]) {
    guard let kind = input.first else { return }
    var files = HistoryFiles.intact
    files.contents[kind.isMultiple(of: 2) ? "index" : "names"] = versioned(Array(input.dropFirst()))
    files.use()
}

/// The first byte is the layer, the rest the segment file. The checksums of its first batch are corrected.
func fuzzHistorySegment(_ input: [UInt8]) {
    guard let layer = input.first else { return }
    var bytes = Array(input.dropFirst())
    if bytes.count >= BatchHeader.byteCount, let frameCount = try? Int(bytes.span.bytes.uint32(at: 4)) {
        let table = bytes.dropFirst(BatchHeader.byteCount).prefix(frameCount * Frame.rowBytes)
        bytes.replaceSubrange(12..<16, with: checksumBytes(Array(table)))
        bytes.replaceSubrange(32..<36, with: checksumBytes(Array(bytes[..<32])))
    }
    HistoryFiles(segment: bytes, layer: Int(layer) % Layer.count).use()
}

/// The first byte is the layer, the rest the content of a frame before compression.
func fuzzHistoryEntries(_ input: [UInt8]) {
    guard let layer = input.first else { return }
    HistoryFiles(segment: segment(of: Array(input.dropFirst())), layer: Int(layer) % Layer.count).use()
}

func fuzzHistoryRequest(_ input: [UInt8]) {
    guard let message = try? AnyHistoryRequest(wireBytes: input) else { return }
    check((try? AnyHistoryRequest(wireBytes: message.wireBytes)) != nil, "a request can be written and read again")
    func respond(to request: some HistoryRequest, _ store: HistoryStore) { _ = try? StoreHost(store: store).respondNow(to: request) }
    HistoryFiles.intact.open { respond(to: message.request, $0) }
}

private let agent = IPAddress(v4: 0x0A00_0001)
/// The times of the directory. `corpus.py` uses the same.
private let recorded: Range<Int64> = 1_700_000_000_000_000_000..<1_700_003_600_000_000_000

private struct HistoryFiles {
    var contents: [String: [UInt8]]

    static let intact: HistoryFiles = {
        var entry: [UInt8] = []
        let payload = [UInt8](repeating: 0, count: 24) + flowDatagram
        for word in [UInt64(recorded.lowerBound), 0, agent.low, UInt64(payload.count)] { entry.append(bigEndian: word) }
        return HistoryFiles(segment: segment(of: entry + payload), layer: 0)
    }()

    /// The finer layers are missing, so that queries read this one.
    init(segment: [UInt8], layer: Int) {
        var index = SegmentIndex()
        index.until = recorded.upperBound
        index.metadata.holdings.begin(0, .original)
        index.metadata.holdings.end(0, seen: recorded)
        if layer == Layer.pinned { index.metadata.pins[agent] = Intervals(recorded) }
        for finer in 0..<layer { index.missing[finer] = Intervals(0..<recorded.upperBound) }
        for (tier, rollups) in Layer.ports.enumerated() where tier > 0 && rollups <= layer {
            index.metadata.rolledUntil[tier] = recorded.upperBound
        }
        let extent = Extent(interval: recorded, bytes: segment.count, rarity: 0)
        index.segments[layer] = [Segment(number: 1, extent: extent, fileBytes: segment.count, batchCount: 1)]
        contents = ["index": versioned(index.wireBytes), "1.segment": segment]
    }

    func use() {
        open { store in
            let coordinator = HistoryCoordinator(hosts: { [StoreHost(store: store)] }, now: { recorded.upperBound })
            waitFor { await query(coordinator) }
        }
    }

    /// Starts a process's history on these files, and continues it after `body`.
    func open(_ body: (HistoryStore) -> Void) {
        do {
            try write()
            let store = HistoryStore(bytesMax: 1 << 20, writers: 1)
            let logger = Logger(label: "fuzz") { _ in SwiftLogNoOpLogHandler() }
            let writer = try SegmentWriter(path: scratchPath, bytesMax: 1 << 20, store: store, logger: logger)
            store.setShardCount(1)
            store.beginHolding([0], .original)
            body(store)
            store.note(arrival: recorded.upperBound + 600 * second)
            store.note(processed: recorded.upperBound + 600 * second, by: 0)
            HistoryMaintenance(store).run()
            writer.flush(store.unsaved)
            let written: SegmentIndex? = try VersionedFile.read("index", in: DataDirectory(path: scratchPath, shared: true))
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

private func query(_ coordinator: HistoryCoordinator) async {
    do {
        _ = try await coordinator.status()
        let keys = ["ipsource", "null:[ifname:inputifindex]:none"]
        var flows = HistoryFlowsQuery(FlowDefinition(keys: keys, value: "bytes"), agents: .all, interval: recorded)
        flows.step = 1200 * second
        for flow in try await coordinator.flows(flows).flows { check(flow.total.isFinite, "a total is a number") }
        let terms = try ["ifinoctets", "sum:ifinoctets"].map { try HistoryMetricsQuery.Term($0) }
        _ = try await coordinator.metrics(HistoryMetricsQuery(terms, agents: .all, interval: recorded, step: 1200 * second))
        _ = try await coordinator.datagrams(of: .all, in: recorded).next()
    } catch {
        check(false, "damage is a gap, not an error: \(error)")
    }
}

/// Responds as a worker does, through messages.
private struct StoreHost: HistoryHost {
    let store: HistoryStore

    func respond<Request: HistoryRequest>(to request: Request) async throws -> Request.Response { try respondNow(to: request) }

    func respondNow<Request: HistoryRequest>(to request: Request) throws -> Request.Response {
        let context = ScanContext(store: store, environment: FlowEnvironment(seed: 1), topology: .empty, routes: nil) { false }
        return try Request.Response(wireBytes: try request.respond(context).wireBytes)
    }
}

private func segment(of entries: [UInt8]) -> [UInt8] {
    let frame = compressed(entries) ?? []
    var table: [UInt8] = []
    Frame(hashes: 0...UInt64.max, offset: 0, compressedBytes: frame.count, bytes: entries.count).appendRow(to: &table)
    return BatchHeader(frameCount: 1, framesBytes: frame.count, tableChecksum: checksum(table), interval: recorded).bytes + table + frame
}

private func versioned(_ content: [UInt8]) -> [UInt8] {
    let bytes = [VersionedFile.version] + content
    return bytes + checksumBytes(bytes)
}

private func checksumBytes(_ bytes: [UInt8]) -> [UInt8] { withUnsafeBytes(of: checksum(bytes).bigEndian, Array.init) }

/// In memory, because every input synchronizes files.
private let scratchPath: String = {
    atexit { removeScratch() }
    return "/dev/shm/weir-fuzz-\(getpid())"
}()

private func removeScratch() {
    for name in fileNames(in: scratchPath) { unlink("\(scratchPath)/\(name)") }
    rmdir(scratchPath)
}
