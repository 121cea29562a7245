// Combines the cells of each flow key according to the aggregation mode, and selects the largest flows.

internal import Bytes
internal import FlowLanguage
internal import QueryScope

struct FlowRanking {
    struct Row {
        /// The cell that represents the flow, and the flow's value.
        var cell: Int, value: Double
        /// Number of its cells.
        var cellCount = 1
    }

    let cells: FlowCells
    /// The largest flows in order, and the others in any order.
    private(set) var top: [Row] = [], rest: [Row] = []

    init(_ cells: FlowCells, mode: HistoryFlowsQuery.Mode, count: Int) {
        self.cells = cells
        let all = (0..<cells.index.count).lazy.map { Row(cell: $0, value: cells.tallies.value($0)) }
        let rows: [Row] =
            switch mode {
            case .ports, .sum: Array(all)
            case .dedup: all.filter { cells.index.origin($0.cell).kind == .anywhere }
            default: combined(mode)
            }
        // Only the rows that reach the value of the last listed one have to be compared by key.
        let least = rows.map(\.value).value(atRank: count) ?? -.infinity
        top = rows.filter { $0.value >= least }.smallest(count) {
            $0.value != $1.value ? $0.value > $1.value : precedes($0.cell, $1.cell)
        }
        let listed = Set(top.map(\.cell))
        rest = rows.filter { $0.value < least || !listed.contains($0.cell) }
    }

    var sumOfRest: FixedSum { rest.reduce(into: FixedSum()) { $0.add($1.value) } }

    var withoutTop: FlowRanking {
        var ranking = self
        ranking.top = []
        return ranking
    }

    private func combined(_ mode: HistoryFlowsQuery.Mode) -> [Row] {
        var keys = CellIndex()
        var rows: [Row] = []
        var sums: [FixedSum] = []
        keys.reserve(cells.index.count)
        rows.reserveCapacity(cells.index.count)
        sums.reserveCapacity(cells.index.count)
        for cell in 0..<cells.index.count {
            let number = keys.insertKey(cell, of: cells.index)
            let value = cells.tallies.value(cell)
            if number == rows.count {
                rows.append(Row(cell: cell, value: value))
                sums.append(FixedSum())
            } else {
                let best = rows[number]
                let isBetter = mode == .min ? value < best.value : value > best.value
                if isBetter || value == best.value && precedes(cell, best.cell) {
                    rows[number].cell = cell
                    rows[number].value = value
                }
                rows[number].cellCount += 1
            }
            sums[number].add(value)
        }
        if mode == .avg {
            for number in rows.indices { rows[number].value = sums[number].value / Double(rows[number].cellCount) }
        }
        return rows
    }

    /// A total order, so that ties do not depend on the order of the cells.
    private func precedes(_ a: Int, _ b: Int) -> Bool {
        let first = cells.index.key(a)
        let second = cells.index.key(b)
        if first != second { return first.lexicographicallyPrecedes(second) }
        if let first = cells.index.place(a), let second = cells.index.place(b) { return first < second }
        return cells.index.origin(a).kind.rawValue < cells.index.origin(b).kind.rawValue
    }
}
