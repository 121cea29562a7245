// Runs a query for port counters on all hosts: one scan for the aggregates and the ranking of ports, and one for their series.

internal import Bytes
internal import Queries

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
        let arrivals = query.interval.lowerBound..<min(query.interval.upperBound + HistorySnapshot.pollingMax, historyTimeMax)
        return try await admitted {
            try await run.result(
                try await plan(SurveyRequest(agents: query.agents, interval: arrivals, reading: .ports), isExact: query.isExact))
        }
    }
}

private struct MetricQueryRun {
    let query: HistoryMetricsQuery
    let steps: Steps

    /// The end of an outage is known only roughly, so polls that arrive this shortly before it may follow the outage.
    private static let outageEndError = 5 * second

    func result(_ plan: ScanPlan) async throws -> HistoryMetrics {
        let (all, report) = try await scan(plan, ports: nil), coverage = plan.coverage(steps, unreadable: report.unreadable)
        let top = query.terms.indices.map { query.terms[$0].aggregation == nil ? topPorts(of: $0, all.totals) : [] }
        try steps.check(seriesCount: top.joined().count)
        let single = top.joined().isEmpty ? PortScan(points: []) : try await scan(plan, ports: top).0
        let unpolledOfAll = query.terms.contains { $0.aggregation != nil } ? try await unpolled(plan, ports: nil) : []
        let unpolledOfSingle = top.joined().isEmpty ? [] : try await unpolled(plan, ports: top)

        var result = HistoryMetrics(), number = 0
        result.resolution = Int64(report.coarsest)
        result.isTruncated = report.isTruncated || all.totals.isFull
        result.gaps = coverage.gaps
        result.firstUnrecorded = plan.unrecorded(in: steps.interval, unreadable: report.unreadable).first
        for (index, term) in query.terms.enumerated() {
            if let aggregation = term.aggregation {
                var series = aggregate(index, aggregation, all, held: plan.held)
                for step in series.points.indices where unpolledOfAll.contains(index * steps.count + step) { series.points[step] = nil }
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
                (series.points, series.maxima) = (means.map(\.value), means.map { $0.isEmpty ? nil : $0.maximum })
                for step in series.points.indices where unpolledOfSingle.contains(number * steps.count + step) {
                    series.points[step] = nil
                    series.maxima[step] = nil
                }
                result.series.append(series)
                number += 1
            }
        }
        return result
    }

    /// The points within outages during which no poll of their series arrived, as indices into `PortScan.points`. The first poll after
    /// an outage has the mean since the last one before it, which says nothing about a single step.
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
        let terms = query.terms.map { PortTerm(metric: $0.metric, ifIndex: $0.ifIndex) }, portCount = ports?.joined().count
        var all = PortScan(
            points: Array(repeating: Mean(), count: (portCount ?? terms.count) * steps.count), totals: PortTotals(termCount: terms.count),
            names: Array(repeating: nil, count: portCount ?? 0))
        let report = try await plan.scan {
            PortsRequest(selection: $0, steps: steps, terms: terms, ports: ports)
        } merge: { part in
            guard part.points.count == all.points.count, part.names.count == all.names.count, part.totals.termCount == terms.count
            else { throw HistoryError.invalidResponse }
            for index in part.points.indices { all.points[index].merge(part.points[index]) }
            all.names = zip(all.names, part.names).map { [$0, $1].compactMap(\.self).min() }
            all.totals.merge(part.totals)
        }
        return (all, report)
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
        return ranks.ordered { ($1.rank, $1.mean, $0.port) < ($0.rank, $0.mean, $1.port) }.prefix(query.count).map(\.port)
    }

    private func aggregate(_ term: Int, _ aggregation: HistoryMetricsQuery.Aggregation, _ scan: PortScan, held: Intervals) -> PortSeries {
        var series = PortSeries(term: term)
        let means = Array(scan.points[(term * steps.count)...].prefix(steps.count))
        switch aggregation {
        case .max: series.points = means.map { $0.isEmpty ? nil : $0.maximum }
        case .min: series.points = means.map { $0.isEmpty ? nil : $0.minimum }
        case .avg: series.points = means.map(\.value)
        case .sum:
            let ports = stride(from: term, to: scan.totals.cells.count, by: scan.totals.termCount).map { scan.totals.cells[$0] }
            series.points = sums(means, ports.filter { !$0.mean.isEmpty }, held: held)
        }
        return series
    }

    /// Ports are polled at different times, so the sum would fall towards the present. Like the live tables, it therefore assumes that
    /// a port continues at its last rate until its next poll is due; likewise before its first poll.
    private func sums(_ means: [Mean], _ ports: [PortTotal], held: Intervals) -> [Double?] {
        guard let start = ports.map(\.first.time).min(), let end = ports.map(\.last.time).max(), start < end else {
            return means.map { _ in nil }
        }
        let known = (start..<end).clamped(to: steps.interval)
        var means = means
        func extend(_ edge: PortTotal.Edge, over interval: Range<Int64>) {
            guard Double(interval.count) <= 1.25 * Double(edge.pollLength) else { return }
            steps.forEach(overlapping: interval.clamped(to: known)) { means[$0].add(edge.value, maximum: edge.value, for: $1) }
        }
        for port in ports {
            extend(port.first, over: start..<port.first.time)
            extend(port.last, over: port.last.time..<end)
        }
        return means.indices.map { step in
            let seconds = Double(held.clamped(to: steps[step].clamped(to: known)).duration) / 1e9
            return means[step].isEmpty || seconds == 0 ? nil : Double(Float(means[step].sum.value / seconds))
        }
    }
}
