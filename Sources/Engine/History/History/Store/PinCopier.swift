// Copies the datagrams of pinned agents and times to the pinned layers, where scans read them instead of the
// downsampled ones.
//
// Each run copies the times that have become due. For the other pinned times it copies what has been recorded since the
// previous run's snapshot: late datagrams, which it finds among the originals in memory.
//
// Originals that are downsampled before they are due are pinned downsampled. A late datagram is missing from its pin,
// although `oneIn` is 1, if its original is evicted before the next run, or if an old interval is pinned from disk
// before the datagram has been written there.

internal import Bytes
internal import Synchronization

final class PinCopier {
    private let recorder: Recorder
    private var store: HistoryStore { recorder.store }
    /// When pins were last copied from compact frames.
    private var lastDecoding: Int64?
    /// No later time has been pinned by this process.
    private var pinnedUntil = Int64.min

    /// Copying from compact frames decodes those of all agents, so it is done for many pins and seconds together.
    private static let decodingInterval = 10 * second

    init(_ recorder: Recorder) { self.recorder = recorder }

    /// - Parameters:
    ///   - settled: the stored time before which hardly any more datagrams will arrive.
    ///   - now: the stored time up to which all executors have recorded.
    ///   - isLast: whether nothing may be postponed.
    func run(settled: Int64, now: Int64, isLast: Bool) {
        let (pending, floor, horizon) = store.state.withLock { ($0.pendingPins, $0.floor, $0.layers[0].horizon) }
        guard !pending.isEmpty || settled - RecordingClock.latenessMax < pinnedUntil else { return }
        let snapshot = HistorySnapshot(store, inStoredTime: true)
        copyLateDatagrams(from: snapshot)
        guard !pending.isEmpty else { return }
        // Only very busy agents have rank 0. Their originals may be evicted before they have settled.
        let end = max(floor, settled, horizon > floor ? min(now, horizon / 2 + now / 2) : 0)
        pinnedUntil = max(pinnedUntil, end)
        // A snapshot retains evicted blocks until it is read, so none may wait for the compact form, whose decoding
        // takes long.
        copy(pending, as: .original, in: floor..<end, from: HistorySnapshot(snapshot))
        guard isLast || lastDecoding.map({ now - $0 >= decodingPause(settled: settled) }) ?? true else { return }
        lastDecoding = copy(pending, as: .compact, in: floor..<max(floor, settled), from: snapshot) ? now : nil
        store.state.withLock { state in
            // Pins that were requested meanwhile remain.
            for (agent, wanted) in pending {
                let left = state.pendingPins[agent]?.subtracting(wanted.clamped(to: 0..<settled))
                state.pendingPins[agent] = left?.isEmpty == false ? left : nil
            }
        }
    }

    /// Short enough to copy pins before they leave the complete tier.
    private func decodingPause(settled: Int64) -> Int64 {
        let (evicted, isShareHalfUsed) = store.state.withLock { state in
            let layers = state.layers[DatagramForm.compact.layers]
            let bytes = layers.reduce(0) { $0 + $1.sealedBytes }
            // Any rank can end the complete tier: the lowest one is empty unless some agent is very busy.
            return (layers.reduce(0) { max($0, $1.horizon) }, bytes > state.bytesMax / 100 * Layer.compactShare / 2)
        }
        let start = store.seen?.lowerBound ?? settled
        guard evicted > start || isShareHalfUsed else { return PinCopier.decodingInterval }
        // Until something has been evicted, the reach is only known to be the time since the start.
        return min(PinCopier.decodingInterval, (settled - max(evicted, start)) / 4)
    }

    private func copyLateDatagrams(from snapshot: HistorySnapshot) {
        for slice in snapshot.originalSlices {
            let examined = slice.block.pinCheckedBytes.exchange(slice.range.upperBound, ordering: .relaxed)
            guard examined < slice.range.upperBound, slice.extent?.interval.lowerBound ?? .max < pinnedUntil else {
                continue
            }
            slice.withBytes { bytes in
                let filter = EntryFilter(interval: 0..<pinnedUntil)
                filter.forEach(in: bytes.extracting(droppingFirst: examined)) { entry, payload in
                    for form in DatagramForm.allCases
                    where snapshot.metadata[pins: form][entry.agent]?.contains(entry.arrival) == true {
                        recorder.append(entry, to: form.pinned) { $0.put(payload) }
                    }
                }
            }
        }
    }

    /// - Returns: whether compact frames were read.
    @discardableResult
    private func copy(
        _ pending: [IPAddress: Intervals], as form: DatagramForm, in interval: Range<Int64>,
        from snapshot: HistorySnapshot
    ) -> Bool {
        // Scans would not find copies of earlier times before they are on disk.
        let readable = snapshot.timesInMemory(of: form.pinned).subtracting(snapshot.expired).clamped(to: interval)
        var pins = snapshot.pins(form)
        var due: [IPAddress: Intervals] = [:]
        var all = Intervals()
        for (agent, wanted) in pending {
            let times = wanted.intersection(readable).subtracting(pins[agent] ?? Intervals())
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
        var pinLevels = snapshot.metadata[pinLevels: form]
        for (agent, times) in due {
            pins[agent, default: Intervals()].formUnion(times.subtracting(unreadable))
            for one in levels where one.level > 0 {
                pinLevels[agent, default: PinLevels()].insert(times.clamped(to: one.interval), level: one.level)
            }
        }
        for (agent, known) in pinLevels {
            let left = known.map { $0.intersection(pins[agent] ?? Intervals()) }
            pinLevels[agent] = left.isEmpty ? nil : left
        }
        store.state.withLock { ($0.metadata[pins: form], $0.metadata[pinLevels: form]) = (pins, pinLevels) }
        return levels.contains { $0.form == .compact }
    }
}
