// Estimates the work of reading parts of a snapshot for some agents, as a number of bytes in blocks.

internal import Bytes

struct ScanCosts {
    private struct SliceID: Hashable {
        let block: ObjectIdentifier, range: Range<Int>
    }

    private let snapshot: HistorySnapshot
    private let agents: Set<IPAddress>?, hashes: [UInt64]?, hashRanges: [ClosedRange<UInt64>]?
    /// The agents' bytes in each slice. Counting them reads the slice, and most slices belong to many levels.
    private var sliceBytes: [SliceID: Int] = [:]

    /// - Parameter agents: nil for all.
    init(_ snapshot: HistorySnapshot, agents: Set<IPAddress>?) {
        (self.snapshot, self.agents) = (snapshot, agents)
        hashes = agents.map { $0.map(\.stableHash) }
        hashRanges = hashes?.map { $0...$0 }
    }

    mutating func cost(of parts: [HistorySnapshot.Part]) -> Int {
        var bytes = 0
        for piece in snapshot.pieces(of: parts) {
            if !piece.older.isEmpty {
                bytes += snapshot.disk?.cost(of: piece.part.layer, in: piece.older, agentHashes: hashRanges) ?? 0
            }
            for chunk in snapshot.chunks(of: piece) {
                let share =
                    chunk.extent.share(in: piece.newer)
                    * FrameSummary.share(of: hashRanges, in: chunk.frames, chunk.encoding)
                bytes += Int(Double(chunk.extent.bytes) * share)
            }
            for slice in snapshot.slices(of: piece, agentHashes: hashes) { bytes += cost(of: slice, in: piece.newer) }
        }
        return bytes
    }

    private mutating func cost(of slice: BlockSlice, in interval: Range<Int64>) -> Int {
        guard let agents else { return Int(Double(slice.range.count) * (slice.extent?.share(in: interval) ?? 0)) }
        let id = SliceID(block: ObjectIdentifier(slice.block), range: slice.range)
        if let known = sliceBytes[id] { return known }
        var bytes = 0
        slice.withBytes {
            Entry.forEach(in: $0) { entry, _ in if agents.contains(entry.agent) { bytes += entry.byteCount } }
        }
        sliceBytes[id] = bytes
        return bytes
    }
}
