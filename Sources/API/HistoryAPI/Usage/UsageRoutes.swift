// Routes for the volume, the 95th percentile and the growth of ports.

package import APISupport
internal import Billing
internal import Bytes
internal import Definitions
internal import History
package import HTTPRouter
internal import JSON
internal import Labels
internal import Monitors
internal import QueryDistribution
internal import QueryScope
internal import ResponseCodes
package import TrafficQueries
internal import Transport

package struct UsageRoutes: Sendable {
    private let resolver: AgentResolver
    private let traffic: TrafficService
    private let indent: Int

    package init(resolver: AgentResolver, traffic: TrafficService, indent: Int) {
        self.resolver = resolver
        self.traffic = traffic
        self.indent = indent
    }

    /// A variable that is not set must not bill another period, or other ports.
    private static let parameters: [Route.Parameter] = declaredParameters.map(\.refusingEmpty)
    private static let declaredParameters: [Route.Parameter] =
        [
            Route.Parameter("n", "Number of rows (default: all, up to 10,000 ports).", example: "10"),
            Route.Parameter(
                "sort",
                "Ports with the largest `p95` (default), `mean`, `peak`, `bytes`, `utilization` or `growth` first.",
                example: "utilization"),
            Route.Parameter(
                "sum", "true adds the rates of all selected ports before taking the percentile.", example: "false"),
            Route.Parameter("step", "Adds the figures of each step, a multiple of 5m.", example: "1d"),
            Route.Parameter(
                "breakdown", "true lists the ports of a sum as they count in it, each with its `periods`.",
                example: "false"),
            UsageSelection.groupBy, .part, .layout, .bom,
        ] + PortParameters.all + HistoryParameters.interval

    package var routes: [Route] {
        let json = Route(
            .get, "/history/usage/{agents}/json", needs: .read, group: HistoryParameters.group,
            summary: "Get the volume and the 95th percentile of ports",
            details: """
                `in` and `out` of each of the `rows` have `bytes`, and the `mean`, `p95` and `peak` of the five-minute \
                rates in bit/s. `utilization` is `p95` in percent of the speed, and `growth` the mean of the second \
                half of the interval minus that of the first. `coverage` is the share of the interval for which \
                rates are known, and `volumeCoverage` that for which the volume is. Unknown figures are null, and \
                `warnings` say why a row may be wrong. With daily steps that show a trend, `reaches80` is the time at \
                which `utilization` will be 80 %.
                """,
            pathParameters: [.agents], queryParameters: Self.parameters, takesFilters: true,
            answer: .json(schema: #"{"type":"object"}"#), problems: Route.historyProblems
        ) { request in
            let report = try await readingHistory { try await self.report(request) }
            if try request.wantsRows { return try table(report, as: .json, request) }
            request.warnAboutUnreadData(in: report.result.gaps)
            return .json(indent: indent) { json in json.object { report.write(to: &$0) } }
        }
        let files: [Route] = TableType.files.map { type in
            Route(
                .get, "/history/usage/{agents}/\(type.rawValue)", needs: .read, group: HistoryParameters.group,
                summary: "Get the volume and the 95th percentile of ports as \(type.title)",
                details: "One row per port, or with `step` per port and step.", pathParameters: [.agents],
                queryParameters: Self.parameters, takesFilters: true,
                answer: type.answer(header: UsageReport.columns().joined(separator: ",")),
                problems: Route.historyProblems
            ) { request in
                let report = try await readingHistory { try await self.report(request) }
                var response = try table(report, as: type, request)
                let fileName = report.fileName(selector: request.labelParameters, type: type)
                response.headers["content-disposition"] = fileName.contentDisposition
                return response
            }
        }
        return [json] + files
    }

    private func table(_ report: UsageReport, as format: TableType, _ request: RouteRequest) throws
        -> HTTPResponse
    {
        request.warn(gaps: report.result.gaps, isTruncated: report.result.isTruncated)
        return try report.table(as: format, isByTime: request.wantsRows).response(to: request, name: "usage")
    }

    private func report(_ request: RouteRequest) async throws -> UsageReport {
        let unlabeled = try await query(request)
        let selection = try await UsageSelection(unlabeled, request, resolver, traffic.reader(for: request))
        let result = try await traffic.reader(for: request).history.usage(selection.query)
        let table = resolver.labels.latestTable
        let assignedNames: AssignedNameTable = traffic.definitions().assignedNames
        let report = UsageReport(
            result, selection, count: try request.count ?? .max, assignedNames: assignedNames,
            currentName: { table?.devices[$0]?.name })
        request.warn(about: await traffic.reader(for: request).caveats(of: selection.query))
        warn(about: report, in: request)
        for warning in selection.warnings(aboutNamesChangedSinceThen: assignedNames) { request.warnings.add(warning) }
        if try request.count == nil, report.omitsRows, unlabeled.count < UsageQuery.countMax {
            request.warnings.add(
                .listTruncated,
                "only \(unlabeled.count) ports are listed with so many steps; request all in parts, as with part=1/8",
                ["limit": unlabeled.count])
        }
        return report
    }

    private func query(_ request: RouteRequest) async throws -> UsageQuery {
        let interval = try request.interval(now: traffic.now)
        var query = UsageQuery(agents: try await resolver.namedAgents(of: request), interval: interval)
        query.isSum = try request.isSet("sum")
        // An unset variable would otherwise bill the ports without a customer, uplinks included.
        if query.isSum, let label = request.labelParameters.first, request.labelParameters.allSatisfy(\.value.isEmpty) {
            throw HTTPProblem.emptyParameter(label.name)
        }
        query.listsPeriods = try request.isSet("breakdown")
        let hasSums = query.isSum || request.text(UsageSelection.groupBy.name) != nil
        if query.listsPeriods, hasSums {
            throw HTTPProblem.invalidParameter(
                "breakdown", "breakdown cannot be combined with sum or groupBy; select one value of the label")
        }
        if let part = request.text(Route.Parameter.part.name) {
            guard !hasSums else {
                throw HTTPProblem.invalidParameter(
                    "part", "part cannot be combined with sum or groupBy, whose sums need all agents")
            }
            query.agents = try resolver.restrict(query.agents, toPart: part)
        }
        if request.text("step") != nil { query.step = try request.step(for: interval, seriesCount: 1) }
        query.count = try request.count ?? Self.defaultCount(of: query)
        if let text = request.text("sort") {
            guard let ranking = UsageQuery.Ranking(rawValue: text) else {
                throw HTTPProblem.invalidParameter(
                    "sort", "sort=\(text): expected p95, mean, peak, bytes, utilization or growth")
            }
            query.ranking = ranking
        }
        query.filter = try await PortParameters(
            request: request, traffic: traffic, resolver: resolver, known: Self.parameters
        )
        .filter(of: query.agents)
        return query
    }

    /// With more steps than fit this many ports, a request fails rather than list a few.
    private static let defaultCountMin: Int = 100

    /// As many ports as a response can have. A part must be complete, so there too many steps are an error.
    private static func defaultCount(of query: UsageQuery) -> Int {
        guard let step = query.step, step > 0, query.agents.restriction.part == nil else { return UsageQuery.countMax }
        let stepCount: Int = (query.interval.count - 1) / Int(step) + 1
        return min(max(defaultCountMin, UsageQuery.pointsMax / stepCount), UsageQuery.countMax)
    }

    private func warn(about report: UsageReport, in request: RouteRequest) {
        request.warn(about: report.caveats)
        let query = report.query
        let rows = report.rows.map(\.usage)
        if rows.contains(where: { $0.total.volumeCoverage > 0 && $0.total.input.p95 == nil }) {
            request.warnings.add(
                .missingPercentiles, "p95 and peak are null where the history has too few five-minute rates")
        }
        if query.groups == nil, rows.count == UsageQuery.countMax {
            request.warnings.add(
                .listTruncated, "only \(UsageQuery.countMax) ports are listed; request all in parts, as with part=1/8",
                ["limit": UsageQuery.countMax])
        }
        let found = query.groups == nil ? rows.first?.portCount : nil
        if let found, let listed = query.filter.list?.values.joined().count, found < listed {
            request.warnings.add(
                .incompleteSum, "the sum has only \(found) of the \(listed) listed ports",
                ["found": found, "listed": listed])
        }
        let coverage = rows.filter { $0.portCount != nil }.map(\.total.volumeCoverage).min() ?? 1
        if coverage < UsageReport.completeCoverage {
            request.warnings.add(
                .lowCounterCoverage,
                "the sum may be too low: the counters of its ports cover \(Int(100 * coverage)) % of the interval",
                ["share": coverage])
        }
        for warning in UsageWarnings(rows.map(\.details.warnings)).all { request.warnings.add(warning) }
    }
}
