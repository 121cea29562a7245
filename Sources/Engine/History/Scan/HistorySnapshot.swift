// The blocks, chunks and segments at one moment, for one scan. Each layer is read from memory as far back as it is
// complete there, and from disk before that. All times of this interface are the clock's; see `Timeline`.

internal import Bytes
internal import SFlow
internal import Synchronization

final class HistorySnapshot {
    /// The entries of a layer in an interval.
    struct Part {
        let layer: Int
        var interval: Range<Int64>
        /// For datagrams: the level at which the interval is read. For port counters: the tier.
        var level = 0
        /// Entries up to this much later are read as well.
        var reach: Int64 = 0
    }

    /// Takes compact datagrams as they are, which saves restoring them.
    struct FrameConsumer {
        /// The records that it needs.
        let records: FlowLayoutSet
        /// May read only some columns of a frame without these records, and return true. Otherwise `body` is called.
        let project: ([CompactEntry], _ sampleCount: Int, ColumnReader, Part) throws -> Bool
        let body: (SampleFrame, [CompactEntry], Part) -> Void
    }

    /// A part within one span of the timeline, with its stored times on disk and in memory.
    struct Piece {
        let part: Part, offset: Int64
        let older: Range<Int64>, newer: Range<Int64>
    }

    /// In stored time.
    let metadata: HistoryMetadata
    let timeline: Timeline
    let disk: (any DiskSnapshot)?
    /// The times beyond the retention period. Queries that have begun can still read them.
    let expired: Intervals
    private var slices: [[BlockSlice]], chunks: [[Chunk]]
    /// By layer: the stored time from which it is read from memory.
    private let cuts: [Int64]
    private let missing: [Intervals]

    /// - Parameter inStoredTime: whether to use stored times instead of the clock's.
    init(_ store: HistoryStore, inStoredTime: Bool = false) {
        let state = store.state.withLock { $0 }
        let timeline = inStoredTime ? Timeline() : state.metadata.timeline
        metadata = state.metadata
        self.timeline = timeline
        disk = state.disk
        let pending = state.pendingSlices
        slices = state.layers.indices.map { state.slices(of: $0, pending: pending) }
        chunks = state.layers.map(\.chunks)
        var expired = timeline.clockTimes(Intervals(0..<state.metadata.expiredUntil))
        // Maintenance uses stored times. It must not drop the pins of times that are only hidden.
        if !inStoredTime { expired.insert(0..<state.hiddenUntil) }
        self.expired = expired
        cuts = state.layers.map(\.horizon)
        missing = state.layers.enumerated().map { layer, contents in
            var missing = state.disk?.missing(of: layer) ?? Intervals(0..<historyTimeMax)
            missing.formUnion(contents.lost)
            return timeline.clockTimes(missing.clamped(to: 0..<contents.horizon))
        }
    }

    /// For a second scan of the same moment.
    init(_ other: HistorySnapshot) {
        (metadata, timeline, disk) = (other.metadata, other.timeline, other.disk)
        (slices, chunks, cuts, missing) = (other.slices, other.chunks, other.cuts, other.missing)
        expired = other.expired
    }

    func missing(of layer: Int) -> Intervals { missing[layer] }

    /// Those that overlap an interval; their own are in stored time.
    func extents(of layer: Int, in interval: Range<Int64>) -> [Extent] {
        let stored = pieces(of: [Part(layer: layer, interval: interval)]).map {
            $0.part.interval.shifted(by: $0.offset)
        }
        let all = (disk?.extents(of: layer) ?? []) + chunks[layer].map(\.extent) + slices[layer].compactMap(\.extent)
        return all.filter { extent in stored.contains { $0.overlaps(extent.interval) } }
    }

    /// The datagrams in memory that have their payload.
    var originalSlices: [BlockSlice] { Array(slices[DatagramForm.original.layers].joined()) }

    /// The times at which a layer is complete in memory.
    func timesInMemory(of layer: Int) -> Intervals {
        timeline.clockTimes(Intervals(from: cuts[layer], to: .max)).subtracting(missing[layer])
    }

    /// Removes the blocks of the parts' layers that certainly have no entry of any of these agents at that agent's
    /// stored times.
    func removeBlocks(of parts: [Part], without times: [IPAddress: Intervals]) {
        let wanted = times.flatMap { agent, times in times.ranges.map { (agentHash: agent.stableHash, interval: $0) } }
            .ordered { $0.interval.lowerBound < $1.interval.lowerBound }
        for layer in Set(parts.map(\.layer)) {
            slices[layer].removeAll { slice in
                guard let interval = slice.extent?.interval else { return true }
                return !wanted.lazy.prefix { $0.interval.lowerBound < interval.upperBound }.contains {
                    $0.interval.overlaps(interval) && slice.block.mayContain(agentHash: $0.agentHash)
                }
            }
        }
    }

