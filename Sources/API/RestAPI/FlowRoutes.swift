// Routes for flows: the largest ones, their locations, and the available keys.

internal import AgentRecords
internal import APISupport
internal import Bytes
internal import Definitions
internal import FlowLanguage
internal import History
internal import HTTPRouter
internal import JSON
internal import MetricCatalogue
internal import NetworkModel
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import ResponseCodes
internal import ShardEngine
internal import TrafficQueries
internal import Transport

struct FlowRoutes: Sendable {
    let resolver: AgentResolver
    let flowResolver: FlowResolver
    let traffic: TrafficService
    let indent: Int

    private var nameChecker: NameChecker { NameChecker(traffic) }

    var routes: [Route] { [keys, keyDescriptions, active, value, locations] }

    private static let name = Route.Parameter("name", "Name of a flow definition.", example: "srcdst")
    private static let key = Route.Parameter(
        "key", "The flow key, with its components joined by the definition's `fs`.", example: "10.0.0.1,10.0.0.2",
        isRequired: true)

    private var keys: Route {
        Route(
            .get, "/flowkeys/json", needs: .read, group: "Flows", summary: "List the flow keys seen in traffic",
            details:
                "Each key with the milliseconds since it was last seen, accurate to 30 seconds. A rare key may take minutes to appear.",
            answer: .json(schema: #"{"type":"object","additionalProperties":{"type":"integer"}}"#)
        ) { request in
            let instant = traffic.now
            let arrivals = try await traffic.queries(for: request).gather(KeyArrivalQuery(), at: Instant(nanoseconds: 0)).byName
            return .json(indent: indent) { json in
                json.object { json in
                    for (name, arrival) in arrivals.sorted(by: { $0.key < $1.key }) {
                        json.member(name, instant.age(of: arrival))
                    }
                }
            }
        }
    }

    private var keyDescriptions: Route {
        Route(
            .get, "/flowkeys/descriptions/json", needs: .read, group: "Flows", summary: "Describe all flow keys",
            details: "Weir extension. Each key with the header fields or sFlow records that it is read from.",
            answer: .json(schema: #"{"type":"object","additionalProperties":{"type":"string"}}"#)
        ) { _ in
            .json(indent: indent) { json in json.object { json in for key in FlowKeys.all { json.member(key.name, key.reference) } }
            }
        }
    }

    private var active: Route {
        Route(
            .get, "/activeflows/{agents}/{name}/json", needs: .read, group: "Flows", summary: "Get the top flows",
            details:
                """
                Sorted by value, largest first, then by key. `flowN` is the number of data sources that report the flow. `agent`, \
                `dataSource` and `values` come from the data source with the highest rate (the lowest with `min`). `aggMode` selects how \
                rates from several data sources are combined: `max` (the default, because several switches see the same packets), `min`, \
                `sum`, `avg`, `edge` (over the edge ports of the topology), `core` (the maximum over link ports) or `dedup` (each packet \
                once, with the `range` that contains the true rate; needs the history).
                """,
            pathParameters: [.agents, Self.name],
            queryParameters: [
                Route.Parameter("maxFlows", "Maximum number of flows (default 100, at most 10,000).", example: "10"),
                Route.Parameter("minValue", "Minimum value of a flow.", example: "1000"),
                Route.Parameter("aggMode", "max, dedup, min, sum, avg, edge or core.", example: "sum"),
                Route.Parameter(
                    "filter", "A flow key with its components joined by the definition's `fs`; empty components match anything.",
                    example: "10.0.0.1,"),
                Route.Parameter(
                    "error",
                    "true adds `error`, the relative half-width of the 95 % confidence interval of a rate or a percentile; null if "
                        + "the samples do not support it. Needs the history.",
                    example: "false"),
            ],
            answer: .json(schema: #"{"type":"array","items":{"type":"object"}}"#),
            problems: [400: "invalid parameter"]
        ) { request in
            let query = try activeQuery(request, agents: try await resolver.agents(of: request))
            nameChecker.warnIfUnknown([query.flow], of: .flow, in: request)
            if let definition = traffic.definitions().flows[query.flow] {
                await flowResolver.warnAboutMissingDatabases(of: definition, in: request)
            }
            let reader = traffic.reader(for: request)
            request.warn(about: await reader.caveats(of: query))
            let instant = traffic.now
            let answer = try await readingHistory { try await reader.activeFlows(query, at: instant) }
            if answer?.isTruncated == true, query.maxFlows == ActiveFlowsQuery.maxFlowsMax {
                request.warnings.add(
                    .listTruncated, "only the \(query.maxFlows) largest flows are listed; select fewer agents, or add a filter",
                    ["limit": query.maxFlows])
            }
            let errors = try request.isSet("error") ? try await errors(of: answer?.flows ?? [], query, at: instant, reader) : nil
            let response = HTTPResponse.json(indent: indent) { json in
                json.array { json in
                    guard let answer else { return }
                    for (index, flow) in answer.flows.enumerated() {
                        let range = query.mode.range(of: flow)
                        json.element { write(flow, key: answer.keyText(flow), error: errors.map { $0[index] }, range: range, &$0) }
                    }
                }
            }
            return request.reporting(query.mode.uncertainty(of: answer?.flows ?? []), in: response)
        }
    }

    private func activeQuery(_ request: RouteRequest, agents: AgentSelector) throws -> ActiveFlowsQuery {
        ActiveFlowsQuery(
            agents: agents, flow: request.parameter("name"),
            maxFlows: Int(try request.number("maxFlows") ?? 100), minValue: try request.number("minValue") ?? 0,
            mode: try request.aggregationMode ?? .max, keyFilter: request.values("filter").last)
    }

    private func errors(of flows: [ActiveFlowAnswer], _ query: ActiveFlowsQuery, at instant: Instant, _ reader: TrafficReader)
        async throws -> [Double?]
    {
        guard let definition = traffic.definitions().flows[query.flow] else { return flows.map { _ in nil } }
        // Gaps in the history do not make the live result partial.
        let history = reader.ignoringGaps.withCurrentFacts.history
        if case .percentile = try CompiledFlow(definition, environment: FlowEnvironment(seed: 0)).valueFunction {
            // A sum or a mean of several data sources' values is no percentile.
            let places = flows.map { (key: $0.key, place: $0.tally.best?.value == $0.value ? $0.tally.best?.place : nil) }
            return try await readingHistory {
                try await history.errors(ofPercentiles: places, definition, agents: query.agents, at: instant.nanoseconds)
            }
        }
        let isMean = query.mode == .avg && !definition.isFabricWide
        let rates = flows.map { (key: $0.key, rate: $0.value * (isMean ? Double($0.tally.count) : 1)) }
        return try await readingHistory { try await history.errors(of: rates, definition, agents: query.agents, at: instant.nanoseconds) }
    }

    /// - Parameter error: nil unless it was requested.
    private func write(_ flow: ActiveFlowAnswer, key: String, error: Double??, range: ClosedRange<Double>?, _ json: inout JSONWriter) {
        json.object { json in
            json.member("key", key)
            json.member("value", flow.value)
            if let error { json.member("error", orNull: error) }
            if let range { json.member("unknownShare", CountingUncertainty(of: flow.value, within: range).unknownShare) }
            json.member(range: range)
            json.member("flowN", flow.tally.count)
            guard let best = flow.tally.best else { return }
            json.member("agent", best.place.agent.description)
            json.member("dataSource", best.place.source.description)
            json.values(best.values)
        }
    }

    private var value: Route {
        Route(
            .get, "/flowvalue/{agent}/{flow}/json", needs: .read, group: "Flows", summary: "Get the rate of one flow at one data source",
            details: "Returns a single number.",
            pathParameters: [
                Route.Parameter("agent", "Agent address or host name.", example: "10.0.0.1"),
                Route.Parameter("flow", "`dataSource.name`.", example: "22.srcdst"),
            ],
            queryParameters: [Self.key], answer: .json(schema: #"{"type":"number"}"#),
            problems: [400: "the key parameter is missing", 404: "flow not found at this data source"]
        ) { request in
            let place = try understanding { try MetricReference(request.parameter("flow"), in: traffic.catalogue) }
            guard let source = place.source else {
                throw HTTPProblem.badRequest("'\(request.parameter("flow"))' does not specify a data source: use the form 22.name")
            }
            if source == Place.fabric.source, traffic.queries(for: request).isFabricWide(place.metric.name) {
                let value = try await traffic.queries(for: request).fabricValue(
                    of: place.metric.name, key: requiredKey(request), at: traffic.now)
                guard let value else { throw HTTPProblem.notFound("flow not found at any edge port") }
                return .json(indent: indent) { $0.number(value) }
            }
            let query = FlowLocationQuery(
                agents: try await resolver.resolve(AgentSelector(listing: [request.parameter("agent")]), for: request),
                flow: place.metric.name, keyText: try requiredKey(request))
            let found = try await traffic.queries(for: request).gather(query, at: traffic.now)
            guard let location = found?.first(where: { $0.place.source == source }) else {
                throw HTTPProblem.notFound("flow not found at this data source")
            }
            return .json(indent: indent) { $0.number(location.reading.value) }
        }
    }

    private var locations: Route {
        Route(
            .get, "/flowlocations/{agents}/{name}/json", needs: .read, group: "Flows", summary: "List the data sources that report a flow",
            pathParameters: [.agents, Self.name],
            queryParameters: [Self.key] + Route.Parameter.paging(searching: "the agent's address or the data source"),
            answer: .json(schema: #"{"type":"array","items":{"type":"object"}}"#),
            problems: [400: "the key parameter is missing", 404: "flow definition not found"]
        ) { request in
            let query = FlowLocationQuery(
                agents: try await resolver.agents(of: request),
                flow: request.parameter("name"), keyText: try requiredKey(request))
            let instant = traffic.now
            guard let found = try await traffic.queries(for: request).gather(query, at: instant) else {
                throw HTTPProblem.notFound("unknown flow definition '\(query.flow)'; see /flow/json")
            }
            let page = try request.page()
            let matching = found.filter { page.matches([$0.place.agent.description, $0.place.source.description]) }
            return .json(indent: indent) { json in
                json.array { json in
                    for location in page.part(of: matching) { json.element { write(location, instant, &$0) } }
                }
            }.counting(matching.count)
        }
    }

    private func requiredKey(_ request: RouteRequest) throws -> String {
        guard let key = request.values("key").last else { throw HTTPProblem.missingParameter("key", "missing parameter key: add ?key=…") }
        return key
    }

    private func write(_ location: FlowLocation, _ instant: Instant, _ json: inout JSONWriter) {
        json.object { json in
            json.member("agent", location.place.agent.description)
            json.member("dataSource", location.place.source.description)
            json.member("value", location.reading.value)
            json.values(location.reading.values)
            json.member("lastUpdate", instant.age(of: location.reading.arrival))
        }
    }
}

extension JSONWriter {
    /// Writes a definition's further values, if it has any.
    fileprivate mutating func values(_ values: [Double]) {
        guard !values.isEmpty else { return }
        member("values") { json in
            json.array { json in for value in values { json.element { $0.number(value) } } }
        }
    }
}
