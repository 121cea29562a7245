// Background work on the history, which would delay ingest if the executors did it: rollups of port counters, and pins.

internal import Bytes
internal import Synchronization

/// Used by one thread.
package final class HistoryMaintenance {
    let store: HistoryStore
    let recorder: Recorder
    /// When pins were last copied from compact frames.
    private var lastDecoding: Int64?

    /// Datagrams from other ingest nodes may be this much older than the newest one.
    private static let lateness = 3 * second
    /// A slow layer is compacted after this time, which bounds its journal on disk.
    private static let pendingAgeMax = 600 * second
    /// Copying from compact frames decodes those of all agents, so it is done for many pins and seconds together.
    private static let decodingInterval = 10 * second

    package init(_ store: HistoryStore) {
        self.store = store
        recorder = Recorder(store)
    }

    /// - Parameter isLast: whether nothing may be postponed.
    package func run(isLast: Bool = false) {
        store.memory.discardUnused(beyond: store.unusedBytes)
        if isLast { lastDecoding = nil }
        guard let now = store.seen?.upperBound else { return }
        let settled = max(0, now - HistoryMaintenance.lateness)
        for tier in Layer.portSteps.indices.dropFirst() { rollUp(tier, until: settled) }
        copyPins(settled: settled, now: now)
        store.compact { $0.contains { now - ($0.firstArrival ?? now) > HistoryMaintenance.pendingAgeMax } }
    }

    private func copyPins(settled: Int64, now: Int64) {
        let (pending, floor, horizon) = store.state.withLock { ($0.pendingPins, $0.floor, $0.layers[0].horizon) }
        guard !pending.isEmpty else { return }
        let isDue = lastDecoding.map { now - $0 >= decodingPause(at: now) } ?? true
        if isDue { lastDecoding = copy(pending, as: .compact, in: floor..<max(floor, settled)) ? now : nil }
        // At high rates, waiting for late datagrams would lose the originals of all others. Not waiting loses the late ones, so this is
        // limited to networks with very busy agents, which alone have rank 0.
        copy(pending, as: .original, in: floor..<max(floor, settled, horizon > floor ? min(now, horizon / 2 + now / 2) : 0))
        guard isDue else { return }
        store.state.withLock { state in
            // Pins that were requested meanwhile remain.
            for (agent, wanted) in pending {
                let left = state.pendingPins[agent]?.subtracting(wanted.clamped(to: 0..<settled))
                state.pendingPins[agent] = left?.isEmpty == false ? left : nil
            }
        }
    }

    /// Short enough to copy pins before they leave the complete tier.
    private func decodingPause(at now: Int64) -> Int64 {
        let (evicted, isShareHalfUsed) = store.state.withLock { state in
            let layers = state.layers[DatagramForm.compact.layers], bytes = layers.reduce(0) { $0 + $1.sealedBytes }
            // Any rank can end the complete tier: the lowest one is empty unless some agent is very busy.
            return (layers.reduce(0) { max($0, $1.horizon) }, bytes > state.bytesMax / 100 * Layer.compactShare / 2)
        }
        let start = store.seen?.lowerBound ?? now
        guard evicted > start || isShareHalfUsed else { return HistoryMaintenance.decodingInterval }
        // Until something has been evicted, the reach is only known to be the time since the start.
        return min(HistoryMaintenance.decodingInterval, (now - max(evicted, start) - HistoryMaintenance.lateness) / 4)
    }

    /// - Returns: whether compact frames were read.
    @discardableResult
    private func copy(_ pending: [IPAddress: Intervals], as form: DatagramForm, in interval: Range<Int64>) -> Bool {
        // Scans would not find copies of earlier times before they are on disk.
        let snapshot = HistorySnapshot(store, inStoredTime: true),
            readable = snapshot.timesInMemory(of: form.pinned).subtracting(snapshot.expired)
        var pins = snapshot.pins(form), due: [IPAddress: Intervals] = [:], all = Intervals()
        for (agent, wanted) in pending {
            let times = wanted.clamped(to: interval).subtracting(pins[agent] ?? Intervals()).intersection(readable)
            if !times.isEmpty { due[agent] = times }
            all.formUnion(times)
        }
        let levels = all.ranges.flatMap { snapshot.levels(in: $0, for: form == .original ? .payload : .datagrams) }
        let parts = snapshot.parts(of: levels, level: 0)
        // A new pin reaches minutes back, where nearly every block has one of the agents that were pinned before.
        snapshot.removeBlocks(of: parts, without: due)
        let unreadable = snapshot.read(parts, agents: Set(due.keys), isCancelled: { false }) { entry, payload, part in
            guard due[entry.agent]?.contains(entry.arrival) == true else { return }
            var copy = entry
            copy.level = part.level
            copy.payloadBytes = payload.byteCount
            recorder.append(copy, to: form.pinned) { $0.put(payload) }
        }
        for (agent, times) in due { pins[agent, default: Intervals()].formUnion(times.subtracting(unreadable)) }
        store.state.withLock { $0.metadata[pins: form] = pins }
        return levels.contains { $0.form == .compact }
    }
}
