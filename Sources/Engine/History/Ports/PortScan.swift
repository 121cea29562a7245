// The result of a scan of port counters. Merging gives the same result in any order.

internal import Wire

/// A mean weighted by time, with the extremes.
struct Mean: Sendable {
    /// Value × seconds.
    private(set) var sum = FixedSum()
    private(set) var seconds = FixedSum()
    private(set) var minimum = Double.infinity, maximum = -Double.infinity

    var isEmpty: Bool { minimum > maximum }

    /// Rounded to the precision with which port counters are stored.
    var value: Double? {
        isEmpty ? nil : Double(Float(min(max(sum.value / max(1e-9, seconds.value), minimum), maximum)))
    }

    @inline(__always)
    mutating func add(_ value: Double, maximum peak: Double, for duration: Int64) {
        sum.add(value * Double(duration) / 1e9)
        seconds.add(Double(duration) / 1e9)
        (minimum, maximum) = (min(minimum, value), max(maximum, max(value, peak)))
    }

    mutating func merge(_ other: Mean) {
        sum.add(other.sum)
        seconds.add(other.seconds)
        (minimum, maximum) = (min(minimum, other.minimum), max(maximum, other.maximum))
    }
}

/// One metric of one port over the whole interval.
struct PortTotal: Sendable {
    /// The start of the first poll or the end of the last one.
    struct Edge: Sendable {
        var time: Int64, pollLength: Int64 = 0, value = 0.0
    }

    var mean = Mean()
    var first = Edge(time: .max), last = Edge(time: 0)

    @inline(__always)
    mutating func add(_ value: Double, maximum: Double, over interval: Range<Int64>, pollLength: Int64) {
        mean.add(value, maximum: maximum, for: Int64(interval.count))
        extend(
            Edge(time: interval.lowerBound, pollLength: pollLength, value: value),
            Edge(time: interval.upperBound, pollLength: pollLength, value: value))
    }

    mutating func merge(_ other: PortTotal) {
        mean.merge(other.mean)
        extend(other.first, other.last)
    }

    @inline(__always)
    private mutating func extend(_ start: Edge, _ end: Edge) {
        if (start.time, start.pollLength, start.value) < (first.time, first.pollLength, first.value) { first = start }
        if (end.time, end.pollLength, end.value) > (last.time, last.pollLength, last.value) { last = end }
    }
}

struct PortTotals: Sendable {
    let termCount: Int
    private(set) var ports: [PortID] = []
    /// `termCount` for each port.
    var cells: [PortTotal] = []
    private var positions: [PortID: Int] = [:]
    /// The position in `ports` after the last one that was looked up.
    private var next = 0

    /// Limit for the number of ports. Scans with more are split.
    static let countMax = 1 << 18
    private static let cellsMax = 1 << 19

    init(termCount: Int) { self.termCount = termCount }

    var isFull: Bool { ports.count >= PortTotals.countMax || cells.count >= PortTotals.cellsMax }

    /// The index of the port's first cell; nil for a new port beyond the limit.
    mutating func row(of port: PortID) -> Int? {
        // Ports are polled in the same order each time, which saves most of the hashing.
        if next < ports.count, ports[next] == port {
            next += 1
            return (next - 1) * termCount
        }
        if let position = positions[port] {
            next = position + 1
            return position * termCount
        }
        guard !isFull else { return nil }
        positions[port] = ports.count
        ports.append(port)
        cells += repeatElement(PortTotal(), count: termCount)
        return cells.count - termCount
    }

    mutating func merge(_ other: PortTotals) {
        for (index, port) in other.ports.enumerated() {
            guard let row = row(of: port) else { continue }
            for term in 0..<termCount { cells[row + term].merge(other.cells[index * termCount + term]) }
        }
    }
}

struct PortScan: Sendable {
    /// The steps of the first series, then those of the second, and so on.
    var points: [Mean]
    var totals = PortTotals(termCount: 0)
    /// The interface name of each series of a single port.
    var names: [String?] = []

    mutating func merge(_ other: PortScan) throws {
        guard other.points.count == points.count, other.names.count == names.count,
            other.totals.termCount == totals.termCount
        else { throw HistoryError.invalidResponse }
        for index in points.indices { points[index].merge(other.points[index]) }
        names = zip(names, other.names).map { [$0, $1].compactMap(\.self).min() }
        totals.merge(other.totals)
    }
}

// MARK: Messages

extension Mean: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(isEmpty)
        guard !isEmpty else { return }
        writer.write(sum)
        writer.write(seconds)
        writer.write(minimum)
        writer.write(maximum)
    }

    init(from reader: inout WireReader) throws(WireError) {
        guard try !reader.value(Bool.self) else { return }
        sum = try reader.value()
        seconds = try reader.value()
        minimum = try reader.finiteNumber()
        maximum = try reader.finiteNumber()
    }
}

extension PortTotal: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(mean)
        for edge in [first, last] where !mean.isEmpty {
            writer.write(edge.time)
            writer.write(edge.pollLength)
            writer.write(edge.value)
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        mean = try reader.value()
        guard !mean.isEmpty else { return }
        let times = 0...Int(historyTimeMax)
        first = Edge(
            time: Int64(try reader.integer(in: times)), pollLength: try reader.value(), value: try reader.finiteNumber()
        )
        last = Edge(
            time: Int64(try reader.integer(in: times)), pollLength: try reader.value(), value: try reader.finiteNumber()
        )
    }
}

extension PortScan: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(points)
        writer.write(names)
        writer.write(totals.termCount)
        writer.write(totals.ports)
        writer.write(totals.cells)
    }

    init(from reader: inout WireReader) throws(WireError) {
        points = try reader.value()
        names = try reader.value()
        totals = PortTotals(termCount: try reader.integer(in: 0...HistoryMetricsQuery.termsMax))
        for port in try reader.value([PortID].self) { _ = totals.row(of: port) }
        let cells: [PortTotal] = try reader.value()
        guard cells.count == totals.cells.count else { throw reader.fault(.badValue) }
        totals.cells = cells
    }
}
