// The scan of port counters in one process: the totals of each port, and series of single ports or of all together.

internal import Bytes
internal import NetworkModel
internal import Queries
internal import SFlow
internal import ShardEngine
internal import Wire

struct PortID: Hashable, Comparable, Sendable {
    let agent: IPAddress
    let ifIndex: UInt32

    static func < (a: PortID, b: PortID) -> Bool { (a.agent, a.ifIndex) < (b.agent, b.ifIndex) }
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

    static let number: UInt8 = 3

    var namedAgents: AgentSelector? { ports.map { .listed(addresses: Set($0.joined().map(\.agent)), names: []) } }

    var seriesCount: Int { ports?.joined().count ?? terms.count }

    func respond(_ context: ScanContext) -> Scanned<PortScan> { respond(context, filter: .none) }

    /// - Parameter partition: if it can be split, the scan ends as soon as it has too many ports.
    func respond(_ context: ScanContext, filter: PortFilter, partition: AgentPartition? = nil) -> Scanned<PortScan> {
        var scan = PortScan(points: Array(repeating: Mean(), count: seriesCount * steps.count))
        var report = ScanReport()
        guard let bounds = selection.bounds else { return Scanned(report: report, result: scan) }
        let identities = ScannedIdentities(context, selection)
        var series: [PortID: [(term: Int, series: Int)]] = [:]
        for (index, (term, port)) in (ports ?? []).enumerated().flatMap({ term, ports in ports.map { (term, $0) } })
            .enumerated()
        {
            series[port, default: []].append((term, index))
            scan.names.append(identities.name(of: port))
        }
        let all = terms.indices.map { (term: $0, series: $0) }
        var totals = PortTotals(termCount: terms.count)
        let listed = ports == nil ? context.addresses(selection.agents) : Set(series.keys.map(\.agent))
        let scope = PortScope(agents: filter.agents(among: listed), partition: partition ?? .all, filter: filter)
        let canSplit = partition?.canSplit == true
        report.unreadable = context.scanPorts(selection, in: bounds, scope, until: { canSplit && totals.isFull }) {
            port, point, tier in
            let interval = point.interval.clamped(to: steps.interval)
            guard !interval.isEmpty, let targets = ports == nil ? all : series[port] else { return }
            report.coarsest = max(report.coarsest, Int(Layer.portSteps[tier]))
            let row = ports == nil ? totals.row(of: port) : nil
            for (term, series) in targets where terms[term].ifIndex ?? port.ifIndex == port.ifIndex {
                let mean = Double(point.means[terms[term].metric])
                let maximum = Double(point.maxima[terms[term].metric])
                guard mean.isFinite, maximum.isFinite else { continue }
                if let row {
                    totals.cells[row + term].add(
                        mean, maximum: maximum, over: interval, pollLength: Int64(point.interval.count))
                }
                steps.forEach(overlapping: interval) {
                    scan.points[series * steps.count + $0].add(mean, maximum: maximum, for: $1)
                }
            }
        }
        (scan.totals, report.isTruncated) = (totals, totals.isFull)
        return Scanned(report: report, result: scan)
    }
}

/// The ports of a selection that a scan reads.
struct PortScope {
    /// nil for all.
    var agents: Set<IPAddress>?
    var partition = AgentPartition.all
    var filter = PortFilter.none
}

extension ScannedAgent {
    /// The port that had an ifIndex at these times, as it is now; nil if it is not selected.
    @inline(__always)
    func port(_ ifIndex: UInt32, from start: Int64, to end: Int64, _ filter: PortFilter, _ wanted: PortClass?)
        -> PortID?
    {
        let agent = at(end)
        let port = PortID(agent: agent.currentAddress, ifIndex: agent.currentIfIndex(ifIndex))
        // A poll across a renumbering mixes two ports.
        let earlier = at(start)
        let isOnePort = earlier.currentIfIndex(ifIndex) == port.ifIndex && earlier.currentAddress == port.agent
        guard isOnePort, agent.isInScope else { return nil }
        guard agent.isSelected(ifIndex, by: filter.attributes), filter.lists(port) else { return nil }
        let source = DataSource(classNumber: 0, index: ifIndex)
        guard agent.admits(source), wanted == nil || agent.portClass(source) == wanted else { return nil }
        return port
    }
}

