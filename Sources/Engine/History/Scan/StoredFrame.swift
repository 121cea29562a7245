// A frame where it is stored. Most scans need only a few sections of a part, and copy no others out of its chunk.

enum StoredFrame {
    case copy([UInt8])
    case inChunk(Chunk, Range<Int>)

    var count: Int {
        switch self {
        case .copy(let bytes): bytes.count
        case .inChunk(_, let range): range.count
        }
    }

    var bytes: [UInt8] { bytes(0..<count) }

    func bytes(_ range: Range<Int>) -> [UInt8] {
        precondition(range.upperBound <= count, "BUG: bytes outside their frame")
        switch self {
        case .copy(let bytes): return Array(bytes[range])
        case .inChunk(let chunk, let own):
            return chunk.bytes(own.lowerBound + range.lowerBound..<own.lowerBound + range.upperBound)
        }
    }

    /// A hash that differs between frames with different bytes. It is valid within this process.
    var digest: Int {
        switch self {
        case .copy(let bytes): bytes.digest
        case .inChunk(let chunk, let range): [chunk.id, range.lowerBound].hashValue
        }
    }
}
