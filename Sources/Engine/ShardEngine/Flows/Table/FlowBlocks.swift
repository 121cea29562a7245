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
    private var free: [UnsafeMutableRawPointer] = unsafe []
    /// Number of used blocks, by the address of their region.
    private var used: [UInt: Int] = [:]

    init(chunkCount: Int) { blockBytes = chunkCount * FlowChunkLines.byteCount }

    var regionCount: Int { used.count }
    private var blocksPerRegion: Int { FlowBlocks.regionBytes / blockBytes }

    deinit { for region in used.keys { unsafe UnsafeMutableRawPointer(bitPattern: region)?.deallocate() } }

    mutating func take() -> UnsafeMutableRawPointer {
        if unsafe free.isEmpty { addRegion() }
        let block = unsafe free.removeLast()
        used[unsafe FlowBlocks.region(of: block), default: 0] += 1
        return unsafe block
    }

    private mutating func addRegion() {
        let region = UnsafeMutableRawPointer.allocate(
            byteCount: FlowBlocks.regionBytes, alignment: FlowBlocks.regionBytes)
        unsafe prefer_large_pages(region, FlowBlocks.regionBytes)
        used[UInt(bitPattern: region)] = 0
        // `free` is used from its end: the blocks of a region are handed out in ascending order.
        for place in (0..<blocksPerRegion).reversed() { unsafe free.append(region + place * blockBytes) }
    }

    mutating func giveBack(_ block: UnsafeMutableRawPointer) {
        let region = unsafe FlowBlocks.region(of: block)
        unsafe free.append(block)
        used[region, default: 1] -= 1
        // Keep an empty region for the next table until as many blocks are free elsewhere.
        guard used[region] == 0, unsafe free.count >= 2 * blocksPerRegion else { return }
        used[region] = nil
        unsafe free.removeAll { unsafe FlowBlocks.region(of: $0) == region }
        unsafe UnsafeMutableRawPointer(bitPattern: region)?.deallocate()
    }

    private static func region(of block: UnsafeMutableRawPointer) -> UInt {
        UInt(bitPattern: block) & ~UInt(regionBytes - 1)
    }
}
