// The archives that queries have read lately, as stores without data in memory.

internal import History
internal import Logging
internal import Synchronization

final class OpenArchives: Sendable {
    private struct Archive {
        let version: ArchiveVersion
        let store: HistoryStore
        let contents: ArchiveContents
        /// Of its manifest and detail files.
        let byteCount: Int
    }

    private let downloads: Downloads
    private let retention: ArchiveRetention
    private let logger: Logger
    /// The most recently used is last.
    private let recent = Mutex<[Archive]>([])

    /// In memory they take a few times as much. The latest archive stays whatever its size.
    private let bytesMax: Int
    private static let storeBytes = 16 << 10

    init(_ downloads: Downloads, retention: ArchiveRetention, bytesMax: Int, logger: Logger) {
        self.retention = retention
        self.bytesMax = bytesMax
        self.downloads = downloads
        self.logger = logger
    }

    func store(of version: ArchiveVersion, with contents: ArchiveContents) throws -> HistoryStore {
        let known = recent.withLock { $0.last { $0.version == version && $0.contents >= contents } }
        let archive = try known ?? load(version, with: contents)
        recent.withLock { recent in
            recent.removeAll { $0.version.archive == version.archive }
            var bytes = recent.reduce(archive.byteCount) { $0 + $1.byteCount }
            while bytes > bytesMax, !recent.isEmpty { bytes -= recent.removeFirst().byteCount }
            recent.append(archive)
        }
        archive.store.expire(before: retention.hiddenUntil, followedBy: .max)
        return archive.store
    }

    private func load(_ version: ArchiveVersion, with contents: ArchiveContents) throws -> Archive {
        let bytes = try downloads.object(version.key, bytesMax: min(Int(version.byteCount), VersionedFile.bytesMax))
        let manifest = try ArchiveManifest(bytes, key: version.key)
        var details: [DetailFile: [UInt8]] = [:]
        var loaded = contents
        for object in manifest.details {
            guard case .detail(let file, _, _) = object, file.contents <= contents else { continue }
            do {
                details[file] = try downloads.object(object, of: version.archive)
            } catch let error as UnreadableObject where file.contents != .facts {
                downloads.note(error, reading: error.key, of: version)
                loaded = .index
            }
        }
        let segments = ArchiveSegments(version: version, manifest: manifest, retention: retention, downloads: downloads)
        let store = HistoryStore(bytesMax: OpenArchives.storeBytes, writers: 1)
        var logger = logger
        logger[metadataKey: "archive"] = "\(version.archive)"
        store.restore(SegmentReader(files: segments, index: manifest.index, bytesMax: 0), logger: logger) {
            try details[$0].map { try VersionedFile($0, path: version.key) }
        }
        let byteCount = details.values.reduce(OpenArchives.storeBytes + Int(version.byteCount)) { $0 + $1.count }
        return Archive(version: version, store: store, contents: loaded, byteCount: byteCount)
    }
}
