// Runs a query for port counters on all hosts: one scan for the aggregates and the ranking of ports, and one for their
// series.

internal import Bytes
internal import NetworkModel
internal import Queries
internal import ShardEngine

extension HistoryCoordinator {
    /// - Throws: `QueryError` for an invalid query, and ``HistoryError``.
    package func metrics(_ query: HistoryMetricsQuery) async throws -> HistoryMetrics {
        guard (1...HistoryMetricsQuery.termsMax).contains(query.terms.count) else {
            throw QueryError("a query needs between 1 and \(HistoryMetricsQuery.termsMax) metrics")
        }
        guard (0...HistoryMetricsQuery.countMax).contains(query.count) else {
            throw QueryError("n must be between 0 and \(HistoryMetricsQuery.countMax)")
        }
        let run = MetricQueryRun(query: query, steps: try Steps(query.interval, step: query.step))
        try run.steps.check(seriesCount: query.terms.count)
        // A poll describes the time before its arrival.
        let arrivals =
            query.interval.lowerBound..<min(query.interval.upperBound + HistorySnapshot.pollingMax, historyTimeMax)
        return try await admitted {
            try await run.result(
                try await plan(
                    SurveyRequest(
                        agents: query.agents, interval: arrivals, reading: .ports, needsNames: query.filter != .none),
                    isExact: query.isExact))
        }
    }
}

private struct MetricQueryRun {
    let query: HistoryMetricsQuery
    let steps: Steps

    /// The end of an outage is known only roughly, so polls that arrive this shortly before it may follow the outage.
    private static let outageEndError = 5 * second
    /// Limit for the additional scans of an interval with gaps.
    private static let runsMax = 32

    func result(_ plan: ScanPlan) async throws -> HistoryMetrics {
        var (all, report) = try await scan(plan, ports: nil)
        if let readable = plan.excluding(report.unreadable) { return try await result(readable) }
        let top = query.terms.indices.map { query.terms[$0].aggregation == nil ? topPorts(of: $0, all.totals) : [] }
        try steps.check(seriesCount: top.joined().count)
        let single = top.joined().isEmpty ? PortScan(points: []) : try await scan(plan, ports: top, &report)
        let aggregates = try await aggregates(plan, all, &report)
        if let readable = plan.excluding(report.unreadable) { return try await result(readable) }
        let coverage = plan.coverage(steps, unreadable: report.unreadable)
        let unpolledOfAll = query.terms.contains { $0.aggregation != nil } ? try await unpolled(plan, ports: nil) : []
        let unpolledOfSingle = top.joined().isEmpty ? [] : try await unpolled(plan, ports: top)

        var result = HistoryMetrics()
        var number = 0
        result.resolution = Int64(report.coarsest)
        result.isTruncated = report.isTruncated || all.totals.isFull
        result.gaps = coverage.gaps
        result.agentGaps = try await plan.agentCoverage(steps).gaps.filter { $0.cause != .unsampled }
        result.firstUnrecorded = plan.unrecorded(in: steps.interval, unreadable: report.unreadable).first
        for (index, term) in query.terms.enumerated() {
            if term.aggregation != nil {
                var series = PortSeries(term: index)
                series.points = aggregates[index]
                for step in series.points.indices where unpolledOfAll.contains(index * steps.count + step) {
                    series.points[step] = nil
                }
                series.summarize()
                result.series.append(series)
            }
            for port in top[index] {
                let means = single.points[(number * steps.count)...].prefix(steps.count)
                let total = means.reduce(into: Mean()) { $0.merge($1) }
                var series = PortSeries(term: index, port: (port.agent, port.ifIndex))
                series.interfaceName = single.names[number]
                series.mean = total.value
                series.maximum = total.isEmpty ? nil : total.maximum
                series.minimum = total.isEmpty ? nil : total.minimum
                (series.points, series.maxima) = (means.map(\.value), means.map { $0.isEmpty ? nil : $0.maximum })
                // The first poll after a gap reaches back into it.
                let recorded = coverage.limited(to: plan.held(of: port.agent), steps).steps
                for step in recorded.indices
                where recorded[step].seconds == 0 || unpolledOfSingle.contains(number * steps.count + step) {
                    series.points[step] = nil
                    series.maxima[step] = nil
                }
                result.series.append(series)
                number += 1
            }
        }
        return result
    }

