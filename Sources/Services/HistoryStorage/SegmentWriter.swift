// Writes the history to its directory. It only copies what is in memory anyway, so a slow or full disk never delays ingest: what is
// evicted before it could be written is recorded as missing.

internal import DataFiles
internal import History
internal import Logging

/// Used by one thread at a time.
final class SegmentWriter {
    private let directory: DataDirectory
    private let store: HistoryStore
    private let bytesMax: Int
    private let logger: Logger
    private var index: SegmentIndex
    private var budget: DiskBudget
    private let segmentBytes: Int
    /// By layer: the file of its last segment, while that grows.
    private var files = [Descriptor?](repeating: nil, count: Layer.count)
    private var nextNumber = 0
    private var profilesVersion = 0
    private var error: String?
    private var hasReportedLowSpace = false

    private static let profilesName = "names"
    /// Limits for the number of segments, which the index lists, and for the batches of one, which a scan walks through.
    private static let segmentsMax = 4_096, batchesMax = 4_096

    /// Continues the history that the directory has. Throws if the directory cannot be used at all.
    init(path: String, bytesMax: Int, store: HistoryStore, logger: Logger) throws {
        self.bytesMax = bytesMax
        self.store = store
        self.logger = logger
        directory = try DataDirectory(path: path)
        index = try SegmentWriter.recover(directory, logger: logger)
        budget = DiskBudget(directory, bytes: index.fileBytes)
        segmentBytes = min(max(min(bytesMax, budget.totalBytes) / 256, 16 << 10), 64 << 20)
        nextNumber = (index.segments.joined().map(\.number).max() ?? 0) + 1
        let profiles: AgentProfiles? = try? VersionedFile.read(SegmentWriter.profilesName, in: directory)
        store.restore(reader, index.metadata, profiles ?? AgentProfiles())
    }

    /// Reads the index, and clears away the segments that it does not list.
    private static func recover(_ directory: DataDirectory, logger: Logger) throws -> SegmentIndex {
        let index = try SegmentIndex.read(in: directory, logger: logger)
        let listed = Set(index?.segments.joined().map(\.number) ?? []), newest = listed.max() ?? 0
        var asideCount = 0
        for name in fileNames(in: directory.path) where name.hasSuffix(Segment.suffix) {
            guard let number = Int(name.dropLast(Segment.suffix.count)), !listed.contains(number) else { continue }
            if number < newest {
                // A crash interrupted its deletion.
                try? directory.remove(name)
            } else {
                // It may be the only copy of its data, and a new segment would overwrite it.
                _ = try directory.moveAside(name)
                asideCount += 1
            }
        }
        if asideCount > 0 {
            let cause = index == nil ? "The history has no intact index and starts empty" : "The history's index lacks some segments"
            logger.log(
                level: index == nil ? .error : .warning, "\(cause); renamed the segments to *.segment.damaged-N",
                metadata: ["directory": "\(directory.path)", "segments": "\(asideCount)"])
        }
        return index ?? SegmentIndex()
    }

    /// The end of the recorded time.
    var until: Int64 { index.until }
    var hasFailed: Bool { error != nil }

    private var reader: SegmentReader { SegmentReader(directory: directory, index: index, bytesMax: bytesMax, error: error) }

    func flush(_ unsaved: UnsavedHistory) {
        var failure: StoreError?
        let diskLimit = budget.limit(at: index.fileBytes, fileCount: index.segments.joined().count)
        for layer in 0..<Layer.count { index.missing[layer].formUnion(unsaved.lost[layer]) }
        do {
            for layer in (0..<Layer.count).reversed() { try write(unsaved.blocks[layer], to: layer, floor: unsaved.floor) }
            (index.until, index.metadata) = (unsaved.until, unsaved.metadata)
        } catch {
            failure = error
        }
        let deleted = shrink(diskLimit: diskLimit)
        do {
            for name in SegmentIndex.fileNames { try VersionedFile.write(index, to: name, in: directory) }
            let profiles = store.profiles
            if profiles.version != profilesVersion { try VersionedFile.write(profiles, to: SegmentWriter.profilesName, in: directory) }
            profilesVersion = profiles.version
        } catch {
            failure = failure ?? error
        }
        report(failure)
        store.publish(reader, including: unsaved.lost)
        for segment in deleted { try? directory.remove(segment.name) }
    }

