// How far back a full directory reaches, for benchmarks: it applies the eviction rule to segments that fill at the
// rates that a store has had so far. Summaries count with their largest size.

internal import Synchronization

package struct DirectoryReach {
    /// In seconds: the time that is retained at each downsampling or a finer one, and at each step.
    package private(set) var samples: [(oneIn: Int, reach: Int)] = []
    package private(set) var ports: [(step: Int, reach: Int)] = []
    package private(set) var summaries: [(step: Int, reach: Int)] = []

    /// The slowest layers take this long to fill their shares. Unit: seconds.
    private static let duration = 3 * 366 * 86_400.0
    private static let segmentsPerDirectory = 256

    package init(_ store: HistoryStore, bytesMax: Int) {
        guard let seen = store.seen else { return }
        let reaches = Self.reaches(at: Self.rates(of: store, seen: seen, bytesMax: bytesMax), bytesMax: bytesMax)
        let snapshot = HistorySnapshot(store, inStoredTime: true)
        // Agents are rated as quiet at first.
        let latest = seen.upperBound - second..<seen.upperBound
        for level in Layer.ranks {
            let oneIn = snapshot.oneIn(level: level, in: latest)
            samples.removeAll { $0.oneIn == oneIn }
            samples.append((oneIn, reaches[DatagramForm.compact.layers.dropFirst(level)].min() ?? 0))
        }
        ports = zip(Layer.portSteps, Layer.ports).map { (Int($0 / second), reaches[$1]) }
        summaries = SummaryTier.allCases.map { (Int($0.period / second), reaches[$0.layer]) }
    }

    /// By layer. Unit: bytes per second.
    private static func rates(of store: HistoryStore, seen: Range<Int64>, bytesMax: Int) -> [Double] {
        store.compact()
        let state = store.state.withLock { $0 }
        var rates = state.layers.enumerated().map { layer, contents in
            let elapsed = state.metadata.end(of: layer, until: seen.upperBound) - seen.lowerBound
            return Double(contents.compactedBytes) / Double(max(1, elapsed / second))
        }
        // A short run has no complete rollup of the longer steps.
        for (tier, layer) in Layer.ports.enumerated().dropFirst(2) {
            rates[layer] = rates[layer - 1] * Double(Layer.portSteps[tier - 1]) / Double(Layer.portSteps[tier])
        }
        // Nor of the usage, which is smaller than the rollups of the same step.
        rates[Layer.usage] = rates[Layer.ports.lowerBound + 1]
        for tier in SummaryTier.allCases {
            rates[tier.layer] = Double(bytesMax / Summarizer(store).hoursPerDirectory) / Double(tier.period / second)
        }
        return rates
    }

    /// By layer. Unit: seconds.
    private static func reaches(at rates: [Double], bytesMax: Int) -> [Int] {
        let segmentBytes = bytesMax / segmentsPerDirectory
        var starts = rates.map { _ in 0.0 }
        for now in stride(from: 0, through: duration, by: 3_600) {
            func size(_ layer: Int) -> Int { Int(rates[layer] * (now - starts[layer])) }
            func firstEnd(_ layer: Int) -> Double { min(now, starts[layer] + Double(segmentBytes) / rates[layer]) }
            var bytes = rates.indices.map(size)
            while bytes.reduce(0, +) > bytesMax {
                let layer = Layer.toShrink(bytes: bytes) { (min(bytes[$0], segmentBytes), Int64(firstEnd($0))) }
                guard let layer else { break }
                starts[layer] = firstEnd(layer)
                bytes[layer] = size(layer)
            }
        }
        return starts.map { Int(duration - $0) }
    }
}
