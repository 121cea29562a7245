// What one layer has in memory. Entries are appended to pending blocks, and compaction turns those into chunks. A block
// of datagrams then stays in the layer of their original form.

internal import Synchronization

struct LayerContents {
    struct Pending {
        let block: Block
        /// The entries before this offset are in chunks.
        var start = 0
        /// The entries from `start` to this offset are in `openChunks`.
        fileprivate var openEnd = 0
        var isFull = false

        init(block: Block) { self.block = block }

        var slice: BlockSlice { BlockSlice(block, from: start) }
        var unencoded: BlockSlice { BlockSlice(block, from: max(start, openEnd)) }
    }

    var pending: [Pending] = []
    /// Some of the pending entries as parts. They take about a twentieth of their blocks, as working memory.
    private(set) var openChunks: [Chunk] = []
    /// Oldest first. A layer has only one of the two.
    private(set) var blocks: [Block] = [], chunks: [Chunk] = []
    /// The size of those, which can be evicted, and of the pending blocks that are full.
    private(set) var sealedBytes = 0
    var stagedBytes = 0
    /// The part of `sealedBytes` that comes from the allocator.
    private(set) var allocatedBytes = 0
    /// The generation of the next chunk.
    private(set) var generation = 0
    /// Earlier entries may have been evicted, or were recorded before a restart. They are read from disk only.
    var horizon: Int64 = 0
    /// Entries that were evicted before they were written to disk.
    var lost = Intervals()

    var oldest: Layer.Oldest? {
        if let chunk = chunks.first { return (chunk.byteCount, chunk.extent.interval.upperBound) }
        return blocks.first.map { ($0.capacity, $0.extent?.interval.upperBound ?? 0) }
    }

    mutating func append(_ block: Block) {
        blocks.append(block)
        sealedBytes += block.capacity
    }

    mutating func append(_ chunk: Chunk) {
        chunks.append(chunk)
        sealedBytes += chunk.byteCount
        allocatedBytes += chunk.allocatedBytes
        generation += 1
        openChunks = []
        for index in pending.indices { pending[index].openEnd = 0 }
    }

    /// Changes whenever pending entries are encoded.
    var version: (generation: Int, openCount: Int) { (generation, openChunks.count) }

    mutating func appendOpen(_ chunk: Chunk, of slices: [BlockSlice]) {
        openChunks.append(chunk)
        let ends = Dictionary(uniqueKeysWithValues: slices.map { (ObjectIdentifier($0.block), $0.range.upperBound) })
        for index in pending.indices { pending[index].openEnd = ends[ObjectIdentifier(pending[index].block)] ?? 0 }
    }

    /// Requires `sealedBytes > 0`.
    /// - Returns: the number of bytes freed.
    mutating func evictOldest(hasDisk: Bool) -> Int {
        let extent = chunks.first?.extent ?? blocks.first?.extent
        let bytes: Int
        let isPersisted: Bool
        if chunks.isEmpty {
            let block = blocks.removeFirst()
            (bytes, isPersisted) = (block.capacity, block.persistedBytes.load(ordering: .relaxed) == block.usedBytes)
        } else {
            let chunk = chunks.removeFirst()
            (bytes, isPersisted) = (chunk.byteCount, chunk.isPersisted.load(ordering: .relaxed))
            allocatedBytes -= chunk.allocatedBytes
        }
        sealedBytes -= bytes
        guard let interval = extent?.interval else { return bytes }
        horizon = max(horizon, interval.upperBound)
        // One interval until the disk accepts writes again, however long that takes.
        if hasDisk, !isPersisted {
            lost = Intervals(from: min(lost.bounds?.lowerBound ?? .max, interval.lowerBound), to: horizon)
        }
        return bytes
    }
}
