// The intervals for which a process has received all datagrams of each shard. History does not move with a shard, so
// the coordinator needs these to read each interval from exactly one worker, and to report gaps.

internal import Bytes
internal import Synchronization
package import Wire

package struct RecordedInterval: Hashable, Sendable {
    let shard: Int
    /// Ends at `historyTimeMax` while the process is recording the shard.
    var interval: Range<Int64>
    /// Whether the process has had the shard since the cluster started. The interval then begins with the first
    /// datagram that this process received, but it is complete from the first one that any worker received.
    var isOriginal = false
    /// Whether the process is the shard's primary, whose copy is the most recent.
    var isPrimary = false
}

package struct RecordedIntervals: Sendable {
    package enum Start: Hashable, Sendable {
        /// No other process has received datagrams of the shard.
        case original
        case at(Int64)
        /// Recording starts with the next datagram.
        case next

        func shifted(by offset: Int64, floor: Int64) -> Start {
            if case .at(let time) = self { .at(max(floor, min(time, historyTimeMax) + offset)) } else { self }
        }
    }

    package private(set) var shardCount = 1
    /// Includes what was recorded with other numbers of shards.
    private var closed: [EndedIntervals] = []
    private var open: [Int: Start] = [:]
    var primaries: Set<Int> = []

    /// The stored time up to which this process has dropped intervals because of `closedMax`.
    private(set) var droppedUntil: Int64 = 0

    /// Bounds messages and the index of a history without a retention period. With 1,024 shards it suffices for more
    /// than 1,000 rolling restarts.
    static let closedMax = 1 << 21

    package init() {}

    mutating func setShardCount(_ count: Int) {
        guard count != shardCount else { return }
        let former = closed.filter { $0.shardCount == shardCount }.flatMap(\.intervals)
        var byShard = Array(repeating: Intervals(), count: shardCount)
        for one in former { byShard[one.shard].insert(one.interval) }
        // Times with all shards do not depend on their number.
        let complete = byShard.reduce(Intervals(0..<historyTimeMax)) { $0.intersection($1) }
        let partial = former.filter { !Intervals($0.interval).subtracting(complete).isEmpty }
        closed = closed.filter { $0.shardCount != shardCount }
        closed += EndedIntervals.groups(of: partial, shardCount: shardCount)
        closed += EndedIntervals.groups(
            of: complete.ranges.map { RecordedInterval(shard: 0, interval: $0) }, shardCount: 1)
        (shardCount, open) = (count, [:])
    }

    /// The open intervals and the wanted ones, in a number of shards that is a multiple of each number with which they
    /// were recorded.
    func survey(seen: Range<Int64>, isWanted: (EndedIntervals) -> Bool)
        -> (shardCount: Int, ownershipIntervals: [RecordedInterval])
    {
        var byCount: [Int: [RecordedInterval]] = [:]
        var common = shardCount
        for group in closed where isWanted(group) {
            guard let multiple = RecordedIntervals.commonShardCount(common, group.shardCount) else { continue }
            byCount[group.shardCount, default: []] += group.intervals
            common = multiple
        }
        byCount[shardCount, default: []] += current(seen: seen)
        return (common, byCount.flatMap { $0.value.divided(from: $0.key, into: common) })
    }

    /// The earlier numbers of shards whose intervals `survey` omits.
    var unreadableShardCounts: Set<Int> {
        var common: Int = shardCount
        var unreadable: Set<Int> = []
        for group in closed {
            let multiple: Int? = RecordedIntervals.commonShardCount(common, group.shardCount)
            if multiple == nil { unreadable.insert(group.shardCount) }
            common = multiple ?? common
        }
        return unreadable
    }

    /// The least common multiple; nil if it exceeds what messages allow.
    package static func commonShardCount(_ a: Int, _ b: Int) -> Int? {
        stride(from: a, through: shardsMax, by: a).first { $0.isMultiple(of: b) }
    }

    /// Converts the starts that were given before the timeline had a span for them.
    mutating func shiftStarts(by offset: Int64, floor: Int64) {
        open = open.mapValues { $0.shifted(by: offset, floor: floor) }
    }

    mutating func begin(_ shard: Int, _ start: Start) {
        if open[shard] == nil, shard < shardCount { open[shard] = start }
    }

    /// Called with the time of the next datagram.
    mutating func resolve(_ time: Int64) { open = open.mapValues { $0 == .next ? .at(time) : $0 } }

    /// - Parameter seen: the times that the process has seen so far.
    mutating func end(_ shards: [Int], seen: Range<Int64>?) {
        var ended: [RecordedInterval] = []
        for shard in shards {
            guard let start = open.removeValue(forKey: shard), let seen else { continue }
            if let interval = ownershipInterval(shard, start, seen) { ended.append(interval) }
        }
        closed += EndedIntervals.groups(of: ended, shardCount: shardCount)
        while closedCount > RecordedIntervals.closedMax, let oldest = closed.map(\.bounds.upperBound).min() {
            expire(before: oldest)
            droppedUntil = oldest
        }
    }

    mutating func expire(before time: Int64) { closed.removeAll { $0.bounds.upperBound <= time } }

    var closedCount: Int { closed.reduce(0) { $0 + $1.count } }

    /// - Parameter seen: the times that open intervals cover.
    private func current(seen: Range<Int64>?) -> [RecordedInterval] {
        open.compactMap { shard, start in seen.flatMap { ownershipInterval(shard, start, $0) } }
    }

    /// The times of all ended intervals, whatever their shard.
    var endedTimes: Intervals { Intervals(union: closed.map(\.bounds)) }

    /// The times of all intervals, whatever their shard.
    func times(seen: Range<Int64>?) -> Intervals {
        current(seen: seen).reduce(into: endedTimes) { $0.insert($1.interval) }
    }

    /// The ended intervals that look like a run of a single server.
    var singleShardRuns: [Range<Int64>] { closed.filter { $0.shardCount == 1 && $0.isOriginal }.map(\.bounds) }

    /// All intervals as ended, for the disk.
    func ended(seen: Range<Int64>?) -> RecordedIntervals {
        var result = self
        result.closed += EndedIntervals.groups(of: current(seen: seen), shardCount: shardCount)
        result.open = [:]
        result.primaries = []
        return result
    }

    private func ownershipInterval(_ shard: Int, _ start: Start, _ seen: Range<Int64>) -> RecordedInterval? {
        let from: Int64
        switch start {
        case .original: from = seen.lowerBound
        case .at(let time): from = time
        case .next: return nil
        }
        guard from < seen.upperBound else { return nil }
        let isPrimary = seen.upperBound == historyTimeMax && primaries.contains(shard)
        return RecordedInterval(
            shard: shard, interval: from..<seen.upperBound, isOriginal: start == .original, isPrimary: isPrimary)
    }
}

