// Routes that return rows: tables with selected columns, and complete dumps.

internal import AgentRecords
internal import APISupport
internal import Bytes
internal import HTTPRouter
internal import JSON
internal import NIOCore
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import ShardEngine
internal import TrafficQueries
internal import Transport

struct TableRoutes: Sendable {
    let resolver: AgentResolver
    let traffic: TrafficService
    let indent: Int

    private var nameChecker: NameChecker { NameChecker(traffic) }

    var routes: [Route] { [table, dump] }

    private var table: Route {
        Route(
            .get, "/table/{agents}/{metrics}/json", needs: .read, group: "Metrics", summary: "Get a table with one row per data source",
            details:
                """
                Each row is an array of cells in column order. A row must have a value in every column except those written \
                `null:metric`, whose missing cells are null. `sort:metric` sorts in ascending order and `sort:metric:-` in descending \
                order; `sort:metric:10` returns the ten lowest rows and `sort:metric:-10` the ten highest, highest first. Without \
                `sort:`, rows are ordered by agent and data source.
                """,
            pathParameters: [
                .agents,
                Route.Parameter(
                    "metrics", "Columns separated by `,`: `metric`, `null:metric`, `sort:metric:-10`.",
                    example: "ifname,sort:ifinutilization:-5"),
            ],
            queryParameters: [.part], takesFilters: true, answer: .json(schema: APISchemas.table),
            problems: [400: "invalid agents, columns or filters"]
        ) { request in
            let agents = try await resolver.restrict(resolver.agents(of: request), toPart: request.part)
            let query = try understanding {
                try RowQuery.table(
                    agents: agents, columns: request.parameter("metrics"),
                    filter: try nameChecker.filter(request, except: request.optionNames), in: traffic.catalogue)
            }
            nameChecker.warnIfUnknown(query.columns, in: request)
            request.warn(about: await traffic.reader(for: request).caveats(ofFlowsAmong: query.columns.listedNames, at: agents))
            await nameChecker.warnAboutFilters(in: request, except: request.optionNames)
            let instant = traffic.now
            let format = TableFormat(instant: instant, indent: indent)
            return .json(RowStream(try await traffic.queries(for: request).rows(query, at: instant), format: format).body)
        }
    }

    private var dump: Route {
        Route(
            .get, "/dump/{agents}/{metrics}/json", needs: .read, group: "Metrics", summary: "Dump metric values",
            details: "One object per value. `ALL` selects every agent or every metric. The response is streamed, ordered by agent and "
                + "data source.",
            pathParameters: [
                .agents,
                Route.Parameter("metrics", "ALL, or metrics separated by `;` or `,`.", example: "ALL"),
            ],
            queryParameters: [.part], takesFilters: true, answer: .json(schema: APISchemas.metricArray),
            problems: [400: "invalid agents, metrics or filters"]
        ) { request in
            let agents = try await resolver.restrict(resolver.agents(of: request), toPart: request.part)
            let (columns, filter) = try understanding {
                (
                    try RowQuery.Columns(request.parameter("metrics"), in: traffic.catalogue),
                    try nameChecker.filter(request, except: request.optionNames)
                )
            }
            nameChecker.warnIfUnknown(columns, in: request)
            request.warn(about: await traffic.reader(for: request).caveats(ofFlowsAmong: columns.listedNames, at: agents))
            await nameChecker.warnAboutFilters(in: request, except: request.optionNames)
            let metrics: [MetricReference]? = if case .anyOf(let metrics) = columns { metrics } else { nil }
            let objects = TextQuery(agents: agents, filter: filter, form: .objects(of: metrics, indent: indent))
            let dump = Dump(try await traffic.queries(for: request).text(objects, at: traffic.now), indent: indent)
            return .json(HTTPBodyStream { try await dump.next() })
        }
    }
}

extension RouteRequest {
    /// nil unless it resembles a fraction: other values filter a custom metric that is named `part`.
    fileprivate var part: String? {
        guard let value = text(Route.Parameter.part.name), value.contains("/") else { return nil }
        return value.contains(where: \.isLetter) ? nil : value
    }

    /// The parameters that are not filters.
    fileprivate var optionNames: [String] { part == nil ? [] : [Route.Parameter.part.name] }
}

private struct TableFormat: RowFormat {
    private let instant: Instant
    private var json: JSONWriter

    init(instant: Instant, indent: Int) {
        self.instant = instant
        json = JSONWriter(indent: indent)
    }

    mutating func begin() { json.open("[") }

    mutating func write(_ row: Row) {
        let instant = instant
        json.element { json in
            json.array { json in
                for cell in row.cells {
                    json.element { json in
                        guard let cell else { return json.null() }
                        json.value(
                            row.place.agent.description, cell.source.description, cell.name, cell.reading, cell.topKeys,
                            at: instant)
                    }
                }
            }
        }
    }

    mutating func end() {
        json.close("]")
        json.finish()
    }

    var byteCount: Int { json.byteCount }
    mutating func take() -> [UInt8] { json.take() }
}

/// The objects of all hosts as one array.
private actor Dump {
    private var text: MergedText?
    private var json: JSONWriter

    init(_ text: MergedText, indent: Int) {
        self.text = text
        json = JSONWriter(indent: indent)
        json.open("[")
    }

    func next() async throws -> ByteBuffer? {
        guard var text else { return nil }
        self.text = nil
        if let page = try await text.next() {
            json.elements(page.bytes)
            self.text = text
        } else {
            json.close("]")
            json.finish()
        }
        return ByteBuffer(bytes: json.take())
    }
}
