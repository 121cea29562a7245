// Metrics for Prometheus: those of the network, and the server's own.

package import ActiveDefinitions
internal import Bytes
internal import Daemon
internal import Definitions
package import HTTPRouter
internal import Ingest
internal import Membership
internal import NIOCore
internal import Queries
internal import QueryDistribution
internal import QueryScope
package import RestAPI
internal import Transport

package enum PrometheusRoutes {
    package struct Configuration: Sendable {
        /// Prefix for every metric of the network.
        package var prefix: String
        /// Whether `# HELP` and `# TYPE` lines precede the metrics of the network; clients of sFlow-RT do not expect them.
        package var showsTypes: Bool

        package init(prefix: String, showsTypes: Bool) {
            self.prefix = prefix
            self.showsTypes = showsTypes
        }
    }

    static let agents = Route.Parameter("agents", "ALL, or agents separated by `;` or `,`.", example: "ALL")
    static let metrics = Route.Parameter(
        "metrics", "ALL, or metrics separated by `,`.", example: "ifinoctets,ifoutoctets")

    static let part = Route.Parameter(
        "part", "Return only this partition of the agents, to split a large scrape: see `/prometheus/sd`.", example: "3/8")

    package static func routes(_ context: APIContext, _ configuration: Configuration, definitions: DefinitionService? = nil) -> [Route] {
        [metrics(context, configuration), ScrapeTargets.route(context), analyzer(context, definitions)]
    }

    private static func metrics(_ context: APIContext, _ configuration: Configuration) -> Route {
        Route(
            .get, "/prometheus/metrics/{agents}/{metrics}/txt", needs: .read, group: "Prometheus", summary: "Scrape agent metrics",
            details:
                """
                One line per agent, data source and metric; string metrics are omitted. Labels: `agent`, `datasource`, `host` if the \
                agent's host name is known, `ifname` and `ifalias` for interfaces, and guest names for virtual machines and containers. \
                Lines are grouped by metric. `ALL` excludes the metrics of flow definitions; request those by name.
                """,
            pathParameters: [agents, metrics], queryParameters: [part],
            takesFilters: true, answer: .text(example: #"sflow_ifinoctets{agent="10.0.0.1",datasource="4"} 1503.2"#),
            problems: [400: "invalid agents, metrics or filters"]
        ) { request in try await scrape(request, context, configuration) }
    }

    /// All metrics that the request names, row by row.
    static func scrape(
        _ request: RouteRequest, _ context: APIContext, _ configuration: Configuration
    ) async throws -> HTTPResponse {
        let agents = try await context.agents(of: request)
        let (columns, filter) = try understanding {
            (
                try RowQuery.Columns(request.parameter("metrics"), in: context.names),
                try context.filter(request, except: [part.name])
            )
        }
        let wantedPart = try request.values(part.name).last.map { text in
            guard let part = AgentPart(text) else {
                throw HTTPProblem.badRequest(
                    "invalid part '\(text)': use 3/8 for the third of eight parts, with at most \(AgentPart.countMax) parts")
            }
            return part
        }
        context.warnIfUnknown(columns, in: request)
        await context.warnAboutFilters(in: request, except: [part.name])
        let names = try await metricNames(columns, context)
        let scrape = Scrape(
            context: context, configuration: configuration, agents: agents, part: wantedPart, filter: filter, metrics: names,
            instant: context.queries.now)
        try await scrape.begin()
        return .text(HTTPBodyStream { try await scrape.next() })
    }

    /// Names of the metrics in a scrape. The lines of one metric must be consecutive, so each metric is queried separately.
    private static func metricNames(_ columns: RowQuery.Columns, _ context: APIContext) async throws -> [MetricReference] {
        switch columns {
        case .anyOf(let metrics): return metrics
        case .all, .table:
            // Leave out flow metrics: each definition would add a series per port, and scrapes request "all" every few seconds.
            let flows = context.definitions().flows
            let names = try await context.queries.gather(MetricArrivalQuery(), at: context.queries.now).byName.keys.sorted()
            return try names.filter { flows[$0] == nil }.map { try MetricReference($0, in: context.names) }
        }
    }

    private static func analyzer(_ context: APIContext, _ definitions: DefinitionService?) -> Route {
        let process = ProcessStatistics(started: context.started)
        return Route(
            .get, "/prometheus/analyzer/txt", needs: .read, group: "Prometheus", summary: "Scrape server statistics",
            details: "The members of `/analyzer/json` as `sflow_analyzer_…`, the counters of each pipeline stage as "
                + "`sflow_analyzer_stage_counts_total{stage=…,what=…}`, and its current gauges as `sflow_analyzer_stage_present`. "
                + "`sflow_analyzer_stage_total` contains both, for existing dashboards.",
            answer: .text(example: "sflow_analyzer_agents 22")
        ) { _ in
            let alerts = await context.alerts?.prometheusText(destinations: context.definitions().names(of: .notification))
            let dependencies = await context.alerts?.dependencyText() ?? ""
            let losses = await definitions?.prometheusText() ?? ""
            let server = AnalyzerText(try await snapshot(context, process)).text
            return .text(server + forwardingText(context.forwarding) + dependencies + losses + (alerts ?? ""))
        }
    }

    private static func forwardingText(_ collectors: [ForwardingStatistics]) -> String {
        guard !collectors.isEmpty else { return "" }
        let name = "sflow_analyzer_forwarding_total"
        var text = PrometheusText.family(name, help: "Forwarding to other collectors and tenants, by outcome.", type: "counter")
        for collector in collectors {
            for counter in collector.namedCounters {
                let labels = [("kind", collector.isTenant ? "tenant" : "forwarding"), ("name", collector.name), ("what", counter.name)]
                text += "\(name){\(PrometheusText.labels(labels))} \(counter.value)\n"
            }
        }
        return text
    }

    static func snapshot(_ context: APIContext, _ process: ProcessStatistics) async throws -> AnalyzerSnapshot {
        let books = try await context.queries.gather(ShardStatisticsQuery(), at: context.queries.now)
        let dropped = try await context.queries.gather(DropQuery(), at: context.queries.now)
        return AnalyzerSnapshot(
            books: books, dropped: dropped, events: context.events, ingest: context.ingest(), http: context.http(),
            process: process.sample(), version: context.version)
    }
}

/// `/prometheus/analyzer/txt`
private struct AnalyzerText {
    private(set) var text = ""

    /// Names that existing dashboards use, in addition to those derived from the members' names.
    private static let fieldNames = [
        "sFlowAgents": ["agents", "agent_count"], "sFlowBytesReceived": ["received_bytes"],
        "sFlowDatagramsReceived": ["received_datagrams"], "sFlowDatagramsDiscarded": ["discarded_datagrams"],
        "heapUsed": ["heap_used_bytes"],
    ]

    init(_ snapshot: AnalyzerSnapshot) {
        for figure in snapshot.figures {
            for name in [snakeCase(figure.name)] + (AnalyzerText.fieldNames[figure.name] ?? []) {
                family("sflow_analyzer_\(name)", help: figure.help, isCounter: figure.isCounter)
                text += "sflow_analyzer_\(name) \(figure.value.decimalText)\n"
            }
        }
        let isPresent = AnalyzerSnapshot.presentEntries.contains
        family("sflow_analyzer_stage_counts_total", help: "Input of each pipeline stage, by outcome.", isCounter: true)
        addStages(of: snapshot, to: "sflow_analyzer_stage_counts_total") { !isPresent($0) }
        family("sflow_analyzer_stage_present", help: "Current gauges of each pipeline stage, such as queue depths.", isCounter: false)
        addStages(of: snapshot, to: "sflow_analyzer_stage_present", where: isPresent)
        family("sflow_analyzer_stage_total", help: "Counters and gauges of each pipeline stage, by outcome.", isCounter: true)
        addStages(of: snapshot, to: "sflow_analyzer_stage_total") { _ in true }
        family("sflow_analyzer_build_info", help: "Server version, in the version label.", isCounter: false)
        text += "sflow_analyzer_build_info{\(PrometheusText.labels([("version", snapshot.version)]))} 1\n"
    }

    private mutating func addStages(of snapshot: AnalyzerSnapshot, to name: String, where isWanted: (String) -> Bool) {
        for (stage, entries) in snapshot.stages {
            for entry in entries where isWanted(entry.name) {
                text += "\(name){\(PrometheusText.labels([("stage", stage), ("what", entry.name)]))} \(entry.value)\n"
            }
        }
    }

    private mutating func family(_ name: String, help: String, isCounter: Bool) {
        text += PrometheusText.family(name, help: help, type: isCounter ? "counter" : "gauge")
    }
}
