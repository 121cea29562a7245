// The blocks and segments at one moment, for one scan. Each layer is read from memory as far back as it is complete there, and
// from disk before that.

internal import Bytes
internal import Synchronization

final class HistorySnapshot {
    /// The entries of a layer in an interval.
    struct Part {
        let layer: Int
        let interval: Range<Int64>
        /// For datagrams: the level at which the interval is read.
        var level = 0
    }

    let metadata: HistoryMetadata
    let disk: (any DiskSnapshot)?
    let floor: Int64
    private var blocks: [[Block]]
    /// By layer: the time from which it is read from memory.
    private let cuts: [Int64]
    private let lost: [Intervals]

    init(_ store: HistoryStore) {
        let state = store.state.withLock { $0 }
        metadata = state.metadata
        disk = state.disk
        floor = state.floor
        blocks = state.layers.map { $0.sealed + $0.open }
        cuts = state.layers.map { max($0.horizon, state.floor) }
        lost = state.layers.map(\.lost)
    }

    func missing(of layer: Int) -> Intervals {
        guard let disk else { return Intervals(0..<cuts[layer]) }
        var missing = disk.missing(of: layer)
        missing.formUnion(lost[layer])
        missing.insert(disk.until..<historyTimeMax)
        return missing.clamped(to: 0..<cuts[layer])
    }

    func extents(of layer: Int) -> [Extent] { (disk?.extents(of: layer) ?? []) + blocks[layer].compactMap(\.extent) }

    // MARK: Levels

    /// The finest level that is complete at each time of an interval, in order of time. Times without any are left out.
    func levels(in interval: Range<Int64>) -> [(interval: Range<Int64>, level: Int)] {
        var levels: [(interval: Range<Int64>, level: Int)] = [], left = Intervals(interval)
        for layer in Layer.datagrams.reversed() {
            let missing = missing(of: layer)
            if layer + 1 < Layer.datagrams.upperBound { levels += left.intersection(missing).ranges.map { ($0, layer + 1) } }
            left = left.subtracting(missing)
        }
        return (levels + left.ranges.map { ($0, 0) }).ordered { $0.interval.lowerBound < $1.interval.lowerBound }
    }

    /// What has to be read for the datagrams of an interval, at this level or else at the finest one that is complete.
    func datagramParts(in interval: Range<Int64>, level wanted: Int) -> [Part] {
        levels(in: interval).flatMap { interval, level in
            (max(level, wanted)..<Layer.datagrams.upperBound).map { Part(layer: $0, interval: interval, level: max(level, wanted)) }
        }
    }

    /// The parts of the pinned layer that have more datagrams than ``datagramParts(in:level:)``.
    func pinnedParts(in interval: Range<Int64>, level wanted: Int) -> [Part] {
        guard !metadata.pins.isEmpty else { return [] }
        var coarser = Intervals()
        for (interval, level) in levels(in: interval) where level > wanted { coarser.insert(interval) }
        return coarser.subtracting(missing(of: Layer.pinned)).ranges.map { Part(layer: Layer.pinned, interval: $0, level: wanted) }
    }

    /// The downsampling of the busiest agent at a level.
    func oneIn(level: Int, in interval: Range<Int64>) -> Int {
        let rarities = Layer.datagrams.flatMap { extents(of: $0).filter { $0.interval.overlaps(interval) }.map(\.rarity) }
        return Layer.oneIn(level: level, rarity: rarities.min() ?? 0)
    }

    // MARK: Reading

    /// An estimate of the work of reading, as a number of bytes in memory.
    func cost(of parts: [Part], agents: Set<IPAddress>?) -> Int {
        let hashes = agents.map { $0.map(\.stableHash) }
        return parts.reduce(0) { sum, part in
            let (older, newer) = split(part)
            var bytes = older.isEmpty ? 0 : disk?.cost(of: part.layer, in: older, agentHashes: hashes?.map { $0...$0 }) ?? 0
            forEachBlock(of: part.layer, in: newer, agentHashes: hashes) { block, extent in
                guard let agents else { return bytes += Int(Double(extent.bytes) * extent.share(in: newer)) }
                block.withBytes { Entry.forEach(in: $0) { entry, _ in if agents.contains(entry.agent) { bytes += entry.byteCount } } }
            }
            return sum + bytes
        }
    }

    /// Calls `body` with the entries of the parts and their payloads, in no particular order. The snapshot cannot be used afterwards:
    /// it releases each block as soon as possible, so that a long scan retains little evicted memory.
    /// - Parameters:
    ///   - agents: nil for all.
    ///   - hashRange: selects a partition of all agents, by their `stableHash`.
    /// - Returns: the times whose entries could not be read.
    func read(
        _ parts: [Part], agents: Set<IPAddress>?, hashRange: ClosedRange<UInt64>? = nil, isCancelled: () -> Bool,
        _ body: (Entry, RawSpan, Part) -> Void
    ) -> Intervals {
        let hashes = agents.map { $0.map(\.stableHash) }
        func visit(_ bytes: RawSpan, _ part: Part, _ interval: Range<Int64>) {
            Entry.forEach(in: bytes) { entry, offset in
                guard interval.contains(entry.arrival), agents?.contains(entry.agent) ?? true,
                    hashRange?.contains(entry.agent.stableHash) ?? true
                else { return }
                body(entry, bytes.extracting(offset + Entry.headerBytes..<offset + entry.byteCount), part)
            }
        }
        var pending: [(block: Block, part: Part)] = []
        for part in parts {
            forEachBlock(of: part.layer, in: split(part).newer, agentHashes: hashes) { block, _ in pending.append((block, part)) }
        }
        blocks = []
        pending.reverse()
        while let (block, part) = pending.popLast() {
            if !isCancelled() { block.withBytes { visit($0, part, split(part).newer) } }
        }
        var unreadable = Intervals()
        let ranges = hashes?.map { $0...$0 } ?? hashRange.map { [$0] }
        for part in parts {
            let older = split(part).older
            guard let disk, !older.isEmpty else { continue }
            let damaged = disk.read(part.layer, in: older, agentHashes: ranges, isCancelled: isCancelled) { visit($0, part, older) }
            unreadable.formUnion(damaged.clamped(to: older))
        }
        return unreadable
    }

    private func split(_ part: Part) -> (older: Range<Int64>, newer: Range<Int64>) {
        (part.interval.clamped(to: 0..<cuts[part.layer]), part.interval.clamped(to: cuts[part.layer]..<Int64.max))
    }

    private func forEachBlock(of layer: Int, in interval: Range<Int64>, agentHashes: [UInt64]?, _ body: (Block, Extent) -> Void) {
        for block in blocks[layer] {
            guard let extent = block.extent, extent.interval.overlaps(interval), agentHashes?.contains(where: block.mayContain) ?? true
            else { continue }
            body(block, extent)
        }
    }
}
