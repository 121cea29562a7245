// The history is stored in layers, each of which loses its oldest data first.
//
// A hash gives each datagram a rank: 0 for three of four datagrams, 1 for three of sixteen, and so on. Rank k has a layer in each form.
// The layers from rank k on therefore hold a random sample of 1 in 4^k, called level k, and downsampling copies nothing: it deletes
// old blocks of the lowest layers. A datagram's rarity (`AgentActivity`) is added to its rank.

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
    static let ranks = 0..<10
    /// Port counters: each poll, and the rollups of ``portSteps``.
    package static let ports = 11..<14
    package static let count = 25

    package static func isOriginal(_ layer: Int) -> Bool { layer <= DatagramForm.original.pinned }
    package static func isPinned(_ layer: Int) -> Bool { layer == DatagramForm.original.pinned || layer == DatagramForm.compact.pinned }

    package static func encoding(of layer: Int) -> FrameEncoding {
        isOriginal(layer) ? .entries : layer == ports.lowerBound ? .polls : ports.contains(layer) ? .rollups : .samples
    }

    static let portSteps = [0, 300 * second, 3600 * second]

    /// Depends only on the datagram's header, so that replicas retain the same datagrams.
    @inline(__always)
    static func rank(of header: DatagramHeader, rarity: UInt8) -> Int {
        // The uptime makes the choice random for agents that do not number their datagrams.
        let number = UInt64(header.sequenceNumber) << 32 | UInt64(header.uptimeMilliseconds)
        let hash = IPAddress(v6High: header.agent.stableHash &+ UInt64(header.subAgent), low: number).stableHash
        return min(hash.leadingZeroBitCount / 2 + Int(rarity), ranks.upperBound - 1)
    }

    /// The number of datagrams that one represents at a level.
    static func oneIn(level: Int, rarity: Int) -> Int { 1 << (2 * max(0, level - rarity)) }

    /// Compact datagrams are not evicted while they take less than this percentage of the evictable bytes.
    static let compactShare = 36

    /// The shares of the budget in percent, and the relative sizes of the layers within each. A share that is not used goes to the
    /// others. A compact layer gets two thirds as much as the one below it, and so reaches up to 2.7 times as far back.
    private static let groups: [(share: Int, layers: [(layer: Int, size: Double)])] = [
        (compactShare, Array(zip(DatagramForm.compact.layers, sequence(first: 1) { $0 / 1.5 }))),
        (14, Array(zip(DatagramForm.original.layers, sequence(first: 1) { $0 / 2 }))),
        (40, Array(zip(ports, [1, 1, 2]))),
        (10, [(DatagramForm.original.pinned, 2), (DatagramForm.compact.pinned, 1)]),
    ]

    /// The layer that must give up its oldest data when the budget is exceeded.
    /// - Parameters:
    ///   - bytes: what can be deleted of each layer.
    ///   - oldest: the times that a layer would give up.
    package static func toShrink(bytes: [Int], oldest: (Int) -> Range<Int64>?, sparing isSpared: (Int) -> Bool = { _ in false }) -> Int? {
        // A time is readable only down to the coarsest rank that is missing.
        func hidesFinerRank(_ layer: Int) -> Bool {
            guard let form = DatagramForm.allCases.first(where: { $0.layers.contains(layer) }), let end = oldest(layer)?.upperBound else {
                return false
            }
            return (form.layers.lowerBound..<layer).contains { bytes[$0] > 0 && oldest($0)?.lowerBound ?? .max < end }
        }
        var choice: (layer: Int, pressure: Int)?
        for group in groups {
            let pressure = group.layers.reduce(0) { $0 + bytes[$1.layer] } * 100 / group.share
            guard pressure > choice?.pressure ?? 0 else { continue }
            var most = 0.0
            for (layer, size) in group.layers where Double(bytes[layer]) / size > most && !isSpared(layer) && !hidesFinerRank(layer) {
                (choice, most) = ((layer, pressure), Double(bytes[layer]) / size)
            }
        }
        return choice?.layer
    }
}
