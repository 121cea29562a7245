// Tells a query for which hours a source has single polls. Hours that release 0.6 has stored have none, and their bills
// must not change. The index does not record who has stored an hour, so two kinds of entry do:
//
//     usage layer         an empty row of `RetainedPolls`: the polls of this hour have been retained
//     checkpoint layer    less than a checkpoint, once per hour: the hours that are not stored yet will be treated so
//
// The second one is for archives. The last hour of a worker that has left is never stored.

internal import Bytes

private let markerAgent = IPAddress(v4: 0)

extension Recorder {
    func markRetainedHour(endingAt end: Int64) {
        append(usageRows: [RetainedPolls(during: 0..<0)], of: markerAgent, until: end)
    }

    func markPendingHours(at time: Int64) {
        let entry = Entry(arrival: time, agent: markerAgent, payloadBytes: MemoryLayout<UInt32>.size)
        append(entry, to: Layer.checkpoints) { $0.put(UInt32(0)) }
    }
}

extension HistorySnapshot {
    /// The hours in which this source's ownership of some shard changes, and whose single polls it has.
    /// - Parameter billed: the hours that are of interest.
    func hoursWithPolls(of ownership: [RecordedInterval], in billed: Range<Int64>) -> Intervals {
        let changes: [Int64] = ownership.flatMap { [$0.interval.lowerBound, $0.interval.upperBound] }
        let affected: [Int64] = changes.flatMap { [max(0, $0 - Self.pollingMax), $0] }.filter(billed.contains)
        let hours: Set<Range<Int64>> = Set(affected.map(PortHour.interval))
        let stored: Intervals = usageTimes
        let owned = Intervals(union: ownership.map(\.interval))
        let evicted: Intervals = missing(of: Layer.ports.lowerBound).intersection(owned)
        let pending: [Range<Int64>] = hours.filter { hour in
            !stored.contains(hour.upperBound - 1) && !evicted.overlaps(PortHour.arrivals(for: hour))
        }
        let retained: Intervals = retainedHours(in: stored.intersection(Intervals(union: Array(hours))))
        guard let start = pending.map(\.lowerBound).min(), hasPendingMarker(from: start) else { return retained }
        return retained.union(Intervals(union: pending))
    }

    private func retainedHours(in times: Intervals) -> Intervals {
        var marked = Intervals()
        var rows = Buffer()
        let parts: [Part] = times.ranges.map { Part(layer: Layer.usage, interval: $0) }
        // The scan that follows reports the damage.
        _ = HistorySnapshot(self).read(parts, agents: [markerAgent], isCancelled: { false }) { entry, payload, _ in
            rows.removeAll()
            rows.append(bytes: payload)
            if rows.hasRetainedPolls { marked.insert(PortHour.interval(at: entry.arrival)) }
        }
        return marked
    }

    private func hasPendingMarker(from start: Int64) -> Bool {
        var isFound: Bool = false
        let parts: [Part] = [Part(layer: Layer.checkpoints, interval: start..<historyTimeMax)]
        _ = HistorySnapshot(self).read(parts, agents: [markerAgent], isCancelled: { false }) { _, payload, _ in
            if payload.byteCount < MemoryLayout<Checkpoint>.size { isFound = true }
        }
        return isFound
    }
}