    /// The points within outages during which no poll of their series arrived, as indices into `PortScan.points`. The
    /// first poll after an outage has the mean since the last one before it, which says nothing about a single step.
    private func unpolled(_ plan: ScanPlan, ports: [[PortID]]?) async throws -> Set<Int> {
        var arrivals = Intervals()
        var outages: [(overlapping: ClosedRange<Int>, within: [Int])] = []
        for outage in plan.outages.ranges where outage.overlaps(steps.interval) {
            let visible = outage.clamped(to: steps.interval)
            let overlapping = steps.index(of: visible.lowerBound)...steps.index(of: visible.upperBound - 1)
            let within = overlapping.filter { steps[$0].clamped(to: outage) == steps[$0] }
            let certain = Intervals(from: outage.lowerBound, to: outage.upperBound - MetricQueryRun.outageEndError)
            guard !within.isEmpty, !certain.isEmpty else { continue }
            outages.append((overlapping, within))
            arrivals.formUnion(certain)
        }
        guard !outages.isEmpty else { return [] }
        let polled = try await scan(plan.restricted(to: arrivals), ports: ports).0.points
        var points: Set<Int> = []
        for first in stride(from: 0, to: polled.count, by: steps.count) {
            for outage in outages where outage.overlapping.allSatisfy({ polled[first + $0].isEmpty }) {
                points.formUnion(outage.within.map { first + $0 })
            }
        }
        return points
    }

    private func scan(_ plan: ScanPlan, ports: [[PortID]]?) async throws -> (PortScan, ScanReport) {
        let terms = query.terms.map { PortTerm(metric: $0.metric, ifIndex: $0.ifIndex) }
        let portCount = ports?.joined().count
        var all = PortScan(
            points: Array(repeating: Mean(), count: (portCount ?? terms.count) * steps.count),
            totals: PortTotals(termCount: terms.count),
            names: Array(repeating: nil, count: portCount ?? 0))
        func request(_ selection: Selection) -> PortsRequest {
            PortsRequest(selection: selection, steps: steps, terms: terms, ports: ports)
        }
        func merge(_ part: PortScan) throws {
            guard part.points.count == all.points.count, part.names.count == all.names.count,
                part.totals.termCount == terms.count
            else { throw HistoryError.invalidResponse }
            for index in part.points.indices { all.points[index].merge(part.points[index]) }
            all.names = zip(all.names, part.names).map { [$0, $1].compactMap(\.self).min() }
            all.totals.merge(part.totals)
        }
        let report =
            query.filter == .none
            ? try await plan.scan(request, merge: merge)
            : try await plan.scan({ FilteredPortsRequest(request: request($0), filter: query.filter) }, merge: merge)
        return (all, report)
    }

    private func scan(_ plan: ScanPlan, ports: [[PortID]]?, _ report: inout ScanReport) async throws -> PortScan {
        let (found, own) = try await scan(plan, ports: ports)
        report.merge(own)
        return found
    }

    private func topPorts(of term: Int, _ totals: PortTotals) -> [PortID] {
        let ranks = totals.ports.enumerated().compactMap { index, port -> (rank: Double, mean: Double, port: PortID)? in
            let values = totals.cells[index * totals.termCount + term].mean
            guard let mean = values.value else { return nil }
            switch query.ranking {
            case .mean: return (mean, mean, port)
            case .max: return (values.maximum, mean, port)
            case .min: return (-values.minimum, mean, port)
            }
        }
        let ranked = ranks.ordered { ($1.rank, $1.mean, $0.port) < ($0.rank, $0.mean, $1.port) }.map(\.port)
        let extra = Set(query.extraPorts[term, default: []].map { PortID(agent: $0.agent, ifIndex: $0.ifIndex) })
        return ranked.prefix(query.count) + ranked.dropFirst(query.count).filter(extra.contains)
    }

