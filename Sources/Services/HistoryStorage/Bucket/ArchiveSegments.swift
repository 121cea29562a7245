// Reads the segments of an archive from their parts.

internal import ObjectStorage
internal import Synchronization

/// Reads from the bucket for queries. After a failure it refuses all reads, so that only one waits for a timeout.
final class Downloads: Sendable {
    let cache: ObjectCache
    let damage: DamageLog
    let failure = Mutex<String?>(nil)
    let failedCount = Atomic(0)
    private let objects: any ObjectStore

    init(_ objects: any ObjectStore, cache: ObjectCache, damage: DamageLog) {
        self.objects = objects
        self.cache = cache
        self.damage = damage
    }

    func catalog() throws -> ArchiveCatalog { try attempt(objects.catalog) }

    func object(_ key: String, bytesMax: Int) throws -> [UInt8]? {
        if let cached = cache[key] { return cached }
        guard let bytes = try attempt({ try objects.get(key, bytesMax: bytesMax) }) else { return nil }
        cache.insert(bytes, for: key)
        return bytes
    }

    func object(_ object: ArchiveObject, of archive: UInt64) throws -> [UInt8]? {
        try self.object(object.key(in: archive), bytesMax: object.bytesMax)
    }

    /// A failure of the bucket is reported on its own.
    func note(_ error: any Error, reading key: String) {
        guard !(error is ObjectStoreError) else { return }
        damage.note(error, reading: key)
        // Its owner may repair it.
        cache.removeAll(withPrefix: key)
    }

    private func attempt<Value>(_ read: () throws -> Value) throws -> Value {
        do {
            if let known = failure.withLock({ $0 }) { throw ObjectStoreError(known) }
            return try read()
        } catch {
            failedCount.add(1, ordering: .relaxed)
            failure.withLock { $0 = "\(error)" }
            throw ObjectStoreError("\(error)")
        }
    }
}

struct ArchiveSegments: SegmentSource {
    let archive: UInt64
    let partBytes: Int
    let downloads: Downloads

    func bytes(of name: String, byteCount: Int?) throws -> SegmentBytes {
        guard let number = Segment.number(ofFile: name), let byteCount else { throw DamagedSegment() }
        let headers = byteCount > partBytes ? try headers(of: number, segmentBytes: byteCount) : [:]
        var current: (part: ArchiveObject, bytes: [UInt8])?
        return SegmentBytes(count: byteCount) { count, offset in
            if count == BatchHeader.byteCount, let header = headers[offset] { return header }
            var result: [UInt8] = []
            while result.count < count {
                let position = offset + result.count
                let part = ArchiveObject.part(of: number, at: position, segmentBytes: byteCount, partBytes: partBytes)
                if current?.part != part { current = (part, try downloads.object(part, of: archive) ?? []) }
                guard let bytes = current?.bytes, bytes.count == part.bytesMax else { return nil }
                result += bytes[(position % partBytes)...].prefix(count - result.count)
            }
            return result
        }
    }

    func note(_ error: any Error, reading name: String) {
        downloads.note(error, reading: ArchiveObject.prefix(of: archive) + name)
    }

    /// By offset. Those that are missing here are read from the parts.
    private func headers(of segment: Int, segmentBytes: Int) throws -> [Int: [UInt8]] {
        let all = try downloads.object(.headers(segment: segment, segmentBytes: segmentBytes), of: archive) ?? []
        var headers: [Int: [UInt8]] = [:]
        var offset = 0
        for start in stride(from: 0, to: all.count, by: BatchHeader.byteCount) {
            let bytes = Array(all[start...].prefix(BatchHeader.byteCount))
            guard let header = try? BatchHeader(bytes) else { break }
            headers[offset] = bytes
            offset += header.batchBytes
        }
        return headers
    }
}
