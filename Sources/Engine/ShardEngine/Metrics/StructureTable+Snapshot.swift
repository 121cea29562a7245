// Rows of a counter structure in a snapshot, by data source. Numbers are preceded by a bit mask of those present;
// counters of an interrupted series are useless and left out.

internal import AgentRecords
internal import Bytes
internal import MetricCatalogue
internal import Wire

extension StructureTable {
    /// Longest text: repairing invalid bytes may have lengthened it. Unit: bytes.
    private static let textBytesMax = 4 * WireText.bytesMax

    func write(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(key.structure.index))
        writer.write(key.instance)
        writer.write(unsigned: UInt64(rows.count))
        for row in rows.indices.ordered(by: { rows[$0].source < rows[$1].source }) {
            write(row, into: &writer)
            writeWarnings(row, into: &writer)
        }
    }

    private func write(_ row: Int, into writer: inout WireWriter) {
        let state = rows[row]
        let numbers: [Double] = numbers(of: row)
        writer.write(unsigned: UInt64(state.source.magnitude))
        writer.write(state.hasBaseline)
        writer.write(state.uptimeMilliseconds)
        writer.write(signed: state.arrival)
        writer.write(signed: state.interval)
        var bits: UInt8 = 0
        for (index, number) in numbers.enumerated() {
            if !number.isNaN { bits |= 1 << UInt8(index % 8) }
            if index % 8 == 7 || index == numberCount - 1 {
                writer.write(byte: bits)
                bits = 0
            }
        }
        for number in numbers where !number.isNaN { writer.write(number: number) }
        if state.hasBaseline {
            for word in counterWords(of: row) { writer.write(word) }
        }
        for text in texts[row * textCount..<(row + 1) * textCount] { writer.write(text: text) }
    }

    init(
        key: Key, structure: CompiledStructure, expiry: Expiry, from reader: inout WireReader, _ bounds: AgentBounds
    ) throws(WireError) {
        self.init(key: key, structure: structure)
        let count = try reader.count(minimumBytes: 5, limit: bounds.sourceCount)
        guard count > 0 else { throw reader.fault(.badValue) }
        for _ in 0..<count {
            let source = try reader.place(below: bounds.sourceCount)
            guard row(ofSource: source) == nil else { throw reader.fault(.badValue) }
            let row = openRow(source: source, arrival: 0, expiry: expiry)
            try read(row, &reader, bounds)
            try readWarnings(row, &reader)
        }
    }

    private mutating func read(_ row: Int, _ reader: inout WireReader, _ bounds: AgentBounds) throws(WireError) {
        rows[row].hasBaseline = try reader.value()
        rows[row].uptimeMilliseconds = try reader.integer()
        rows[row].arrival = try reader.time(until: bounds.newest)
        rows[row].interval = try reader.time(until: bounds.newest)
        var present: [UInt8] = []
        for _ in 0..<(numberCount + 7) / 8 { present.append(try reader.byte()) }
        if numberCount % 8 > 0, let last = present.last, last >> UInt8(numberCount % 8) != 0 {
            throw reader.fault(.badValue)
        }
        for index in 0..<numberCount where present[index / 8] >> UInt8(index % 8) & 1 == 1 {
            numbers[row, index] = try reader.finiteNumber()
        }
        if rows[row].hasBaseline {
            for index in 0..<counterWordCount { counterWords[row, index] = try reader.integer() }
        }
        for index in 0..<textCount {
            let text = try reader.text()
            guard text.utf8.count <= StructureTable.textBytesMax else { throw reader.fault(.badValue) }
            texts[row * textCount + index] = text
        }
    }

    // MARK: Leaps and slow rows

    /// Writes leaps and slow intervals; one byte for the many rows that have neither.
    private func writeWarnings(_ row: Int, into writer: inout WireWriter) {
        let missing = (0..<numberCount).filter { numbers[row, $0].isMissing }
        let words = rows[row].hasBaseline ? [] : counterWords(of: row)
        let hasWords = words.contains { $0 != 0 }
        let leaps = leaps[rows[row].source] ?? [:]
        let slow = rows[row].slowSeconds
        writer.write(
            byte: (missing.isEmpty ? 0 : 1) | (hasWords ? 2 : 0) | (leaps.isEmpty ? 0 : 4) | (slow == 0 ? 0 : 8))
        if slow != 0 { writer.write(slow) }
        if !missing.isEmpty {
            writer.write(unsigned: UInt64(missing.count))
            for number in missing { writer.write(unsigned: UInt64(number)) }
        }
        if hasWords { for word in words { writer.write(word) } }
        if !leaps.isEmpty { writer.write(Dictionary(uniqueKeysWithValues: leaps.map { (UInt32($0.key), $0.value) })) }
    }

    private mutating func readWarnings(_ row: Int, _ reader: inout WireReader) throws(WireError) {
        let parts = try reader.byte()
        guard parts < 16, parts & 2 == 0 || !rows[row].hasBaseline else { throw reader.fault(.badValue) }
        if parts & 8 != 0 {
            rows[row].slowSeconds = try RowState.readSlowSeconds(&reader)
            guard rows[row].slowSeconds != 0 else { throw reader.fault(.badValue) }
        }
        if parts & 1 != 0 {
            let count = try reader.count(minimumBytes: 1, limit: numberCount)
            var next = 0
            guard count > 0 else { throw reader.fault(.badValue) }
            for _ in 0..<count {
                let number = try reader.place(below: numberCount)
                guard number >= next, numbers[row, number].isNaN else { throw reader.fault(.badValue) }
                numbers[row, number] = .missing
                next = number + 1
            }
        }
        if parts & 2 != 0 {
            for index in 0..<counterWordCount { counterWords[row, index] = try reader.integer() }
            guard counterWords(of: row).contains(where: { $0 != 0 }) else { throw reader.fault(.badValue) }
        }
        if parts & 4 != 0 {
            let leaps = try reader.value([UInt32: CounterReading.Discontinuity].self)
            guard !leaps.isEmpty, leaps.keys.allSatisfy({ $0 < numberCount }) else { throw reader.fault(.badValue) }
            // Exact: a row has at most 2^16 numbers.
            self.leaps[rows[row].source] = Dictionary(
                uniqueKeysWithValues: leaps.map { (UInt16(truncatingIfNeeded: $0.key), $0.value) })
        }
    }
}

extension CounterReading.Discontinuity: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(before)
        writer.write(byte: readings)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        before = try reader.unsigned()
        readings = try reader.byte()
        guard readings <= CounterReading.Discontinuity.readingsMax else { throw reader.fault(.badValue) }
    }
}
