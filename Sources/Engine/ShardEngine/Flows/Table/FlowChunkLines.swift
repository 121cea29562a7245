// The cache lines of one chunk of a flow table. A sample accesses its chunk some twenty times, and finding it through the
// table's blocks costs more than the access itself, so this pointer is looked up once per sample.
//
// The pointer is valid until the chunk is widened, which inserting a flow may do. After that it is good only for prefetching.

internal import CPrefetch

extension UInt32 {
    /// Calls `body` with the index of each set bit, the lowest first.
    @inline(__always)
    func forEachBit(_ body: (_ index: Int) -> Void) {
        var bits = self
        while bits != 0 {
            body(bits.trailingZeroBitCount)
            bits &= bits &- 1
        }
    }
}

extension InlineArray<16, Double> {
    @inline(__always)
    func count(above limit: Double) -> Int {
        // In bounds: sixteen numbers are read.
        Int(unsafe span.withUnsafeBufferPointer { unsafe lanes_count_above_f64($0.baseAddress, limit) })
    }
}

/// Places are given by their index in the table or in the chunk alike: only the lowest four bits count, so none is outside a
/// wide chunk. A narrow one lacks the entries of its last places, which are free.
@safe
struct FlowChunkLines {
    private let start: UnsafeMutableRawPointer

    /// Offsets of the parts of a chunk in bytes, and its size: see ``FlowChunks``.
    static let tags = 32, estimates = 64, entries = 128, byteCount = 640

    /// - Parameter start: address of the chunk.
    @inline(__always)
    init(at start: UnsafeMutableRawPointer) { unsafe self.start = start }

    // Accessors change values in place: reading a whole value directly after writing one of its fields stalls the processor
    // until the write has reached the cache.

    /// The state of the data source, in its first chunk, and of the chunk itself.
    var head: FlowTable.Chunk {
        @inline(__always) get { unsafe start.assumingMemoryBound(to: FlowTable.Chunk.self).pointee }
        @inline(__always) nonmutating _modify { yield unsafe &start.assumingMemoryBound(to: FlowTable.Chunk.self).pointee }
    }

    subscript(tag place: Int) -> UInt16 {
        @inline(__always) get { unsafe at(FlowChunkLines.tags, place, as: UInt16.self).pointee }
        @inline(__always) nonmutating _modify { yield unsafe &at(FlowChunkLines.tags, place, as: UInt16.self).pointee }
    }

    subscript(estimate place: Int) -> Float {
        @inline(__always) get { unsafe at(FlowChunkLines.estimates, place, as: Float.self).pointee }
        @inline(__always) nonmutating _modify { yield unsafe &at(FlowChunkLines.estimates, place, as: Float.self).pointee }
    }

    subscript(entry place: Int) -> FlowTable.Entry {
        @inline(__always) get { unsafe at(FlowChunkLines.entries, place, as: FlowTable.Entry.self).pointee }
        @inline(__always) nonmutating _modify { yield unsafe &at(FlowChunkLines.entries, place, as: FlowTable.Entry.self).pointee }
    }

    /// Places with this tag, as a bit set; the lowest bit is the first place.
    @inline(__always)
    func places(withTag tag: UInt16) -> UInt32 {
        // In bounds: sixteen tags are read, which a chunk has.
        unsafe lanes_equal_u16((start + FlowChunkLines.tags).assumingMemoryBound(to: UInt16.self), tag)
    }

    var usedPlaces: UInt32 {
        @inline(__always) get { ~places(withTag: 0) & 0xFFFF }
    }

    /// Size of a set of tags in 64-bit words.
    static let tagSetWords = 1024

    /// Places whose tag is in the set, as a bit set.
    /// - Parameter set: one bit per tag, tag 0 in the lowest bit of the first word.
    @inline(__always)
    func places(withTagIn set: Span<UInt64>) -> UInt32 {
        precondition(set.count == FlowChunkLines.tagSetWords, "BUG: a set of tags of another size")
        // In bounds: sixteen tags are read, and 16-bit tags index 1024 words at most.
        return unsafe set.withUnsafeBufferPointer { set in
            guard let words = set.baseAddress else { return 0 }
            return unsafe lanes_in_set_u16((start + FlowChunkLines.tags).assumingMemoryBound(to: UInt16.self), words)
        }
    }

    /// The `count` heaviest of the given places, and more if weights are equal.
    @inline(__always)
    func largest(_ count: Int, among places: UInt32) -> UInt32 {
        // In bounds: only the entries of these places are read; an entry begins with its weight.
        unsafe lanes_largest_f64(start + FlowChunkLines.entries, MemoryLayout<FlowTable.Entry>.stride, places, Int64(count))
    }

    /// Prefetches the header and the tags.
    @inline(__always)
    func prefetchTags() {
        // Not an access: the processor only gets an address.
        unsafe prefetch_line(start)
    }

    /// Prefetches what `prefetchLikelyEntry` needs.
    @inline(__always)
    func prefetchIndex() {
        prefetchTags()
        unsafe prefetch_line(start + FlowChunkLines.estimates)
    }

    /// Prefetches the entry of the flow with this tag, or else the one that a new flow would most likely replace, and returns its index.
    /// Without a branch, because the choice is unpredictable.
    @inline(__always)
    func prefetchLikelyEntry(forTag tag: UInt16) -> Int {
        let index = (places(withTag: tag) | leastPlaces &<< 16).trailingZeroBitCount
        unsafe prefetch_line(at(FlowChunkLines.entries, index, as: FlowTable.Entry.self))
        return index
    }

    /// Prefetches all of it.
    @inline(__always)
    func prefetch() {
        // Not an access: the processor only gets an address.
        for line in stride(from: 0, to: FlowChunkLines.byteCount, by: 64) { unsafe prefetch_line(start + line) }
    }

    /// Prefetches the entries of a set of places.
    @inline(__always)
    func prefetchEntries(_ places: UInt32) {
        // Two entries share a cache line. Not an access: the processor only gets an address.
        ((places | places >> 1) & 0x5555).forEachBit { unsafe prefetch_line(at(FlowChunkLines.entries, $0, as: FlowTable.Entry.self)) }
    }

    /// The places with the smallest estimate, free ones included.
    var leastPlaces: UInt32 {
        @inline(__always) get {
            // In bounds: sixteen estimates are read, which a chunk has.
            let estimates = unsafe (start + FlowChunkLines.estimates).assumingMemoryBound(to: Float.self)
            return unsafe lanes_equal_f32(estimates, lanes_least_f32(estimates))
        }
    }

    /// In bounds: each part has sixteen elements of its type and is aligned for it.
    @inline(__always)
    private func at<Value>(_ part: Int, _ place: Int, as type: Value.Type) -> UnsafeMutablePointer<Value> {
        unsafe (start + part).assumingMemoryBound(to: type) + (place & 15)
    }
}
