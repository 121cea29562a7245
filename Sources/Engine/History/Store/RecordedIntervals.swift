// The intervals for which a process has received all datagrams of each shard. History does not move with a shard, so
// the coordinator needs these to read each interval from exactly one worker, and to report gaps.

internal import Bytes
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
        /// With the next datagram.
        case next

        func shifted(by offset: Int64, floor: Int64) -> Start {
            if case .at(let time) = self { .at(max(floor, min(time, historyTimeMax) + offset)) } else { self }
        }
    }

    package private(set) var shardCount = 1
    private var closed: [RecordedInterval] = []
    /// What was recorded with other numbers of shards, by that number.
    private var earlier: [Int: [RecordedInterval]] = [:]
    private var open: [Int: Start] = [:]
    var primaries: Set<Int> = []

    /// Bounds the size of messages and of the index file; the oldest are forgotten.
    private static let closedMax = 65_536

    package init() {}

    mutating func setShardCount(_ count: Int) {
        guard count != shardCount else { return }
        // Times with all shards do not depend on their number.
        let complete = byShard().reduce(Intervals(0..<historyTimeMax)) { $0.intersection($1) }
        earlier[shardCount] = closed.filter { !Intervals($0.interval).subtracting(complete).isEmpty }
        earlier[1, default: []] += complete.ranges.map { RecordedInterval(shard: 0, interval: $0) }
        closed = earlier.removeValue(forKey: count) ?? []
        earlier = earlier.filter { !$0.value.isEmpty }
        (shardCount, open) = (count, [:])
    }

    /// All holdings, in a number of shards that is a multiple of each number with which the wanted ones were recorded.
    func survey(seen: Range<Int64>, isWanted: (Range<Int64>) -> Bool) -> (shardCount: Int, holdings: [RecordedInterval])
    {
        var groups = [(count: shardCount, holdings: all(seen: seen))]
        var common = shardCount
        for (count, holdings) in earlier.ordered(by: { $0.key < $1.key }) {
            let wanted = holdings.filter { isWanted($0.interval) }
            guard !wanted.isEmpty, let multiple = RecordedIntervals.commonShardCount(common, count) else { continue }
            groups.append((count, wanted.suffix(RecordedIntervals.closedMax)))
            common = multiple
        }
        return (common, groups.flatMap { $0.holdings.divided(from: $0.count, into: common) })
    }

    /// The least common multiple; nil if it exceeds what messages allow.
    static func commonShardCount(_ a: Int, _ b: Int) -> Int? {
        stride(from: a, through: shardsMax, by: a).first { $0.isMultiple(of: b) }
    }

    /// Converts the starts that were given before the timeline had a span for them.
    mutating func shiftStarts(by offset: Int64, floor: Int64) {
        open = open.mapValues { $0.shifted(by: offset, floor: floor) }
    }

    private func byShard() -> [Intervals] {
        closed.reduce(into: Array(repeating: Intervals(), count: shardCount)) { $0[$1.shard].insert($1.interval) }
    }

    mutating func begin(_ shard: Int, _ start: Start) {
        if open[shard] == nil, shard < shardCount { open[shard] = start }
    }

    /// Called with the time of the next datagram.
    mutating func resolve(_ time: Int64) { open = open.mapValues { $0 == .next ? .at(time) : $0 } }

    /// - Parameter seen: the times that the process has seen so far.
    mutating func end(_ shard: Int, seen: Range<Int64>?) {
        guard let start = open.removeValue(forKey: shard), let seen, let holding = holding(shard, start, seen) else {
            return
        }
        closed.append(holding)
        if closed.count > RecordedIntervals.closedMax { closed.removeFirst(RecordedIntervals.closedMax / 4) }
    }

    /// - Parameter seen: the times that open holdings cover.
    func all(seen: Range<Int64>?) -> [RecordedInterval] {
        closed + open.compactMap { shard, start in seen.flatMap { holding(shard, start, $0) } }
    }

    /// The times of all ended holdings, whatever their shard.
    var endedTimes: Intervals {
        (closed + earlier.values.joined()).reduce(into: Intervals()) { $0.insert($1.interval) }
    }

    /// All holdings as ended, for the disk.
    func ended(seen: Range<Int64>?) -> RecordedIntervals {
        var result = self
        result.closed = all(seen: seen)
        result.open = [:]
        result.primaries = []
        return result
    }

    private func holding(_ shard: Int, _ start: Start, _ seen: Range<Int64>) -> RecordedInterval? {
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
    /// The same holdings for a multiple of their number of shards. An agent's shard is its hash modulo that number. The
    /// oldest are left out if there would be too many.
    func divided(from count: Int, into multiple: Int) -> [RecordedInterval] {
        guard multiple > count else { return self }
        return suffix((1 << 18) / (multiple / count)).flatMap { holding in
            stride(from: holding.shard, to: multiple, by: count).map {
                RecordedInterval(
                    shard: $0, interval: holding.interval, isOriginal: holding.isOriginal, isPrimary: holding.isPrimary)
            }
        }
    }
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

/// Only ended holdings are encoded.
extension RecordedIntervals {
    static let shardsMax = 16_384

    package func encode(into writer: inout WireWriter) {
        writer.write(shardCount)
        writer.write(closed)
        writer.write(earlier)
    }

    init(from reader: inout WireReader, format: Int) throws(WireError) {
        let count = try reader.integer(in: 1...RecordedIntervals.shardsMax)
        shardCount = count
        closed = try reader.value()
        if format > 1 { earlier = try reader.value() }
        for (count, holdings) in [(count, closed)] + earlier.map({ ($0.key, $0.value) }) {
            guard (1...RecordedIntervals.shardsMax).contains(count), holdings.allSatisfy({ $0.shard < count }) else {
                throw reader.fault(.badValue)
            }
        }
    }
}
