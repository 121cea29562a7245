// Runs a query for the usage of ports on all sources. It always reads five-minute rates, whatever that costs.

internal import Bytes
package import History
internal import Labels
internal import QueryScope

extension HistoryCoordinator {
    /// - Throws: `QueryError` for an invalid query, and ``HistoryError``.
    package func usage(_ query: UsageQuery) async throws -> PortUsage {
        guard (1...UsageQuery.countMax).contains(query.count) else {
            throw QueryError("n must be between 1 and \(UsageQuery.countMax)")
        }
        guard query.interval.count <= UsageQuery.lengthMax else {
            throw QueryError("the interval is too long; the limit is \(UsageQuery.daysMax) days")
        }
        guard (query.step ?? 0).isMultiple(of: PortHour.slotLength) else {
            throw QueryError("step must be a multiple of 5m")
        }
        let entire = try Steps(query.interval, step: nil)
        let steps = try query.step.map { try Steps(query.interval, step: $0) }
        let survey: SurveyRequest = usageSurvey(of: query.agents, in: query.interval)
        return try await admitted {
            var plan = try await plan(survey, isExact: true)
            while true {
                var run = UsageRun(query: query, entire: entire, steps: steps, plan: plan, now: past.upperBound)
                let result = try await run.result()
                guard let readable = plan.excluding(run.report.unreadable) else { return try await run.named(result) }
                plan = readable
            }
        }
    }

    func usageSurvey(of agents: AgentSelector, in interval: Range<Int64>) -> SurveyRequest {
        // A gap is stored by the source that has its end.
        let end = min(interval.upperBound + CounterGap.lengthMax, historyTimeMax)
        // Rates are rounded by the hour, so the sources of an entire hour must be known.
        let start: Int64 = PortHour.interval(at: interval.lowerBound).lowerBound
        // An interruption just before that hour costs its first poll.
        let surveyed: Range<Int64> = max(0, start - PortHour.slotLength)..<end
        var survey = SurveyRequest(agents: agents, interval: surveyed, reading: .usage, needsNames: true)
        // The last polls arrive in the next hour.
        let nextHour: Range<Int64> = PortHour.interval(at: interval.upperBound - 1 + PortHour.length)
        survey.billedHours = Intervals(from: start, to: min(nextHour.upperBound, end))
        return survey
    }
}

private struct UsageRun {
    let query: UsageQuery
    let entire: Steps, steps: Steps?
    let plan: ScanPlan
    let now: Int64
    var report = ScanReport()

    private static let spareCandidates = 100

    mutating func result() async throws -> PortUsage {
        var result = try await query.isSum || query.groups != nil ? sums() : ports()
        for (index, row) in result.rows.enumerated() {
            guard let agent = row.agent else { continue }
            result.rows[index].details.warnings.formUnion(warningsOfPlan(for: [agent]))
        }
        result.isTruncated = report.isTruncated
        result.gaps = plan.coverage(entire, unreadable: report.unreadable).gaps
        return result
    }

    func named(_ result: PortUsage) async throws -> PortUsage {
        var naming = PortNaming(plan)
        let names: [PortID: PortName] = try await naming.latestNames(of: Set(result.rows.compactMap(\.port)))
        var named: PortUsage = result
        for (index, row) in result.rows.enumerated() {
            guard let port = row.port, let recorded = row.details.lastPort else { continue }
            let latest: String? = names[port]?.own
            let former: String? = naming.formerName(of: recorded, until: row.details.lastTime, latest: latest, now: now)
            named.rows[index].interfaceName = former ?? latest
        }
        return named
    }

    private mutating func sums() async throws -> PortUsage {
        guard let groups = query.groups else { return PortUsage(rows: try await sums(of: nil)) }
        try steps?.check(seriesCount: groups.count, pointsMax: UsageQuery.pointsMax)
        let batchSize = UsageSumRequest.groupsMax(in: query.interval)
        var rows: [UsageRow] = []
        for start in stride(from: 0, to: groups.count, by: batchSize) {
            rows += try await sums(of: Array(groups[start...].prefix(batchSize)))
        }
        return PortUsage(rows: rows)
    }

