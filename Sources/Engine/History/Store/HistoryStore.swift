// The history of one process: the blocks in memory, within their budget, and what is known about them. Shared by the recorders,
// the scans and the maintenance thread; the lock is never held while entries are read or written.

package import Bytes
package import ShardEngine
internal import Synchronization

package final class HistoryStore: Sendable {
    package let bytesMax: Int
    private let memory: BlockMemory
    let state = Mutex(State())
    /// The earliest arrival, and for each executor the time up to which it has recorded everything.
    private let oldest = Atomic(Int64.max)
    private let progress: [Progress]
    private let awaitsTime = Atomic(false)

    private final class Progress: Sendable {
        let time = Atomic<Int64>(0)
    }

    struct Blocks {
        /// Full blocks, oldest first.
        var sealed: [Block] = []
        var open: [Block] = []
        /// Entries before this time may have been evicted, and are ignored.
        var horizon: Int64 = 0
        /// Entries that were evicted before they were written to disk.
        var lost = Intervals()
    }

    struct State {
        var layers = Array(repeating: Blocks(), count: Layer.count)
        var sealedBytes = Array(repeating: 0, count: Layer.count)
        /// Of all blocks, and the limit for that.
        var bytes = 0, bytesMax = 0
        var metadata = HistoryMetadata()
        /// Pins whose datagrams have not been copied yet.
        var pendingPins: [IPAddress: Intervals] = [:]
        var profiles = AgentProfiles()
        var disk: (any DiskSnapshot)?
        /// Times before this one are read from disk only: they were recorded before a restart.
        var floor: Int64 = 0
        /// How often the store has been cleared.
        var clearings = 0
    }

    /// - Parameter writers: number of executors. Their open blocks should take a small part of the budget.
    package init(bytesMax: Int, writers: Int) {
        self.bytesMax = bytesMax
        progress = (0..<writers).map { _ in Progress() }
        let blockBytes = min(bytesMax / (writers + 1) / (8 * Layer.count), 64 << 10)
        memory = BlockMemory(blockBytes: blockBytes, bytesMax: bytesMax)
        state.withLock { $0.bytesMax = bytesMax - workingBytes }
    }

    /// The part of the budget that is reserved for computing rollups and writing to disk.
    package var workingBytes: Int { bytesMax / 32 }

    /// The size of the blocks.
    package var bytes: Int { state.withLock { $0.bytes } }

    /// The size to which the blocks grow, and how much of it is left.
    package var blockBytesMax: Int { state.withLock { $0.bytesMax } }
    package var unusedBytes: Int { state.withLock { max(0, $0.bytesMax - $0.bytes) } }

    // MARK: Blocks

    /// Seals a block and returns a new one, for which the oldest are evicted.
    func replace(_ full: Block?, in layer: Int, minimumBytes: Int) -> Block {
        if let full { seal(full, in: layer) }
        let capacity = max(memory.blockBytes, minimumBytes)
        return state.withLock { state in
            state.bytes += capacity
            // The agents' names count as well, but must not displace everything else.
            state.bytesMax = bytesMax - workingBytes - min(state.profiles.byteCount, bytesMax / 4)
            while state.bytes > state.bytesMax, let layer = Layer.toShrink(bytes: state.sealedBytes) { state.evict(from: layer) }
            let block = Block(capacity: capacity, in: memory)
            state.layers[layer].open.append(block)
            return block
        }
    }

    func seal(_ block: Block, in layer: Int) {
        state.withLock { state in
            state.layers[layer].open.removeAll { $0 === block }
            state.layers[layer].sealed.append(block)
            state.sealedBytes[layer] += block.capacity
        }
    }

    /// Forgets all that is not on disk, except the open blocks of other recorders.
    func clear() {
        state.withLock { state in
            state.floor = state.disk?.until ?? 0
            state.bytes -= state.sealedBytes.reduce(0, +)
            for layer in 0..<Layer.count {
                state.layers[layer] = Blocks(open: state.layers[layer].open, lost: state.layers[layer].lost)
                state.sealedBytes[layer] = 0
            }
            state.metadata.restart(forgettingFrom: state.floor, seen: seen)
            state.pendingPins = [:]
            state.clearings += 1
            oldest.store(.max, ordering: .relaxed)
            for one in progress { one.time.store(0, ordering: .relaxed) }
            awaitsTime.store(true, ordering: .relaxed)
        }
    }

    // MARK: Time

    /// Called with the earliest arrival of each batch before it is recorded, and with the time while no datagrams arrive.
    package func note(arrival: Int64) {
        guard (1..<historyTimeMax).contains(arrival) else { return }
        if arrival < oldest.load(ordering: .relaxed) { _ = oldest.min(arrival, ordering: .relaxed) }
        guard awaitsTime.load(ordering: .relaxed) else { return }
        state.withLock { state in
            state.metadata.holdings.resolve(arrival)
            awaitsTime.store(false, ordering: .relaxed)
        }
    }

    /// Called by every executor with the latest arrival of each batch that it has processed.
    package func note(processed time: Int64, by writer: Int) {
        if time < historyTimeMax { _ = progress[writer].time.max(time, ordering: .releasing) }
    }

    /// The times that all executors have processed; nil before the first datagram. There may be fewer executors than writers.
    package var seen: Range<Int64>? {
        var through = Int64.max
        for one in progress {
            let time = one.time.load(ordering: .acquiring)
            if time > 0 { through = min(through, time) }
        }
        let from = oldest.load(ordering: .relaxed)
        return from <= through && through < .max ? from..<through + 1 : nil
    }

    // MARK: Shards

    package func setShardCount(_ count: Int) { state.withLock { $0.metadata.holdings.setShardCount(count) } }

    /// For a single server. It has one shard here, however many threads it uses, unless it continues the directory of a worker.
    package func beginHoldingAll() { beginHolding(Array(0..<state.withLock { $0.metadata.holdings.shardCount }), .original) }

    /// Does nothing for shards that are being recorded already.
    package func beginHolding(_ shards: [Int], _ start: RecordedIntervals.Start) {
        state.withLock { state in
            for shard in shards { state.metadata.holdings.begin(shard, start) }
            if start == .next { awaitsTime.store(true, ordering: .relaxed) }
        }
    }

    package func endHolding(_ shards: [Int]) {
        state.withLock { state in for shard in shards { state.metadata.holdings.end(shard, seen: seen) } }
    }

    package func setPrimaries(_ shards: [Int]) { state.withLock { $0.metadata.holdings.primaries = Set(shards) } }

    // MARK: Names

    package func update(_ profiles: [(agent: IPAddress, profile: AgentProfile)]) {
        // One agent at a time, so that an executor never waits long for the lock.
        let time = seen?.upperBound ?? 0
        for (agent, profile) in profiles { state.withLock { $0.profiles.update(agent, profile, at: time) } }
    }

    package var profiles: AgentProfiles { state.withLock { $0.profiles } }
}

extension HistoryStore.State {
    fileprivate mutating func evict(from layer: Int) {
        let block = layers[layer].sealed.removeFirst()
        sealedBytes[layer] -= block.capacity
        bytes -= block.capacity
        guard let extent = block.extent else { return }
        layers[layer].horizon = max(layers[layer].horizon, extent.interval.upperBound)
        guard disk != nil, block.persistedBytes.load(ordering: .relaxed) < extent.bytes else { return }
        // One interval until the disk accepts writes again, however long that takes.
        let lost = layers[layer].lost.bounds ?? extent.interval
        layers[layer].lost = Intervals(from: min(lost.lowerBound, extent.interval.lowerBound), to: layers[layer].horizon)
    }
}
