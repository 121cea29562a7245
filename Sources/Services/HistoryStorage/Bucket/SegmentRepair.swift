// Restores the damaged and missing segments of a directory from its own archive. Segments only grow, so a replica is
// the beginning of its file. It replaces bytes only if its checksums are right, and the rest is preserved.

internal import DataFiles
internal import History
internal import Logging
internal import ObjectStorage
internal import Synchronization

struct SegmentRepair {
    let objects: any ObjectStore
    let directory: DataDirectory
    let logger: Logger
    /// The segments that are still damaged after an attempt.
    var failed: Set<Int> = []

    /// - Throws: `ObjectStoreError` if the bucket fails as a whole.
    mutating func run(_ store: HistoryStore, from manifest: ArchiveManifest, of archive: UInt64, isOverdue: () -> Bool)
        throws
    {
        guard let damage = (store.disk as? SegmentReader)?.damage else { return }
        let due = damage.numbers.subtracting(failed)
        let files = SegmentFiles(directory)
        for (layer, replicas) in manifest.index.segments.enumerated().reversed() {
            for replica in replicas where due.contains(replica.number) && !isOverdue() {
                let metadata: Logger.Metadata = ["file": "\(directory.path)/\(replica.name)"]
                var listed: Segment? {
                    (store.disk as? SegmentReader)?.index.segments[layer].first { $0.number == replica.number }
                }
                do {
                    if !replica.isIntact(of: layer, in: files) {
                        var bytes = try download(replica, of: archive, partBytes: manifest.partBytes)
                        let isMissing = FileIdentity(path: "\(directory.path)/\(replica.name)") == nil
                        guard isMissing || replica.isIntact(of: layer, in: Download(contents: bytes)) else {
                            throw DamagedSegment()
                        }
                        try damage.whileWriting {
                            if listed != nil { try damage.activity.write { try install(&bytes, as: replica.name) } }
                        }
                        logger.notice("Restored a segment of the history from the bucket", metadata: metadata)
                    }
                } catch  where (error as? ObjectStoreError)?.concernsOneObject ?? true {
                    logger.warning("Failed to restore a segment from the bucket: \(error)", metadata: metadata)
                }
                if listed?.isIntact(of: layer, in: files) == true {
                    damage.noteIntact(replica)
                } else {
                    failed.insert(replica.number)
                }
            }
        }
    }

    private func download(_ segment: Segment, of archive: UInt64, partBytes: Int) throws -> [UInt8] {
        var bytes: [UInt8] = []
        for object in ArchiveObject.all(of: segment, partBytes: partBytes) {
            guard case .part(_, _, let byteCount) = object else { continue }
            let part = try objects.get(object.key(in: archive), bytesMax: byteCount)
            guard let part, part.count == byteCount else { throw DamagedSegment() }
            bytes += part
        }
        return bytes
    }

    private func install(_ bytes: inout [UInt8], as name: String) throws {
        if let size = FileIdentity(path: "\(directory.path)/\(name)")?.sizeBytes, size > bytes.count {
            bytes += try directory.open(name).read(size - bytes.count, at: bytes.count) ?? []
        }
        try DiskBudget(directory, bytes: 0).checkRoom(for: bytes.count)
        try directory.replace(name, with: bytes, isPrivate: true)
    }
}

private struct Download: SegmentSource {
    let contents: [UInt8]

    func bytes(for scan: SegmentScan) -> SegmentBytes {
        SegmentBytes(count: contents.count) { count, offset in Array(contents[offset..<offset + count]) }
    }

    func note(_ error: any Error, reading name: String) {}
}
