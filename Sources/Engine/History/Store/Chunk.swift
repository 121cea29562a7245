// The frames of one compaction, in memory. Their bytes fill whole blocks as far as possible, so that all layers share
// one pool.

package import Synchronization

package final class Chunk: Sendable {
    let encoding: FrameEncoding
    let extent: Extent
    let frames: [FrameSummary]
    /// Counts the compactions of its layer.
    package let generation: Int
    package let isPersisted = Atomic(false)
    private let blocks: [Block], rest: [UInt8]

    init(_ chunk: EncodedChunk, generation: Int, in memory: BlockMemory) {
        (encoding, extent, frames) = (chunk.encoding, chunk.extent, chunk.frames.map(\.summary))
        self.generation = generation
        let bytes = chunk.frames.reduce(into: [UInt8]()) { $0 += $1.bytes }
        let size = memory.blockBytes
        // Any bytes are valid values.
        blocks = (0..<bytes.count / size).map {
            Block(copying: unsafe bytes.span.bytes.extracting($0 * size..<($0 + 1) * size), in: memory)
        }
        rest = Array(bytes.suffix(bytes.count % size))
    }

    /// The memory that it takes, and the part of it that is not in blocks.
    var byteCount: Int { blocks.count * (blocks.first?.capacity ?? 0) + allocatedBytes }
    var allocatedBytes: Int { rest.count + 256 + frames.count * MemoryLayout<FrameSummary>.stride }

    package var encoded: EncodedChunk { encoded(agentHashes: nil) }

    /// A copy of the frames that may have these agents.
    func encoded(agentHashes: [ClosedRange<UInt64>]?) -> EncodedChunk {
        var chunk = EncodedChunk(encoding: encoding, extent: extent)
        var start = 0
        for frame in frames {
            if frame.mayContain(agentHashes) { chunk.frames.append((frame, bytes(start..<start + frame.encodedBytes))) }
            start += frame.encodedBytes
        }
        return chunk
    }

    private func bytes(_ range: Range<Int>) -> [UInt8] {
        var bytes: [UInt8] = []
        var range = range
        bytes.reserveCapacity(range.count)
        for block in blocks {
            // The buffer is only read during the call.
            block.withBytes {
                unsafe $0.extracting(range.clamped(to: 0..<block.capacity)).withUnsafeBytes { unsafe bytes += $0 }
            }
            range = range.lowerBound - block.capacity..<range.upperBound - block.capacity
        }
        bytes += rest[range.clamped(to: rest.indices)]
        return bytes
    }
}
