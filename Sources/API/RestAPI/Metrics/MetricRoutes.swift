// Routes for metric names, all metrics of one agent, and statistics over many data sources.

internal import AgentRecords
internal import Bytes
internal import ExactStatistics
internal import HTTPRouter
package import JSON
internal import MetricCatalogue
internal import NIOCore
package import Queries
internal import QueryDistribution
internal import QueryScope
package import ShardEngine
internal import TrafficQueries

package enum MetricRoutes {
    static func routes(_ context: APIContext) -> [Route] { [names(context), agent(context), statistics(context)] }

    private static func names(_ context: APIContext) -> Route {
        Route(
            .get, "/metrics/json", needs: .read, group: "Metrics", summary: "List the available metrics",
            details: "Each metric with the milliseconds since any data source last updated it.",
            answer: .json(schema: #"{"type":"object","additionalProperties":{"type":"integer"}}"#)
        ) { _ in
            let instant = context.queries.now
            let arrivals = try await context.queries.gather(MetricArrivalQuery(), at: instant).byName
            return .json(indent: context.indent) { json in
                json.object { json in
                    for (name, arrival) in arrivals.sorted(by: { $0.key < $1.key }) {
                        json.member(name, instant.age(of: arrival))
                    }
                }
            }
        }
    }

    private static func agent(_ context: APIContext) -> Route {
        Route(
            .get, "/metric/{agent}/json", needs: .read, group: "Metrics", summary: "Get the latest values of all metrics of an agent",
            details: "Keys are `dataSource.metric`.",
            pathParameters: [Route.Parameter("agent", "Agent address or host name.", example: "10.0.0.1")],
            answer: .json(schema: #"{"type":"object","additionalProperties":{"type":["number","string"]}}"#),
            problems: [404: "agent not found"]
        ) { request in
            let name = request.parameter("agent")
            let instant = context.queries.now
            guard let agent = try await context.agent(name) else {
                throw HTTPProblem.notFound("unknown agent '\(name)'; see /agents/json")
            }
            let one = AgentSelector.listed(addresses: [agent.address], names: [])
            let rows = try await context.queries.rows(RowQuery(agents: one, columns: .all, filter: .none), at: instant)
            return .json(RowStream(rows, format: AgentFormat(indent: context.indent)).body)
        }
    }

    private static func statistics(_ context: APIContext) -> Route {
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
            pathParameters: [RestAPI.agents, RestAPI.metrics], takesFilters: true,
            answer: .json(schema: APISchemas.metricArray), problems: [400: "invalid agents, metrics or filters"]
        ) { request in
            let agents = try await context.agents(of: request)
            let requested = try understanding {
                MetricQuery(
                    agents: agents,
                    terms: try MetricTerm.list(request.parameter("metrics"), in: context.names), filter: try context.filter(request))
            }
            let query = context.traffic.countingLAGsOnce(requested, selectedBy: try request.labelSelector())
            context.warnIfUnknown(metrics: query.terms.map(\.reference.metric.name), in: request)
            await context.warnAboutFilters(in: request)
            request.warn(about: await context.traffic.caveats(of: query))
            let instant = context.queries.now
            let answers = try await context.queries.metrics(query, at: instant)
            return .json(indent: context.indent) { json in
                json.array { json in
                    for answer in answers { json.element { write(answer, instant, &$0) } }
                }
            }
        }
    }

    package static func write(_ answer: MetricAnswer, _ instant: Instant, _ json: inout JSONWriter) {
        json.object { json in
            if let place = answer.place {
                json.member("agent", place.place.agent.description)
                json.member("dataSource", place.place.source.description)
            }
            json.member("metricName", answer.term.text)
            if let value = answer.value { json.member("metricValue") { $0.value(value) } }
            json.member("metricN", answer.tally.count)
            guard answer.tally.count > 0 else { return }
            if let place = answer.place { json.member("lastUpdate", instant.age(of: place.reading.arrival)) }
            json.member("lastUpdateMin", instant.age(of: answer.tally.newest))
            json.member("lastUpdateMax", instant.age(of: answer.tally.oldest))
            json.topKeys(answer.place?.topKeys, at: instant)
            guard let quartiles = answer.quartiles else { return }
            json.member("quartiles") { json in
                json.object { json in
                    json.member("min", quartiles.minimum)
                    json.member("q1", quartiles.firstQuartile)
                    json.member("med", quartiles.median)
                    json.member("q3", quartiles.thirdQuartile)
                    json.member("max", quartiles.maximum)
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