    /// Calls `body` with the entries of the parts and their payloads, in no particular order. The snapshot cannot be
    /// used afterwards: it releases its memory as soon as possible, so that a long scan retains little that has been
    /// evicted.
    /// - Parameters:
    ///   - agents: nil for all.
    ///   - hashRange: selects a partition of all agents, by their `stableHash`.
    /// - Returns: the times whose entries could not be read.
    func read(
        _ parts: [Part], agents: Set<IPAddress>?, hashRange: ClosedRange<UInt64>? = nil, isCancelled: () -> Bool,
        frames consumer: FrameConsumer? = nil, _ body: (Entry, RawSpan, Part) -> Void
    ) -> Intervals {
        let hashes = agents.map { $0.map(\.stableHash) }
        let ranges = hashes?.map { $0...$0 } ?? hashRange.map { [$0] }
        let pieces = pieces(of: parts)
        let decoder = FrameDecoder()
        var unreadable = Intervals()
        func visit(_ frame: RawSpan, _ encoding: FrameEncoding, _ interval: Range<Int64>, _ piece: Piece) {
            guard !isCancelled() else { return }
            let filter = EntryFilter(interval: interval, offset: piece.offset, agents: agents, hashRange: hashRange)
            do {
                guard encoding == .samples, let consumer else {
                    return try decoder.read(frame, encoding, filter) { body($0, $1, piece.part) }
                }
                let entries = try decoder.readSamples(frame, filter, records: consumer.records) {
                    try consumer.project($0, $1, $2, piece.part)
                }
                if !entries.isEmpty { consumer.body(decoder.samples, entries, piece.part) }
            } catch {
                noteUnreadable(interval, piece)
            }
        }
        func noteUnreadable(_ stored: Range<Int64>, _ piece: Piece) {
            let described = stored.lowerBound - piece.part.reach..<stored.upperBound
            unreadable.insert(described.shifted(by: -piece.offset).clamped(to: piece.part.interval))
        }
        var pendingSlices = Array(
            pieces.flatMap { piece in slices(of: piece, agentHashes: hashes).map { ($0, piece) } }.reversed())
        var pendingChunks = Array(pieces.flatMap { piece in chunks(of: piece).map { ($0, piece) } }.reversed())
        (slices, chunks) = ([], [])
        while let (slice, piece) = pendingSlices.popLast() {
            slice.withBytes { visit($0, .uncompressed, piece.newer, piece) }
        }
        while let (chunk, piece) = pendingChunks.popLast(), !isCancelled() {
            for (_, frame) in chunk.encoded(agentHashes: ranges).frames {
                // Any bytes are valid values.
                visit(unsafe frame.span.bytes, chunk.encoding, chunk.extent.interval.clamped(to: piece.newer), piece)
            }
        }
        for piece in pieces where !piece.older.isEmpty {
            let damaged = disk?.read(piece.part.layer, in: piece.older, agentHashes: ranges, isCancelled: isCancelled) {
                visit($0, $1, $2, piece)
            }
            for range in damaged?.clamped(to: piece.older).ranges ?? [] { noteUnreadable(range, piece) }
        }
        return unreadable
    }

    func pieces(of parts: [Part]) -> [Piece] {
        parts.flatMap { part in
            timeline.visible.filter { $0.interval.overlaps(part.interval) }.map { span in
                var part = part
                part.interval = part.interval.clamped(to: span.interval)
                let own = span.base..<timeline.span(at: span.base).end
                let times = part.interval.shifted(by: span.offset).clamped(to: own)
                let stored = (times.lowerBound..<times.upperBound + part.reach).clamped(to: own)
                let cut = cuts[part.layer]
                return Piece(
                    part: part, offset: span.offset, older: stored.clamped(to: 0..<cut),
                    newer: stored.clamped(to: cut..<Int64.max))
            }
        }
    }

    func chunks(of piece: Piece) -> [Chunk] {
        chunks[piece.part.layer].filter { $0.extent.interval.overlaps(piece.newer) }
    }

    func slices(of piece: Piece, agentHashes: [UInt64]?) -> [BlockSlice] {
        slices[piece.part.layer].filter {
            $0.extent?.interval.overlaps(piece.newer) == true
                && agentHashes?.contains(where: $0.block.mayContain) ?? true
        }
    }
}
