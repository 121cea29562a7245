// Resolves the parameters of a request to a query for the flows of the past.

internal import AgentRecords
package import APISupport
internal import History
internal import HTTPRouter
internal import JSON
internal import QueryDistribution
internal import SFlow
package import TrafficQueries

package struct HistoryFlowResolver: Sendable {
    private let resolver: AgentResolver
    private let flowResolver: FlowResolver
    private let traffic: TrafficService

    package init(
        resolver: AgentResolver, flowResolver: FlowResolver, traffic: TrafficService
    ) {
        self.resolver = resolver
        self.flowResolver = flowResolver
        self.traffic = traffic
    }

    static let parameters =
        [
            Route.Parameter(
                "keys", "Keys as in a flow definition, or the console's, such as `source`; none for the total.",
                example: "ipsource"
            ),
            Route.Parameter(
                "value", "The value, as in a flow definition (default: bytes, or frames with `dropped`).",
                example: "bytes"),
            Route.Parameter("filter", "Filter expression, as in a flow definition.", example: "ipprotocol=6"),
            Route.Parameter.match,
            Route.Parameter("dropped", "true counts drop notifications instead of packet samples.", example: "false"),
            Route.Parameter("fs", "Separator of the key's components (default: a comma).", example: ","),
            Route.Parameter(
                "aggMode",
                "dedup, direction, sum, max, min, avg, edge, core, agent, or ports for a row per data source "
                    + "(default: the one that counts each packet once in each row).",
                example: "sum"),
            Route.Parameter("dataSource", "Only this data source of the agents.", example: "1", allowsEmpty: false),
            Route.Parameter(
                "basedOn", "samples, or summaries wherever they suffice (default: the more precise).",
                example: "samples"),
            Route.Parameter("n", "Number of flows (default 10).", example: "10"),
            .endpoint,
        ] + PortParameters.all + HistoryParameters.interval + [HistoryParameters.step, HistoryParameters.exact]

    /// - Parameter defaultMode: for a request without `aggMode`.
    func query(
        of request: RouteRequest, hasPoints: Bool,
        defaultMode: (HistoryFlowsQuery) -> HistoryFlowsQuery.Mode = \.defaultMode,
        value: String? = nil, parameters: [Route.Parameter] = Self.parameters,
        selectingDuring selected: Range<Int64>? = nil
    )
        async throws -> HistoryFlowsQuery
    {
        let interval = try request.interval(now: traffic.now)
        let endpointFilter = try await resolver.labels.endpointFilter(of: request, during: selected ?? interval)
        var query = HistoryFlowsQuery(
            try await flowResolver.definition(of: request, value: value),
            agents: try await PortParameters(request: request, traffic: traffic, resolver: resolver, known: parameters)
                .agents(
                    during: selected ?? interval, selectsByLabels: endpointFilter == nil),
            interval: interval)
        query.mode = try request.historyMode ?? defaultMode(query)
        if let (selection, endpoint) = endpointFilter {
            query = try await readingHistory {
                try await traffic.reader(for: request).restricting(query, to: endpoint, of: selection)
            }
        }
        request.warn(about: await traffic.reader(for: request).caveats(of: query))
        query.source = request.text("dataSource").map { DataSource($0).map(SourceName.numbered) ?? .named($0) }
        query.count = try request.count ?? query.count
        query.isExact = try request.isSet("exact")
        query.allowsSummaries = true
        query.preferredSource = try request.text("basedOn").map { text in
            if let kind = FlowSources.Kind(rawValue: text.lowercased()) { return kind }
            throw HTTPProblem.invalidParameter("basedOn", "basedOn=\(text): expected samples or summaries")
        }
        query.isStepFixed = request.text("step") != nil
        if hasPoints { query.step = try request.step(for: query.interval, seriesCount: query.count) }
        return query
    }
}