    private mutating func sums(of groups: [DatedSelection]?) async throws -> [UsageRow] {
        var sums = Array(repeating: UsageSum(query.interval, recorded: plan.held), count: groups?.count ?? 1)
        let scanned = try await plan.scan {
            UsageSumRequest(scan: scan($0, entire, query.filter), groups: groups)
        } merge: { parts in
            guard parts.count == sums.count else { throw HistoryError.invalidResponse }
            for index in sums.indices { try sums[index].merge(parts[index]) }
        }
        report.merge(scanned)
        for (index, part) in try await sumsOfSplitHours(groups).enumerated() { try sums[index].merge(part) }
        return sums.indices.map { row(of: sums[$0], selection: groups?[$0] ?? query.facts?.selection) }
    }

    private mutating func sumsOfSplitHours(_ groups: [DatedSelection]?) async throws -> [PartialUsageSum] {
        var sums = GroupSums(groups)
        var hours: SplitHours = splitHours(PortSources(plan.parts), entire, query.filter)
        hours.agents = groups.map { Set($0.flatMap(\.ports.keys)).ordered() }
        let scanned: ScanReport = try await hours.forEach(in: .all) { scan, merged in
            _ = sums.add(scan, .splitHour(merged))
            return true
        }
        report.merge(scanned)
        return sums.result
    }

    private func splitHours(_ sources: PortSources, _ steps: Steps, _ filter: PortFilter) -> SplitHours {
        SplitHours(sources.parts.map { ($0.source, scan($0.selection, steps, filter)) }, held: plan.held, now: now)
    }

    private func row(of sum: UsageSum, selection: DatedSelection?) -> UsageRow {
        let expected = query.facts.map { ExpectedTime(selection, found: sum.extras.ports, query, $0) }
        let figures = [entire, steps].compactMap(\.self).flatMap { steps in
            let seconds = expected?.seconds(in: steps)
            return (0..<steps.count).map { sum.figures(of: steps[$0], expected: seconds?[$0]) }
        }
        var row = UsageRow(figures: figures, portCount: sum.portCount)
        row.details.warnings = sum.extras.warnings.union(expected?.lacksDevice == true ? .silentDevice : [])
        row.details.warnings.formUnion(warningsOfPlan(for: Set(sum.extras.ports.keys)))
        return row
    }

    private func warningsOfPlan(for agents: Set<IPAddress>) -> UsageWarnings {
        var warnings: UsageWarnings = []
        if plan.hasApproximateHour(of: agents, in: query.interval) { warnings.insert(.approximateHour) }
        if plan.lacksDatagrams(of: agents, in: query.interval) { warnings.insert(.lostDatagrams) }
        if plan.hasInterruptedHour(of: agents, in: query.interval) { warnings.insert(.lostDatagrams) }
        return warnings
    }

    private func scan(_ selection: Selection, _ steps: Steps, _ filter: PortFilter) -> UsageScan {
        let start: Int64 = PortHour.slots(overlapping: query.interval).interval.lowerBound
        return UsageScan(
            selection: selection, steps: steps, filter: filter, unheld: plan.unheld, lags: query.facts?.lags,
            listsPeriods: query.listsPeriods, recordedSince: plan.held.clamped(to: start..<Int64.max).firstSlot,
            undividedHours: plan.undividedHours)
    }

    private mutating func ports() async throws -> PortUsage {
        // One more row shows whether the list is complete.
        let limit: Int = min(query.count + 1, UsageQuery.countMax)
        let found: [UsageRow] = try await rows(entire, query.filter, count: limit)
        let omitsRows: Bool = found.count == limit
        var top: [UsageRow] = Array(found.prefix(query.count))
        guard let steps, !top.isEmpty else { return PortUsage(rows: top, omitsRows: omitsRows) }
        guard query.facts == nil || !omitsRows else {
            throw QueryError("a breakdown with step must list all ports; raise n")
        }
        try steps.check(seriesCount: top.count, pointsMax: UsageQuery.pointsMax)
        // Whether a port counts depends on the others of its LAG.
        let filter = query.facts == nil ? query.filter.limited(to: top) : query.filter
        let series = Dictionary(grouping: try await rows(steps, filter, count: top.count), by: \.port)
        for index in top.indices {
            top[index].figures +=
                series[top[index].port]?.first?.figures ?? Array(repeating: UsageFigures(), count: steps.count)
        }
        return PortUsage(rows: top, omitsRows: omitsRows)
    }

