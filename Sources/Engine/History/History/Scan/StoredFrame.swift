// A frame where it is stored. Most scans need only a few sections of a part, and read no others.

package enum StoredFrame {
    case copy([UInt8])
    case inChunk(Chunk, Range<Int>)
    case onDisk(any IndexedPart)

    var bytes: [UInt8] {
        get throws {
            switch self {
            case .copy(let bytes): bytes
            case .inChunk(let chunk, let range): chunk.bytes(range)
            case .onDisk(let part): try part.readAll()
            }
        }
    }

    /// A hash that differs between frames with different bytes. It is valid within this process.
    var digest: Int {
        switch self {
        case .copy(let bytes): bytes.digest
        case .inChunk(let chunk, let range): [chunk.id, range.lowerBound].hashValue
        case .onDisk(let part): part.digest
        }
    }

    /// For a part: the position of each section.
    package var sections: [Range<Int>] {
        get throws {
            switch self {
            case .copy(let bytes): try SamplePart.sections(byteCount: bytes.count) { Array(bytes[$0]) }
            case .inChunk(let chunk, let own):
                try SamplePart.sections(byteCount: own.count) { chunk.bytes($0.moved(by: own.lowerBound)) }
            case .onDisk(let part): part.sections
            }
        }
    }

    /// A section, and the padding that its reader needs.
    func bytes(ofSection index: Int, at range: Range<Int>) throws -> [UInt8] {
        guard !range.isEmpty else { return [] }
        let padded = range.lowerBound..<range.upperBound + SamplePart.paddingBytes
        switch self {
        case .copy(let bytes): return Array(bytes[padded])
        case .inChunk(let chunk, let own): return chunk.bytes(padded.moved(by: own.lowerBound))
        case .onDisk(let part): return try part.read(section: index)
        }
    }
}

/// A part whose sections can be read and verified one by one.
package protocol IndexedPart {
    var sections: [Range<Int>] { get }
    var digest: Int { get }

    /// With ``SamplePart/paddingBytes`` further bytes.
    func read(section index: Int) throws -> [UInt8]
    func readAll() throws -> [UInt8]
}

extension Range<Int> {
    func moved(by offset: Int) -> Range<Int> { lowerBound + offset..<upperBound + offset }
}
