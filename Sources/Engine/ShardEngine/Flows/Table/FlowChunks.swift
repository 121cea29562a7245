// The memory of a flow table: chunks of sixteen places, each in ten consecutive cache lines. The layout groups by chunk and not
// by field, because the flows of a data source are cold whenever its next sample arrives: this way one page holds them all, and
// its lines are fetched in sequence.
//
// ```
// byte 0      32            64                 128                              640
//      | head | 16 × 2 tags | 16 × 4 estimates | 16 × 32 entries              |
// ```
// Many data sources have only a few flows, so a chunk begins narrow: it has only the first six entries, and shares a slot of 640
// bytes with another chunk. Flows take the lowest free place, and the seventh widens the chunk: it moves to a new slot, unless
// the other chunk has left already. So a table never has more slots than chunks. In a narrow chunk, the entries of the other ten
// places must not be accessed.
//
// Slots never move: all agents grow at the same time when a collector starts, and memory freed by moving would have the wrong size
// for the next table. The first four have a block each, because most hosts have one data source. The others are allocated four at a
// time, so that a query reads few pages. Every access checks that the slot's block exists.

internal import Bytes
internal import CPrefetch

extension FlowTable {
    /// A chunk's index and address in one 64-bit word, valid until the chunk is widened: a cache line holds those of eight
    /// definitions. Addresses have 48 bits, of which the lowest six are 0; a data source has at most 188 chunks, a table
    /// 2^22.
    @safe
    struct ChunkAtHand: BitwiseCopyable {
        /// The packed index and address; never 0.
        let word: UInt64
        private static let numberBits: UInt64 = 22, freeBits: UInt64 = 6

        fileprivate init(_ number: Int, at start: UnsafeMutableRawPointer) {
            let address = UInt64(UInt(bitPattern: start)), number = UInt64(number)
            precondition(address & (1 << ChunkAtHand.freeBits - 1) == 0 && address >> 48 == 0, "BUG: a chunk at another address")
            precondition(number >> ChunkAtHand.numberBits == 0, "BUG: more chunks than data sources can have")
            word = (address >> ChunkAtHand.freeBits) << ChunkAtHand.numberBits | number
        }

        /// - Parameter word: one made by the other initialiser, or 0 for none.
        @inline(__always)
        init?(_ word: UInt64) {
            guard word != 0 else { return nil }
            self.word = word
        }

        var number: Int {
            @inline(__always) get { Int(truncatingIfNeeded: word & (1 &<< ChunkAtHand.numberBits &- 1)) }
        }

        var lines: FlowChunkLines {
            @inline(__always) get {
                let address = UInt(truncatingIfNeeded: (word &>> ChunkAtHand.numberBits) &<< ChunkAtHand.freeBits)
                // Not nil: words are only made from pointers, by the initialiser above, and never come from outside.
                return unsafe FlowChunkLines(at: UnsafeMutableRawPointer(bitPattern: address).unsafelyUnwrapped)
            }
        }
    }
}

@safe
struct FlowChunks: ~Copyable, @unchecked Sendable {
    /// Places in a chunk.
    static let places = 16
    /// Those that a narrow chunk has entries for.
    static var narrowPlaces: Int { (byteCount / 2 - FlowChunkLines.entries) / MemoryLayout<FlowTable.Entry>.stride }
    private static let byteCount = FlowChunkLines.byteCount
    /// Slots in a large block, and the number of small blocks before the first large one.
    static let blockChunks = 1 << blockShift
    private static let blockShift = 2

    private var blocks = unsafe Slab<UnsafeMutableRawPointer>()
    /// For each chunk, the index of the half slot at which it begins.
    private var halves = Slab<Int32>()
    /// For each slot, the number of narrow chunks in it.
    private var narrowCounts = Slab<UInt8>()
    /// A slot whose second half has not been used yet.
    private var openSlot: Int?

    var count: Int { halves.count }
    var slotCount: Int { narrowCounts.count }

    init() {}

    deinit {
        for index in unsafe blocks.indices { unsafe FlowBlocks.giveBackShared(blocks[index], isLarge: index >= FlowChunks.blockChunks) }
    }

    /// Indices of all places, free ones included.
    var allPlaces: Range<Int> { 0..<count * FlowChunks.places }

    /// The address of a chunk, valid until it is widened.
    @inline(__always)
    func lines(of chunk: Int) -> FlowChunkLines { unsafe FlowChunkLines(at: start(of: chunk)) }

