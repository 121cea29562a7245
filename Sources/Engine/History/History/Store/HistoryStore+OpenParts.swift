// Encodes the newest samples as parts before their compaction, so that scans need not parse the same datagrams again
// and again. Scans do this work, so it costs nothing without queries. Compaction replaces these parts by larger ones.

internal import Synchronization

extension HistoryStore {
    /// Smaller parts take as long to open as their datagrams take to parse.
    private static let openPartBytesMin = 128 << 10

    /// For a scan of these times of the clock.
    func encodePendingSamples(in interval: Range<Int64>, level: Int) {
        let offset = clockOffset ?? 0
        for layer in DatagramForm.compact.layers.dropFirst(level) {
            openPartLock.withLock { _ in encode(layer, ifItHas: interval.shifted(by: offset)) }
        }
    }

    private func encode(_ layer: Int, ifItHas times: Range<Int64>) {
        let (slices, version) = state.withLock { ($0.layers[layer].pending.map(\.unencoded), $0.layers[layer].version) }
        guard slices.reduce(0, { $0 + $1.range.count }) >= Self.openPartBytesMin else { return }
        guard slices.contains(where: { $0.extent?.interval.overlaps(times) == true }) else { return }
        guard let encoded = ChunkEncoder().encode(slices, as: .parts) else { return }
        let chunk = Chunk(encoded, generation: version.generation, in: memory)
        state.withLock { state in
            // A compaction may have been faster.
            guard state.layers[layer].version == version else { return }
            state.layers[layer].appendOpen(chunk, of: slices)
        }
    }
}
