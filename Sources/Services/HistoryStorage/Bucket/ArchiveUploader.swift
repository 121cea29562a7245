// Makes the archive equal to the directory: first the objects that it lacks, then a manifest, and then the deletions.
// It reads segments as a scan does, so nothing waits for it, and it can stop at any point.

internal import Bytes
internal import Clocks
internal import DataFiles
internal import History
internal import Logging
internal import ObjectStorage

/// Used by one thread at a time.
struct ArchiveUploader {
    /// What a later version has replaced. Queries may still be reading it, so it stays for a while.
    private struct Obsolete {
        let since = monotonicNow
        var versions: Set<ArchiveVersion> = []
        var objects: Set<ArchiveObject> = []
    }

    private(set) var claim: ArchiveClaim
    private let objects: any ObjectStore
    private let directory: DataDirectory
    private let configuration: HistoryBucket.Configuration
    private let logger: Logger
    private let writer = UInt64.random(in: 0 ... .max)
    /// Manifests up to this generation are from earlier processes in this directory.
    private var inheritedGeneration: UInt64
    /// What the archive has; nil if it must be listed.
    private var stored: Set<ArchiveObject>?
    private var obsolete = Obsolete()

    init(_ configuration: HistoryBucket.Configuration, directory: DataDirectory, claim: ArchiveClaim, logger: Logger) {
        self.configuration = configuration
        self.directory = directory
        self.claim = claim
        self.logger = logger
        objects = configuration.objects
        inheritedGeneration = claim.generation
    }

    /// Makes the next upload restore the objects that have disappeared from the bucket.
    mutating func forgetListing() { stored = nil }

    /// - Parameter isOverdue: ends the upload early. The next one continues with what is missing.
    /// - Returns: nil if it has ended early.
    mutating func upload(_ reader: SegmentReader, catalog: ArchiveCatalog, isOverdue: () -> Bool) throws
        -> ArchiveVersion?
    {
        let versions = try prepare(catalog, for: reader.index)
        var manifest = ArchiveManifest(index: reader.index, partBytes: configuration.partBytes)
        var needed: Set<ArchiveObject> = []
        // The finest layers are replaced soonest, so they come last.
        for layer in (0..<Layer.count).reversed() {
            manifest.index.segments[layer] = []
            guard configuration.uploadsPayload || !Layer.isOriginal(layer) else {
                manifest.index.missing[layer] = Intervals(0..<historyTimeMax)
                continue
            }
            for segment in reader.index.segments[layer] {
                let parts = ArchiveObject.all(of: segment, partBytes: manifest.partBytes)
                do {
                    for part in parts where stored?.contains(part) != true {
                        guard let bytes = try contents(of: part, segment, in: reader.files) else { continue }
                        try put(part, bytes)
                        if isOverdue() { return nil }
                    }
                    manifest.index.segments[layer].append(segment)
                    needed.formUnion(parts)
                } catch let error as StoreError where error.reason == .notFound {
                    // It has been evicted meanwhile.
                    manifest.index.missing[layer].insert(segment.extent.interval)
                }
            }
        }
        manifest.details = try DetailFile.allCases.compactMap { try upload($0) }
        needed.formUnion(manifest.details)
        let version = try put(manifest, generation: claim.generation)
        if monotonicNow - obsolete.since >= configuration.deletionDelay {
            let deleted = obsolete.versions
            try deleteObsolete(except: needed, isOverdue: isOverdue)
            obsolete = Obsolete(
                versions: Set(versions).subtracting(deleted), objects: stored?.subtracting(needed) ?? [])
        }
        return version
    }

    private mutating func deleteObsolete(except needed: Set<ArchiveObject>, isOverdue: () -> Bool) throws {
        for version in obsolete.versions { try objects.delete(version.key) }
        for object in obsolete.objects.subtracting(needed) where !isOverdue() {
            stored?.remove(object)
            try objects.delete(object.key(in: claim.archive))
        }
    }

    /// - Returns: the versions of the archive.
    private mutating func prepare(_ catalog: ArchiveCatalog, for index: SegmentIndex) throws -> [ArchiveVersion] {
        var versions = catalog[claim.archive]?.map(\.version) ?? []
        if versions.contains(where: { $0.writer != writer && $0.generation > inheritedGeneration }) {
            logger.warning(
                "The bucket has a later state of this history directory; uploading to a new archive",
                metadata: ["directory": "\(directory.path)", "archive": "\(claim.archive)"])
            claim = ArchiveClaim()
            inheritedGeneration = 0
            obsolete = Obsolete()
            versions = []
        }
        if stored == nil || versions.isEmpty {
            let listed = Set(try objects.objects(of: claim.archive).map(\.object))
            // After a restore from a backup, an unfinished upload may have used numbers that this directory reuses.
            let foreign = listed.filter { $0.segment ?? -1 >= claim.nextNumber }
            for object in foreign { try objects.delete(object.key(in: claim.archive)) }
            stored = listed.subtracting(foreign)
        }
        try claim.advance(to: index, in: directory)
        guard versions.isEmpty else { return versions }
        // Retention finds archives by their manifests, also if the first upload never ends.
        return [try put(ArchiveManifest(index: SegmentIndex(), partBytes: configuration.partBytes), generation: 0)]
    }

    /// nil if the segment is damaged there, which is then a gap in the archive too.
    private func contents(of object: ArchiveObject, _ segment: Segment, in files: any SegmentSource) throws -> [UInt8]?
    {
        let file: SegmentFile
        do {
            file = try SegmentFile(segment.name, byteCount: segment.fileBytes, in: files)
        } catch let error as SystemError {
            throw StoreError(cannot: "read \(directory.path)/\(segment.name)", error)
        }
        do {
            if case .part(_, let offset, let byteCount) = object { return try file.bytes(byteCount, at: offset) }
            var headers: [UInt8] = []
            try file.forEachBatch { batch in
                headers += batch.header.bytes
                return true
            }
            return headers
        } catch {
            files.note(error, reading: segment.name)
            return nil
        }
    }

    private mutating func upload(_ file: DetailFile) throws -> ArchiveObject? {
        guard case .bytes(let bytes)? = try directory.read(file.rawValue, sizeMax: VersionedFile.bytesMax) else {
            return nil
        }
        let object = ArchiveObject.detail(file, checksum: checksum(bytes.dropLast(4)), byteCount: bytes.count)
        if stored?.contains(object) != true { try put(object, bytes) }
        return object
    }

    private mutating func put(_ object: ArchiveObject, _ bytes: [UInt8]) throws {
        try objects.put(object.key(in: claim.archive), bytes)
        stored?.insert(object)
    }

    private func put(_ manifest: ArchiveManifest, generation: UInt64) throws -> ArchiveVersion {
        let bytes = manifest.bytes
        let version = ArchiveVersion(
            archive: claim.archive, generation: generation, writer: writer, byteCount: UInt32(bytes.count),
            interval: manifest.index.metadata.recordedInterval)
        try objects.put(version.key, bytes)
        return version
    }
}
