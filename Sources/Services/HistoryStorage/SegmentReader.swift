// Reads the segments of one moment for scans. Damage costs the frame or the rest of the segment that has it, and is reported as a gap.

internal import DataFiles
internal import History

struct SegmentReader: DiskSnapshot {
    let directory: DataDirectory
    let index: SegmentIndex
    let bytesMax: Int
    let error: String?

    /// Decompressing makes a byte this many times as expensive as one in memory, and finding a batch costs as much as these bytes.
    private static let byteCost = 4.0, batchCost = 8_192.0

    var bytes: Int { index.fileBytes }
    var until: Int64 { index.until }

    func extents(of layer: Int) -> [Extent] { index.segments[layer].map(\.extent) }

    func missing(of layer: Int) -> Intervals { index.missing[layer] }

    func cost(of layer: Int, in interval: Range<Int64>, agentHashes: [ClosedRange<UInt64>]?) -> Int {
        let segments = index.segments[layer].filter { $0.extent.interval.overlaps(interval) }
        guard !segments.isEmpty else { return 0 }
        // One batch shows which share of the frames the agents need.
        var share = 1.0
        if agentHashes != nil, let file = try? SegmentFile(segments[segments.count / 2], in: directory),
            let frames = try? file.frames(of: file.header(at: 0), at: 0)
        {
            share = Double(frames.count { $0.mayContain(agentHashes) }) / Double(max(1, frames.count))
        }
        return segments.reduce(0) { sum, segment in
            let all = Double(segment.extent.bytes) * share * SegmentReader.byteCost + Double(segment.batchCount) * SegmentReader.batchCost
            return sum + Int(all * segment.extent.share(in: interval))
        }
    }

    func read(
        _ layer: Int, in interval: Range<Int64>, agentHashes: [ClosedRange<UInt64>]?, isCancelled: () -> Bool, _ body: (RawSpan) -> Void
    ) -> Intervals {
        var unreadable = Intervals()
        for segment in index.segments[layer] where segment.extent.interval.overlaps(interval) && !isCancelled() {
            var offset = 0, readUntil = segment.extent.interval.lowerBound
            do {
                let file = try SegmentFile(segment, in: directory)
                while offset < segment.fileBytes, !isCancelled() {
                    let header = try file.header(at: offset)
                    if header.interval.overlaps(interval), !file.read(header, at: offset, agentHashes: agentHashes, body) {
                        unreadable.insert(header.interval)
                    }
                    (offset, readUntil) = (offset + header.batchBytes, header.interval.lowerBound)
                }
            } catch {
                // Batches are only roughly in order of time, so the last good one counts as well.
                unreadable.formUnion(Intervals(from: readUntil, to: segment.extent.interval.upperBound))
            }
        }
        return unreadable
    }
}

private struct SegmentFile {
    private let file: Descriptor
    private let byteCount: Int

    init(_ segment: Segment, in directory: DataDirectory) throws {
        (file, byteCount) = (try directory.open(segment.name), segment.fileBytes)
    }

    func header(at offset: Int) throws -> BatchHeader { try BatchHeader(bytes(BatchHeader.byteCount, at: offset)) }

    func frames(of header: BatchHeader, at offset: Int) throws -> [Frame] {
        try Frame.all(in: bytes(header.tableBytes, at: offset + BatchHeader.byteCount), of: header)
    }

    /// - Returns: whether all frames of the agents were intact.
    func read(_ header: BatchHeader, at offset: Int, agentHashes: [ClosedRange<UInt64>]?, _ body: (RawSpan) -> Void) -> Bool {
        guard let frames = try? frames(of: header, at: offset) else { return false }
        var isIntact = true
        for frame in frames where frame.mayContain(agentHashes) {
            let start = offset + BatchHeader.byteCount + header.tableBytes + frame.offset
            guard let entries = try? decompressed(bytes(frame.compressedBytes, at: start), count: frame.bytes) else {
                isIntact = false
                continue
            }
            body(entries.span.bytes)
        }
        return isIntact
    }

    private func bytes(_ count: Int, at offset: Int) throws -> [UInt8] {
        guard count <= byteCount - offset, let bytes = try file.read(count, at: offset) else { throw DamagedSegment() }
        return bytes
    }
}
