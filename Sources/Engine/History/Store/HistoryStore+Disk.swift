// The store's interface to the segments on disk, which module HistoryStorage writes and reads.

internal import Synchronization

/// The segments at one moment.
package protocol DiskSnapshot: Sendable {
    /// Size of the files, and its limit.
    var bytes: Int { get }
    var bytesMax: Int { get }
    /// Entries that arrived from this time on have not been written yet.
    var until: Int64 { get }
    /// Why the last write failed; nil if it succeeded.
    var error: String? { get }

    func extents(of layer: Int) -> [Extent]

    /// The times whose entries were deleted or never written.
    func missing(of layer: Int) -> Intervals

    /// The number of bytes in memory that take as long to scan as this part of the segments.
    /// - Parameter agentHashes: nil for all agents.
    func cost(of layer: Int, in interval: Range<Int64>, agentHashes: [ClosedRange<UInt64>]?) -> Int

    /// Calls `body` with runs of entries, which include those of this interval and these agents.
    /// - Parameter agentHashes: nil for all agents.
    /// - Returns: the times whose entries could not be read.
    func read(
        _ layer: Int, in interval: Range<Int64>, agentHashes: [ClosedRange<UInt64>]?, isCancelled: () -> Bool, _ body: (RawSpan) -> Void
    ) -> Intervals
}

/// A block with bytes that are not on disk. The reference is weak, so that a slow disk does not keep evicted blocks in memory.
package struct UnsavedBlock {
    package private(set) weak var block: Block?
    package let interval: Range<Int64>
    package let unsavedBytes: Int

    fileprivate init?(_ block: Block) {
        guard let extent = block.extent else { return nil }
        (interval, unsavedBytes) = (extent.interval, extent.bytes - block.persistedBytes.load(ordering: .relaxed))
        guard unsavedBytes > 0 else { return nil }
        self.block = block
    }
}

/// What has to be written next.
package struct UnsavedHistory {
    /// By layer: blocks with bytes that are not on disk, and the times of entries that were evicted before they were written.
    package let blocks: [[UnsavedBlock]], lost: [Intervals]
    package let metadata: HistoryMetadata
    /// Entries before `floor` must not be written: the disk has those times already.
    package let floor: Int64, until: Int64
}

extension HistoryStore {
    /// Continues the history on disk. Must be called before anything is recorded.
    package func restore(_ disk: any DiskSnapshot, _ metadata: HistoryMetadata, _ profiles: AgentProfiles) {
        state.withLock {
            $0.disk = disk
            $0.floor = disk.until
            $0.metadata = metadata
            $0.profiles = profiles
        }
    }

    package var unsaved: UnsavedHistory {
        let seen = seen, state = state.withLock { $0 }
        var metadata = state.metadata
        metadata.holdings = metadata.holdings.ended(seen: seen?.clamped(to: state.floor..<historyTimeMax))
        return UnsavedHistory(
            blocks: state.layers.map { ($0.sealed + $0.open).compactMap(UnsavedBlock.init) },
            lost: state.layers.map(\.lost), metadata: metadata, floor: state.floor, until: max(state.floor, seen?.upperBound ?? 0))
    }

    /// - Parameter lost: the losses that the snapshot includes in its missing times.
    package func publish(_ disk: any DiskSnapshot, including lost: [Intervals] = []) {
        state.withLock { state in
            state.disk = disk
            for layer in lost.indices where state.layers[layer].lost == lost[layer] { state.layers[layer].lost = Intervals() }
        }
    }
}
