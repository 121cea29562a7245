// Runs a flow query on all history sources.

internal import AgentCoverage
internal import AgentRecords
internal import Bytes
internal import FlowLanguage
internal import PacketCounting
internal import QueryScope

extension HistoryCoordinator {
    /// - Throws: `QueryError` for an invalid query, and ``HistoryError``.
    package func flows(_ query: HistoryFlowsQuery) async throws -> HistoryFlows {
        let query: HistoryFlowsQuery = addingRateCorrections(to: query)
        var result: HistoryFlows = try await flowsAsSampled(query)
        try await allowForCorrectedRates(in: &result, query)
        try await allowForSuspectedRates(in: &result, query)
        return result
    }

    func flowsAsSampled(_ query: HistoryFlowsQuery) async throws -> HistoryFlows {
        let run = try FlowQueryRun(query)
        var result = try await admitted {
            var needs = query.summaryNeeds(run.compiled)
            needs?.sourceCount = max(1, sources().count)
            var result = try await flows(query, run, needs)
            if query.allowsSummaries, result.isInconclusive, result.other != nil {
                result.boundMissedFlows(sampleSize: result.oneIn > 1 ? try await sampleSize(of: query) : nil)
            }
            return result
        }
        try await allowForUnsampledTraffic(in: &result, query, run.compiled)
        return result
    }

    private func flows(_ query: HistoryFlowsQuery, _ run: FlowQueryRun, _ needs: SummaryNeeds?, attempt: Int = 0)
        async throws -> HistoryFlows
    {
        let costMax = query.isProbe ? ScanPlan.probeCostMax : ScanPlan.costMax
        let plan = try await plan(
            run.survey(summaries: needs), isExact: query.isExact, costMax: costMax, past: query.past)
        let sources = FlowSources(plan)
        var adapted = sources.hasSummaries ? try FlowQueryRun(query.adapted(to: sources)) : run
        let coverage = try await plan.agentCoverage(adapted.steps)
        adapted.allowForLoss(coverage)
        var result = try await adapted.result(plan, openCharts)
        // The samples and each tier may turn out to be damaged.
        if var needs, attempt <= SummaryTier.allCases.count, needs.avoid(result.unreadable, of: plan) {
            return try await flows(query, run, needs, attempt: attempt + 1)
        }
        result.apply(coverage)
        return result
    }

    /// Prepares queries of the same agents and interval, so that the first one's scan also counts the others. Run them
    /// in their order.
    package func sharingScan(_ queries: [HistoryFlowsQuery]) -> [HistoryFlowsQuery] {
        var queries = queries.map(addingRateCorrections)
        var handle = ScanHandle()
        var members: [(index: Int, scan: FlowScan)] = []
        let past = past
        for index in queries.indices.prefix(ScanHandle.sharedScansMax) {
            // Payload is in other layers, and names are updated only by a query's own survey.
            guard let run = try? FlowQueryRun(queries[index]), !run.needsPayload else { continue }
            guard members.isEmpty || !run.needsNames else { continue }
            queries[index].handle = handle.following(by: members.count)
            queries[index].past = past
            members.append((index, run.scan))
        }
        handle.sharedScans = members.dropFirst().map(\.scan)
        if let first = members.first { queries[first.index].handle = handle }
        return queries
    }
}

struct FlowQueryRun {
    private let query: HistoryFlowsQuery
    let steps: Steps
    let compiled: CompiledFlow
    private let function: ValueFunction
    private let mode: HistoryFlowsQuery.Mode
    private(set) var scan: FlowScan
    let needsPayload: Bool
    let needsNames: Bool

    init(_ query: HistoryFlowsQuery) throws {
        guard (0...query.countMax).contains(query.count) else {
            throw QueryError("n must be between 0 and \(query.countMax)")
        }
        self.query = query
        steps = try Steps(query.interval, step: query.step)
        scan = FlowScan(
            definition: query.definition, grouping: .source, isEdge: query.mode == .edge, isCore: query.mode == .core,
            source: query.source)
        compiled = try scan.compiled(in: FlowEnvironment(seed: 0))
        (function, needsNames) = (compiled.valueFunction, compiled.asksNames || scan.isEdge || scan.isCore)
        needsPayload = FlowInputs(compiled).readsPayload
        // A point of `count:` may take 8 kB, and one of a percentile 20 kB.
        try steps.check(
            seriesCount: query.count,
            pointsMax: function == .count ? 10_000 : function.isPercentile ? Steps.percentilePointsMax : Steps.pointsMax
        )
        // Sums and means of functions would mean nothing: these modes apply the function to the samples of all data
        // sources.
        mode = function != .rate && [.avg, .edge, .direction].contains(query.mode) ? .sum : query.mode
        scan.grouping =
            switch mode {
            case .sum, .dedup: .none
            case .edge, .direction: .direction
            case .agent: .agent
            case .max, .min, .avg, .core, .ports: .source
            }
        if [.max, .min, .core, .agent].contains(mode) { scan.keptCell = mode == .min ? .smallest : .largest }
        scan.usesCurrentPorts = query.usesCurrentPorts
        scan.rateCorrections = query.rateCorrections ?? []
        // Exact queries are seldom repeated, and can be large enough to displace all else.
        scan.reusesColumns = !query.isExact
        if mode == .dedup { scan.schedule = query.schedule }
        if mode == .direction, query.countsOncePerSwitch { scan.switchRules = query.schedule.withinSwitches }
    }