extension ScanContext {
    /// Calls `body` with each selected poll or rollup. The port has its current ifIndex, and the point has the one
    /// of its time.
    /// - Returns: the times that could not be read.
    func scanPorts(
        _ selection: Selection, in bounds: Range<Int64>, _ scope: PortScope, until isDone: () -> Bool = { false },
        _ body: (PortID, PortPoint, _ tier: Int) -> Void
    ) -> Intervals {
        let snapshot = HistorySnapshot(store)
        let portClass = selection.agents.portClass
        let parts = snapshot.portParts(in: bounds, tier: min(selection.level, Layer.ports.count - 1))
        var agents = ScannedAgents(self, selection, partition: scope.partition)
        let rollups = parts.filter { $0.level > 0 }.map {
            (end: $0.interval.upperBound, arrivals: snapshot.rolledUp(tier: $0.level))
        }
        func visit(_ entry: Entry, _ payload: RawSpan, _ part: HistorySnapshot.Part) {
            guard let agent = agents[entry.agent], part.level > 0 || agent.times.contains(entry.arrival) else { return }
            // A rollup may reach into times that are read from another tier or another worker.
            let ranges = part.level > 0 ? agent.times.clamped(to: part.interval).ranges : []
            // The first polls reach back into the time of a rollup, which may include them.
            let isInRollup = rollups.contains {
                $0.end == part.interval.lowerBound && $0.arrivals.contains(entry.arrival)
            }
            PortPoint.forEach(in: payload, arrival: entry.arrival, isRollup: part.level > 0) { point in
                let end = point.interval.upperBound
                guard let port = agent.port(point.ifIndex, from: point.start, to: end, scope.filter, portClass) else {
                    return
                }
                guard part.level > 0 else {
                    var poll = point
                    if isInRollup { poll.interval = point.interval.clamped(to: part.interval) }
                    if !poll.interval.isEmpty { body(port, poll, 0) }
                    return
                }
                for range in ranges where range.overlaps(point.interval) {
                    var clamped = point
                    clamped.interval = point.interval.clamped(to: range)
                    body(port, clamped, part.level)
                }
            }
        }
        var unreadable = Intervals()
        for (listed, partition) in selection.identities.reads(of: scope.agents, in: scope.partition) {
            let damaged = snapshot.read(
                parts, agents: listed, hashRange: partition.hashes, isCancelled: { isCancelled() || isDone() }
            ) { visit($0, $1, $2) }
            unreadable.formUnion(damaged)
        }
        return unreadable
    }
}

extension HistorySnapshot {
    /// The longest polling interval for which a poll that arrives after the end of a query is found.
    static let pollingMax = 300 * second

    /// The arrivals of the polls that a tier includes.
    func rolledUp(tier: Int) -> Intervals { timeline.clockTimes(Intervals(0..<metadata.rolledUntil[tier])) }

    /// What has to be read for the port counters of an interval: the wanted tier, else a finer one, else a coarser one.
    /// - Returns: parts whose level is their tier.
    func portParts(in interval: Range<Int64>, tier wanted: Int) -> [Part] {
        var left = Intervals(interval)
        var parts: [Part] = []
        for tier in Array((0...wanted).reversed()) + (wanted + 1..<Layer.ports.count) {
            let layer = Layer.ports.lowerBound + tier
            let times = left.intersection(rolledUp(tier: tier)).subtracting(missing(of: layer))
            // A rollup has the time of the end of its step.
            let reach = tier == 0 ? 0 : Layer.portSteps[tier] + HistorySnapshot.pollingMax
            parts += times.ranges.map { Part(layer: layer, interval: $0, level: tier, reach: reach) }
            left = left.subtracting(times)
        }
        return parts
    }
}

extension Steps {
    /// Calls `body` with each step that overlaps a part of the query's interval, and with the length of the overlap.
    @inline(__always)
    func forEach(overlapping range: Range<Int64>, _ body: (_ step: Int, _ overlap: Int64) -> Void) {
        guard !range.isEmpty else { return }
        for step in index(of: range.lowerBound)...index(of: range.upperBound - 1) {
            body(step, Int64(self[step].clamped(to: range).count))
        }
    }
}

// MARK: Messages

extension PortID: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(ifIndex)
    }

    init(from reader: inout WireReader) throws(WireError) {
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
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            selection: try reader.value(), steps: try reader.value(), terms: try reader.value(),
            ports: try reader.value())
        guard terms.count <= HistoryMetricsQuery.termsMax, ports?.count ?? terms.count == terms.count,
            seriesCount * steps.count <= Steps.pointsMax
        else { throw reader.fault(.badValue) }
    }
}
