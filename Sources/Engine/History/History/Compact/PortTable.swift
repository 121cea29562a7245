// Port counters as a compact frame, without loss: the entries (`EntryTable`), and a table of their points in 32-bit
// words.
//
//     ifIndex, duration       as differences from the previous point
//     12 means
//     time to the arrival, 0, 12 maxima       only for rollups; the maxima as differences from the means
//
// A utilization is stored as its difference from what the octets give at the speed of the previous port.
// `PollColumns` reads the frames.

struct PortTable: ~Copyable {
    private var rows = Buffer()
    private var ifIndex: UInt32 = 0, duration: UInt32 = 0
    private var predictor = UtilizationPredictor()

    static let firstMetricWord = 2
    static let wordsPerPart = firstMetricWord + PortPoint.metricCount
    /// Positions in `PortReading.metrics`.
    static var utilizations: Range<Int> { 4..<6 }
    /// The utilizations and their octets, which together imply the speed.
    static let speedMetrics = utilizations + utilizations.map(octets)

    static func octets(ofUtilization metric: Int) -> Int { metric - 4 }
    static func width(isRollup: Bool) -> Int { 4 * wordsPerPart * (isRollup ? 2 : 1) }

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
        rows.removeAll()
        (ifIndex, duration, predictor) = (0, 0, UtilizationPredictor())
    }

    @inline(__always)
    private mutating func append(_ values: PortPoint.Values, from base: PortPoint.Values) {
        for metric in 0..<PortPoint.metricCount {
            var prediction = base[metric].bitPattern
            if Self.utilizations.contains(metric) {
                let octets = values[Self.octets(ofUtilization: metric)]
                prediction = predictor.bits(forOctets: octets)
                predictor.learn(values[metric], octets: octets)
            }
            rows.append((values[metric].bitPattern &- prediction).zigzag)
        }
    }
}

struct UtilizationPredictor {
    private var perOctet: Float = 0

    @inline(__always)
    func bits(forOctets octets: Float) -> UInt32 {
        let utilization = octets * perOctet
        // The bits of a computed NaN depend on the processor.
        return utilization.isFinite ? utilization.bitPattern : Float.nan.bitPattern
    }

    @inline(__always)
    mutating func learn(_ utilization: Float, octets: Float) { if octets > 0 { perOctet = utilization / octets } }
}
