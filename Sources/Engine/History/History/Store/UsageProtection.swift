// Bills are computed from usage, and nothing can restore it. The usage of the last 13 months is therefore evicted after
// everything else, as long as it leaves room for current samples and counters.

package struct UsageProtection: Sendable {
    /// A year of bills, and the current month. Downtimes do not count, so a clock that is ahead ends no protection.
    static let period: Int64 = 397 * 86_400 * second
    /// The share of the budget that usage may take. Memory also has the entries that await compaction or a rollup.
    package static let directoryShare: Double = 0.8
    static let memoryShare: Double = 0.5
    /// The layers that bills read.
    static let layers: [Int] = [Layer.usage, Layer.counterGaps]
    private static let fiveMinuteRollups: Int = Layer.ports.lowerBound + 1

    /// The stored time at which the period begins.
    var since: Int64 = 0
    /// The usage of later times has yet to be computed from the five-minute rollups, so those are protected too.
    var computedUntil: Int64 = .max

    /// Like `Layer.toShrink`, but what bills need comes last.
    /// - Parameter protectedBytesMax: if that is larger, it competes with the other layers as usual.
    package func layerToShrink(
        bytes: [Int], protectedBytesMax: Int, oldest: (Int) -> Layer.Oldest?,
        sparing isSpared: (Int) -> Bool = { _ in false }
    ) -> Int? {
        func isProtected(_ layer: Int) -> Bool { protects(layer, bytes: bytes, oldest: oldest) }
        if protectedBytes(of: bytes, oldest: oldest) <= protectedBytesMax,
            let layer = Layer.toShrink(bytes: bytes, oldest: oldest, sparing: { isSpared($0) || isProtected($0) })
        {
            return layer
        }
        return Layer.toShrink(bytes: bytes, oldest: oldest, sparing: isSpared)
    }

    package func protectedBytes(of bytes: [Int], oldest: (Int) -> Layer.Oldest?) -> Int {
        bytes.indices.reduce(0) { $0 + (protects($1, bytes: bytes, oldest: oldest) ? bytes[$1] : 0) }
    }

    /// Whether bills need the oldest data of a layer.
    package func protects(_ layer: Int, bytes: [Int], oldest: (Int) -> Layer.Oldest?) -> Bool {
        switch layer {
        case Layer.usage, Layer.counterGaps:
            return (oldest(layer)?.end ?? 0) > since
        case Self.fiveMinuteRollups:
            return (oldest(layer)?.end ?? 0) > computedUntil
        case Layer.checkpoints:
            guard let evicted = oldest(layer) else { return false }
            return Double(bytes[layer] - evicted.bytes) < Double(bytes[Layer.usage]) * Layer.checkpointsPerUsageByte
        default:
            return false
        }
    }
}
