// Counts a rate whose cells depend on more than their keys. Samples first go to a log, with the numbers of their key
// and origin. If all of them fit, the modes that use one data source per key never make cells of the others.

internal import Bytes

final class DeferredCells {
    /// A `CellOrigin` in 8 bytes.
    private struct Origin: Equatable, BitwiseCopyable {
        /// In `originGroups`.
        var group: UInt32 = 0
        /// The lower half of the source.
        var index: UInt32 = 0
    }

    private struct Cell: Hashable {
        let key: Int32
        let origin: Origin

        func hash(into hasher: inout Hasher) {
            hasher.combine(UInt64(key) << 32 ^ UInt64(origin.group) << 50 ^ UInt64(origin.index))
        }
    }

    private struct RecentCell: BitwiseCopyable {
        let origin: Origin
        /// Plus one; 0 if there is none.
        let number: UInt32
    }

    /// The cells of its terms are the numbers of keys until the end of the scan.
    let log: RateLog
    private(set) var keys = CellIndex()
    /// Changes whenever the keys are renumbered.
    private(set) var generation = 0
    /// Whether the log has all samples.
    private(set) var isLogComplete = true
    /// The origins without their indices, of which most agents have one.
    private var originGroups = CellIndex()
    private var lastGroup: (origin: CellOrigin, number: Int)?
    /// By term.
    private var origins = Buffer()
    private let countMax: Int
    private let ignoresDownsampling: Bool

    /// Enough for the kinds of origins that one query has.
    private static let recentCellsPerKey = 4

    init(countMax: Int, ignoresDownsampling: Bool) {
        self.countMax = countMax
        self.ignoresDownsampling = ignoresDownsampling
        log = RateLog(cellCountMax: countMax)
        origins.reserve(log.countMax * MemoryLayout<Origin>.size)
    }

    var hasRoomForKey: Bool { keys.count < countMax && keys.keyBytes < FlowCells.keyBytesPerCell * countMax }

    func number(of key: RawSpan, _ cells: inout FlowCells) -> Int {
        if !hasRoomForKey {
            flush(to: &cells)
            keys = CellIndex()
            generation += 1
        }
        return keys.insert(key, CellOrigin())
    }

    /// Call it before each term is appended to the log.
    @inline(always)
    func beginTerm(at origin: CellOrigin, _ cells: inout FlowCells) {
        if log.isFull || originGroups.count >= countMax { flush(to: &cells) }
        var group = origin
        group.source &= ~0xFFFF_FFFF
        if lastGroup?.origin != group { lastGroup = (group, originGroups.insert(RawSpan(), group)) }
        origins.append(Origin(group: UInt32(lastGroup?.number ?? 0), index: UInt32(truncatingIfNeeded: origin.source)))
    }

    func finish(_ cells: inout FlowCells, keeping kept: FlowScan.KeptCell?, _ selection: Selection) {
        if let kept, isLogComplete { cells.discardedSamples = discardTerms(except: kept, selection) }
        addTerms(to: &cells)
    }

    @inline(never)
    private func flush(to cells: inout FlowCells) {
        addTerms(to: &cells)
        isLogComplete = false
        log.removeAll()
        origins.removeAll()
        originGroups = CellIndex()
        lastGroup = nil
    }

    private func expanded(_ origin: Origin) -> CellOrigin {
        var expanded = originGroups.origin(Int(origin.group))
        expanded.source |= UInt64(origin.index)
        return expanded
    }

