// The values of one counter structure for all data sources of an agent: row-major arrays with one row per data source. Metrics
// that arrive together are stored together and share a time stamp, and a query that reads one metric of all ports accesses
// memory in order.

internal import AgentRecords
internal import Bytes
package import MetricCatalogue

package struct StructureTable: Sendable {
    /// Which structure, and which instance of it (0 for structures without instances).
    package struct Key: Hashable, Comparable, Sendable, BitwiseCopyable {
        package let structure: StructureID
        package let instance: UInt32

        package static func < (a: Key, b: Key) -> Bool {
            a.number < b.number
        }

        package static func == (a: Key, b: Key) -> Bool { a.number == b.number }

        /// The operators of `StructureID` would be calls into its module.
        private var number: UInt64 { UInt64(structure.index) << 32 | UInt64(instance) }
    }

    let key: Key
    let numberCount: Int, counterWordCount: Int, textCount: Int
    var rows: [RowState] = []
    /// Index of the row of each data source, -1 for none.
    var rowOfSource: [Int32] = []
    /// `numberCount` values per row; NaN means absent.
    var numbers: PackedRows<Double>
    /// `counterWordCount` words per row: the last values of the counters, each in one word or two.
    var counterWords: PackedRows<UInt32>
    /// `textCount` texts per row; an empty one means absent.
    var texts: [String] = []
    /// Counters with an unexplained leap, by data source and number column. Usually empty.
    var leaps: [Int16: [UInt16: CounterReading.Discontinuity]] = [:]
    /// A bit for each of the first 64 numbers whose counter gave no rate in the latest update of any row, as after a
    /// reboot. The row retains the previous rate. Valid only until the next update, and not part of a snapshot.
    var unmeasuredNumbers: UInt64 = 0

    init(key: Key, structure: CompiledStructure) {
        self.key = key
        numberCount = structure.numberCount
        counterWordCount = structure.counterWordCount
        textCount = structure.textCount
        numbers = PackedRows(columnCount: numberCount)
        counterWords = PackedRows(columnCount: counterWordCount)
    }

    func numbers(of row: Int) -> [Double] { (0..<numberCount).map { numbers[row, $0] } }
    func counterWords(of row: Int) -> [UInt32] { (0..<counterWordCount).map { counterWords[row, $0] } }

    func row(ofSource source: Int) -> Int? {
        guard source < rowOfSource.count, rowOfSource[source] >= 0 else { return nil }
        return Int(rowOfSource[source])
    }

    /// The row of a data source, added if necessary; cleared if its values have expired.
    mutating func openRow(source: Int, arrival: Int64, expiry: Expiry) -> Int {
        if let row = row(ofSource: source) {
            if !isVisible(row, asOf: arrival, expiry: expiry) { clear(row) }
            return row
        }
        if source >= rowOfSource.count {
            if source >= rowOfSource.capacity { rowOfSource.reserveCapacity(grownCapacity(after: source)) }
            rowOfSource += repeatElement(-1, count: source + 1 - rowOfSource.count)
        }
        reserveForOneMore()
        rowOfSource[source] = Int32(truncatingIfNeeded: rows.count)
        rows.append(RowState(source: Int16(source)))
        numbers.appendRow()
        counterWords.appendRow()
        texts += repeatElement("", count: textCount)
        return rows.count - 1
    }

    func isVisible(_ row: Int, asOf: Int64, expiry: Expiry) -> Bool {
        rows[row].isVisible(asOf: asOf, expiry: expiry)
    }

    /// Called after a record has been stored.
    mutating func stamp(_ row: Int, arrival: Int64, uptimeMilliseconds: UInt32) {
        let last = rows[row]
        var interval = last.arrival == 0 ? 0 : max(0, arrival - last.arrival)
        rows[row].slowSeconds = 0
        if last.hasRested || last.slowSeconds != 0, Expiry.slowRhythms ~= interval {
            let seconds = interval / 1_000_000_000
            // Exact: at most an hour.
            rows[row].slowSeconds = UInt32(truncatingIfNeeded: seconds)
            // The rhythm of a slow agent is known only after two similar intervals: one may be a pause.
            if last.hasRested, abs(seconds - Int64(last.slowSeconds)) > seconds / 4 { interval = 0 }
        }
        rows[row].hasRested = false
        rows[row].interval = interval
        rows[row].arrival = arrival
        rows[row].uptimeMilliseconds = uptimeMilliseconds
        rows[row].hasBaseline = true
    }

    /// Interrupts the counters' series: rates stay, and the next record only sets new start values.
    mutating func dropBaseline(source: Int) {
        if let row = row(ofSource: source) { rows[row].hasBaseline = false }
    }

    /// Removes rows that no query shows any more. This frees memory and changes no answer.
    mutating func removeExpired(asOf: Int64, expiry: Expiry) {
        var row = rows.count - 1
        while row >= 0 {
            if !isVisible(row, asOf: asOf, expiry: expiry) { remove(row) }
            row -= 1
        }
    }

    private mutating func clear(_ row: Int) {
        rows[row] = RowState(source: rows[row].source)
        leaps[rows[row].source] = nil
        for column in 0..<numberCount { numbers[row, column] = .nan }
        for column in 0..<counterWordCount { counterWords[row, column] = 0 }
        for index in row * textCount..<(row + 1) * textCount { texts[index] = "" }
    }

    /// Moves the last row to the place of the removed one.
    private mutating func remove(_ row: Int) {
        let last = rows.count - 1
        leaps[rows[row].source] = nil
        rowOfSource[Int(rows[row].source)] = -1
        if row != last {
            rowOfSource[Int(rows[last].source)] = Int32(truncatingIfNeeded: row)
            rows[row] = rows[last]
            for index in 0..<textCount { texts[row * textCount + index] = texts[last * textCount + index] }
        }
        rows.removeLast()
        numbers.removeRow(row)
        counterWords.removeRow(row)
        texts.removeLast(textCount)
    }

    private mutating func reserveForOneMore() {
        guard rows.count == rows.capacity else { return }
        let capacity = grownCapacity(after: rows.count)
        rows.reserveCapacity(capacity)
        numbers.reserveRows(capacity)
        counterWords.reserveRows(capacity)
        texts.reserveCapacity(capacity * textCount)
    }
}

extension Catalogue.ColumnReference {
    var table: StructureTable.Key { StructureTable.Key(structure: structure, instance: instance) }
}
