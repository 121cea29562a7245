// An hour for which a worker has had some shards only part of the time. It copies their polls to the usage layer; see
// `RetainedPolls`. All times are stored times.

internal import Bytes
internal import Synchronization

struct PartialHour {
    private let recorder: Recorder
    private let hour: Range<Int64>
    private let shardCount: Int
    private let shards: Set<Int>

    /// nil if no polls have to be retained, or if they cannot be: after an eviction, or a step of the clock.
    init?(endingAt end: Int64, _ recorder: Recorder) {
        let hour: Range<Int64> = max(0, end - PortHour.length)..<end
        let arrivals: Range<Int64> = PortHour.arrivals(for: hour)
        let snapshot = HistorySnapshot(recorder.store, inStoredTime: true)
        guard snapshot.metadata.timeline.span(at: hour.lowerBound).end >= arrivals.upperBound else { return nil }
        let (shardCount, intervals) = recorder.store.sharedOwnership(from: hour.lowerBound)
        var owned: [Int: Intervals] = [:]
        for one in intervals where one.interval.overlaps(arrivals) {
            owned[one.shard, default: Intervals()].insert(one.interval.clamped(to: arrivals))
        }
        let partial: [Int: Intervals] = owned.filter { $0.value != Intervals(arrivals) }
        let evicted: Intervals = snapshot.missing(of: Layer.ports.lowerBound)
        let hasAllPolls: Bool = partial.values.allSatisfy { $0.intersection(evicted).isEmpty }
        guard !partial.isEmpty, hasAllPolls else { return nil }
        self.recorder = recorder
        self.hour = hour
        self.shardCount = shardCount
        shards = Set(partial.keys)
    }

    /// - Returns: whether all polls were readable.
    func retainPolls(in partition: AgentPartition) -> Bool {
        let part = HistorySnapshot.Part(layer: Layer.ports.lowerBound, interval: PortHour.arrivals(for: hour))
        let unreadable: Intervals = HistorySnapshot(recorder.store, inStoredTime: true).readPorts(
            [part], metrics: Set(PortTable.speedMetrics), agents: nil, hashRange: partition.hashes,
            isCancelled: { false }
        ) { columns, _ in
            var rows: [IPAddress: [RetainedPolls]] = [:]
            for group in columns.groups where shards.contains(Selection.shard(of: group.agent, count: shardCount)) {
                append(group, of: columns, to: &rows[group.agent, default: []])
            }
            for (agent, ofAgent) in rows { recorder.append(usageRows: ofAgent, of: agent, until: hour.upperBound) }
        }
        return unreadable.isEmpty
    }

    private func append(_ group: PollColumns.Group, of columns: PollColumns, to rows: inout [RetainedPolls]) {
        for row in group.rows {
            // Positions in `PortReading.metrics`.
            let rates = PortRates(
                octets: (columns.means[0][row], columns.means[1][row]),
                utilizations: (columns.means[4][row], columns.means[5][row]))
            guard rates.isPlausible else { continue }
            let times: Range<Int64> = columns.interval(row, of: group).shifted(by: 1 - hour.upperBound)
            if rows.last?.hasRoom(forPollDuring: times) != true { rows.append(RetainedPolls(during: times)) }
            rows[rows.count - 1].append(rates, of: columns.ifIndexes[row])
        }
    }
}

extension HistoryStore {
    /// A single server shares its polls with no other source.
    var sharesPolls: Bool { state.withLock { !$0.run.installation.isServer } }

    /// The ownership intervals that reach a time or a later one.
    fileprivate func sharedOwnership(from start: Int64) -> (shardCount: Int, ownershipIntervals: [RecordedInterval]) {
        guard sharesPolls, let seen else { return (1, []) }
        let ownership: RecordedIntervals = state.withLock { $0.metadata.ownership }
        return ownership.survey(seen: seen.lowerBound..<historyTimeMax) { $0.bounds.upperBound >= start }
    }

    /// The first time from `start` on whose hour may be partial. That must be marked even if it has no polls.
    func firstPartialTime(from start: Int64) -> Int64? {
        let intervals: [Range<Int64>] = sharedOwnership(from: start).ownershipIntervals.map(\.interval)
        let changes: [Int64] = intervals.flatMap { [$0.lowerBound, $0.upperBound] }
        return changes.filter { $0 >= start }.min().map { max(start, $0 - HistorySnapshot.pollingMax) }
    }
}
