// The history is stored in layers, each of which loses its oldest data first.
//
// A hash gives each datagram a rank: 0 for three of four datagrams, 1 for three of sixteen, and so on. Rank k has a
// layer in each form. The layers from rank k on therefore hold a random sample of 1 in 4^k, called level k, and
// downsampling copies nothing: it deletes old blocks of the lowest layers. A datagram's number of exempt levels
// (`AgentActivity`) is added to its rank.

internal import Bytes
internal import SFlow

/// Each datagram is stored in both forms. The originals are twenty times as large, so they are downsampled much sooner.
enum DatagramForm: CaseIterable {
    case original
    /// Without payload; see ``SampleEncoder``.
    case compact

    /// By rank.
    var layers: Range<Int> { self == .original ? 0..<10 : 14..<24 }
    /// The layer with copies of the datagrams around events.
    var pinned: Int { layers.upperBound }

    func layer(rank: Int) -> Int { layers.lowerBound + rank }
    func rank(of layer: Int) -> Int? { layers.contains(layer) ? layer - layers.lowerBound : nil }
}

package enum Layer {
    package static let ranks = 0..<10
    /// The compact datagrams of each rank.
    package static let samples = DatagramForm.compact.layers
    /// Port counters: each poll, and the rollups of ``portSteps``.
    package static let ports = 11..<14
    /// By ``SummaryTier``.
    package static let summaries = 25..<27
    /// Five-minute rates of ports; see ``PortHour``.
    static let usage = 27
    /// See ``Checkpoint``, and `CounterGap` in Billing.
    package static let checkpoints = 28, counterGaps = 29
    package static let count = 30

    package static func isOriginal(_ layer: Int) -> Bool { layer <= DatagramForm.original.pinned }
    package static func isPinned(_ layer: Int) -> Bool {
        layer == DatagramForm.original.pinned || layer == DatagramForm.compact.pinned
    }

    package static func encoding(of layer: Int) -> FrameEncoding {
        switch layer {
        case ports.lowerBound: .polls
        case ports: .rollups
        case summaries: .summary
        case usage: .usage
        case checkpoints, counterGaps: .counters
        default: isOriginal(layer) ? .entries : .parts
        }
    }

    static let portSteps = [0, 300 * second, 3600 * second]

    /// Depends only on the datagram's header, so that replicas retain the same datagrams.
    @inline(__always)
    static func rank(of header: DatagramHeader, exemptLevels: UInt8) -> Int {
        // The uptime makes the choice random for agents that do not number their datagrams.
        let number = UInt64(header.sequenceNumber) << 32 | UInt64(header.uptimeMilliseconds)
        let hash = IPAddress(v6High: header.agent.stableHash &+ UInt64(header.subAgent), low: number).stableHash
        return min(hash.leadingZeroBitCount / 2 + Int(exemptLevels), ranks.upperBound - 1)
    }

    /// The number of datagrams that one represents at a level.
    package static func oneIn(level: Int, exemptLevels: Int) -> Int { 1 << (2 * max(0, level - exemptLevels)) }

    /// Compact datagrams are not evicted while they take less than this percentage of the evictable bytes.
    static let compactShare = 36
    /// Checkpoints are needed only until their gap is filled.
    static let checkpointsPerUsageByte: Double = 0.03

    /// The relative shares of the budget, and the relative sizes of the layers within each. A share that is not used
    /// goes to the others. A compact layer gets two thirds as much as the one below it, and so reaches up to 2.7 times
    /// as far back.
    private static let groups: [(share: Int, layers: [(layer: Int, size: Double)])] = [
        (compactShare, Array(zip(DatagramForm.compact.layers, sequence(first: 1) { $0 / 1.5 }))),
        (14, Array(zip(DatagramForm.original.layers, sequence(first: 1) { $0 / 2 }))),
        (40, Array(zip(ports, [1, 1, 2]))),
        (10, [(DatagramForm.original.pinned, 2), (DatagramForm.compact.pinned, 1)]),
        // Recent usage can take much more; see `UsageProtection`. Gaps last as long at about one per port and day.
        (46, [(usage, 1), (counterGaps, 0.05), (checkpoints, checkpointsPerUsageByte)]),
        // In a directory, summaries come on top of those. That guarantees the third that `Summarizer` plans with.
        (90, Array(zip(summaries, [10, 1]))),
    ]

    /// The oldest block, chunk or segment of a layer, which can only be evicted as a whole.
    package typealias Oldest = (bytes: Int, end: Int64)

    /// The layer that must give up its oldest data when the budget is exceeded.
    /// - Parameter bytes: what can be deleted of each layer.
    static func toShrink(
        bytes: [Int], oldest: (Int) -> Oldest?, sparing isSpared: (Int) -> Bool = { _ in false }
    ) -> Int? {
        var choice: (layer: Int, end: Int64, pressure: Int)?
        for group in groups {
            let pressure = group.layers.reduce(0) { $0 + bytes[$1.layer] } * 100 / group.share
            guard pressure > choice?.pressure ?? 0 else { continue }
            var most = -Double.infinity
            for (layer, size) in group.layers where bytes[layer] > 0 {
                guard let evicted = oldest(layer) else { continue }
                // Layers are compared by what they would retain: one segment of a coarse layer can exceed its share
                // and span the entire history.
                let retained = Double(bytes[layer] - evicted.bytes) / size
                guard retained > most, !isSpared(layer) else { continue }
                most = retained
                choice = (layer, evicted.end, pressure)
            }
        }
        guard let choice else { return nil }
        // A time is readable only down to the coarsest rank that is missing, so finer data that would become useless
        // goes first. What extends to later times stays, because the complete tier needs it.
        for layer in finerLayers(than: choice.layer) where bytes[layer] > 0 {
            if let finer = oldest(layer), finer.end <= choice.end { return layer }
        }
        return choice.layer
    }

    /// The lower ranks of the same form; none for other layers.
    private static func finerLayers(than layer: Int) -> Range<Int> {
        let form = DatagramForm.allCases.first { $0.layers.contains(layer) }
        return (form?.layers.lowerBound ?? layer)..<layer
    }
}
