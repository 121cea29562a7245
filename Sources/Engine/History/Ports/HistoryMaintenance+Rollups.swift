// Computes each layer of port counters from the one before: the mean and the maximum of every port over a longer step.

internal import Bytes
internal import Synchronization

extension HistoryMaintenance {
    /// Bounds the time of one run when there is much to catch up with.
    private static let stepsPerRun = 16
    /// A partition may always have as many ports as one agent, and is split at most so often.
    private static let partitionPortsMin = 16_384, splitsMax = 12
    /// A rollup is computed once, so it waits for the polls that a stalled ingest node delivers late. Queries read the finer layer
    /// meanwhile.
    private static let rollupDelay = 150 * second

    func rollUp(_ tier: Int, until settled: Int64) {
        let step = Layer.portSteps[tier], finer = Layer.ports.lowerBound + tier - 1
        for _ in 0..<HistoryMaintenance.stepsPerRun {
            let (rolledUntil, isShort) = store.state.withLock { state in
                // The finer layer may not reach back a whole step. Its points are then rolled up early, before they are evicted.
                let sealed = state.layers[finer].sealed, middle = sealed.isEmpty ? nil : sealed[sealed.count / 2].extent
                // A layer of port counters is not evicted before it has a tenth of the memory.
                let isNearEviction = state.bytes > state.bytesMax / 10 * 9 && state.sealedBytes[finer] > state.sealedBytes.reduce(0, +) / 16
                let isShort = state.disk == nil && isNearEviction && sealed.count > 4
                return (state.metadata.rolledUntil, isShort && middle?.interval.lowerBound ?? 0 >= state.metadata.rolledUntil[tier])
            }
            let limit = min(isShort ? settled : settled - HistoryMaintenance.rollupDelay, rolledUntil[tier - 1]), done = rolledUntil[tier]
            guard done < limit, isShort || done / step < limit / step else { return }
            let extents = HistorySnapshot(store).extents(of: finer)
            let next = extents.filter { $0.interval.upperBound > done }.map(\.interval.lowerBound).min() ?? limit
            let from = min(max(done, next), limit), end = (from / step + 1) * step
            let until = end <= limit ? end : isShort ? limit : max(done, from / step * step)
            if from < until { rollUp(HistorySnapshot.Part(layer: finer, interval: from..<until)) }
            store.state.withLock { $0.metadata.rolledUntil[tier] = until }
        }
    }

    /// Takes the agents in partitions by their hash, which are halved until the rollups of one fit into the working memory.
    private func rollUp(_ part: HistorySnapshot.Part) {
        var first: UInt64 = 0, splits = 0
        while true {
            let hashes = first...(first | UInt64.max >> splits)
            guard let rollups = rollups(of: part, hashes: hashes, mayFail: splits < HistoryMaintenance.splitsMax) else {
                splits += 1
                continue
            }
            write(rollups, to: part.layer + 1, arrival: part.interval.upperBound - 1)
            guard hashes.upperBound < .max else { return }
            first = hashes.upperBound + 1
        }
    }

    /// - Parameter mayFail: whether to return nil if there are too many ports, instead of leaving some out.
    private func rollups(of part: HistorySnapshot.Part, hashes: ClosedRange<UInt64>, mayFail: Bool) -> [Rollup]? {
        // The index needs about 64 bytes per port.
        let countMax = max(HistoryMaintenance.partitionPortsMin, store.workingBytes / (MemoryLayout<Rollup>.stride + 64))
        var rollups: [Rollup] = [], indices: [PortID: Int] = [:], hasFailed = false
        rollups.reserveCapacity(countMax)
        _ = HistorySnapshot(store).read([part], agents: nil, hashRange: hashes, isCancelled: { hasFailed }) { entry, payload, _ in
            PortPoint.forEach(in: payload, arrival: entry.arrival, isRollup: part.layer > Layer.ports.lowerBound) { point in
                let port = PortID(agent: entry.agent, ifIndex: point.ifIndex)
                if let index = indices[port] { return rollups[index].add(point) }
                guard rollups.count < countMax else { return hasFailed = mayFail }
                indices[port] = rollups.count
                rollups.append(Rollup(port: port, interval: point.interval))
                rollups[rollups.count - 1].add(point)
            }
        }
        return hasFailed ? nil : rollups
    }

    private func write(_ rollups: [Rollup], to layer: Int, arrival: Int64) {
        for (agent, indices) in Dictionary(grouping: rollups.indices, by: { rollups[$0].port.agent }) {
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

private struct Rollup {
    let port: PortID
    var interval: Range<Int64>
    var sums = PortPoint.Values.zero, weights = PortPoint.Values.zero, maxima = PortPoint.Values(repeating: -.infinity)

    var point: PortPoint { PortPoint(ifIndex: port.ifIndex, interval: interval, means: sums / weights, maxima: maxima) }

    mutating func add(_ point: PortPoint) {
        interval = min(interval.lowerBound, point.interval.lowerBound)..<max(interval.upperBound, point.interval.upperBound)
        let weight = Float(point.interval.count) / 1e9
        for metric in 0..<PortPoint.metricCount where !point.means[metric].isNaN {
            sums[metric] += point.means[metric] * weight
            weights[metric] += weight
            maxima[metric] = max(maxima[metric], point.maxima[metric])
        }
    }
}