    /// Background jobs allow for the sampling error, whereas people take it for traffic.
    private func isShown(_ plan: ScanPlan) -> Bool { plan.context.queryClass != .job && !query.isProbe }

    func survey(summaries: SummaryNeeds?) -> SurveyRequest {
        var survey = SurveyRequest(
            agents: query.agents, interval: query.interval, reading: .datagrams, needsNames: needsNames,
            summaries: summaries, needsPayload: needsPayload, facts: FactNeeds(links: needsNames))
        for scan in [scan] + (query.handle?.sharedScans ?? []) { survey.facts.add(scan) }
        return survey
    }

    mutating func allowForLoss(_ coverage: CoverageSummary) {
        // Shared scans are defined before the coverage is known. Their callers use no ranges.
        if query.handle == nil { scan.schedule?.excessLoss = coverage.excessLoss }
    }

    func result(_ plan: ScanPlan, _ charts: OpenCharts) async throws -> HistoryFlows {
        let key = OpenCharts.Key(query, function, plan.context)
        if let key, let chart = charts[key] {
            let read = plan.reading(level: chart.level)
            if let refreshed = try await chart.refreshed(to: steps, scan, read) { return result(of: refreshed, read) }
        }
        let (counted, read) = try await count(isShown(plan) && plan.isSmall ? plan.reading(level: 0) : plan)
        if let key, let chart = OpenChart(counted, of: query, steps, read) { charts.retain(chart, as: key) }
        return result(of: counted, read)
    }

    /// - Returns: also the plan that was used in the end.
    private func count(_ plan: ScanPlan) async throws -> (FlowPoints, ScanPlan) {
        let first = try await CellCollection(
            scan, function, largest: mode.isAdditive ? query.count : nil, handle: query.handle ?? ScanHandle(),
            from: plan.parts)
        var report = first.report
        if let readable = plan.excluding(report.unreadable) { return try await count(readable) }
        if let finer = refined(plan, after: first) { return try await count(finer) }
        var counts = FlowCounts(scan, mode: mode, function: function, steps: steps, count: query.count, plan)
        let ranking = try await counts.rank(first, isExact: query.isExact, needsOther: query.needsOther)
        report.merge(counts.report)
        if let readable = plan.excluding(report.unreadable) { return try await count(readable) }
        let counted = FlowPoints(
            ranking: ranking, points: counts.points, combinablePoints: counts.combinablePoints,
            sumOfRest: counts.sumOfRest, report: report, margins: first.cells.margins ?? CountingMargins(),
            sampleCount: first.cells.isTruncated ? nil : first.cells.samples)
        return (counted, plan)
    }

    private func result(of counted: FlowPoints, _ plan: ScanPlan) -> HistoryFlows {
        let (ranking, points, report, margins) = (counted.ranking, counted.points, counted.report, counted.margins)
        let combined = counted.combinablePoints
        let combinable = plan.combinable(in: steps.interval)
        let coverage = plan.coverage(steps, unreadable: report.unreadable)
        // The total has all samples. Rates leave out the times at which a shard that they depend on is missing.
        func measured(_ series: Int, divisor: Double, at agent: IPAddress? = nil) -> HistoryFlow {
            var all = flow(
                series, of: points, divisor: divisor,
                agent.map { coverage.limited(to: plan.held(of: $0), steps) } ?? coverage)
            guard agent == nil, let combined else { return all }
            let complete = flow(series, of: combined, divisor: divisor, coverage.limited(to: combinable, steps))
            all.points = complete.points
            all.stepAccuracies = complete.stepAccuracies
            all.rate = complete.samples > 0 || all.samples == 0 ? complete.rate : nil
            return all
        }
        var result = HistoryFlows(
            oneIn: max(1, report.coarsest), isTruncated: ranking.cells.isTruncated, gaps: coverage.gaps,
            seconds: coverage.seconds)
        result.lacksPayload = needsPayload && !plan.excluded.isEmpty
        result.step = query.step
        result.isFinest = !plan.canBeRefined
        result.summaryThreshold = compiled.valueMax(ofBytes: report.summaries.threshold)
        result.sources = FlowSources(plan)
        result.sources.isProrated = report.summaries.isProrated
        result.unreadable = plan.excluded
        if mode == .dedup { describe(margins, in: &result) }
        let flowMargins = result.range == nil ? nil : ranking.cells.margins(of: ranking.top.map(\.cell))
        for (series, row) in ranking.top.enumerated() {
            let place = mode == .avg ? nil : ranking.cells.index.place(row.cell)
            var flow = measured(series, divisor: mode == .avg ? Double(row.cellCount) : 1, at: place?.agent)
            flow.packedKey = Array(ranking.cells.index.key(row.cell))
            flow.key = PackedKey.text(flow.packedKey, separator: query.definition.fs)
            flow.place = place
            flow.range = flowMargins?[series].range(around: flow.total, resolution: margins.resolution)
            if flow.samples > 0 { result.flows.append(flow) }
        }
        result.flows = result.flows.ordered { $0.knownTotal ?? -.infinity > $1.knownTotal ?? -.infinity }
        guard function == .rate else { return result }
        // The other flows have different numbers of data sources: scale their sum to the sum of their means.
        let means = counted.sumOfRest.value
        let sum = measured(ranking.top.count, divisor: 1)
        result.other = mode == .avg && means != 0 ? measured(ranking.top.count, divisor: sum.total / means) : sum
        guard !mode.isAdditive else { return result }
        // Downsampling leaves a small flow at only some of its data sources, so a choice among them is biased.
        let countedSamples = result.flows.reduce(sum.samples) { $0 &+ $1.samples }
        let hasChosenSources = mode == .avg || countedSamples < counted.sampleCount ?? .max
        let isBiased = result.oneIn > 1 && hasChosenSources && sum.samples > 0
        // Without the discarded flows it is only a lower bound.
        if result.isTruncated || isBiased { result.other?.error = nil }
        return result
    }

