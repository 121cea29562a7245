// Port counters as a compact frame, without loss: the entries (`EntryTable`), and a table of their points in 32-bit
// words.
//
//     ifIndex, duration       as differences from the previous point
//     12 means
//     time to the arrival, 0, 12 maxima       only for rollups; the maxima as differences from the means
//
// A utilization is stored as its difference from what the octets give at the speed of the previous port.

struct PortTable: ~Copyable {
    private var rows = Buffer()
    private var ifIndex: UInt32 = 0, duration: UInt32 = 0
    private var utilizationPerOctet: Float = 0

    private static let wordsPerPart = 2 + PortPoint.metricCount
    /// Positions in `PortReading.metrics`. The octets are four before each.
    private static let utilizations = 4...5

    private static func width(isRollup: Bool) -> Int { 4 * wordsPerPart * (isRollup ? 2 : 1) }

    /// - Returns: the number of points.
    mutating func add(_ entry: Entry, _ payload: RawSpan, isRollup: Bool) -> Int {
        var count = 0
        PortPoint.forEach(in: payload, arrival: entry.arrival, isRollup: isRollup) { point in
            let milliseconds = UInt32(Int64(point.interval.count) / PortPoint.millisecond)
            rows.append((point.ifIndex &- ifIndex).zigzag)
            rows.append((milliseconds &- duration).zigzag)
            (ifIndex, duration, count) = (point.ifIndex, milliseconds, count + 1)
            append(point.means, from: .zero)
            guard isRollup else { return }
            rows.append(UInt64((entry.arrival - point.interval.upperBound) / PortPoint.millisecond))
            append(point.maxima, from: point.means)
        }
        return count
    }

    /// Writes the points and removes them.
    mutating func move(to writer: ColumnWriter, isRollup: Bool) {
        writer.write(table: rows, width: PortTable.width(isRollup: isRollup))
        reset()
    }

    /// Calls `body` with each of the entries and its payload.
    mutating func read(
        _ entries: [CompactEntry], from reader: ColumnReader, isRollup: Bool, _ body: (Entry, RawSpan) -> Void
    ) throws {
        reset()
        let width = PortTable.width(isRollup: isRollup)
        guard try reader.read(table: &rows, width: width) >= entries.last?.items.upperBound ?? 0 else {
            throw DamagedFrame()
        }
        var next = 0
        var payload = Buffer()
        for one in entries {
            payload.removeAll()
            // Each point depends on those before it, whether they are selected or not.
            for index in next..<one.items.upperBound {
                let point = point(at: index * width / 4, arrival: one.entry.arrival, isRollup: isRollup)
                guard index >= one.firstItem else { continue }
                payload.append(byteCount: point.byteCount(isRollup: isRollup)) {
                    point.write(to: &$0, arrival: one.entry.arrival, isRollup: isRollup)
                }
            }
            next = one.items.upperBound
            payload.withBytes { body(one.entry, $0) }
        }
    }

    private mutating func reset() {
        rows.removeAll()
        (ifIndex, duration, utilizationPerOctet) = (0, 0, 0)
    }

    private mutating func point(at word: Int, arrival: Int64, isRollup: Bool) -> PortPoint {
        ifIndex &+= rows[row: word, as: UInt32.self].unzigzag
        duration &+= rows[row: word + 1, as: UInt32.self].unzigzag
        let means = values(at: word + 2, from: .zero)
        let rest = word + PortTable.wordsPerPart
        let end = isRollup ? arrival - Int64(rows[row: rest, as: UInt32.self]) * PortPoint.millisecond : arrival
        return PortPoint(
            ifIndex: ifIndex, interval: end - Int64(duration) * PortPoint.millisecond..<end, means: means,
            maxima: isRollup ? values(at: rest + 2, from: means) : means)
    }

    @inline(__always)
    private mutating func append(_ values: PortPoint.Values, from base: PortPoint.Values) {
        for metric in 0..<PortPoint.metricCount {
            rows.append((values[metric].bitPattern &- prediction(metric, values, base)).zigzag)
            learn(metric, values)
        }
    }

    @inline(__always)
    private mutating func values(at word: Int, from base: PortPoint.Values) -> PortPoint.Values {
        var values = PortPoint.Values(repeating: .nan)
        for metric in 0..<PortPoint.metricCount {
            values[metric] = Float(
                bitPattern: rows[row: word + metric, as: UInt32.self].unzigzag &+ prediction(metric, values, base))
            learn(metric, values)
        }
        return values
    }

    @inline(__always)
    private func prediction(_ metric: Int, _ values: PortPoint.Values, _ base: PortPoint.Values) -> UInt32 {
        guard PortTable.utilizations.contains(metric) else { return base[metric].bitPattern }
        let utilization = values[metric - 4] * utilizationPerOctet
        // The bits of a computed NaN depend on the processor.
        return utilization.isFinite ? utilization.bitPattern : Float.nan.bitPattern
    }

    @inline(__always)
    private mutating func learn(_ metric: Int, _ values: PortPoint.Values) {
        if PortTable.utilizations.contains(metric), values[metric - 4] > 0 {
            utilizationPerOctet = values[metric] / values[metric - 4]
        }
    }
}