    /// Also replaces the keys of the terms by their cells.
    private func addTerms(to cells: inout FlowCells) {
        let terms = log.terms
        let origins = origins.view(of: Origin.self)
        let rowCount = log.rowCount
        var table = Buffer()
        var recent = table.reset(to: Self.recentCellsPerKey * keys.count, of: RecentCell.self)
        func slot(_ position: Int) -> Int {
            let position = min(position, terms.count - 1)
            let way = Int(origins[position].group) % Self.recentCellsPerKey
            return Self.recentCellsPerKey * Int(max(0, terms[position].cell)) + way
        }
        for index in log.runs.indices {
            var datagram = log.runs[index].datagram
            if !ignoresDownsampling { datagram.accountForDownsampling() }
            for position in log.positions(ofRun: index) where terms[position].cell >= 0 {
                table.prefetch(slot(position + 16) * MemoryLayout<RecentCell>.size)
                cells.tallies.items.prefetch(element: Int(recent[slot(position + 8)].number) - 1)
                let term = terms[position]
                let origin = origins[position]
                var cell = Int(recent[slot(position)].number) - 1
                if cell < 0 || recent[slot(position)].origin != origin {
                    // Making room renumbers the cells.
                    if cells.isFull { recent = table.reset(to: recent.count, of: RecentCell.self) }
                    cell = keys.withBytes(Int(term.cell)) { cells.insert($0, expanded(origin)) }
                    recent[slot(position)] = RecentCell(origin: origin, number: UInt32(cell + 1))
                }
                terms[position].cell = Int32(cell)
                if position < rowCount {
                    cells.add(log.row(at: position, of: log.runs[index]), to: cell)
                } else {
                    cells.addRates(0..<1, of: datagram) { _ in
                        RateTerm(cell: cell, value: term.value, scale: Double(term.scale))
                    }
                }
            }
        }
        extendLifetime(table)
    }

    // MARK: One cell per key

    /// - Returns: the number of samples that no longer count.
    private func discardTerms(except kept: FlowScan.KeptCell, _ selection: Selection) -> Int {
        let terms = log.terms
        let origins = origins.view(of: Origin.self)
        let shared = Set(selection.sharedShards)
        // A custom flow has the name of its data source in its key.
        let competes = (0..<originGroups.count).map { originGroups.origin($0).kind == .numbered }
        let runsByAgent = Dictionary(grouping: log.runs.indices) {
            expanded(origins[log.positions(ofRun: $0).lowerBound]).agent
        }
        var best = [(origin: Origin, value: Double)?](repeating: nil, count: keys.count)
        var comparedRuns: [Int] = []
        for (agent, runs) in runsByAgent {
            let hasAllSamples = !shared.contains(Selection.shard(of: agent, count: selection.times.count))
            guard hasAllSamples, let sums = sums(ofRuns: runs) else { continue }
            comparedRuns += runs
            for (cell, sum) in sums where competes[Int(cell.origin.group)] {
                let own = (origin: cell.origin, value: sum.value)
                if best[Int(cell.key)].map({ isBetter(own, than: $0, kept) }) ?? true { best[Int(cell.key)] = own }
            }
        }
        var discarded = 0
        for run in comparedRuns {
            for position in log.positions(ofRun: run) where competes[Int(origins[position].group)] {
                guard best[Int(terms[position].cell)]?.origin != origins[position] else { continue }
                terms[position].cell = -1
                discarded += position < log.rowCount ? Int(terms[position].scale) : 1
            }
        }
        return discarded
    }

    /// nil if they have too many cells.
    private func sums(ofRuns runs: [Int]) -> [Cell: FixedSum]? {
        let terms = log.terms
        let origins = origins.view(of: Origin.self)
        var sums = [Cell: FixedSum](minimumCapacity: min(8 * runs.count, countMax))
        for run in runs {
            for position in log.positions(ofRun: run) {
                let cell = Cell(key: terms[position].cell, origin: origins[position])
                sums[cell, default: FixedSum()].add(log.amount(at: position), times: log.runs[run].weight)
            }
            guard sums.count <= 2 * countMax else { return nil }
        }
        return sums
    }

    private func isBetter(
        _ a: (origin: Origin, value: Double), than b: (origin: Origin, value: Double), _ kept: FlowScan.KeptCell
    ) -> Bool {
        kept.prefers((expanded(a.origin), a.value), to: (expanded(b.origin), b.value))
    }
}
