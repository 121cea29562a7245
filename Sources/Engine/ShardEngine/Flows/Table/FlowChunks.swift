// The memory of a flow table: chunks of sixteen places, each in ten consecutive cache lines. The layout groups by chunk and not
// by field, because the flows of a data source are cold whenever its next sample arrives: this way one page holds them all, and
// its lines are fetched in sequence.
//
// ```
// byte 0      32            64                 128                              640
//      | head | 16 × 2 tags | 16 × 4 estimates | 16 × 32 entries              |
// ```
// Chunks never move: all agents grow at the same time when a collector starts, and memory freed by moving would have the wrong size
// for the next table. The first eight have a block each, because most hosts have one data source. The others are allocated eight at a
// time, so that a query reads few pages. Every access checks that the chunk's block exists.

internal import Bytes
internal import CPrefetch

extension FlowTable {
    /// A chunk's index and address in one 64-bit word, valid as long as its table exists: a cache line holds those of eight
    /// definitions. Addresses have 48 bits, of which the lowest seven are 0; a data source has at most 188 chunks, a table
    /// 2^22.
    @safe
    struct ChunkAtHand: BitwiseCopyable {
        /// The packed index and address; never 0.
        let word: UInt64
        private static let numberBits: UInt64 = 23, freeBits: UInt64 = 7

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
    private static let byteCount = FlowChunkLines.byteCount
    /// Chunks in a large block, and the number of small blocks before the first large one.
    static let blockChunks = 1 << blockShift
    private static let blockShift = 3

    private var blocks = unsafe Slab<UnsafeMutableRawPointer>()
    private(set) var count = 0

    init() {}

    deinit {
        for index in unsafe blocks.indices { unsafe FlowBlocks.giveBackShared(blocks[index], isLarge: index >= FlowChunks.blockChunks) }
    }

    /// Indices of all places, free ones included.
    var allPlaces: Range<Int> { 0..<count * FlowChunks.places }

    /// The address of a chunk, valid as long as this object exists.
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

    /// Adds a chunk with sixteen free places.
    mutating func append() {
        let isLarge = count >= FlowChunks.blockChunks
        if !isLarge || count % FlowChunks.blockChunks == 0 { unsafe blocks.append(FlowBlocks.takeShared(isLarge: isLarge)) }
        count += 1
        let lines = lines(of: count - 1)
        lines.head = FlowTable.Chunk()
        for index in 0..<FlowChunks.places {
            (lines[tag: index], lines[estimate: index], lines[entry: index]) = (0, FlowTable.noWeight, FlowTable.Entry())
        }
    }

    /// Marks a place as free.
    func free(_ place: Int) {
        let lines = lines(of: place >> 4)
        lines[tag: place] = 0
        lines[estimate: place] = FlowTable.noWeight
    }

    /// In bounds: the subscript checks that the block exists, and every block has all of its chunks.
    @inline(__always)
    private func start(of chunk: Int) -> UnsafeMutableRawPointer {
        guard chunk >= FlowChunks.blockChunks else { return unsafe blocks[chunk] }
        let block = unsafe blocks[FlowChunks.blockChunks &- 1 &+ chunk >> FlowChunks.blockShift]
        return unsafe block + (chunk & (FlowChunks.blockChunks - 1)) &* FlowChunks.byteCount
    }
}
