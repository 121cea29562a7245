// The scan of port counters in one process: the totals of each port, and series of single ports or of all together.

package import Bytes
internal import QueryScope
internal import SFlow
internal import Vectors
package import Wire

package struct PortID: Hashable, Comparable, Sendable, BitwiseCopyable {
    package let agent: IPAddress
    package let ifIndex: UInt32

    package init(agent: IPAddress, ifIndex: UInt32) {
        self.agent = agent
        self.ifIndex = ifIndex
    }

    package static func < (a: PortID, b: PortID) -> Bool { (a.agent, a.ifIndex) < (b.agent, b.ifIndex) }
}

/// A metric of all selected ports, or of those with one ifIndex.
struct PortTerm: Sendable {
    /// Index into `PortReading.metrics`.
    let metric: Int
    let ifIndex: UInt32?
}

struct PortsRequest: HistoryRequest {
    let selection: Selection
    let steps: Steps
    let terms: [PortTerm]
    /// For each term, the ports that get a series each. nil for one series per term, together with the totals of all
    /// ports.
    let ports: [[PortID]]?
    var filter = PortFilter.none

    static let number: UInt8 = 3

    var seriesCount: Int { ports?.joined().count ?? terms.count }

    func respond(_ context: ScanContext) -> Scanned<PortScan> { respond(context, partition: nil) }

    /// - Parameter partition: if it can be split, the scan ends as soon as it has too many ports.
    func respond(_ context: ScanContext, partition: AgentPartition?) -> Scanned<PortScan> {
        var means = StepMeans(seriesCount: seriesCount, steps)
        var report = ScanReport()
        guard let bounds = selection.bounds else {
            return Scanned(report: report, result: PortScan(points: means.points))
        }
        var totals = PortTotals(termCount: terms.count)
        var listed = ports.map(ListedPorts.init)
        let agents = ports.map { Set($0.joined().map(\.agent)) } ?? context.addresses(selection.agents)
        let scope = PortScope(
            agents: filter.agents(among: agents), partition: partition ?? .all, filter: filter,
            metrics: Set(terms.map(\.metric)), interval: steps.interval)
        let canSplit = partition?.canSplit == true
        report.unreadable = context.scanPorts(selection, in: bounds, scope, until: { canSplit && totals.isFull }) {
            polls in
            let positions = listed?.index.numbers(of: polls.ports, inserts: false) ?? totals.positions(of: polls.ports)
            guard listed == nil || positions.smallest != TupleNumbering.absent else { return }
            report.coarsest = max(report.coarsest, Int(Layer.portSteps[polls.tier]))
            for term in terms.indices {
                if let listed {
                    add(polls, term: term, at: positions, to: &means, series: listed.seriesOfPort[term])
                } else {
                    add(polls, term: term, at: positions, to: &means, and: &totals)
                }
            }
        }
        report.isTruncated = totals.isFull
        var points = means.points
        if steps.count == 1 {
            for (cell, total) in totals.cells.enumerated() { points[cell % terms.count].merge(total.mean) }
        }
        return Scanned(report: report, result: PortScan(points: points, totals: totals))
    }

    private func add(
        _ polls: SelectedPolls, term: Int, at positions: Vector, to means: inout StepMeans, series: [UInt32: Int]
    ) {
        forEachValue(of: term, in: polls) { index, mean, maximum, interval in
            guard positions[index] != TupleNumbering.absent, let series = series[positions[index]] else { return }
            means.add(mean, maximum: maximum, over: interval, to: series)
        }
    }

    private func add(
        _ polls: SelectedPolls, term: Int, at positions: Vector, to means: inout StepMeans, and totals: inout PortTotals
    ) {
        let (termCount, intervals, hasOneStep) = (terms.count, polls.intervals, steps.count == 1)
        var weight = Mean.Weight(0)
        var cells = totals.cells.mutableSpan
        forEachValue(of: term, in: polls) { index, mean, maximum, interval in
            cells.span.prefetch(element: Int(positions[min(index &+ 8, positions.count &- 1)]) &* termCount &+ term)
            let cell = Int(positions[index]) * termCount + term
            // A single step gets the totals of the ports instead of each poll.
            if !hasOneStep || cell >= cells.count { means.add(mean, maximum: maximum, over: interval, to: term) }
            guard cell < cells.count else { return }
            if weight.nanoseconds != interval.count { weight = Mean.Weight(Int64(interval.count)) }
            cells[cell].add(mean, maximum: maximum, over: interval, weight, pollLength: Int64(intervals[index].count))
        }
    }

    /// Calls `body` with the index of each poll that counts for a term, its mean and maximum, and its time in the
    /// steps.
    @inline(__always)
    private func forEachValue(
        of term: Int, in polls: SelectedPolls, _ body: (Int, Double, Double, Range<Int64>) -> Void
    ) {
        let (metric, ifIndex, limits) = (terms[term].metric, terms[term].ifIndex, steps.interval)
        let (means, maxima) = (polls.columns.means[metric], polls.columns.maxima[metric])
        let (rows, ports, intervals) = (polls.rows, polls.ports, polls.intervals)
        for index in rows.indices where ifIndex == nil || ifIndex == ports[index].ifIndex {
            let (mean, maximum) = (means[code: rows[index]], maxima[code: rows[index]])
            guard mean.isFinite, maximum.isFinite else { continue }
            body(index, Double(mean), Double(maximum), intervals[index].clamped(to: limits))
        }
    }
}

/// The ports that have series of their own.
private struct ListedPorts {
    var index = PortIndex()
    /// By term, and by the number of the port.
    private(set) var seriesOfPort: [[UInt32: Int]] = []

    init(_ portsByTerm: [[PortID]]) {
        var first = 0
        for ports in portsByTerm {
            seriesOfPort.append(
                Dictionary(zip(index.numbers(of: ports, inserts: true), first...), uniquingKeysWith: min))
            first += ports.count
        }
    }
}

extension Steps {
    /// Calls `body` with each step that overlaps a part of the query's interval, and with the length of the overlap.
    @inline(__always)
    package func forEach(overlapping range: Range<Int64>, _ body: (_ step: Int, _ overlap: Int64) -> Void) {
        guard !range.isEmpty else { return }
        for step in index(of: range.lowerBound)...index(of: range.upperBound - 1) {
            body(step, Int64(self[step].clamped(to: range).count))
        }
    }
}

// MARK: Messages

extension PortID: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(ifIndex)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(agent: try reader.value(), ifIndex: try reader.value())
    }
}

extension PortTerm: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(metric)
        writer.write(ifIndex)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(metric: try reader.integer(in: 0...PortPoint.metricCount - 1), ifIndex: try reader.value())
    }
}

extension PortsRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(selection)
        writer.write(steps)
        writer.write(terms)
        writer.write(ports)
        writer.write(filter)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            selection: try reader.value(), steps: try reader.value(), terms: try reader.value(),
            ports: try reader.value(), filter: try reader.value())
        guard terms.count <= HistoryMetricsQuery.termsMax, ports?.count ?? terms.count == terms.count,
            seriesCount * steps.count <= Steps.pointsMax
        else { throw reader.fault(.badValue) }
    }
}
