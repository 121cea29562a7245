// Computes each layer of port counters from the one before: the mean and the maximum of every port over a longer step.

internal import AgentCoverage
internal import Bytes
internal import Synchronization

extension HistoryMaintenance {
    /// Bounds the time of one run when there is much to catch up with.
    private static let stepsPerRun = 16
    /// A partition may always have as many ports as one agent.
    private static let partitionPortsMin = 16_384
    /// A rollup is computed once, so it waits for the polls that a stalled ingest node delivers late. Queries read the
    /// finer layer meanwhile.
    static let rollupDelay = 150 * second

    func rollUp(_ tier: Int, until settled: Int64) {
        let step = Layer.portSteps[tier]
        let finer = Layer.ports.lowerBound + tier - 1
        for _ in 0..<HistoryMaintenance.stepsPerRun {
            // The finer layer may have no room for a whole step. Its points are then rolled up early, before they are
            // evicted.
            let (metadata, isShort) = store.state.withLock {
                ($0.metadata, $0.unrolledBytes(of: finer) > $0.bytesMax / 8)
            }
            let limit = min(
                isShort ? settled : settled - HistoryMaintenance.rollupDelay, metadata.rolledUntil[tier - 1])
            let done = metadata.rolledUntil[tier]
            func endOfStep(_ time: Int64) -> Int64 { metadata.timeline.end(ofStep: step, at: time) }
            guard done < limit, isShort || endOfStep(done) <= limit else { return }
            let extents = HistorySnapshot(store, inStoredTime: true).extents(of: finer, in: done..<historyTimeMax)
            let from = min(max(done, extents.map(\.interval.lowerBound).min() ?? limit), limit)
            let end = endOfStep(from)
            let until = end <= limit ? end : isShort ? limit : min(from, max(endOfStep(done), end - step))
            if from < until { rollUp(HistorySnapshot.Part(layer: finer, interval: from..<until)) }
            store.state.withLock { $0.metadata.rolledUntil[tier] = until }
        }
    }

    private func rollUp(_ part: HistorySnapshot.Part) {
        AgentPartition.all.forEach { partition in
            guard let rollups = rollups(of: part, hashes: partition.hashes, mayFail: partition.canSplit) else {
                return false
            }
            write(rollups, to: part.layer + 1, arrival: part.interval.upperBound - 1)
            return true
        }
    }

    /// - Parameter mayFail: whether to return nil if there are too many ports, instead of leaving some out.
    private func rollups(of part: HistorySnapshot.Part, hashes: ClosedRange<UInt64>, mayFail: Bool) -> [Rollup]? {
        // The index needs about 64 bytes per port.
        let countMax = max(
            HistoryMaintenance.partitionPortsMin, store.workingBytes / 2 / (MemoryLayout<Rollup>.stride + 64))
        var rollups: [Rollup] = []
        var indices: [NumberedPort: Int] = [:]
        let (numberings, timeline) = store.state.withLock { ($0.profiles.numberings, $0.metadata.timeline) }
        let offset = timeline.span(at: part.interval.lowerBound).offset
        var hasFailed = false
        var next = 0
        rollups.reserveCapacity(countMax)
        let snapshot = HistorySnapshot(store, inStoredTime: true)
        _ = snapshot.readPorts([part], agents: nil, hashRange: hashes, isCancelled: { hasFailed }) { columns, _ in
            columns.forEachPoint { point, agent in
                let key = NumberedPort(point, of: agent, numberings[agent] ?? [], offset: offset)
                // Agents poll their ports in the same order each time.
                let isNext = rollups.indices.contains(next) && rollups[next].key == key
                if let index = isNext ? next : indices[key] {
                    next = index + 1
                    return rollups[index].add(point)
                }
                guard rollups.count < countMax else {
                    hasFailed = mayFail
                    return
                }
                indices[key] = rollups.count
                rollups.append(Rollup(key: key, interval: point.interval))
                rollups[rollups.count - 1].add(point)
            }
        }
        return hasFailed ? nil : rollups
    }

    private func write(_ rollups: [Rollup], to layer: Int, arrival: Int64) {
        for (agent, indices) in Dictionary(grouping: rollups.indices, by: { rollups[$0].key.port.agent }) {
            // Small entries fill blocks well.
            for start in stride(from: 0, to: indices.count, by: 16) {
                let points = indices[start...].prefix(16).map { rollups[$0].point }
                let bytes = points.reduce(0) { $0 + $1.byteCount(isRollup: true) }
                recorder.append(Entry(arrival: arrival, agent: agent, payloadBytes: bytes), to: layer) { output in
                    for point in points { point.write(to: &output, arrival: arrival, isRollup: true) }
                }
            }
        }
    }
}

extension Timeline {
    /// The end of the step that has a stored time. Steps are aligned by the clock, and end where it steps.
    func end(ofStep length: Int64, at time: Int64) -> Int64 {
        let span = span(at: time)
        return min(time + length - max(0, time - span.offset) % length, span.end)
    }
}

/// Within one step, an ifIndex may have belonged to several ports.
private struct NumberedPort: Hashable {
    let port: PortID
    /// The numberings at the start and the end of a point.
    let first: UInt8, last: UInt8

    /// - Parameter offset: the point's time minus the clock's.
    init(_ point: PortPoint, of agent: IPAddress, _ former: [FormerNumbering], offset: Int64) {
        func numbering(at time: Int64) -> UInt8 { UInt8(clamping: former.count { $0.until <= time - offset }) }
        port = PortID(agent: agent, ifIndex: point.ifIndex)
        first = numbering(at: point.start)
        last = numbering(at: point.interval.upperBound)
    }
}

private struct Rollup {
    let key: NumberedPort
    var interval: Range<Int64>
    var sums = PortPoint.Values.zero, weights = PortPoint.Values.zero, maxima = PortPoint.Values(repeating: -.infinity)

    var point: PortPoint {
        PortPoint(ifIndex: key.port.ifIndex, interval: interval, means: sums / weights, maxima: maxima)
    }

    mutating func add(_ point: PortPoint) {
        interval =
            min(interval.lowerBound, point.interval.lowerBound)..<max(interval.upperBound, point.interval.upperBound)
        let weight = Float(point.interval.count) / 1e9
        for metric in 0..<PortPoint.metricCount where !point.means[metric].isNaN {
            sums[metric] += point.means[metric] * weight
            weights[metric] += weight
            maxima[metric] = max(maxima[metric], point.maxima[metric])
        }
    }
}
