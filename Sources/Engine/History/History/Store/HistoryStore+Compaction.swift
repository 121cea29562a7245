// Compacts pending blocks, and evicts what exceeds the budget. A thread of its own does the work, so that events are
// not delayed, and shares it with others under load. If they fall behind, the executors wait or take over: the backlog
// is bounded, and nothing is evicted before it has been compacted.

internal import Synchronization

extension HistoryStore {
    private var backlogBytesMax: Int { 2 * stagingBytes }

    /// Choosing what to evict reads all layers, which are still in the cache for the next choice. So a large store
    /// makes room for several blocks at once.
    private var extraEvictedBytes: Int {
        let blocks: Int = bytesMax / memory.blockBytes / Self.blocksPerExtraEviction
        return min(blocks, Self.extraEvictionsMax) * memory.blockBytes
    }

    private static var blocksPerExtraEviction: Int { 256 }
    private static var extraEvictionsMax: Int { 16 }

    /// While this holds, a compaction is running or has been requested, so other work can wait for its end.
    package var isCompactionDue: Bool { state.withLock { $0.stagedBytes } > stagingBytes }

    /// Seals a block and returns a new one.
    func replace(_ full: Block?, in layer: Int, minimumBytes: Int) -> Block {
        let capacity = max(memory.blockBytes, minimumBytes)
        let staged = state.withLock { state in
            if let full { state.seal(full, in: layer) }
            return state.stagedBytes
        }
        if staged > stagingBytes {
            if let requestCompaction, staged <= backlogBytesMax { requestCompaction() } else { compactIfFull() }
        }
        return state.withLock { state in
            makeRoom(for: capacity, in: &state)
            let block = Block(capacity: capacity, in: memory)
            state.layers[layer].pending.append(LayerContents.Pending(block: block))
            return block
        }
    }

    /// Compacts each layer whose pending entries meet a condition.
    package func compact(where isDue: ([BlockSlice]) -> Bool = { _ in true }) {
        for layer in 0..<Layer.count where !Layer.isOriginal(layer) {
            let slices = state.withLock { $0.layers[layer].pending.map(\.slice) }.filter { !$0.range.isEmpty }
            if !slices.isEmpty, isDue(slices) { encoder.withLock { compact(layer, with: $0) } }
        }
    }

    /// Compacts the fullest layer. If that is not enough, it requests another compaction, because no further datagram
    /// may arrive to do so.
    package func compactIfFull() {
        defer { if isCompactionDue { requestCompaction?() } }
        encoder.withLock { encoder in
            let staged = state.withLock { $0.layers.map(\.stagedBytes) }
            let before = staged.reduce(0, +)
            guard before > stagingBytes, let layer = staged.indices.max(by: { staged[$0] < staged[$1] })
            else { return }
            compact(layer, with: encoder)
            let after = state.withLock { $0.stagedBytes }
            let recorded = after - (before - staged[layer])
            // Executors that wait for a compaction record nothing during it.
            let hasStalled = before + recorded > backlogBytesMax
            encoder.adapt(toLoad: hasStalled ? 1 : Double(recorded) / Double(staged[layer]))
        }
    }

    /// The chunk gets all pending entries, also those of open blocks: on disk it replaces the layer's journal.
    private func compact(_ layer: Int, with encoder: ParallelEncoder) {
        let (slices, generation) = state.withLock {
            ($0.layers[layer].pending.map(\.slice), $0.layers[layer].generation)
        }
        let chunk = encoder.encode(slices, as: Layer.encoding(of: layer), parts: encoder.neededParts).map {
            Chunk($0, generation: generation, in: memory)
        }
        state.withLock { state in
            // Meanwhile, blocks have only been added.
            for (index, slice) in slices.enumerated() {
                state.layers[layer].pending[index].start = slice.range.upperBound
            }
            state.releaseCompacted(in: layer)
            guard let chunk else { return }
            makeRoom(for: chunk.byteCount, in: &state)
            state.layers[layer].append(chunk)
        }
    }

    /// Adds a chunk that was not made of entries, together with the change of the metadata that describes it.
    /// - Returns: whether the condition held, without which nothing changes.
    @discardableResult
    func add(
        _ encoded: EncodedChunk?, to layer: Int, if isDue: (HistoryMetadata) -> Bool = { _ in true },
        update: (inout HistoryMetadata) -> Void
    ) -> Bool {
        state.withLock { state in
            guard isDue(state.metadata) else { return false }
            update(&state.metadata)
            guard let encoded else { return true }
            let chunk = Chunk(encoded, generation: state.layers[layer].generation, in: memory)
            makeRoom(for: chunk.byteCount, in: &state)
            state.layers[layer].append(chunk)
            return true
        }
    }

