// Extrapolates the first and the last poll of each port to the start and the end of a sum; see `PortAggregation`.

internal import Wire

struct PortEdges {
    private let steps: Steps
    /// The first and last polls that leave a part of the interval uncovered.
    private var firsts: [PortTotal.Edge] = [], lasts: [PortTotal.Edge] = []

    /// A poll is overdue after so many polling intervals.
    private static let pollsUntilOverdue = 1.25

    init(_ steps: Steps) { self.steps = steps }

    var count: Int { firsts.count + lasts.count }

    mutating func add(_ totals: PortTotals, term: Int) {
        for index in stride(from: term, to: totals.cells.count, by: totals.termCount) {
            let total = totals.cells[index]
            guard !total.mean.isEmpty else { continue }
            if total.first.time > steps.interval.lowerBound { firsts.append(total.first) }
            if total.last.time < steps.interval.upperBound { lasts.append(total.last) }
        }
    }

    /// What that adds to each step.
    func extrapolated(toStart start: Int64) -> [Mean] { extrapolate(firsts) { (start, $0) } }
    func extrapolated(toEnd end: Int64) -> [Mean] { extrapolate(lasts) { ($0, end) } }

    private func extrapolate(_ edges: [PortTotal.Edge], over times: (Int64) -> (Int64, Int64)) -> [Mean] {
        var means = StepMeans(seriesCount: 1, steps)
        for edge in edges {
            let (from, to) = times(edge.time)
            guard from < to, Double(to - from) <= Self.pollsUntilOverdue * Double(edge.pollLength) else { continue }
            let interval = (from..<to).clamped(to: steps.interval)
            if !interval.isEmpty { means.add(edge.value, maximum: edge.value, over: interval, to: 0) }
        }
        return means.points
    }
}

/// What extrapolation to a digest's own start and end adds to each step; nil where that takes another scan.
struct ExtrapolatedEdges: Sendable {
    var head: [Mean]?, tail: [Mean]?
}

extension ExtrapolatedEdges: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(head)
        writer.write(tail)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(head: try reader.value(), tail: try reader.value())
    }
}

extension [Mean] {
    /// Step by step.
    mutating func merge(_ other: [Mean]) { for index in indices { self[index].merge(other[index]) } }
}
