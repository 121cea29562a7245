// The objects of an archive. A key always has the same contents, so objects can be cached, and a request that takes
// effect late does no harm.
//
//     manifests/ARCHIVE.GENERATION.WRITER.BYTES.FROM.TO   the index, detail files, ETags and retention period
//     archives/ARCHIVE/7.segment.OFFSET.BYTES             a part of a segment; only the last one grows
//     archives/ARCHIVE/7.segment.headers.BYTES            its batch headers, with which scans skip parts; those of a
//                                                         single batch may be followed by its table
//     archives/ARCHIVE/names.CHECKSUM.BYTES               a detail file
//
// Objects with other keys are never read or deleted.

internal import Bytes
internal import History
internal import ObjectStorage
internal import Wire

enum ArchiveObject: Hashable {
    case part(segment: Int, offset: Int, byteCount: Int)
    case headers(segment: Int, segmentBytes: Int)
    case detail(DetailFile, checksum: UInt32, byteCount: Int)

    static func prefix(of archive: UInt64) -> String { "archives/\(archive)/" }

    /// The part that has a byte of a segment.
    static func part(of segment: Int, at offset: Int, segmentBytes: Int, partBytes: Int) -> ArchiveObject {
        let start = offset - offset % partBytes
        return .part(segment: segment, offset: start, byteCount: min(partBytes, segmentBytes - start))
    }

    static func all(of segment: Segment, partBytes: Int) -> [ArchiveObject] {
        let parts = stride(from: 0, to: segment.fileBytes, by: partBytes).map {
            part(of: segment.number, at: $0, segmentBytes: segment.fileBytes, partBytes: partBytes)
        }
        return parts.count > 1 ? parts + [.headers(segment: segment.number, segmentBytes: segment.fileBytes)] : parts
    }

    var name: String {
        switch self {
        case .part(let segment, let offset, let byteCount): "\(Segment.name(segment)).\(offset).\(byteCount)"
        case .headers(let segment, let segmentBytes): "\(Segment.name(segment)).headers.\(segmentBytes)"
        case .detail(let file, let checksum, let byteCount): "\(file.rawValue).\(checksum).\(byteCount)"
        }
    }

    func key(in archive: UInt64) -> String { ArchiveObject.prefix(of: archive) + name }

    var segment: Int? {
        switch self {
        case .part(let segment, _, _), .headers(let segment, _): segment
        case .detail: nil
        }
    }

    var bytesMax: Int {
        switch self {
        case .part(_, _, let byteCount), .detail(_, _, let byteCount): min(byteCount, VersionedFile.bytesMax)
        case .headers: BatchHeader.byteCount * SegmentSet.batchesMax
        }
    }

    init?(name: String) {
        let fields = name.split(separator: ".")
        guard fields.count >= 3, let byteCount = fields.last.flatMap({ Int($0) }), byteCount >= 0 else { return nil }
        if let file = DetailFile(rawValue: String(fields[0])), let checksum = UInt32(fields[1]) {
            self = .detail(file, checksum: checksum, byteCount: byteCount)
        } else if let segment = Int(fields[0]), let offset = Int(fields[2]) {
            self = .part(segment: segment, offset: offset, byteCount: byteCount)
        } else if let segment = Int(fields[0]) {
            self = .headers(segment: segment, segmentBytes: byteCount)
        } else {
            return nil
        }
        guard self.name == name else { return nil }
    }
}

/// The checksum of an object's ETag, which shows whether something has overwritten it.
struct ObjectTag: Equatable {
    fileprivate let value: UInt32
}

extension ObjectTag {
    init(etag: String) { value = checksum(Array(etag.utf8)) }
}

struct ArchiveManifest {
    var index: SegmentIndex
    var partBytes: Int
    var details: [ArchiveObject] = []
    /// As uploaded, in the order of `orderedObjects`.
    var tags: [ObjectTag?] = []
    /// The owner's retention period in nanoseconds; nil if it has none, and before format 5.
    var retention: Int64?

    var bytes: [UInt8] {
        var writer = WireWriter()
        writer.write(partBytes)
        writer.write(details.map(\.name))
        writer.write(bytes: VersionedFile.bytes(index.wireBytes))
        writer.write(tags.map { $0?.value })
        writer.write(retention)
        return VersionedFile.bytes(writer.bytes)
    }
}