    private func makeRoom(for byteCount: Int, in state: inout State) {
        state.bytes += byteCount
        // The agents' names and coverage count as well, but must not displace everything else.
        state.bytesMax = bytesMax - workingBytes - min(state.profiles.byteCount + state.coverageBytes, bytesMax / 4)
        guard state.bytes > state.bytesMax else { return }
        while state.bytes > state.bytesMax - extraEvictedBytes, let layer = state.layerToShrink {
            state.evict(from: layer)
        }
    }
}

extension HistoryStore.State {
    fileprivate var stagedBytes: Int { layers.indices.reduce(0) { $0 + layers[$1].stagedBytes } }

    /// The size of a layer's port counters that exist nowhere else: neither as rollups nor on a disk with much more
    /// room.
    func unrolledBytes(of layer: Int) -> Int {
        guard Layer.ports.dropLast().contains(layer), (disk?.bytesMax ?? 0) / 4 < bytesMax || disk?.writeError != nil
        else {
            return 0
        }
        let rolledUntil = metadata.rolledUntil[layer + 1 - Layer.ports.lowerBound]
        return layers[layer].chunks.reversed().prefix { $0.extent.interval.upperBound > rolledUntil }.reduce(0) {
            $0 + $1.byteCount
        }
    }

    /// They are in memory only to be written.
    private static let diskLayers: [Int] = Layer.summaries + [Layer.usage, Layer.checkpoints, Layer.counterGaps]

    fileprivate var layerToShrink: Int? {
        if disk != nil, let layer = Self.diskLayers.first(where: isOldestOnDisk) { return layer }
        return usageProtection.layerToShrink(
            bytes: layers.indices.map { layers[$0].sealedBytes },
            protectedBytesMax: Int(Double(bytesMax) * UsageProtection.memoryShare), oldest: { layers[$0].oldest },
            sparing: awaitsRollup)
    }

    /// Scans find a chunk on disk only when the index has been published, which is later than its write.
    private func isOldestOnDisk(_ layer: Int) -> Bool {
        // All chunks of an hour's usage have the same time, so that alone does not show which of them are written.
        guard let chunk = layers[layer].chunks.first, chunk.isPersisted.load(ordering: .relaxed) else { return false }
        return chunk.extent.interval.upperBound <= disk?.extents(of: layer).last?.interval.upperBound ?? 0
    }

    private func awaitsRollup(_ layer: Int) -> Bool {
        layers[layer].sealedBytes < bytesMax / 5 && unrolledBytes(of: layer) == layers[layer].sealedBytes
    }

    mutating func evict(from layer: Int) {
        let hasDisk = disk != nil
        bytes -= layers[layer].evictOldest(hasDisk: hasDisk)
    }

    fileprivate mutating func seal(_ block: Block, in layer: Int) {
        guard let index = layers[layer].pending.lastIndex(where: { $0.block === block }) else { return }
        if Layer.isOriginal(layer) {
            layers[layer].pending.remove(at: index)
            layers[layer].append(block)
        } else {
            layers[layer].pending[index].isFull = true
            layers[layer].stagedBytes += block.capacity
        }
    }

    fileprivate mutating func releaseCompacted(in layer: Int) {
        func isDone(_ pending: LayerContents.Pending) -> Bool {
            pending.isFull && pending.start == pending.block.usedBytes
        }
        for pending in layers[layer].pending where isDone(pending) {
            layers[layer].stagedBytes -= pending.block.capacity
            if let rank = DatagramForm.compact.rank(of: layer) {
                layers[DatagramForm.original.layer(rank: rank)].append(pending.block)
            } else {
                bytes -= pending.block.capacity
            }
        }
        layers[layer].pending.removeAll(where: isDone)
    }

    var pendingSlices: [[BlockSlice]] { layers.map { $0.pending.map(\.slice) } }

    /// The entries of a layer that are not in chunks.
    /// - Parameter pending: `pendingSlices`, read once, so that both forms have the same datagrams while an executor
    ///   appends.
    func slices(of layer: Int, pending: [[BlockSlice]]) -> [BlockSlice] {
        layers[layer].blocks.map { BlockSlice($0, from: 0) } + unsealedSlices(of: layer, pending: pending)
    }

    func unsealedSlices(of layer: Int, pending: [[BlockSlice]]) -> [BlockSlice] {
        let shared =
            DatagramForm.original.rank(of: layer).map { pending[DatagramForm.compact.layer(rank: $0)].map(\.fromStart) }
            ?? []
        return shared + pending[layer]
    }
}
