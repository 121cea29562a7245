// The format of a segment file: a sequence of batches, each with the entries of one layer that were written together. Within a batch
// the entries are sorted by the hash of their agent, so that a query for one agent decompresses only a few frames.
//
//     header   "WHS1", number of frames, bytes of all frames, CRC-32 of the table (32 bits each),
//              interval of the arrivals (2 × 64 bits), CRC-32 of the header so far
//     table    for each frame: first and last agent hash (64 bits each), size compressed and not (32 bits each)
//     frames   zlib streams (RFC 1950), which have their own checksums
//
// All numbers are big-endian.

internal import Bytes
internal import CZlib

struct BatchHeader {
    var frameCount = 0, framesBytes = 0
    var tableChecksum: UInt32 = 0
    var interval: Range<Int64>

    static let byteCount = 36
    private static let magic: UInt32 = 0x5748_5331

    var tableBytes: Int { frameCount * Frame.rowBytes }
    var batchBytes: Int { BatchHeader.byteCount + tableBytes + framesBytes }

    var bytes: [UInt8] {
        var bytes: [UInt8] = []
        for word in [BatchHeader.magic, UInt32(frameCount), UInt32(framesBytes), tableChecksum] { bytes.append(bigEndian: word) }
        for time in [interval.lowerBound, interval.upperBound] { bytes.append(bigEndian: time) }
        bytes.append(bigEndian: checksum(bytes))
        return bytes
    }
}

extension BatchHeader {
    init(_ bytes: [UInt8]) throws {
        let span = bytes.span.bytes
        let from = Int64(bitPattern: try span.uint64(at: 16)), to = Int64(bitPattern: try span.uint64(at: 24))
        guard try span.uint32(at: 0) == BatchHeader.magic, try span.uint32(at: 32) == checksum(Array(bytes[..<32])), from >= 0, from <= to
        else { throw DamagedSegment() }
        self.init(
            frameCount: Int(try span.uint32(at: 4)), framesBytes: Int(try span.uint32(at: 8)), tableChecksum: try span.uint32(at: 12),
            interval: from..<to)
    }
}

struct Frame {
    let hashes: ClosedRange<UInt64>
    /// Position among the frames of the batch.
    let offset: Int
    let compressedBytes: Int, bytes: Int

    static let rowBytes = 24
    /// A frame ends with the entry that reaches this size.
    static let usualBytes = 32 << 10
    static let bytesMax = 1 << 20

    func appendRow(to table: inout [UInt8]) {
        for hash in [hashes.lowerBound, hashes.upperBound] { table.append(bigEndian: hash) }
        for size in [compressedBytes, bytes] { table.append(bigEndian: UInt32(size)) }
    }

    static func all(in table: [UInt8], of header: BatchHeader) throws -> [Frame] {
        guard checksum(table) == header.tableChecksum else { throw DamagedSegment() }
        var frames: [Frame] = [], offset = 0
        let span = table.span.bytes
        for row in stride(from: 0, to: table.count, by: rowBytes) {
            let first = try span.uint64(at: row), last = try span.uint64(at: row + 8)
            let compressed = Int(try span.uint32(at: row + 16)), bytes = Int(try span.uint32(at: row + 20))
            guard first <= last, bytes <= bytesMax, compressed <= header.framesBytes - offset else { throw DamagedSegment() }
            frames.append(Frame(hashes: first...last, offset: offset, compressedBytes: compressed, bytes: bytes))
            offset += compressed
        }
        return frames
    }

    /// - Parameter agentHashes: nil for all agents.
    func mayContain(_ agentHashes: [ClosedRange<UInt64>]?) -> Bool { agentHashes?.contains { $0.overlaps(hashes) } ?? true }
}

struct DamagedSegment: Error {}

func checksum(_ bytes: [UInt8]) -> UInt32 { UInt32(truncatingIfNeeded: crc32(0, bytes, uInt(bytes.count))) }

/// nil if zlib has no memory.
func compressed(_ bytes: [UInt8]) -> [UInt8]? {
    var count = compressBound(uLong(bytes.count)), result = [UInt8](repeating: 0, count: Int(count))
    guard compress2(&result, &count, bytes, uLong(bytes.count), Z_BEST_SPEED) == Z_OK else { return nil }
    result.removeLast(result.count - Int(count))
    return result
}

func decompressed(_ bytes: [UInt8], count expected: Int) throws -> [UInt8] {
    var count = uLong(expected), result = [UInt8](repeating: 0, count: expected)
    guard uncompress(&result, &count, bytes, uLong(bytes.count)) == Z_OK, count == expected else { throw DamagedSegment() }
    return result
}

extension [UInt8] {
    mutating func append(bigEndian word: some FixedWidthInteger) { Swift.withUnsafeBytes(of: word.bigEndian) { append(contentsOf: $0) } }
}
