// For the modes that use one data source per key. Only the best cell of each key leaves the scan, but which one that is
// shows only when all samples of an agent have been added. If the cells of all agents do not fit, the scan therefore
// takes several passes, each for a range of the agents' hashes.

internal import Bytes
internal import Vectors

struct AgentPasses {
    /// The range of agent hashes of the current pass.
    private(set) var hashes: ClosedRange<UInt64>
    private let lastHash: UInt64
    private var count = 1
    private let kept: FlowScan.KeptCell
    private let selection: Selection

    /// Each pass opens all parts again.
    private static let countMax = 32

    init(_ kept: FlowScan.KeptCell, _ selection: Selection, agents: AgentPartition = .all) {
        hashes = agents.hashes
        lastHash = hashes.upperBound
        self.kept = kept
        self.selection = selection
    }

    var hasPostponedAgents: Bool { hashes.upperBound < lastHash }

    /// Makes room by leaving about half of the current agents to later passes, if that helps.
    mutating func postponeAgents(in table: CellTable) {
        guard maySplit(table) else { return }
        let hashOfCell = table.groupOrigins.map(\.agent.stableHash).gathered(table.groupOfCell)
        let all = stride(from: 0, to: hashOfCell.count, by: hashOfCell.count / 1000 + 1).map { hashOfCell[$0] }
        let current = all.filter(hashes.contains).ordered()
        guard 2 * current.count > all.count, let last = current.last else { return }
        guard let cut = current[...(current.count / 2)].last(where: { $0 < last }) else { return }
        hashes = hashes.lowerBound...cut
        table.retain(Vector(indicesBelow: hashOfCell.count) { hashOfCell[$0] <= cut })
    }

    /// Ends the current pass.
    /// - Returns: false if it was the last one.
    mutating func beginNext(in table: CellTable) -> Bool {
        let fill = Double(table.byteCount) / Double(table.bytesMax)
        retainBestCells(of: table)
        guard hasPostponedAgents else { return false }
        count += 1
        let start = hashes.upperBound + 1
        // So many agents should just fit.
        let width = Double(hashes.upperBound - hashes.lowerBound) * max(1, 0.9 / fill)
        let takesRest = !maySplit(table) || width >= Double(lastHash - start)
        hashes = start...(takesRest ? lastHash : start + UInt64(width))
        return true
    }

    private func maySplit(_ table: CellTable) -> Bool { count < Self.countMax && !table.summary.isTruncated }

    func retainBestCells(of table: CellTable) {
        // Other history sources may have further samples of a shared shard.
        let shared = Set(selection.sharedShards)
        let isFinal = table.groupOrigins.map { $0.kind == .numbered && !shared.contains(selection.shard(of: $0.agent)) }
            .gathered(table.groupOfCell)
        var keys = TupleNumbering(width: table.keyCount)
        let keyOfCell = keys.numbers(table.keyColumns, count: table.count)
        let (values, samples) = (table.tallies.values, table.tallies.sampleCount)
        var best = BestOfKeys(kept, keyCount: keys.count)
        for cell in values.indices where isFinal[cell] {
            best.offer(UInt32(cell), values[cell], for: keyOfCell[cell]) { table.origin(Int($0)) }
        }
        var isDiscarded = isFinal
        for cell in best.candidates where cell != TupleNumbering.absent { isDiscarded[Int(cell)] = false }
        table.retain(Vector(indicesBelow: values.count) { !isDiscarded[$0] })
        table.summary.discardedSamples &+= samples &- table.tallies.sampleCount
    }
}
