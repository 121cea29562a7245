// The result of a flow query's second scan: a tally for each step of each series.

internal import FlowLanguage
internal import Vectors

final class SeriesPoints {
    /// The steps of the first series, then those of the second, and so on.
    private(set) var points: Tallies
    private let table: CellTable
    private let steps: Steps
    /// The last element is for the cells that are not listed.
    private let seriesOfCell: Vector
    private let hasCountingRules: Bool
    /// By series: the rows of summaries that await ``spreadRows(over:)``.
    private var rowSums: Tallies
    private let dictionaryBytesMax: Int

    private static var uncounted: UInt32 { .max }

    /// - Parameter table: empty. It gets the listed cells.
    init(_ layout: SeriesLayout, in table: CellTable, hasCountingRules: Bool) {
        self.table = table
        self.hasCountingRules = hasCountingRules
        steps = layout.steps
        points = Tallies(table.tallies.function, count: (layout.count + 1) * steps.count)
        rowSums = Tallies(.rate, count: layout.count + 1)
        let rest = UInt32(layout.count)
        let cells = table.cells(layout.cells, inserts: true)
        // With counting rules, the rest is the counted traffic of the flows that are not listed.
        var series = Vector(repeating: hasCountingRules ? Self.uncounted : rest, count: table.count)
        for (number, cell) in cells.prefix(layout.count).enumerated() { series[Int(cell)] = UInt32(number) }
        seriesOfCell = series + [layout.restHasAll ? rest : Self.uncounted]
        dictionaryBytesMax = table.dictionaryBytes + table.bytesMax / 2
    }

    func add(_ all: CellTerms, of batch: HitBatch) {
        let ofAll = series(of: all, batch)
        let counted =
            ofAll.largest == Self.uncounted ? ofAll.indices(in: 0...Self.uncounted - 1) : nil
        let (terms, series) = (all.subset(counted), ofAll.selected(counted))
        guard batch.summaries.isEmpty else { return rowSums.add(terms, of: batch, to: series) }

        let (steps, stepCount) = (steps, UInt32(steps.count))
        let (arrivals, weights) = (batch.datagrams.arrivals, batch.datagrams.weights)
        let stepOfDatagram = Vector(count: arrivals.count) {
            weights[$0] == 0 ? 0 : UInt32(steps.index(of: arrivals[$0]))
        }
        let datagrams = batch.datagramOfHit.selected(terms.hits)
        let indices = series.combined(with: stepOfDatagram.gathered(datagrams)) { $0 &* stepCount &+ $1 }
        points.add(terms, of: batch, to: indices)
    }

    func makeRoom() { if table.dictionaryBytes > dictionaryBytesMax { table.compactDictionaries() } }

    /// Divides the rows of summaries since the last call among the steps that have these times.
    func spreadRows(over times: Intervals) {
        let shares = steps.shares(of: times)
        for series in rowSums.nonemptyIndices.map(Int.init) {
            for (step, share) in shares { points.add(rowSums[series].part(share), to: series * steps.count + step) }
        }
        rowSums = Tallies(.rate, count: rowSums.count)
    }

    private func series(of terms: CellTerms, _ batch: HitBatch) -> Vector {
        let cells = table.cells(batch.keys.subset(terms.hits), terms.origins, inserts: false)
        let unlisted = UInt32(table.count)
        let series = seriesOfCell.clampedLookUp(cells)
        guard hasCountingRules, let groups = terms.origins?.groups else { return series }
        return Vector(count: cells.count) {
            cells[$0] < unlisted || groups[$0] == OriginCode.anywhere.group ? series[$0] : Self.uncounted
        }
    }
}
