// What a store's memory holds, for benchmarks.

internal import Bytes
internal import Synchronization

package struct HistoryUsage {
    /// The size of the chunks.
    package let sampleBytes: Int, portBytes: Int
    /// The time that is retained at each downsampling or a finer one.
    package let tiers: [(oneIn: Int, reach: Int64)], payloadTiers: [(oneIn: Int, reach: Int64)]
    /// The time for which each layer of port counters has data.
    package let portReach: [(step: Int64, reach: Int64)]
}

extension HistoryStore {
    package var usage: HistoryUsage {
        let bytes = state.withLock { $0.layers.map(\.sealedBytes) }
        let snapshot = HistorySnapshot(self, inStoredTime: true)
        func reach(_ use: DatagramUse) -> [(oneIn: Int, reach: Int64)] {
            let durations = snapshot.tiers(for: use).mapValues { $0.clamped(to: seen ?? 0..<0).duration }.filter {
                $0.value > 0
            }
            return durations.keys.ordered().map { oneIn in
                (oneIn, durations.filter { $0.key <= oneIn }.values.reduce(0, +))
            }
        }
        let ports = zip(Layer.portSteps, Layer.ports).map {
            ($0, Intervals(seen ?? 0..<0).subtracting(snapshot.missing(of: $1)).duration)
        }
        return HistoryUsage(
            sampleBytes: bytes[DatagramForm.compact.layers].reduce(0, +), portBytes: bytes[Layer.ports].reduce(0, +),
            tiers: reach(.frames),
            payloadTiers: reach(.payload), portReach: ports)
    }
}
