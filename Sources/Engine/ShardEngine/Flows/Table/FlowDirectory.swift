// The first chunk of each of an agent's data sources in each of its flow tables. One row holds a data source's chunks for all
// definitions: once a sample has fetched it for one definition, it is in the cache for the others.
//
// ```
//                  column 0    column 1    one for each definition that the agent has flows of
// data source 0 ─▶ chunk 0     chunk 0     a row has as many as a power of two, so that it lies in few cache lines
// data source 1 ─▶ chunk 1     nothing
// ```

internal import Bytes

final class FlowDirectory {
    /// Rows of one word per table, by the index of the data source: see `FlowTable.ChunkAtHand`.
    private var words = Slab<UInt64>()
    private var rowShift = 0, columnCount = 0

    /// Columns of removed tables, for new ones.
    private var freeColumns: [Int] = []

    /// Range of the data sources that may have flows.
    var sources: Range<Int> { 0..<words.count >> rowShift }

    /// Assigns a column to a new table.
    func addColumn() -> Int {
        if let column = freeColumns.popLast() { return column }
        if columnCount == 1 << rowShift { widen() }
        columnCount += 1
        return columnCount - 1
    }

    /// Clears the column of a removed table.
    func removeColumn(_ column: Int) {
        for source in sources { self[source, column] = nil }
        freeColumns.append(column)
    }

    private func widen() {
        var wider = Slab<UInt64>()
        wider.reserve(2 * words.count)
        for place in words.indices {
            wider.append(words[place])
            if (place + 1) & (1 << rowShift - 1) == 0 { wider.append(repeating: 0, count: 1 << rowShift) }
        }
        words = wider
        rowShift += 1
    }

    /// The first chunk of a data source; nil where it has no flows.
    subscript(source: Int, column: Int) -> FlowTable.ChunkAtHand? {
        @inline(__always) get { words[ifThere: source &<< rowShift | column].flatMap { FlowTable.ChunkAtHand($0) } }
        set {
            let missing = (source + 1) << rowShift - words.count
            if missing > 0 {
                if source < 64 { words.reserve(grownCapacity(after: source) << rowShift) }
                words.append(repeating: 0, count: missing)
            }
            words[source << rowShift | column] = newValue?.word ?? 0
        }
    }

    /// Prefetches a data source's row. The directory itself must be in the cache.
    @inline(__always)
    func prefetch(_ source: Int) {
        words.prefetch(source &<< rowShift)
        guard columnCount > 8 else { return }
        for column in stride(from: 8, to: min(columnCount, FlowDirectory.columnsPrefetched), by: 8) {
            words.prefetch(source &<< rowShift | column)
        }
    }

    private static let columnsPrefetched = 64
}