    private mutating func rows(_ steps: Steps, _ filter: PortFilter, count: Int) async throws -> [UsageRow] {
        let ranking = UsageRanking(figure: query.ranking, count: count)
        let sources = PortSources(plan.parts)
        let exclusive = try await rowsBySource(sources.exclusive, steps, filter, ranking)
        if ranking.isBoundedByParts, steps.count == 1, query.facts == nil {
            // As in `PortRanking`, the sources nominate candidates, which usually saves the tallies of all other ports.
            let candidateCount = min(2 * count + UsageRun.spareCandidates, UsageQuery.countMax)
            let nomination = UsageRanking(figure: query.ranking, count: candidateCount, putsUnknownFirst: true)
            let ofSources: [UsageRow] = try await rowsBySource(sources.spread, steps, filter, nomination)
            let ofSplitHours: [UsageRow] = try await mergedRows(
                sources.spread, steps, filter, nomination, onlySplitHours: true)
            let nominated: [UsageRow] = nomination.top(ofSources + ofSplitHours)
            let candidates = try await mergedRows(sources.spread, steps, filter.limited(to: nominated), ranking)
            let top = ranking.top(exclusive + candidates)
            guard nominated.count == candidateCount, let bound = nominated.last else { return top }
            if top.count == count, ranking.value(of: top[count - 1]) > nomination.value(of: bound) { return top }
        }
        return ranking.top(exclusive + (try await mergedRows(sources.spread, steps, filter, ranking)))
    }

    /// A port has a row for each source that has a part of its history.
    private mutating func rowsBySource(
        _ sources: PortSources, _ steps: Steps, _ filter: PortFilter, _ ranking: UsageRanking
    ) async throws -> [UsageRow] {
        var rows: [UsageRow] = []
        try await sources.gather { [self] part in
            let scan = scan(part.selection, steps, filter)
            return try await part.source.respond(to: UsageRowsRequest(scan: scan, ranking: ranking))
        } merge: { response in
            guard response.result.allSatisfy({ $0.figures.count == steps.count }) else {
                throw HistoryError.invalidResponse
            }
            report.merge(response.report)
            rows = ranking.top(rows + response.result)
        }
        return rows
    }

    private mutating func mergedRows(
        _ sources: PortSources, _ steps: Steps, _ filter: PortFilter, _ ranking: UsageRanking,
        onlySplitHours: Bool = false
    ) async throws -> [UsageRow] {
        var rows: [UsageRow] = []
        var pending = [AgentPartition.all]
        let hours: SplitHours = splitHours(sources, steps, filter)
        while let partition = pending.popLast() {
            let ofSources: PortTallies? =
                onlySplitHours ? PortTallies() : try await tallies(sources, steps, filter, in: partition)
            if let ofSources, let tallies = try await adding(hours, to: ofSources, in: partition) {
                rows = ranking.top(rows + tallies.rows(steps, ranking))
            } else {
                pending += partition.halves
            }
        }
        return rows
    }

    /// nil if the partition must be split.
    private mutating func tallies(
        _ sources: PortSources, _ steps: Steps, _ filter: PortFilter, in partition: AgentPartition
    ) async throws -> PortTallies? {
        var all = PortTallies()
        // One source at a time, so that the memory does not grow with their number.
        for part in sources.parts {
            let scan = scan(part.selection, steps, filter)
            let response = try await part.source.respond(to: UsageTalliesRequest(scan: scan, partition: partition))
            if partition.canSplit, response.report.isTruncated || all.isFull(steps) { return nil }
            report.merge(response.report)
            try all.merge(response.result, steps)
        }
        return all
    }

    /// nil if the partition must be split.
    private mutating func adding(_ hours: SplitHours, to tallies: PortTallies, in partition: AgentPartition)
        async throws -> PortTallies?
    {
        var all: PortTallies = tallies
        var isFull: Bool = false
        let scanned: ScanReport = try await hours.forEach(in: partition) { scan, merged in
            let part: Scanned<PortTallies> = PortTallies.scan(scan, merged, in: partition)
            try all.merge(part.result, scan.steps)
            isFull = part.report.isTruncated || all.isFull(scan.steps)
            return !isFull
        }
        if isFull, partition.canSplit { return nil }
        report.merge(scanned)
        if isFull { report.isTruncated = true }
        return all
    }
}

extension PortFilter {
    fileprivate func limited(to rows: [UsageRow]) -> PortFilter {
        var filter = self
        filter.list = rows.compactMap(\.port).reduce(into: List()) { $0[$1.agent, default: []].insert($1.ifIndex) }
        return filter
    }
}
