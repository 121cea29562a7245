// The format of a segment file: a sequence of batches, each with the frames of one layer that were written together
// (`ChunkEncoder`).
//
//     header   "WHS" and the digit of the `FrameEncoding`, number of frames, bytes of all frames, CRC-32 of the table
//              (32 bits each), interval of the arrivals (2 × 64 bits), CRC-32 of the header so far
//     table    for each frame: first and last agent hash (64 bits each), size of the frame and of its entries, number
//              of agents, CRC-32 of the frame (32 bits each)
//     frames   a large part ends with a `SectionIndex`
//
// "WHS0" is a checkpoint, whose only frame is an index file. "WHS1" is what format 1 wrote: its frames are zlib streams
// (RFC 1950), and its table lacks the last two numbers. All numbers are big-endian.

internal import Bytes
internal import CZlib
internal import History

struct BatchHeader {
    /// nil for a checkpoint.
    var encoding: FrameEncoding?
    var frameCount = 0, framesBytes = 0
    var tableChecksum: UInt32 = 0
    var interval: Range<Int64>

    static let byteCount = 36
    private static let magic: UInt32 = 0x5748_5330

    var rowBytes: Int { encoding == .uncompressed ? 24 : 32 }
    var tableBytes: Int { frameCount * rowBytes }
    var batchBytes: Int { BatchHeader.byteCount + tableBytes + framesBytes }

    var bytes: [UInt8] {
        var bytes: [UInt8] = []
        for word in [
            BatchHeader.magic + UInt32(encoding?.rawValue ?? 0), UInt32(frameCount), UInt32(framesBytes), tableChecksum,
        ] {
            bytes.append(bigEndian: word)
        }
        for time in [interval.lowerBound, interval.upperBound] { bytes.append(bigEndian: time) }
        bytes.append(bigEndian: checksum(bytes))
        return bytes
    }

    static func batch(of chunk: EncodedChunk) -> [UInt8] { batch(chunk.frames, chunk.encoding, chunk.extent.interval) }

    static func checkpoint(_ index: [UInt8]) -> [UInt8] {
        batch([(FrameSummary(hashes: 0...0, agentCount: 0, bytes: 0, encodedBytes: index.count), index)], nil, 0..<0)
    }

    static func batch(
        _ frames: [(summary: FrameSummary, bytes: [UInt8])], _ encoding: FrameEncoding?, _ interval: Range<Int64>
    ) -> [UInt8] {
        var builder = BatchBuilder(encoding, interval)
        let stored = frames.map { builder.add($0.summary, $0.bytes) }
        return stored.reduce(into: builder.headerAndTable, +=)
    }
}

struct BatchBuilder {
    private var header: BatchHeader
    private var table: [UInt8] = []

    init(_ encoding: FrameEncoding?, _ interval: Range<Int64>) {
        header = BatchHeader(encoding: encoding, interval: interval)
    }

    /// - Returns: the frame as it is stored.
    mutating func add(_ summary: FrameSummary, _ frame: [UInt8]) -> [UInt8] {
        let bytes = header.encoding == .parts ? SectionIndex.appended(to: frame) : frame
        for hash in [summary.hashes.lowerBound, summary.hashes.upperBound] { table.append(bigEndian: hash) }
        for number in [bytes.count, summary.bytes, summary.agentCount] { table.append(bigEndian: UInt32(number)) }
        table.append(bigEndian: checksum(bytes))
        header.frameCount += 1
        header.framesBytes += bytes.count
        return bytes
    }

    var headerAndTable: [UInt8] {
        var header = header
        header.tableChecksum = checksum(table)
        return header.bytes + table
    }
}

extension BatchHeader {
    init(_ bytes: [UInt8]) throws {
        let span = bytes.span.bytes
        let from = Int64(bitPattern: try span.uint64(at: 16))
        let to = Int64(bitPattern: try span.uint64(at: 24))
        let digit = try span.uint32(at: 0) &- BatchHeader.magic
        let encoding = FrameEncoding(rawValue: UInt8(clamping: digit))
        guard digit == 0 || encoding != nil, try span.uint32(at: 32) == checksum(Array(bytes[..<32])), from >= 0,
            from <= to
        else { throw DamagedSegment() }
        self.init(
            encoding: encoding, frameCount: Int(try span.uint32(at: 4)), framesBytes: Int(try span.uint32(at: 8)),
            tableChecksum: try span.uint32(at: 12),
            interval: from..<to)
    }
}

struct Frame {
    let summary: FrameSummary
    /// Position among the frames of the batch.
    let offset: Int
    /// nil for a zlib stream, which has its own.
    let checksum: UInt32?

    private static let zlibBytesMax = 1 << 20

    static func all(in table: [UInt8], of header: BatchHeader) throws -> [Frame] {
        guard HistoryStorage.checksum(table) == header.tableChecksum else { throw DamagedSegment() }
        var frames: [Frame] = []
        var offset = 0
        let span = table.span.bytes
        let isZlib = header.encoding == .uncompressed
        for row in stride(from: 0, to: table.count, by: header.rowBytes) {
            let first = try span.uint64(at: row)
            let last = try span.uint64(at: row + 8)
            let encoded = Int(try span.uint32(at: row + 16))
            let bytes = Int(try span.uint32(at: row + 20))
            guard first <= last, !isZlib || bytes <= zlibBytesMax, encoded <= header.framesBytes - offset else {
                throw DamagedSegment()
            }
            let agentCount = isZlib ? 1 : Int(try span.uint32(at: row + 24))
            let summary = FrameSummary(
                hashes: first...last, agentCount: agentCount, bytes: bytes, encodedBytes: encoded)
            frames.append(
                Frame(summary: summary, offset: offset, checksum: isZlib ? nil : try span.uint32(at: row + 28)))
            offset += encoded
        }
        return frames
    }
}

struct DamagedSegment: Error, CustomStringConvertible {
    var description: String { "the data is damaged or missing" }
}

func decompressed(_ bytes: [UInt8], count expected: Int) throws -> [UInt8] {
    var count = uLong(expected)
    var result = [UInt8](repeating: 0, count: expected)
    guard uncompress(&result, &count, bytes, uLong(bytes.count)) == Z_OK, count == expected else {
        throw DamagedSegment()
    }
    return result
}

extension [UInt8] {
    mutating func append(bigEndian word: some FixedWidthInteger) {
        Swift.withUnsafeBytes(of: word.bigEndian) { append(contentsOf: $0) }
    }
}