extension [RecordedInterval] {
    /// The same ownership intervals for a multiple of their number of shards. An agent's shard is its hash modulo that
    /// number. The oldest are left out if there would be too many.
    func divided(from count: Int, into multiple: Int) -> [RecordedInterval] {
        guard multiple > count else { return self }
        return suffix(RecordedIntervals.closedMax / (multiple / count)).flatMap { owned in
            stride(from: owned.shard, to: multiple, by: count).map {
                RecordedInterval(
                    shard: $0, interval: owned.interval, isOriginal: owned.isOriginal, isPrimary: owned.isPrimary)
            }
        }
    }
}

extension HistoryStore {
    package var unreadableShardCounts: Set<Int> { state.withLock { $0.metadata.ownership.unreadableShardCounts } }
}

extension RecordedInterval: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(shard)
        writer.write(interval: interval)
        writer.write(isOriginal)
        writer.write(isPrimary)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            shard: try reader.integer(in: 0...RecordedIntervals.shardsMax), interval: try reader.interval(),
            isOriginal: try reader.value(),
            isPrimary: try reader.value())
    }
}

/// Only ended ownership intervals are encoded.
extension RecordedIntervals {
    static let shardsMax = 16_384

    package func encode(into writer: inout WireWriter) {
        writer.write(shardCount)
        writer.write(closed)
    }

    init(from reader: inout WireReader, format: Int) throws(WireError) {
        let count = try reader.integer(in: 1...RecordedIntervals.shardsMax)
        shardCount = count
        guard format < 5 else {
            closed = try reader.value()
            return
        }
        let latest: [RecordedInterval] = try reader.value()
        let earlier: [Int: [RecordedInterval]] = format > 1 ? try reader.value() : [:]
        for (count, ownershipIntervals) in earlier.ordered(by: { $0.key < $1.key }) + [(count, latest)] {
            guard (1...RecordedIntervals.shardsMax).contains(count), ownershipIntervals.allSatisfy({ $0.shard < count })
            else {
                throw reader.fault(.badValue)
            }
            closed += EndedIntervals.groups(of: ownershipIntervals, shardCount: count)
        }
    }
}