    /// The points of each term that has an aggregation. Each run of times between two gaps is scanned on its own,
    /// because sums need the first and the last poll of each port in it.
    private func aggregates(_ plan: ScanPlan, _ all: PortScan, _ report: inout ScanReport) async throws -> [[Double?]] {
        guard query.terms.contains(where: { $0.aggregation != nil }) else { return [] }
        let times = plan.combinable(in: steps.interval)
        let runsPerScan = times.ranges.count / MetricQueryRun.runsMax + 1
        var means = Array(repeating: Mean(), count: all.points.count)
        var seconds = Array(repeating: 0.0, count: all.points.count)
        for first in stride(from: 0, to: times.ranges.count, by: runsPerScan) {
            let run = times.ranges[first...].prefix(runsPerScan).reduce(into: Intervals()) { $0.insert($1) }
            let part = run == plan.held ? all : try await scan(plan.restricted(to: run), ports: nil, &report)
            for (index, term) in query.terms.enumerated() {
                let offset = index * steps.count
                var points = Array(part.points[offset...].prefix(steps.count))
                if term.aggregation == .sum {
                    guard
                        let known = extend(
                            &points, part.totals.polled(index), in: run, of: all.totals.polled(index).count)
                    else {
                        continue
                    }
                    for step in points.indices {
                        seconds[offset + step] += Double(known.clamped(to: steps[step]).duration) / 1e9
                    }
                }
                for step in points.indices { means[offset + step].merge(points[step]) }
            }
        }
        return query.terms.enumerated().map { index, term in
            (0..<steps.count).map { step in
                let mean = means[index * steps.count + step]
                let seconds = seconds[index * steps.count + step]
                guard !mean.isEmpty, times.overlaps(steps[step]) else { return nil }
                switch term.aggregation {
                case .max: return mean.maximum
                case .min: return mean.minimum
                case .avg: return mean.value
                case .sum: return seconds > 0 ? Double(Float(mean.sum.value / seconds)) : nil
                case nil: return nil
                }
            }
        }
    }

    /// Ports are polled at different times, so the sum would fall towards the present, and towards a gap. Like the live
    /// tables, it therefore assumes that a port continues at its last rate until its next poll is due; likewise before
    /// its first poll.
    /// - Returns: the times that the means then cover; nil if the run is too short for all ports to have been polled.
    private func extend(_ means: inout [Mean], _ ports: [PortTotal], in run: Intervals, of portCount: Int) -> Intervals?
    {
        guard let start = ports.map(\.first.time).min(), let end = ports.map(\.last.time).max(), start < end,
            let bounds = run.bounds,
            ports.count == portCount
                || run.duration >= 2 * min(ports.map(\.last.pollLength).max() ?? 0, HistorySnapshot.pollingMax)
        else { return nil }
        let known = (start..<end).clamped(to: steps.interval)
        func extend(_ edge: PortTotal.Edge, over interval: Range<Int64>) {
            guard Double(interval.count) <= 1.25 * Double(edge.pollLength) else { return }
            steps.forEach(overlapping: interval.clamped(to: known)) {
                means[$0].add(edge.value, maximum: edge.value, for: $1)
            }
        }
        for port in ports {
            extend(port.first, over: start..<port.first.time)
            extend(port.last, over: port.last.time..<end)
        }
        return Intervals(known).subtracting(Intervals(bounds).subtracting(run))
    }
}

extension PortTotals {
    /// The ports that have a value of a term.
    fileprivate func polled(_ term: Int) -> [PortTotal] {
        stride(from: term, to: cells.count, by: termCount).map { cells[$0] }.filter { !$0.mean.isEmpty }
    }
}
