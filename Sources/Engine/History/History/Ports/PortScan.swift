// The result of a scan of port counters. Merging gives the same result in any order.

internal import Vectors
internal import Wire

/// A mean weighted by time, with the extremes.
struct Mean: Sendable, BitwiseCopyable {
    /// A duration in the forms that terms need. The polls of a datagram share theirs.
    struct Weight: Sendable, BitwiseCopyable {
        let nanoseconds: Int64
        fileprivate let seconds: Double
        fileprivate var fixed = FixedSum()

        @inline(__always)
        init(_ nanoseconds: Int64) {
            self.nanoseconds = nanoseconds
            seconds = Double(nanoseconds) / 1e9
            fixed.add(seconds)
        }
    }

    /// The part that is added up.
    struct Term: Sendable, BitwiseCopyable {
        fileprivate var sum = FixedSum(), seconds = FixedSum()

        init() {}

        @inline(__always)
        init(_ value: Double, for weight: Weight) {
            if value != 0 { sum.add(value * weight.seconds) }
            seconds = weight.fixed
        }

        @inline(__always)
        mutating func add(_ other: Term) {
            sum.add(other.sum)
            seconds.add(other.seconds)
        }

        @inline(__always)
        mutating func subtract(_ other: Term) {
            sum.subtract(other.sum)
            seconds.subtract(other.seconds)
        }
    }

    private var total = Term()
    private(set) var minimum = Double.infinity, maximum = -Double.infinity

    /// Value × seconds.
    var sum: FixedSum { total.sum }
    var seconds: FixedSum { total.seconds }
    var isEmpty: Bool { minimum > maximum }

    /// Rounded to the precision with which port counters are stored.
    var value: Double? {
        isEmpty ? nil : Double(Float(min(max(sum.value / max(1e-9, seconds.value), minimum), maximum)))
    }

    @inline(__always)
    mutating func add(_ value: Double, maximum peak: Double, for weight: Weight) {
        add(Term(value, for: weight))
        extend(minimum: value, maximum: max(value, peak))
    }

    mutating func merge(_ other: Mean) {
        add(other.total)
        extend(minimum: other.minimum, maximum: other.maximum)
    }

    @inline(__always)
    mutating func add(_ term: Term) { total.add(term) }

    @inline(__always)
    mutating func extend(minimum least: Double, maximum most: Double) {
        if least < minimum { minimum = least }
        if most > maximum { maximum = most }
    }
}

/// One metric of one port over the whole interval.
struct PortTotal: Sendable, BitwiseCopyable {
    /// The start of the first poll or the end of the last one.
    struct Edge: Sendable, BitwiseCopyable {
        var time: Int64, pollLength: Int64 = 0, value = 0.0
    }

    var mean = Mean()
    var first = Edge(time: .max), last = Edge(time: 0)

    @inline(__always)
    mutating func add(
        _ value: Double, maximum: Double, over interval: Range<Int64>, _ weight: Mean.Weight, pollLength: Int64
    ) {
        mean.add(value, maximum: maximum, for: weight)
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
    private var index = PortIndex()

    /// Limit for the number of ports. Scans with more are split.
    static let countMax = 1 << 18
    private static let cellsMax = 1 << 19
    /// Beyond this, the cells get all of their memory at once, so that they are never copied.
    private static let smallCellsMax = 1 << 13

    init(termCount: Int) { self.termCount = termCount }

    var isFull: Bool { ports.count >= portsMax }
    private var portsMax: Int { min(Self.countMax, (Self.cellsMax - 1) / max(1, termCount) + 1) }

    /// The position of each port in `ports`. That of a new port beyond the limit is not less than their count.
    mutating func positions(of listed: [PortID]) -> Vector {
        let positions = index.numbers(of: listed, inserts: !isFull)
        ports += listed.gathered(positions.firstIndices(of: ports.count..<min(index.count, portsMax)))
        if ports.count * termCount > Self.smallCellsMax { cells.reserveInLargePages(portsMax * termCount) }
        cells += repeatElement(PortTotal(), count: ports.count * termCount - cells.count)
        return positions
    }

    mutating func merge(_ other: PortTotals) {
        for (index, position) in positions(of: other.ports).enumerated() where position < ports.count {
            for term in 0..<termCount {
                cells[Int(position) * termCount + term].merge(other.cells[index * termCount + term])
            }
        }
    }
}

struct PortScan: Sendable {
    /// The steps of the first series, then those of the second, and so on.
    var points: [Mean]
    var totals = PortTotals(termCount: 0)

    mutating func merge(_ other: PortScan) throws {
        guard other.points.count == points.count, other.totals.termCount == totals.termCount else {
            throw HistoryError.invalidResponse
        }
        points.merge(other.points)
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
        total.sum = try reader.value()
        total.seconds = try reader.value()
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
        writer.write(totals.termCount)
        writer.write(totals.ports)
        writer.write(totals.cells)
    }

    init(from reader: inout WireReader) throws(WireError) {
        points = try reader.value()
        totals = PortTotals(termCount: try reader.integer(in: 0...HistoryMetricsQuery.termsMax))
        _ = totals.positions(of: try reader.value())
        let cells: [PortTotal] = try reader.value()
        guard cells.count == totals.cells.count else { throw reader.fault(.badValue) }
        totals.cells = cells
    }
}
