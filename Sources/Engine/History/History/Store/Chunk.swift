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
    /// Identifies its bytes in caches.
    let id = Int.random(in: .min ... .max)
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

    /// A copy of all frames.
    package var encoded: EncodedChunk {
        var chunk = EncodedChunk(encoding: encoding, extent: extent)
        chunk.frames = zip(frames, positions).map { ($0, bytes($1)) }
        return chunk
    }

    /// The frames that may have these agents.
    func storedFrames(agentHashes: [ClosedRange<UInt64>]?) -> [StoredFrame] {
        zip(frames, positions).compactMap { $0.mayContain(agentHashes) ? .inChunk(self, $1) : nil }
    }

    private var positions: [Range<Int>] {
        var end = 0
        return frames.map { frame in
            end += frame.encodedBytes
            return end - frame.encodedBytes..<end
        }
    }

    func bytes(_ range: Range<Int>) -> [UInt8] {
        let size = blocks.first?.capacity ?? 0
        let restStart = blocks.count * size
        var bytes: [UInt8] = []
        var remaining = range
        bytes.reserveCapacity(range.count)
        while let start = remaining.first, start < restStart {
            let inBlock = (start % size..<size).prefix(remaining.count)
            // The buffer is only read during the call.
            blocks[start / size].withBytes { unsafe $0.extracting(inBlock).withUnsafeBytes { unsafe bytes += $0 } }
            remaining.removeFirst(inBlock.count)
        }
        if !remaining.isEmpty { bytes += rest[(remaining.lowerBound - restStart)...].prefix(remaining.count) }
        return bytes
    }
}