    /// The address of a chunk together with its index.
    func atHand(_ chunk: Int) -> FlowTable.ChunkAtHand { unsafe FlowTable.ChunkAtHand(chunk, at: start(of: chunk)) }

    /// The header of a chunk.
    subscript(chunk: Int) -> FlowTable.Chunk {
        @inline(__always) get { lines(of: chunk).head }
        @inline(__always) _modify { yield &lines(of: chunk).head }
    }

    /// 16 bits of the flow's key hash; 0 for a free place.
    subscript(tag place: Int) -> UInt16 {
        @inline(__always) get { lines(of: place >> 4)[tag: place] }
        @inline(__always) _modify { yield &lines(of: place >> 4)[tag: place] }
    }

    /// Upper bound of the flow's weight, inherited part included: the flow with the smallest one is evicted. Free places have
    /// less than any flow. Single precision is enough for this, and fits all sixteen into one line.
    subscript(estimate place: Int) -> Float {
        @inline(__always) get { lines(of: place >> 4)[estimate: place] }
        @inline(__always) _modify { yield &lines(of: place >> 4)[estimate: place] }
    }

    subscript(entry place: Int) -> FlowTable.Entry {
        @inline(__always) get { lines(of: place >> 4)[entry: place] }
        @inline(__always) _modify { yield &lines(of: place >> 4)[entry: place] }
    }

    /// Prefetches a whole chunk; does nothing if it does not exist.
    @inline(__always)
    func prefetch(_ chunk: Int) {
        if UInt(bitPattern: chunk) < UInt(bitPattern: count) { lines(of: chunk).prefetch() }
    }

    /// Adds a narrow chunk with sixteen free places.
    mutating func append() {
        let slot = openSlot ?? takeSlot()
        halves.append(Int32(2 * slot + (openSlot == nil ? 0 : 1)))
        openSlot = openSlot == nil ? slot : nil
        narrowCounts[slot] += 1
        let lines = lines(of: count - 1)
        lines.head = FlowTable.Chunk()
        for index in 0..<FlowChunks.places { (lines[tag: index], lines[estimate: index]) = (0, FlowTable.noWeight) }
        for index in 0..<FlowChunks.narrowPlaces { lines[entry: index] = FlowTable.Entry() }
    }

    func isNarrow(_ chunk: Int) -> Bool { narrowCounts[Int(halves[chunk]) / 2] > 0 }

    /// Gives a chunk all sixteen entries. Its address may change.
    mutating func widen(_ chunk: Int) {
        guard isNarrow(chunk) else { return }
        let old = unsafe start(of: chunk), slot = Int(halves[chunk]) / 2
        narrowCounts[slot] -= 1
        if openSlot == slot { openSlot = nil }
        let own = narrowCounts[slot] == 0 ? slot : takeSlot()
        halves[chunk] = Int32(2 * own)
        unsafe start(of: chunk).copyMemory(from: old, byteCount: FlowChunks.byteCount / 2)
        let lines = lines(of: chunk)
        for index in FlowChunks.narrowPlaces..<FlowChunks.places { lines[entry: index] = FlowTable.Entry() }
    }

    private mutating func takeSlot() -> Int {
        let isLarge = slotCount >= FlowChunks.blockChunks
        if !isLarge || slotCount % FlowChunks.blockChunks == 0 { unsafe blocks.append(FlowBlocks.takeShared(isLarge: isLarge)) }
        narrowCounts.append(0)
        return slotCount - 1
    }

    /// Marks a place as free.
    func free(_ place: Int) {
        let lines = lines(of: place >> 4)
        lines[tag: place] = 0
        lines[estimate: place] = FlowTable.noWeight
    }

    /// In bounds: the subscript checks that the block exists, and every block has all of its slots.
    @inline(__always)
    private func start(of chunk: Int) -> UnsafeMutableRawPointer {
        let half = Int(halves[chunk]), slot = half >> 1, halfBytes = FlowChunks.byteCount / 2
        guard slot >= FlowChunks.blockChunks else { return unsafe blocks[slot] + (half & 1) &* halfBytes }
        let block = unsafe blocks[FlowChunks.blockChunks &- 1 &+ slot >> FlowChunks.blockShift]
        return unsafe block + (half & (2 * FlowChunks.blockChunks - 1)) &* halfBytes
    }
}
