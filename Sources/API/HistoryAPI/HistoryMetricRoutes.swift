// Routes for the port counters of the past.

internal import AgentRecords
package import APISupport
internal import Bytes
internal import Facts
internal import History
package import HTTPRouter
internal import JSON
internal import Labels
internal import MetricCatalogue
internal import Monitors
internal import QueryDistribution
internal import QueryScope
internal import ResponseCodes
internal import Timestamps
package import TrafficQueries
internal import Transport

package struct HistoryMetricRoutes: Sendable {
    private let resolver: AgentResolver
    private let traffic: TrafficService
    /// The source of port counters that are older than the history.
    private let prometheusHistory: PrometheusHistory?
    private let indent: Int

    package init(
        resolver: AgentResolver, traffic: TrafficService,
        prometheusHistory: PrometheusHistory?, indent: Int
    ) {
        self.resolver = resolver
        self.traffic = traffic
        self.prometheusHistory = prometheusHistory
        self.indent = indent
    }

    package var routes: [Route] {
        let names = Route.Parameter(
            "metrics",
            "Metrics separated by `,`: \(PortReading.metrics.joined(separator: ", ")). Prefix an ifIndex for "
                + "one port, as in `4.ifinoctets`, or `max:`, `min:`, `sum:` or `avg:` for one series over all ports.",
            example: "sum:ifinoctets,ifinutilization")
        let parameters =
            [
                Route.Parameter("n", "Number of ports per metric (default 100).", example: "10"),
                Route.Parameter(
                    "sort", "Ports with the largest `mean` (default), largest `max` or smallest `min` first.",
                    example: "max"),
            ] + PortParameters.all + HistoryParameters.interval + [
                HistoryParameters.step, HistoryParameters.exact, .layout, .bom,
            ]
        let json = Route(
            .get, "/history/metric/{agents}/{metrics}/json", needs: .read, group: HistoryParameters.group,
            summary: "Get the port counters of a past interval",
            details: """
                Each of the `series` has its `mean` and `max` over the interval, and `points` with the mean of each \
                step (null in gaps). A \
                port's series also has `maxPoints`, the largest poll of each step. A status is 1 for up and 0 for \
                down. `resolution` is the \
                coarsest step that was read, in milliseconds; 0 for single polls. Points before `prometheusUntil` \
                come from Prometheus.
                """,
            pathParameters: [.agents, names], queryParameters: parameters, takesFilters: true,
            answer: .json(schema: #"{"type":"object"}"#),
            problems: Route.historyProblems
        ) { request in
            if try request.wantsRows { return try await metricTable(request, parameters, as: .json) }
            let (query, result) = try await metrics(request, parameters)
            request.warnAboutUnreadData(in: result.gaps)
            return .json(indent: indent) { json in json.object { $0.members(of: result, query) } }
        }
        let files: [Route] = TableType.files.map { type in
            Route(
                .get, "/history/metric/{agents}/{metrics}/\(type.rawValue)", needs: .read,
                group: HistoryParameters.group, summary: "Get the port counters of a past interval as \(type.title)",
                details: "One row per series and step.", pathParameters: [.agents, names],
                queryParameters: parameters, takesFilters: true,
                answer: type.answer(header: "time,metricName,agent,dataSource,ifname,value,max"),
                problems: Route.historyProblems
            ) { try await metricTable($0, parameters, as: type) }
        }
        return [json] + files
    }

    /// The ports that the labels select for a sum: a LAG whose members have other labels too is not among them.
    private func summands(among named: AgentSelector, during interval: Range<Int64>, _ request: RouteRequest)
        async throws -> AgentSelector
    {
        var isDated = false
        let agents = try await resolver.restrict(named, toLabelsOf: request, during: interval) { ports, network in
            isDated = true
            return network.lags(of: ports.ports.keys).removingSharedLAGs(from: ports)
        }
        if isDated { return agents }
        return await traffic.reader(for: request).summands(among: agents, try request.labelSelector(), during: interval)
    }

    private func metrics(
        _ request: RouteRequest, _ parameters: [Route.Parameter]
    ) async throws -> (HistoryMetricsQuery, HistoryMetrics) {
        try await readingHistory {
            let terms = try request.parameter("metrics").split(separator: ",").map { text in
                try HistoryMetricsQuery.Term(String(text)) { MetricName($0, in: traffic.catalogue).name }
            }
            let interval = try request.interval(now: traffic.now)
            var query = HistoryMetricsQuery(
                terms, agents: try await resolver.namedAgents(of: request), interval: interval, step: 0)
            (query.count, query.isExact) = (try request.count ?? query.count, try request.isSet("exact"))
            if let text = request.text("sort") {
                guard let ranking = HistoryMetricsQuery.Ranking(rawValue: text) else {
                    throw HTTPProblem.invalidParameter("sort", "sort=\(text): expected mean, max or min")
                }
                query.ranking = ranking
            }
            query.step = try request.step(
                for: interval, seriesCount: min(max(0, query.count), HistoryMetricsQuery.countMax) * terms.count)
            query.filter = try await PortParameters(
                request: request, traffic: traffic, resolver: resolver, known: parameters
            ).filter(
                of: query.agents)
            let named: AgentSelector = query.agents
            query.agents = try await resolver.restrict(named, toLabelsOf: request, during: interval)
            let hasSums: Bool = terms.contains(where: \.isSumOfAllPorts)
            let summands = hasSums ? try await summands(among: named, during: interval, request) : query.agents
            let reader: TrafficReader = traffic.reader(for: request)
            let found = try await reader.metrics(query, summing: summands)
            for warning in found.warnings { request.warnings.add(warning) }
            var result: HistoryMetrics = found.result
            await reader.correctCachedCounters(in: &result, of: query)
            if let step = request.text("step"), result.resolution > query.step {
                request.warnings.add(
                    .stepTooFine,
                    """
                    step=\(step) is finer than the data: some points are means of \
                    \(result.resolution / 60_000_000_000) minutes, because finer counters have expired\
                    \(query.isExact ? "" : " or would take too long to read")
                    """,
                    ["resolutionMs": Int(result.resolution / 1_000_000)])
            }
            request.warn(about: reader.caveats(of: query, giving: result))
            let portCounts: [Int] = Dictionary(grouping: result.series, by: \.term).values.map(\.count)
            if try request.count == nil, portCounts.contains(query.count) {
                request.warn(aboutDefaultCount: query.count, of: "ports per metric")
            }
            // The series in Prometheus cannot be filtered in the same way.
            guard query.filter.coversAllTraffic else { return (query, result) }
            await prometheusHistory?.complete(&result, query, reader.history) {
                request.warnings.add(.prometheusIncomplete, $0)
            }
            // Its series do not show which ports were the members of a LAG.
            if result.externalUntil != nil { request.warn(about: await reader.lagOverlap(in: query)) }
            return (query, result)
        }
    }

    private func metricTable(
        _ request: RouteRequest, _ parameters: [Route.Parameter], as format: TableType
    ) async throws -> HTTPResponse {
        let wantsRows = try request.wantsRows
        let (query, result) = try await metrics(request, parameters)
        request.warn(gaps: result.gaps, isTruncated: result.isTruncated)
        let subject = ["metricName", "agent", "dataSource", "ifname"] + (wantsRows ? ["switch"] : [])
        let devices = wantsRows ? await resolver.labels.monitor.current()?.table.devices : nil
        let labels: [[String?]] = result.series.map { series in
            [
                query.terms[series.term].text, series.port?.agent.description, series.port?.ifIndex.description,
                series.interfaceName, series.port.flatMap { devices?[$0.agent]?.name },
            ]
        }
        let times = stride(from: query.interval.lowerBound, to: query.interval.upperBound, by: Int(query.step)).map {
            Timestamp.text($0)
        }
        var table = TableWriter(format, columns: ["time"] + subject + ["value", "max"])
        TableWriter.forEachRow(series: labels.count, steps: times.count, isByTime: wantsRows) { index, step in
            let series = result.series[index]
            table.cell(times[step])
            for (column, text) in zip(subject, labels[index]) {
                if column == "ifname" { table.cell(name: text) } else { table.cell(text) }
            }
            table.cell(series.points[step])
            table.cell(series.maxima.isEmpty ? nil : series.maxima[step])
        }
        return try table.response(to: request, name: "counters")
    }
}

extension JSONWriter {
    fileprivate mutating func members(of result: HistoryMetrics, _ query: HistoryMetricsQuery) {
        members(interval: query.interval)
        member("step", query.step / 1_000_000)
        member("resolution", result.resolution / 1_000_000)
        member("series", objects: result.series) { json, series in
            json.member("metricName", query.terms[series.term].text)
            if let port = series.port {
                json.member("agent", port.agent.description)
                json.member("dataSource", "\(port.ifIndex)")
            }
            if let name = series.interfaceName { json.member("ifname", name) }
            json.member("mean", orNull: series.mean)
            json.member("max", orNull: series.maximum)
            json.member("points", points: series.points)
            if series.port != nil { json.member("maxPoints", points: series.maxima) }
        }
        member("truncated", result.isTruncated)
        if let until = result.externalUntil { member("prometheusUntil", until / 1_000_000) }
        member(gaps: result.gaps)
        member(agentGaps: result.agentGaps)
    }
}
