// Runs a query for port counters on all sources: one scan for the aggregates and the ranking of ports, and one for
// their series.

internal import AgentCoverage
internal import Bytes
internal import QueryScope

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
                        agents: query.agents, interval: arrivals, reading: .ports, needsNames: query.filter.needsNames),
                    isExact: query.isExact))
        }
    }
}

private struct MetricQueryRun {
    let query: HistoryMetricsQuery
    let steps: Steps

    /// The end of an outage is known only roughly, so polls that arrive this shortly before it may follow the outage.
    private static let outageEndError = 5 * second

    private var scanner: PortScanner {
        let terms = query.terms.map { PortTerm(metric: $0.metric, ifIndex: $0.ifIndex) }
        return PortScanner(steps: steps, terms: terms, filter: query.filter)
    }

    func result(_ plan: ScanPlan) async throws -> HistoryMetrics {
        var report = ScanReport()
        let ranking = try PortRanking(query, scanner, plan)
        let all = try await scanner.digestsBySource(PortSources(plan.parts), ranking.nominations, &report)
        if let readable = plan.excluding(report.unreadable) { return try await result(readable) }
        let top = try await ranking.top(all, &report)
        try steps.check(seriesCount: top.joined().count)
        let single = try await scanner.series(of: top, plan, &report)
        var aggregation = PortAggregation(query.terms, scanner, plan)
        let aggregates = try await aggregation.points(all)
        report.merge(aggregation.report)
        if let readable = plan.excluding(report.unreadable) { return try await result(readable) }
        let coverage = plan.coverage(steps, unreadable: report.unreadable)
        let unpolledOfAll = query.terms.contains { $0.aggregation != nil } ? try await unpolled(plan, ports: nil) : []
        let unpolledOfSingle = top.joined().isEmpty ? [] : try await unpolled(plan, ports: top)
        var naming = PortNaming(plan)
        let names: [PortID: PortName] = try await naming.latestNames(of: Set(top.joined()))

        var result = HistoryMetrics()
        var number = 0
        result.resolution = Int64(report.coarsest)
        result.isTruncated = report.isTruncated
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
                series.interfaceName = names[port]?.assigned ?? names[port]?.own
                series.mean = total.value
                series.seconds = total.seconds.value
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
        for outage in plan.timesWithLosses.ranges where outage.overlaps(steps.interval) {
            let visible = outage.clamped(to: steps.interval)
            let overlapping = steps.index(of: visible.lowerBound)...steps.index(of: visible.upperBound - 1)
            let within = overlapping.filter { steps[$0].clamped(to: outage) == steps[$0] }
            let certain = Intervals(from: outage.lowerBound, to: outage.upperBound - MetricQueryRun.outageEndError)
            guard !within.isEmpty, !certain.isEmpty else { continue }
            outages.append((overlapping, within))
            arrivals.formUnion(certain)
        }
        guard !outages.isEmpty else { return [] }
        let polled = try await means(plan.restricted(to: arrivals), ports: ports)
        var points: Set<Int> = []
        for first in stride(from: 0, to: polled.count, by: steps.count) {
            for outage in outages where outage.overlapping.allSatisfy({ polled[first + $0].isEmpty }) {
                points.formUnion(outage.within.map { first + $0 })
            }
        }
        return points
    }

    private func means(_ plan: ScanPlan, ports: [[PortID]]?) async throws -> [Mean] {
        var report = ScanReport()
        if let ports { return try await scanner.series(of: ports, plan, &report).points }
        let goals = query.terms.map { _ in PortDigest.Goal() }
        return try await scanner.digestsBySource(PortSources(plan.parts), goals, &report).flatMap(\.points)
    }
}
