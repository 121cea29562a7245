// The agents of a missing shard may have had any amount of traffic, so a total without them has no upper bound.

internal import History
internal import PacketCounting

extension [HistoryGap] {
    /// The time for which only some shards are missing. A gap of all shards is not part of the recorded time.
    package var partialSeconds: Double {
        let partialGaps = filter { $0.shardCount < $0.neededCount }
        return partialGaps.reduce(0) { $0 + Double($1.interval.count) / 1e9 }
    }
}

extension HistoryMetrics {
    func lacksShards(in interval: Range<Int64>) -> Bool {
        gaps.partialSeconds > CountingRules.resolution * Double(interval.count) / 1e9
    }
}

extension HistoryFlows {
    /// A brief gap is within the resolution of every range.
    var lacksShards: Bool { gaps.partialSeconds > CountingRules.resolution * seconds }

    var isUnrecorded: Bool { seconds == 0 }

    mutating func removeUpperBounds() {
        func unbounded(_ range: ClosedRange<Double>) -> ClosedRange<Double> { range.lowerBound ... .infinity }
        range = range.map(unbounded)
        for index in flows.indices { flows[index].range = flows[index].range.map(unbounded) }
    }
}