    private func describe(_ margins: CountingMargins, in result: inout HistoryFlows) {
        let total = margins.counted.value
        result.uncertainty = CountingUncertainty(of: total, within: margins.range(around: total))
        result.hasRepeats = margins.uncounted.value > 0
        result.matchesOnlyRepeats = total == 0 && result.hasRepeats
        if total > 0 { result.samplesPerPacket = 1 + margins.uncounted.value / total }
        if function == .rate { result.range = margins.range(around: total, resolution: margins.resolution) }
    }

    private func refined(_ plan: ScanPlan, after scan: CellCollection) -> ScanPlan? {
        guard plan.canBeRefined, !needsPayload, !query.isProbe, !scan.cells.isTruncated else { return nil }
        if let finer = plan.refined(forFilterOf: query.definition, after: scan.cells) { return finer }
        // Queries that share a scan would each choose another level. Their callers allow for the errors.
        guard query.handle == nil else { return nil }
        if function == .count, query.refinesDistinctCounts { return plan.refinedForDistinctCounts(scan.report) }
        guard function == .rate else { return nil }
        let largest = FlowRanking(scan.cells, mode: mode, count: min(query.count, ScanPlan.accurateFlowCount)).top
        let rates = largest.map { scan.cells.tallies[$0.cell] }
        let forFlows = plan.refined(forLargest: rates, scan.report, hasCountingRules: mode == .dedup)
        guard isShown(plan), mode.isAdditive else { return forFlows }
        let forPoints = plan.refined(forPoints: steps.count, samples: scan.cells.samples, scan.report)
        return [forFlows, forPoints].compactMap(\.self).min { $0.level < $1.level }
    }

    private func flow(_ series: Int, of points: Tallies, divisor: Double, _ coverage: Coverage) -> HistoryFlow {
        var sum = Tallies(function, count: 1)
        var flow = HistoryFlow()
        for step in 0..<steps.count {
            let index = series * steps.count + step
            sum.merge(points, index, into: 0)
            guard query.step != nil else { continue }
            let (seconds, hasGap) = coverage.steps[step]
            let hasSamples = points[index].samples > 0
            if function == .rate {
                // Without samples, a step that lacks some shards says nothing about the flow. Nor does a moment next to
                // a gap.
                let isMoment = seconds < min(1, Double(steps[step].count) / 2e9)
                let isInterrupted =
                    isMoment && seconds > 0
                    && coverage.gaps.contains {
                        $0.interval.lowerBound > steps.interval.lowerBound && $0.interval.overlaps(steps[step])
                    }
                let isKnown = hasGap ? hasSamples && !isMoment : seconds > 0 && !isInterrupted
                flow.points.append(isKnown ? points.value(index) / divisor / seconds : nil)
                flow.stepTotals.append(points.value(index) / divisor)
                flow.stepAccuracies.append(
                    StepAccuracy(seconds: seconds, sampleSize: points[index].sampleSize.map { $0 / abs(divisor) }))
            } else {
                flow.points.append(hasSamples && points.isSupported(index) ? points.value(index) : nil)
            }
        }
        flow.total = sum.value(0) / divisor
        flow.isTotalKnown = sum.isSupported(0)
        flow.error = sum.errorOfPercentile(0)
        flow.samples = sum[0].samples
        flow.lastArrival = sum[0].lastArrival
        if function == .rate {
            (flow.rate, flow.error) = (coverage.seconds > 0 ? flow.total / coverage.seconds : nil, sum[0].error)
        }
        return flow
    }
}
