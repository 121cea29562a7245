// Routes for metric names, all metrics of one agent, and statistics over many data sources.

internal import APISupport
internal import HTTPRouter
internal import JSON
internal import MetricCatalogue
internal import NIOCore
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import ShardEngine
internal import TrafficQueries

struct MetricRoutes: Sendable {
    let resolver: AgentResolver
    let traffic: TrafficService
    let indent: Int

    private var metrics: MetricResolver { MetricResolver(agents: resolver, traffic: traffic) }

    var routes: [Route] { [names, agent, statistics] }

    private var names: Route {
        Route(
            .get, "/metrics/json", needs: .read, group: "Metrics", summary: "List the available metrics",
            details: "Each metric with the milliseconds since any data source last updated it.",
            answer: .json(schema: #"{"type":"object","additionalProperties":{"type":"integer"}}"#)
        ) { request in
            let instant = traffic.now
            let arrivals = try await traffic.queries(for: request).gather(MetricArrivalQuery(), at: instant).byName
            return .json(indent: indent) { json in
                json.object { json in
                    for (name, arrival) in arrivals.sorted(by: { $0.key < $1.key }) {
                        json.member(name, instant.age(of: arrival))
                    }
                }
            }
        }
    }

    private var agent: Route {
        Route(
            .get, "/metric/{agent}/json", needs: .read, group: "Metrics", summary: "Get the latest values of all metrics of an agent",
            details: "Keys are `dataSource.metric`.",
            pathParameters: [Route.Parameter("agent", "Agent address or host name.", example: "10.0.0.1")],
            answer: .json(schema: #"{"type":"object","additionalProperties":{"type":["number","string"]}}"#),
            problems: [404: "agent not found"]
        ) { request in
            let name = request.parameter("agent")
            let instant = traffic.now
            guard let agent = try await resolver.agent(name, for: request) else {
                throw HTTPProblem.notFound("unknown agent '\(name)'; see /agents/json")
            }
            let one = AgentSelector.listed(addresses: [agent.address], names: [])
            let rows = try await traffic.queries(for: request).rows(RowQuery(agents: one, columns: .all, filter: .none), at: instant)
            return .json(RowStream(rows, format: AgentFormat(indent: indent)).body)
        }
    }

    private var statistics: Route {
        let known = Statistic.allCases.map(\.rawValue).joined(separator: ", ")
        return Route(
            .get, "/metric/{agents}/{metrics}/json", needs: .read, group: "Metrics",
            summary: "Get statistics of metrics across data sources",
            details:
                """
                One object per metric, in request order. A metric may have a statistic prefix, as in `avg:load_one`: one of \(known) \
                (default `max`). `max`, `min` and `any` identify the data source that has the value. `metricValue` is absent if no data \
                source has the metric; `metricN` is the number of data sources that have it. Ages (`lastUpdate…`) are in milliseconds. \
                Sums, averages and variances are exact and rounded once; quartiles interpolate linearly between closest ranks.
                """,
            pathParameters: [.agents, .metrics], takesFilters: true,
            answer: .json(schema: APISchemas.metricArray), problems: [400: "invalid agents, metrics or filters"]
        ) { request in
            let (answers, instant) = try await metrics.results(of: request)
            return .json(indent: indent) { json in
                json.array { json in
                    for answer in answers { json.element { $0.metric(answer, at: instant) } }
                }
            }
        }
    }
}

/// Writes all values of one agent as one object.
private struct AgentFormat: RowFormat {
    private var json: JSONWriter

    init(indent: Int) { json = JSONWriter(indent: indent) }

    mutating func begin() { json.open("{") }

    mutating func write(_ row: Row) {
        for case let cell? in row.cells {
            json.member("\(row.place.source).\(cell.name)") { $0.value(cell.reading.value) }
        }
    }

    mutating func end() {
        json.close("}")
        json.finish()
    }

    var byteCount: Int { json.byteCount }
    mutating func take() -> [UInt8] { json.take() }
}
