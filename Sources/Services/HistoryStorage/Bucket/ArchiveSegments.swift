// Reads the segments of an archive from their parts.

internal import History

struct ArchiveSegments: SegmentSource {
    let version: ArchiveVersion
    let manifest: ArchiveManifest
    let retention: ArchiveRetention
    let downloads: Downloads

    private var archive: UInt64 { version.archive }
    private var partBytes: Int { manifest.partBytes }

    func bytes(of name: String, byteCount: Int?) throws -> SegmentBytes {
        guard let number = Segment.number(ofFile: name), let byteCount else { throw DamagedSegment() }
        let headers = byteCount > partBytes ? headers(of: number, segmentBytes: byteCount) : [:]
        // A failure is remembered too, or each frame of the part would request it again.
        var current: (part: ArchiveObject, bytes: Result<[UInt8], any Error>)?
        return SegmentBytes(count: byteCount) { count, offset in
            if let header = headers[offset], header.count == count { return header }
            var result: [UInt8] = []
            while result.count < count {
                let position = offset + result.count
                let part = ArchiveObject.part(of: number, at: position, segmentBytes: byteCount, partBytes: partBytes)
                if current?.part != part { current = (part, Result { try downloads.object(part, of: archive) }) }
                guard let bytes = try current?.bytes.get(), bytes.count == part.bytesMax else { return nil }
                result += bytes[(position % partBytes)...].prefix(count - result.count)
            }
            return result
        }
    }

    func note(_ error: any Error, reading name: String) {
        if (error as? UnreadableObject)?.isMissing == true, let number = Segment.number(ofFile: name) {
            guard !retention.expiringSegments(of: manifest).contains(number) else { return }
        }
        downloads.note(error, reading: ArchiveObject.prefix(of: archive) + name, of: version)
    }

    /// The headers and tables by offset. Those that are missing here are read from the parts.
    private func headers(of segment: Int, segmentBytes: Int) -> [Int: [UInt8]] {
        let all = (try? downloads.object(.headers(segment: segment, segmentBytes: segmentBytes), of: archive)) ?? []
        var headers: [Int: [UInt8]] = [:]
        var offset = 0
        for start in stride(from: 0, to: all.count, by: BatchHeader.byteCount) {
            let bytes = Array(all[start...].prefix(BatchHeader.byteCount))
            guard let header = try? BatchHeader(bytes) else { break }
            headers[offset] = bytes
            if header.batchBytes == segmentBytes {
                let table = Array(all.dropFirst(bytes.count))
                if checksum(table) == header.tableChecksum { headers[bytes.count] = table }
                break
            }
            offset += header.batchBytes
        }
        return headers
    }
}
