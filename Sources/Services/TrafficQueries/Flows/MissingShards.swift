// The agents of a missing shard may have had any amount of traffic, so a total without them has no upper bound.

internal import History
internal import PacketCounting

extension HistoryFlows {
    /// A gap of all shards is not part of the recorded time, and a brief one is within the resolution of every range.
    var lacksShards: Bool {
        let partialGaps = gaps.filter { $0.shardCount < $0.neededCount }
        let partialSeconds = partialGaps.reduce(0) { $0 + Double($1.interval.count) / 1e9 }
        return partialSeconds > CountingRules.resolution * seconds
    }

    mutating func removeUpperBounds() {
        func unbounded(_ range: ClosedRange<Double>) -> ClosedRange<Double> { range.lowerBound ... .infinity }
        range = range.map(unbounded)
        for index in flows.indices { flows[index].range = flows[index].range.map(unbounded) }
    }
}
