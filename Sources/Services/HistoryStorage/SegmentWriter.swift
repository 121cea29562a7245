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
    /// By layer: the file of its last segment, while that grows.
    private var files = [Descriptor?](repeating: nil, count: Layer.count)
    private var nextNumber = 0
    private var profilesVersion = 0
    private var error: String?

    private static let profilesName = "names"
    /// Limits for the number of segments, which the index lists, and for the batches of one, which a scan walks through.
    private static let segmentsMax = 4_096, batchesMax = 4_096

    private var segmentBytes: Int { min(max(bytesMax / 256, 16 << 10), 64 << 20) }

    /// Continues the history that the directory has. Throws if the directory cannot be used at all.
    init(path: String, bytesMax: Int, store: HistoryStore, logger: Logger) throws {
        self.bytesMax = bytesMax
        self.store = store
        self.logger = logger
        directory = try DataDirectory(path: path)
        index = try SegmentIndex.read(in: directory, logger: logger)
        let listed = Set(index.segments.joined().map(\.name))
        for name in fileNames(in: path) where name.hasSuffix(Segment.suffix) && !listed.contains(name) {
            if Int(name.dropLast(Segment.suffix.count)) != nil { try? directory.remove(name) }
        }
        nextNumber = (index.segments.joined().map(\.number).max() ?? 0) + 1
        let profiles: AgentProfiles? = try? VersionedFile.read(SegmentWriter.profilesName, in: directory)
        store.restore(reader, index.metadata, profiles ?? AgentProfiles())
    }

    /// The end of the recorded time.
    var until: Int64 { index.until }
    var hasFailed: Bool { error != nil }

    private var reader: SegmentReader { SegmentReader(directory: directory, index: index, bytesMax: bytesMax, error: error) }

    func flush(_ unsaved: UnsavedHistory) {
        var deleted: [Segment] = [], failure: StoreError?
        for layer in 0..<Layer.count { index.missing[layer].formUnion(unsaved.lost[layer]) }
        do {
            for layer in (0..<Layer.count).reversed() { try write(unsaved.blocks[layer], to: layer, floor: unsaved.floor) }
            (index.until, index.metadata) = (unsaved.until, unsaved.metadata)
        } catch {
            failure = error
        }
        while layerBytes.reduce(0, +) > bytesMax, let segment = removeOldest() { deleted.append(segment) }
        do {
            for name in SegmentIndex.fileNames { try VersionedFile.write(index, to: name, in: directory) }
            let profiles = store.profiles
            if profiles.version != profilesVersion { try VersionedFile.write(profiles, to: SegmentWriter.profilesName, in: directory) }
            profilesVersion = profiles.version
        } catch {
            failure = failure ?? error
        }
        // The newest history is the most useful, also on a disk that has less room than the limit.
        if failure?.reason == .diskFull, let segment = removeOldest() { deleted.append(segment) }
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
        // After an error the file may end with a part of a batch, so it is not continued.
        let open = files[layer].take()
        var segment = (open == nil ? nil : index.segments[layer].last) ?? Segment(number: nextNumber, extent: extent)
        do throws(SystemError) {
            if open == nil { nextNumber += 1 }
            let file = if let open { open } else { try directory.create(segment.name) }
            try file.writeAll(bytes)
            if open != nil { segment.extent = index.segments[layer].removeLast().extent.adding(extent) }
            (segment.fileBytes, segment.batchCount) = (segment.fileBytes + bytes.count, segment.batchCount + 1)
            index.segments[layer].append(segment)
            if segment.fileBytes < segmentBytes, segment.batchCount < SegmentWriter.batchesMax { files[layer] = file }
        } catch {
            if open == nil { try? directory.remove(segment.name) }
            throw StoreError(cannot: "write \(directory.path)/\(segment.name)", error)
        }
    }

    private var layerBytes: [Int] { index.segments.map { $0.reduce(0) { $0 + max($1.fileBytes, bytesMax / SegmentWriter.segmentsMax) } } }

    private func removeOldest() -> Segment? {
        guard let layer = Layer.toShrink(bytes: layerBytes) else { return nil }
        let segment = index.segments[layer].removeFirst()
        if index.segments[layer].isEmpty { files[layer] = nil }
        index.missing[layer].insert(0..<segment.extent.interval.upperBound)
        return segment
    }
}
