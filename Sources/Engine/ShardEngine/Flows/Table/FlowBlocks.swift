// Memory for flow tables: blocks, cut from regions that the kernel maps with one large page each. A sample touches
// a chunk that has not been used for a while. With 4 KiB pages its address translation would have left the processor's TLB as
// well, and looking it up takes as long as fetching the chunk.

internal import CPrefetch
internal import Synchronization

/// All blocks of one size. Tables of all shards share them, since a region per table would stay mostly empty.
@safe
struct FlowBlocks: ~Copyable {
    /// Size and alignment of a region: that of a large page. Unit: bytes.
    private static let regionBytes = 2 << 20

    private static let shared = Mutex(Pools())

    private struct Pools: ~Copyable {
        var small = FlowBlocks(chunkCount: 1), large = FlowBlocks(chunkCount: FlowChunks.blockChunks)
    }

    /// Takes a block from the process's pools. It is aligned like a chunk; its contents are undefined.
    /// - Parameter isLarge: for `FlowChunks.blockChunks` instead of one.
    static func takeShared(isLarge: Bool) -> UnsafeMutableRawPointer {
        unsafe shared.withLock { unsafe Lent(isLarge ? $0.large.take() : $0.small.take()) }.block
    }

    /// Returns a block that is not used any more.
    static func giveBackShared(_ block: UnsafeMutableRawPointer, isLarge: Bool) {
        let lent = unsafe Lent(block)
        shared.withLock { if isLarge { unsafe $0.large.giveBack(lent.block) } else { unsafe $0.small.giveBack(lent.block) } }
    }

    /// Carries a block through the lock's closure. Sendable because a block has one owner.
    @safe
    private struct Lent: @unchecked Sendable {
        let block: UnsafeMutableRawPointer
        init(_ block: UnsafeMutableRawPointer) { unsafe self.block = block }
    }

    let blockBytes: Int
    /// The free blocks of each region that has any.
    private var free: [UnsafeMutableRawPointer: [UnsafeMutableRawPointer]] = unsafe [:]
    private var freeCount = 0
    private var regions: Set<UnsafeMutableRawPointer> = unsafe []

    init(chunkCount: Int) { blockBytes = chunkCount * FlowChunkLines.byteCount }

    var regionCount: Int { unsafe regions.count }
    private var blocksPerRegion: Int { FlowBlocks.regionBytes / blockBytes }

    deinit { unsafe regions.forEach { unsafe $0.deallocate() } }

    mutating func take() -> UnsafeMutableRawPointer {
        if freeCount == 0 { addRegion() }
        let index = unsafe free.startIndex, block = unsafe free.values[index].removeLast()
        if unsafe free.values[index].isEmpty { unsafe free.remove(at: index) }
        freeCount -= 1
        return unsafe block
    }

    private mutating func addRegion() {
        let region = UnsafeMutableRawPointer.allocate(
            byteCount: FlowBlocks.regionBytes, alignment: FlowBlocks.regionBytes)
        unsafe prefer_large_pages(region, FlowBlocks.regionBytes)
        unsafe regions.insert(region)
        // Lists are used from their end: the blocks of a region are handed out in ascending order.
        unsafe free[region] = (0..<blocksPerRegion).reversed().map { [blockBytes] in unsafe region + $0 * blockBytes }
        freeCount += blocksPerRegion
    }

    mutating func giveBack(_ block: UnsafeMutableRawPointer) {
        let region = unsafe block - Int(bitPattern: block) & (FlowBlocks.regionBytes - 1)
        unsafe free[region, default: []].append(block)
        freeCount += 1
        // Keep an empty region for the next table until as many blocks are free elsewhere.
        guard unsafe free[region]?.count == blocksPerRegion, freeCount >= 2 * blocksPerRegion else { return }
        unsafe free[region] = nil
        unsafe regions.remove(region)
        freeCount -= blocksPerRegion
        unsafe region.deallocate()
    }
}
