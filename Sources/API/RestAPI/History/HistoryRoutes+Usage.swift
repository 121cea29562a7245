// Routes for the volume, the 95th percentile and the growth of ports.

internal import Bytes
internal import HTTPRouter
internal import History
internal import JSON
internal import Labels
internal import Queries
internal import QueryDistribution
internal import Timestamps

extension HistoryRoutes {
    private static let usageParameters =
        [
            Route.Parameter("n", "Number of ports (default 100, and 10,000 with `part`).", example: "10"),
            Route.Parameter(
                "sort",
                "Ports with the largest `p95` (default), `mean`, `peak`, `bytes`, `utilization` or `growth` first.",
                example: "utilization"),
            Route.Parameter(
                "sum", "true adds the rates of all selected ports before taking the percentile.", example: "false"),
            Route.Parameter("step", "Adds the figures of each step, a multiple of 5m.", example: "1d"),
            UsageGroups.parameter, .part,
        ] + PortParameters.all + interval

    /// The polls of the last seconds are always missing.
    private static let completeCoverage = 0.98
    fileprivate static let usageFigures: [UsageQuery.Ranking] = [.bytes, .mean, .p95, .peak, .utilization, .growth]

    static func usage(_ context: APIContext) -> [Route] {
        let json = Route(
            .get, "/history/usage/{agents}/json", needs: .read, group: group,
            summary: "Get the volume and the 95th percentile of ports",
            details: """
                `in` and `out` of each of the `rows` have `bytes`, and the `mean`, `p95` and `peak` of the five-minute \
                rates in bit/s. `utilization` is `p95` in percent of the speed, and `growth` the mean of the second \
                half of the interval minus that of the first. `coverage` is the share of the interval for which \
                counters are known. Unknown figures are null.
                """,
            pathParameters: [RestAPI.agents], queryParameters: usageParameters, takesFilters: true,
            answer: .json(schema: #"{"type":"object"}"#), problems: problems
        ) { request in
            let (query, result, grouping) = try await usage(request, context)
            request.warnAboutUnreadData(in: result.gaps)
            return .json(indent: context.indent) { json in json.object { $0.members(of: result, query, grouping) } }
        }
        let csv = Route(
            .get, "/history/usage/{agents}/csv", needs: .read, group: group,
            summary: "Get the volume and the 95th percentile of ports as CSV",
            details: "One row per port, or with `step` per port and step.", pathParameters: [RestAPI.agents],
            queryParameters: usageParameters, takesFilters: true,
            answer: .text(example: usageColumns().joined(separator: ",")),
            problems: problems
        ) { request in
            let (query, result, grouping) = try await usage(request, context)
            request.warn(gaps: result.gaps, isTruncated: result.isTruncated)
            return table(result, query, grouping).response
        }
        return [json, csv]
    }

    private static func usage(_ request: RouteRequest, _ context: APIContext) async throws -> (
        UsageQuery, PortUsage, UsageGroups?
    ) {
        try await readingHistory {
            let interval = try request.interval(now: context.queries.now)
            var query = UsageQuery(agents: try await agentsOfPart(request, context), interval: interval)
            let isExport = request.text(Route.Parameter.part.name) != nil
            query.count = try request.count ?? (isExport ? UsageQuery.countMax : query.count)
            query.isSum = try request.isSet("sum")
            if request.text("step") != nil { query.step = try request.step(for: interval, seriesCount: 1) }
            if let text = request.text("sort") {
                guard let ranking = UsageQuery.Ranking(rawValue: text) else {
                    throw HTTPProblem.badRequest("sort=\(text): expected p95, mean, peak, bytes, utilization or growth")
                }
                query.ranking = ranking
            }
            query.filter = try await PortParameters(
                request: request, context: context, known: usageParameters, isStrict: true
            ).filter(
                of: query.agents)
            let grouping = try await UsageGroups(query, request, context)
            if grouping != nil {
                // With a filter, LAGs are not left out, and need the warning of a sum.
                query.isSum = query.filter != .none
            } else if query.isSum {
                let scope = try await context.labelScope(of: request)
                let ports = scope.ports.map { query.summands(among: $0, in: scope.table) }
                query.agents = query.agents.restricted(to: PortRestriction(ports: ports))
            }
            let result = if let grouping { grouping.usage } else { try await context.queries.history.usage(query) }
            await context.warnAboutAccuracy(of: query, in: request)
            if result.rows.contains(where: { $0.total.coverage > 0 && $0.total.input.p95 == nil }) {
                request.warnings.add("p95 and peak are null where the history has too few five-minute rates")
            }
            if grouping == nil, result.rows.count == UsageQuery.countMax {
                request.warnings.add(
                    "only \(UsageQuery.countMax) ports are listed; request all in parts, as with part=1/8")
            }
            let found = grouping == nil ? result.rows.first?.portCount : nil
            if let found, let listed = query.filter.list?.values.joined().count, found < listed {
                request.warnings.add("the sum has only \(found) of the \(listed) listed ports")
            }
            if query.isSum || grouping != nil, let coverage = result.rows.map(\.total.coverage).min(),
                coverage < completeCoverage
            {
                request.warnings.add(
                    "the sum may be too low: the counters of its ports cover \(Int(100 * coverage)) % of the interval")
            }
            return (query, result, grouping)
        }
    }

    private static func agentsOfPart(_ request: RouteRequest, _ context: APIContext) async throws -> AgentSelector {
        let all = try await agents(of: request, context)
        guard let text = request.text(Route.Parameter.part.name) else { return all }
        guard try !request.isSet("sum"), request.text(UsageGroups.parameter.name) == nil else {
            throw HTTPProblem.badRequest("part cannot be combined with sum or groupBy, whose sums need all agents")
        }
        return try await context.restrict(all, toPart: text)
    }

    private static func usageColumns(_ grouping: UsageGroups? = nil) -> [String] {
        let figures = ["in", "out"].flatMap { direction in usageFigures.map { "\(direction).\($0.rawValue)" } }
        let subject = grouping.map { [$0.label, "ports"] } ?? ["agent", "dataSource", "ifname"]
        return ["from", "to"] + subject + figures + ["coverage"]
    }

    private static func table(_ result: PortUsage, _ query: UsageQuery, _ grouping: UsageGroups?) -> CSVWriter {
        var csv = CSVWriter()
        for name in usageColumns(grouping) { csv.cell(name) }
        csv.endRow()
        let times = query.periods.map { [Timestamp.text($0.lowerBound), Timestamp.text($0.upperBound)] }
        for (index, row) in result.rows.enumerated() {
            var subject = [row.agent?.description, row.ifIndex?.description, row.interfaceName]
            if let grouping { subject = [grouping.values[index], row.portCount?.description] }
            for (period, figures) in zip(times, query.step == nil ? [row.total] : row.steps) {
                for text in period { csv.cell(text) }
                for text in subject { csv.cell(text) }
                for figure in usageFigures { csv.cell(figures.input[figure]) }
                for figure in usageFigures { csv.cell(figures.output[figure]) }
                csv.cell(figures.coverage)
                csv.endRow()
            }
        }
        return csv
    }
}

extension UsageQuery {
    fileprivate var periods: [Range<Int64>] {
        guard let step, step < interval.count else { return [interval] }
        return stride(from: interval.lowerBound, to: interval.upperBound, by: Int(step)).map {
            $0..<min($0 + step, interval.upperBound)
        }
    }
}

extension JSONWriter {
    fileprivate mutating func members(of result: PortUsage, _ query: UsageQuery, _ grouping: UsageGroups?) {
        let periods = query.periods
        members(interval: query.interval)
        member("rows", objects: result.rows.indices) { json, index in
            let row = result.rows[index]
            if let grouping {
                json.member("labels") { $0.object { $0.member(grouping.label, grouping.values[index]) } }
            }
            if let agent = row.agent { json.member("agent", agent.description) }
            if let ifIndex = row.ifIndex { json.member("dataSource", "\(ifIndex)") }
            if let name = row.interfaceName { json.member("ifname", name) }
            if let count = row.portCount { json.member("ports", count) }
            json.members(of: row.total)
            guard query.step != nil else { return }
            json.member("steps", objects: zip(periods, row.steps)) { json, step in
                json.members(interval: step.0)
                json.members(of: step.1)
            }
        }
        member("truncated", result.isTruncated)
        member(gaps: result.gaps)
    }

    private mutating func members(of figures: UsageFigures) {
        for (name, direction) in [("in", figures.input), ("out", figures.output)] {
            member(name) { json in
                json.object { json in
                    for figure in HistoryRoutes.usageFigures { json.member(figure.rawValue, orNull: direction[figure]) }
                }
            }
        }
        member("coverage", figures.coverage)
    }
}
