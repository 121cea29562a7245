// The intervals for which a process has received all datagrams of each shard. History does not move with a shard, so the
// coordinator needs these to read each interval from exactly one worker, and to report gaps.

package import Wire

package struct RecordedInterval: Hashable, Sendable {
    let shard: Int
    /// Ends at `historyTimeMax` while the process is recording the shard.
    var interval: Range<Int64>
    /// Whether the process has had the shard since the cluster started. The interval then begins with the first datagram that this
    /// process received, but it is complete from the first one that any worker received.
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
    }

    package private(set) var shardCount = 1
    private var closed: [RecordedInterval] = []
    private var open: [Int: Start] = [:]
    var primaries: Set<Int> = []

    /// Bounds the size of messages and of the index file; the oldest are forgotten.
    private static let closedMax = 65_536

    package init() {}

    /// Intervals of another number of shards remain valid only if they cover all agents.
    mutating func setShardCount(_ count: Int) {
        guard count != shardCount else { return }
        let complete = byShard().reduce(Intervals(0..<historyTimeMax)) { $0.intersection($1) }
        closed = complete.ranges.flatMap { range in (0..<count).map { RecordedInterval(shard: $0, interval: range) } }.suffix(
            RecordedIntervals.closedMax)
        (shardCount, open) = (count, [:])
    }

    private func byShard() -> [Intervals] {
        closed.reduce(into: Array(repeating: Intervals(), count: shardCount)) { $0[$1.shard].insert($1.interval) }
    }

    mutating func begin(_ shard: Int, _ start: Start) { if open[shard] == nil, shard < shardCount { open[shard] = start } }

    /// Called with the time of the next datagram.
    mutating func resolve(_ time: Int64) { open = open.mapValues { $0 == .next ? .at(time) : $0 } }

    /// - Parameter seen: the times that the process has seen so far.
    mutating func end(_ shard: Int, seen: Range<Int64>?) {
        guard let start = open.removeValue(forKey: shard), let seen, let holding = holding(shard, start, seen) else { return }
        closed.append(holding)
        if closed.count > RecordedIntervals.closedMax { closed.removeFirst(RecordedIntervals.closedMax / 4) }
    }

    /// Forgets all times from `time` on; shards that are being recorded continue with the next datagram.
    mutating func restart(forgettingFrom time: Int64, seen: Range<Int64>?) {
        closed = all(seen: seen).filter { $0.interval.lowerBound < time }
        for index in closed.indices { closed[index].interval = closed[index].interval.clamped(to: 0..<time) }
        open = open.mapValues { $0 == .original ? .original : .next }
    }

    /// - Parameter seen: the times that open holdings cover.
    func all(seen: Range<Int64>?) -> [RecordedInterval] {
        closed + open.compactMap { shard, start in seen.flatMap { holding(shard, start, $0) } }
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
        return RecordedInterval(shard: shard, interval: from..<seen.upperBound, isOriginal: start == .original, isPrimary: isPrimary)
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
            shard: try reader.integer(in: 0...RecordedIntervals.shardsMax), interval: try reader.interval(), isOriginal: try reader.value(),
            isPrimary: try reader.value())
    }
}

/// Only ended holdings are encoded.
extension RecordedIntervals: WireCodable {
    static let shardsMax = 16_384

    package func encode(into writer: inout WireWriter) {
        writer.write(shardCount)
        writer.write(closed)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let count = try reader.integer(in: 1...RecordedIntervals.shardsMax)
        shardCount = count
        closed = try reader.value()
        guard closed.allSatisfy({ $0.shard < count }) else { throw reader.fault(.badValue) }
    }
}
