// The paths of sFlow-RT's application "prometheus", which existing scrape configurations use: flows by keys that the scrape
// itself specifies, statistics of groups of agents, and the paths of the application's first version.

package import ActiveDefinitions
internal import AgentRecords
package import APISupport
internal import Definitions
package import HTTPRouter
internal import MetricCatalogue
internal import Queries
internal import QueryDistribution
internal import QueryScope
package import TrafficQueries

package struct ExportRoutes: Sendable {
    private let resolver: AgentResolver
    private let traffic: TrafficService
    /// Defines the flows that scrapes ask for.
    private let scraped: TemporaryFlows
    private let configuration: PrometheusRoutes.Configuration

    package init(
        resolver: AgentResolver, traffic: TrafficService, scraped: TemporaryFlows,
        configuration: PrometheusRoutes.Configuration
    ) {
        self.resolver = resolver
        self.traffic = traffic
        self.scraped = scraped
        self.configuration = configuration
    }

    private var metrics: MetricResolver { MetricResolver(agents: resolver, traffic: traffic) }

    static let path = "/app/prometheus/scripts/export.js"

    package var routes: [Route] { [flows, statistics, dump, Self.status] }

    private static let status = Route(
        .get, "/app/prometheus/status", needs: .read, group: "Prometheus", summary: "Check that the Prometheus endpoints are available",
        details: "sFlow-RT pages show their links to an application when this request succeeds.", answer: .text(example: "OK")
    ) { _ in
        return .text("OK\n")
    }

    // MARK: Flows

    private var flows: Route {
        Route(
            .get, "\(Self.path)/flows/{agents}/txt", needs: .read, group: "Prometheus", summary: "Scrape the top flows",
            details:
                """
                The first scrape creates a temporary flow definition (`prometheus_0` and so on) from the keys, value, filter, `n`, `t` \
                and `dropped`, and usually returns nothing. Later scrapes with the same parameters reuse it; it is deleted after five \
                minutes without a scrape. At most \(DefinitionLimits.scrapedFlows) such definitions can exist, and they are not \
                persisted. Returns one line per flow, largest first, with a label for each key.
                """,
            pathParameters: [PrometheusRoutes.agents], queryParameters: Self.flowParameters,
            answer: .text(example: #"pair{src="10.0.0.1",dst="10.0.0.2"} 8350144"#),
            problems: [
                400: "a parameter is missing or invalid, or two labels have the same name",
                500: "the definition cannot be created",
                503: "too many distinct flow definitions are being scraped",
            ]
        ) { request in
            let scrape = try FlowScrape(request, agents: try await resolver.agents(of: request))
            let query = scrape.query(try await scraped.nameOrProblem(of: scrape.definition))
            request.warn(about: await traffic.reader(for: request).caveats(of: query, scrape.definition))
            let found = try await readingHistory { try await traffic.reader(for: request).activeFlows(query, at: traffic.now) }
            guard let answer = found else { return .text("") }
            return request.reporting(
                query.mode.uncertainty(of: answer.flows), in: .text(scrape.text(answer, showsType: configuration.showsTypes))
            )
        }
    }

    private static let flowParameters = [
        Route.Parameter("metric", "Name of the metric in the response.", example: "pair", isRequired: true),
        Route.Parameter(
            "key", "Flow keys, separated by `,`; may be repeated.", example: "ipsource,ipdestination",
            isRequired: true, isRepeatable: true),
        Route.Parameter("value", "Value to measure.", example: "bytes", isRequired: true),
        Route.Parameter("label", "Label names for the keys, by position; defaults to the key name.", example: "src,dst"),
        Route.Parameter("filter", "Filter that selects the samples to count.", example: "ipprotocol=6"),
        Route.Parameter.match,
        Route.Parameter("n", "Number of flows per data source (default 10).", example: "20"),
        Route.Parameter("t", "Smoothing time in seconds (default 15).", example: "2"),
        Route.Parameter("dropped", "`true` counts discarded packets instead.", example: "true"),
        Route.Parameter(
            "aggMode", "max, dedup, min, sum, avg, edge or core (default `max`, or `sum` for discarded packets).", example: "sum"),
        Route.Parameter("maxFlows", "Maximum number of flows (default 20).", example: "100"),
        Route.Parameter("minValue", "Minimum value of a flow (default 0.1).", example: "1000"),
        Route.Parameter("scale", "Multiplier for the value: 8 converts bytes to bits.", example: "8"),
    ]

    // MARK: Statistics

    private var statistics: Route {
        Route(
            .get, "\(Self.path)/statistics/{group}/{agents}/{metrics}/txt", needs: .read, group: "Prometheus",
            summary: "Scrape statistics across data sources",
            details: "One line per numeric metric, named as requested, with the label `group`.",
            pathParameters: [
                Route.Parameter("group", "Value of the `group` label.", example: "rack7"), PrometheusRoutes.agents,
                Route.Parameter(
                    "metrics", "Metrics separated by `,`, each with an optional statistic prefix (default `max`).",
                    example: "max:load_one,avg:load_one"),
            ],
            takesFilters: true, answer: .text(example: #"sflow_max_load_one{group="rack7"} 3.9"#),
            problems: [400: "invalid agents, metrics or filters"]
        ) { request in
            let answers = try await metrics.results(of: request).results
            let labels = PrometheusText.labels([("group", request.parameter("group"))])
            var names: Set<String> = []
            var text = ""
            for answer in answers {
                let name = PrometheusText.name(configuration.prefix + answer.term.text)
                guard case .number(let number)? = answer.value, names.insert(name).inserted else { continue }
                if configuration.showsTypes {
                    text += PrometheusText.family(name, help: "\(answer.term.text) across data sources.", type: "gauge")
                }
                text += "\(name){\(labels)} \(number.decimalText)\n"
            }
            return .text(text)
        }
    }

    // MARK: First version of the application

    private var dump: Route {
        Route(
            .get, "\(Self.path)/dump/{agents}/{metrics}/txt", needs: .read, group: "Prometheus", summary: "Scrape agent metrics",
            details: "Equivalent to `/prometheus/metrics/{agents}/{metrics}/txt`.",
            pathParameters: [PrometheusRoutes.agents, PrometheusRoutes.metrics], queryParameters: [PrometheusRoutes.part],
            takesFilters: true,
            answer: .text(example: #"sflow_ifinoctets{agent="10.0.0.1",datasource="4"} 1503.2"#),
            problems: [400: "invalid agents, metrics or filters"]
        ) { request in try await PrometheusRoutes(traffic: traffic, resolver: resolver, configuration: configuration).scrape(request) }
    }
}
