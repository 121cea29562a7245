// For the modes that use one data source per key: retains the best cell of each key while the responses of history
// sources arrive. Each history source has its own best cell, so retaining all would take more memory and time with
// every worker.

internal import Bytes
internal import FlowLanguage

struct BestCells {
    private struct Candidate: BitwiseCopyable {
        let origin: CellOrigin
        let value: Double
        let tally: Tally
    }

    private let kept: FlowScan.KeptCell
    private var keys = CellIndex()
    /// By the number of the key.
    private var best: [Candidate] = []
    private var discardedSamples = 0

    init(_ kept: FlowScan.KeptCell) { self.kept = kept }

    /// - Parameter cells: the rates of one history source.
    /// - Returns: those that it has not taken, because they lack the samples of other history sources or there is no
    ///   room.
    mutating func take(from cells: FlowCells, _ selection: Selection) -> FlowCells {
        let shared = Set(selection.sharedShards)
        if best.isEmpty {
            keys.reserve(cells.index.count)
            best.reserveCapacity(2 * cells.index.count)
        }
        let tallies = cells.tallies
        var remaining: [Int] = []
        for number in 0..<cells.index.count {
            let origin = cells.index.origin(number)
            let isFinal = origin.kind == .numbered && !shared.contains(selection.shard(of: origin.agent))
            guard isFinal, hasRoom else {
                remaining.append(number)
                continue
            }
            let candidate = Candidate(origin: origin, value: tallies.value(number), tally: tallies[number])
            add(candidate, forKey: keys.insertKey(number, of: cells.index))
        }
        return cells.keeping(remaining)
    }

    var cells: FlowCells {
        var cells = FlowCells(.rate)
        cells.reserve(best.count)
        cells.discardedSamples = discardedSamples
        for (key, candidate) in best.enumerated() {
            let number = keys.withBytes(key) { cells.insert($0, candidate.origin) }
            cells.add(candidate.tally, to: number)
        }
        return cells
    }

    private var hasRoom: Bool {
        keys.count < FlowCells.countMax && keys.keyBytes < FlowCells.keyBytesPerCell * FlowCells.countMax
    }

    private mutating func add(_ candidate: Candidate, forKey key: Int) {
        guard key < best.count else { return best.append(candidate) }
        var loser = candidate
        if kept.prefers((candidate.origin, candidate.value), to: (best[key].origin, best[key].value)) {
            swap(&loser, &best[key])
        }
        discardedSamples &+= loser.tally.samples
    }
}

extension FlowScan.KeptCell {
    /// For numbered data sources. Ties are decided as in `FlowRanking`.
    func prefers(_ a: (origin: CellOrigin, value: Double), to b: (origin: CellOrigin, value: Double)) -> Bool {
        guard a.value == b.value else { return self == .largest ? a.value > b.value : a.value < b.value }
        return (a.origin.agent, a.origin.source) < (b.origin.agent, b.origin.source)
    }
}