extension ArchiveManifest {
    var objects: Set<ArchiveObject> { Set(orderedObjects) }

    var orderedObjects: [ArchiveObject] {
        index.segments.joined().flatMap { ArchiveObject.all(of: $0, partBytes: partBytes) } + details
    }

    /// A later index with only these segments: what they lack is missing, and what it has evicted is left out.
    func advanced(to later: SegmentIndex) -> ArchiveManifest {
        var result = self
        result.index = later
        for layer in 0..<Layer.count {
            let segments = index.segments[layer]
            var missing = index.missing[layer]
            missing.formUnion(later.missing[layer])
            missing.insert(index.metadata.end(of: layer, until: index.until)..<historyTimeMax)
            if Layer.isPinned(layer) {
                // Pins are also added to earlier times.
                let sizes = segments.reduce(into: [:]) { $0[$1.number] = $1.fileBytes }
                for segment in later.segments[layer] where sizes[segment.number] != segment.fileBytes {
                    missing.insert(segment.extent.interval)
                }
            }
            result.index.missing[layer] = missing
            result.index.segments[layer] = segments.filter {
                !Intervals($0.extent.interval).subtracting(later.missing[layer]).isEmpty
            }
        }
        return result
    }

    init(_ bytes: [UInt8], key: String) throws {
        let file = try VersionedFile(bytes, path: key)
        var reader = WireReader(file.contents)
        partBytes = try reader.value()
        details = try reader.value([String].self).compactMap(ArchiveObject.init(name:))
        index = try SegmentIndex(VersionedFile(reader.byteArray(), path: key))
        tags = try reader.value([UInt32?].self).map { $0.map { ObjectTag(value: $0) } }
        if file.format > 4 { retention = try reader.value(Int64?.self) }
        guard (1..<historyTimeMax).contains(retention ?? 1) else { throw DamagedSegment() }
        guard (1...VersionedFile.bytesMax).contains(partBytes) else { throw DamagedSegment() }
        // Each part has a tag, so a false size cannot cost more memory than the manifest justifies.
        let partCount = index.segments.joined().reduce(0.0) { [partBytes] in $0 + Double($1.fileBytes / partBytes) }
        guard partCount <= Double(tags.count) else { throw DamagedSegment() }
        index.discardIncomplete()
    }
}

extension ArchiveVersion {
    fileprivate static let prefix = "manifests/"

    var key: String {
        "\(Self.prefix)\(archive).\(generation).\(writer).\(byteCount).\(interval.lowerBound).\(interval.upperBound)"
    }

    fileprivate init?(name: String) {
        let fields = name.split(separator: ".").compactMap { UInt64($0) }
        guard fields.count == 6, fields[3] <= VersionedFile.bytesMax else { return nil }
        guard fields[4] <= fields[5], fields[5] <= historyTimeMax else { return nil }
        self.init(
            archive: fields[0], generation: fields[1], writer: fields[2], byteCount: UInt32(fields[3]),
            interval: Int64(fields[4])..<Int64(fields[5]))
        guard key == Self.prefix + name else { return nil }
    }
}

/// Times are the bucket's, in milliseconds.
typealias ListedManifest = (version: ArchiveVersion, modified: Int64)
typealias StoredObject = (object: ArchiveObject, modified: Int64, tag: ObjectTag)

/// The manifests of each archive, oldest first.
typealias ArchiveCatalog = [UInt64: [ListedManifest]]

extension ArchiveCatalog {
    var latest: [ListedManifest] { values.compactMap(\.last) }

    /// The time of the last upload, which the bucket's clock has certainly reached.
    var bucketTime: Int64 { values.joined().map(\.modified).max() ?? 0 }
}

extension ObjectStore {
    func catalog() throws -> ArchiveCatalog {
        let manifests = try list(prefix: ArchiveVersion.prefix).compactMap { object in
            ArchiveVersion(name: object.name).map { (version: $0, modified: object.modified) }
        }
        return Dictionary(grouping: manifests.ordered { $0.version.generation < $1.version.generation }) {
            $0.version.archive
        }
    }

    func objects(of archive: UInt64) throws -> [StoredObject] {
        try list(prefix: ArchiveObject.prefix(of: archive)).compactMap { listed in
            ArchiveObject(name: listed.name).map { ($0, listed.modified, ObjectTag(etag: listed.etag)) }
        }
    }
}
