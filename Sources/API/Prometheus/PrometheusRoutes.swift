// The agents' metrics for Prometheus.

package import APISupport
internal import Bytes
internal import Definitions
package import HTTPRouter
internal import NIOCore
internal import Queries
internal import QueryDistribution
internal import QueryScope
package import TrafficQueries
internal import Transport

package struct PrometheusRoutes: Sendable {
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

    private let traffic: TrafficService
    private let resolver: AgentResolver
    private let configuration: Configuration

    package init(traffic: TrafficService, resolver: AgentResolver, configuration: Configuration) {
        self.traffic = traffic
        self.resolver = resolver
        self.configuration = configuration
    }

    private var nameChecker: NameChecker { NameChecker(traffic) }

    package var routes: [Route] { [agentMetrics] }

    private var agentMetrics: Route {
        Route(
            .get, "/prometheus/metrics/{agents}/{metrics}/txt", needs: .read, group: "Prometheus", summary: "Scrape agent metrics",
            details:
                """
                One line per agent, data source and metric; string metrics are omitted. Labels: `agent`, `datasource`, `host` if the \
                agent's host name is known, `ifname` and `ifalias` for interfaces, and guest names for virtual machines and containers. \
                Lines are grouped by metric. `ALL` excludes the metrics of flow definitions; request those by name.
                """,
            pathParameters: [Self.agents, Self.metrics], queryParameters: [Self.part],
            takesFilters: true, answer: .text(example: #"sflow_ifinoctets{agent="10.0.0.1",datasource="4"} 1503.2"#),
            problems: [400: "invalid agents, metrics or filters"]
        ) { request in try await scrape(request) }
    }

    /// All metrics that the request names, row by row.
    func scrape(_ request: RouteRequest) async throws -> HTTPResponse {
        let agents = try await resolver.agents(of: request)
        let (columns, filter) = try understanding {
            (
                try RowQuery.Columns(request.parameter("metrics"), in: traffic.catalogue),
                try nameChecker.filter(request, except: [Self.part.name])
            )
        }
        let wantedPart = try request.values(Self.part.name).last.map { text in
            guard let part = AgentPart(text) else {
                throw HTTPProblem.invalidParameter(
                    "part", "invalid part '\(text)': use 3/8 for the third of eight parts, with at most \(AgentPart.countMax) parts")
            }
            return part
        }
        nameChecker.warnIfUnknown(columns, in: request)
        await nameChecker.warnAboutFilters(in: request, except: [Self.part.name])
        let names = try await metricNames(columns, for: request)
        let scrape = Scrape(
            queries: traffic.queries(for: request), configuration: configuration, agents: agents, part: wantedPart, filter: filter,
            metrics: names, instant: traffic.now)
        try await scrape.begin()
        return .text(HTTPBodyStream { try await scrape.next() })
    }

    /// Names of the metrics in a scrape. The lines of one metric must be consecutive, so each metric is queried separately.
    private func metricNames(_ columns: RowQuery.Columns, for request: RouteRequest) async throws -> [MetricReference] {
        switch columns {
        case .anyOf(let metrics): return metrics
        case .all, .table:
            // Leave out flow metrics: each definition would add a series per port, and scrapes request "all" every few seconds.
            let flows = traffic.definitions().flows
            let names = try await traffic.queries(for: request).gather(MetricArrivalQuery(), at: traffic.now).byName.keys.sorted()
            return try names.filter { flows[$0] == nil }.map { try MetricReference($0, in: traffic.catalogue) }
        }
    }
}
