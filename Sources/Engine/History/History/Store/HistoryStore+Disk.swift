// The store's interface to the segments on disk, which module HistoryStorage writes and reads.

internal import Synchronization

/// The segments at one moment.
package protocol DiskSnapshot: Sendable {
    /// Size of the files, and its limit.
    var bytes: Int { get }
    var bytesMax: Int { get }
    /// The size to which the free space lets them grow.
    var diskLimit: Int { get }
    /// Why the last write failed; nil if it succeeded.
    var writeError: String? { get }
    /// The same, or else which segments are damaged.
    var error: String? { get }
    /// Whether the disk seems to hang now.
    var isSlow: Bool { get }

    func extents(of layer: Int) -> [Extent]

    /// The same with the sizes of the files.
    func fileExtents(of layer: Int) -> [Extent]

    /// The times whose entries were deleted, or have not been written.
    func missing(of layer: Int) -> Intervals

    /// The times of the segments whose parts each have a few agents.
    func mergedTimes(of layer: Int) -> Intervals

    /// The number of bytes in memory that take as long to scan as this part of the segments.
    /// - Parameter agentHashes: nil for all agents.
    func cost(of layer: Int, in interval: Range<Int64>, agentHashes: [ClosedRange<UInt64>]?) -> Int

    /// Calls `body` with the frames that may have these agents, and with the part of the interval for which each is to
    /// be read.
    /// - Parameter agentHashes: nil for all agents.
    /// - Returns: the times whose entries could not be read.
    func read(
        _ layer: Int, in interval: Range<Int64>, agentHashes: [ClosedRange<UInt64>]?, isCancelled: () -> Bool,
        _ body: (StoredFrame, FrameEncoding, Range<Int64>) -> Void
    ) -> Intervals
}

/// A block or chunk with bytes that are not on disk. The reference is weak, so that a slow disk does not keep evicted
/// data in memory.
package struct Unsaved<Content: AnyObject> {
    package fileprivate(set) weak var content: Content?
    package let interval: Range<Int64>
    package let byteCount: Int
}

package struct UnsavedLayer {
    /// The unsaved blocks of a layer of originals.
    package fileprivate(set) var blocks: [Unsaved<Block>] = []
    package fileprivate(set) var chunks: [Unsaved<Chunk>] = []
    /// The entries that await compaction and are in no journal, and the generation of the chunk that will have them.
    package fileprivate(set) var pending: [BlockSlice] = []
    package let generation: Int
    /// The times of entries that were evicted before they were written.
    package let lost: Intervals
}

/// What has to be written next.
package struct UnsavedHistory {
    package let layers: [UnsavedLayer]
    package let metadata: HistoryMetadata
    package let until: Int64
    package let usageProtection: UsageProtection

    /// The size of what eviction could lose.
    package var evictableBytes: Int {
        layers.flatMap { $0.blocks.map(\.byteCount) + $0.chunks.map(\.byteCount) }.reduce(0, +)
    }
    package var isEmpty: Bool { evictableBytes == 0 && layers.allSatisfy(\.pending.isEmpty) }
}

extension HistoryStore {
    /// Continues the history on disk, which was recorded up to `until`. Must be called before anything is recorded.
    package func restore(_ disk: any DiskSnapshot, until: Int64, _ metadata: HistoryMetadata, _ profiles: AgentProfiles)
    {
        state.withLock { state in
            state.disk = disk
            state.floor = until
            let held = metadata.ownership.endedTimes.clamped(to: 0..<until)
            for span in metadata.timeline.spans { state.recordedBeforeRestart.formUnion(held.clamped(to: span.stored)) }
            state.metadata = metadata
            state.metadata.timeline.end(at: until)
            state.profiles = profiles
            for layer in 0..<Layer.count { state.layers[layer].horizon = metadata.end(of: layer, until: until) }
        }
    }

    package var disk: (any DiskSnapshot)? { state.withLock { $0.disk } }

    package func note(directoryError: String) { state.withLock { $0.directoryError = directoryError } }

    package func unsaved(withOriginals: Bool) -> UnsavedHistory {
        let seen = seen
        // Not during a compaction: its chunk would replace a journal that has later entries too.
        let (state, pending) = encoder.withLock { _ in self.state.withLock { ($0, $0.pendingSlices) } }
        let until = max(state.floor, seen?.upperBound ?? 0)
        var metadata = state.currentMetadata(until: until)
        metadata.ownership = metadata.ownership.ended(seen: seen?.clamped(to: state.floor..<historyTimeMax))
        let layers = state.layers.enumerated().map { layer, contents in
            var unsaved = UnsavedLayer(generation: contents.generation, lost: contents.lost)
            if !Layer.isOriginal(layer) {
                unsaved.pending = pending[layer].map(\.unjournaled).filter { !$0.range.isEmpty }
                // Chunks are written in their order, and a quiet server has many thousands of them.
                let lastSaved = contents.chunks.lastIndex { $0.isPersisted.load(ordering: .relaxed) } ?? -1
                unsaved.chunks = contents.chunks[(lastSaved + 1)...].map {
                    Unsaved(content: $0, interval: $0.extent.interval, byteCount: $0.byteCount)
                }
            } else if withOriginals {
                unsaved.blocks = state.slices(of: layer, pending: pending).compactMap { slice in
                    let byteCount = slice.range.count - slice.block.persistedBytes.load(ordering: .relaxed)
                    return byteCount > 0
                        ? slice.extent.map {
                            Unsaved(content: slice.block, interval: $0.interval, byteCount: byteCount)
                        } : nil
                }
            }
            return unsaved
        }
        let protection = UsageProtection(since: state.usageProtection.since, computedUntil: metadata.usageUntil)
        return UnsavedHistory(layers: layers, metadata: metadata, until: until, usageProtection: protection)
    }

    /// - Parameter lost: the losses that the snapshot includes in its missing times.
    package func publish(_ disk: any DiskSnapshot, including lost: [Intervals] = []) {
        state.withLock { state in
            state.disk = disk
            for layer in lost.indices where state.layers[layer].lost == lost[layer] {
                state.layers[layer].lost = Intervals()
            }
        }
    }
}