    private func report(_ failure: StoreError?) {
        if let failure, error == nil {
            logger.error("Failed to write the history; it continues in memory", metadata: ["error": "\(failure)"])
        } else if failure == nil, error != nil {
            logger.notice("Writing the history has resumed")
        }
        error = failure?.message
    }

    private func write(_ blocks: [UnsavedBlock], to layer: Int, floor: Int64) throws(StoreError) {
        var batch = BatchEncoder()
        let batchBytes = min(2 * segmentBytes, max(1 << 20, store.workingBytes / 2), 16 << 20)
        for (number, unsaved) in blocks.enumerated() {
            if let block = unsaved.block {
                batch.add(block, floor: floor)
            } else {
                index.missing[layer].insert(unsaved.interval.clamped(to: floor..<Int64.max))
            }
            guard batch.extent?.bytes ?? 0 >= batchBytes || number == blocks.count - 1 else { continue }
            if let extent = batch.extent { try append(batch.encoded(extent), extent, to: layer) }
            batch.markPersisted()
            batch = BatchEncoder()
        }
    }

    private func append(_ bytes: [UInt8], _ extent: Extent, to layer: Int) throws(StoreError) {
        try budget.checkRoom(for: bytes.count)
        // After an error the file may end with a part of a batch, so it is not continued.
        let open = files[layer].take()
        var segment = (open == nil ? nil : index.segments[layer].last) ?? Segment(number: nextNumber, extent: extent)
        do throws(SystemError) {
            if open == nil { nextNumber += 1 }
            let file = if let open { open } else { try directory.create(segment.name) }
            try file.writeAll(bytes)
            // The index must not list what a power failure can still lose.
            try file.synchronize()
            if open != nil { segment.extent = index.segments[layer].removeLast().extent.adding(extent) }
            (segment.fileBytes, segment.batchCount) = (segment.fileBytes + bytes.count, segment.batchCount + 1)
            index.segments[layer].append(segment)
            if segment.fileBytes < segmentBytes, segment.batchCount < SegmentWriter.batchesMax { files[layer] = file }
        } catch {
            if open == nil { try? directory.remove(segment.name) }
            throw StoreError(cannot: "write \(directory.path)/\(segment.name)", error)
        }
    }

    /// Removes the oldest segments from the index until the history is within its own limit and that of the disk.
    private func shrink(diskLimit: Int) -> [Segment] {
        var removed: [Segment] = []
        while layerBytes.reduce(0, +) > bytesMax, let segment = removeOldest(by: layerBytes) { removed.append(segment) }
        if index.fileBytes > diskLimit, !hasReportedLowSpace {
            hasReportedLowSpace = true
            logger.warning(
                "The disk has less room than history.disk.max; replacing the oldest segments of the history",
                metadata: ["directory": "\(directory.path)", "limitBytes": "\(diskLimit)"])
        }
        // The newest segment of each layer stays. Without room even for those, writing fails, which is reported.
        var olderBytes: [Int] { index.segments.map { $0.dropLast().reduce(0) { $0 + $1.fileBytes } } }
        while index.fileBytes > diskLimit, let segment = removeOldest(by: olderBytes) { removed.append(segment) }
        budget.note(bytes: index.fileBytes)
        return removed
    }

    private var layerBytes: [Int] { index.segments.map { $0.reduce(0) { $0 + max($1.fileBytes, bytesMax / SegmentWriter.segmentsMax) } } }

    /// - Parameter bytes: the size of each layer.
    private func removeOldest(by bytes: [Int]) -> Segment? {
        guard let layer = Layer.toShrink(bytes: bytes) else { return nil }
        let segment = index.segments[layer].removeFirst()
        if index.segments[layer].isEmpty { files[layer] = nil }
        index.missing[layer].insert(0..<segment.extent.interval.upperBound)
        return segment
    }
}
