// The route that explains a spike or a dip: what has grown and shrunk most against the time before.

internal import APISupport
internal import FabricHealth
internal import FlowLanguage
internal import History
package import HTTPRouter
internal import JSON
package import Monitors
internal import QueryDistribution
internal import ShardEngine
package import TrafficQueries

package struct ComparisonRoute: Sendable {
    private let flowQueries: HistoryFlowResolver
    private let traffic: TrafficService
    private let monitor: FabricMonitor
    private let hosts: HostMonitor
    private let indent: Int

    package init(
        flowQueries: HistoryFlowResolver, traffic: TrafficService,
        monitor: FabricMonitor, hosts: HostMonitor, indent: Int
    ) {
        self.flowQueries = flowQueries
        self.traffic = traffic
        self.monitor = monitor
        self.hosts = hosts
        self.indent = indent
    }

    private static let parameters =
        HistoryFlowResolver.parameters.filter { !["step", "fs"].contains($0.name) } + [
            Route.Parameter(
                "baselineFrom", "Start of the baseline (default: it is as long as the interval).", example: "-30m"),
            Route.Parameter("baselineTo", "End of the baseline (default: `from`).", example: "-15m"),
            Route.Parameter("byHost", "Whether to add up the addresses of each host.", example: "true"),
        ]

    package var route: Route {
        Route(
            .get, "/history/compare/{agents}/json", needs: .read, group: HistoryParameters.group,
            summary: "Explain a spike or a dip",
            details: """
                Compares an interval with a baseline. `dimensions` lists the conversations, sources, destinations, \
                services, tunnels and ports \
                that `grew` and `shrank` most, and the flows of `keys` if that is given. Only a `change` beyond its \
                `margin`, the \
                sampling error and what lost samples explain, is listed. \
                Rates are per second, and `aggMode` names the mode of the total. \
                `comparable` is false if an interval was not \
                recorded, and `warnings` \
                explain why a result is not `complete`.
                """,
            pathParameters: [.agents],
            queryParameters: Self.parameters, takesFilters: true,
            answer: .object, problems: Route.historyProblems
        ) { request in
            let writer = ComparisonJSON(
                inventory: await monitor.report.survey.inventory,
                rowCount: try request.count("n", default: 10, max: 1_000))
            let groupsByHost = try request.isSet("byHost")
            if groupsByHost { await hosts.catchUp() }
            let interval = try request.interval(now: traffic.now)
            let earlier = try baseline(for: interval, request)
            let both = min(interval.lowerBound, earlier.lowerBound)..<max(interval.upperBound, earlier.upperBound)
            let query = try await flowQueries.query(
                of: request, hasPoints: false, defaultMode: Self.defaultMode, parameters: Self.parameters,
                selectingDuring: both)
            let baseline = try baseline(for: query.interval, request)
            let comparison = try await readingHistory {
                try await compare(query, with: baseline, groupsByHost: groupsByHost, request)
            }
            request.warn(
                about: traffic.reader(for: request).samplingCaveats(at: query.agents, before: query.interval.upperBound)
            )
            let result = writer.json(of: comparison)
            return .json(indent: indent) { $0.value(result) }.stating(mode: comparison.during.query.mode)
        }
    }

    /// The query's keys apply to only one of the dimensions.
    private static func defaultMode(of query: HistoryFlowsQuery) -> HistoryFlowsQuery.Mode {
        var total: HistoryFlowsQuery = query
        total.definition.keys = []
        return total.defaultMode
    }

    private func compare(
        _ query: HistoryFlowsQuery, with baseline: Range<Int64>, groupsByHost: Bool, _ request: RouteRequest
    ) async throws -> TrafficComparison {
        let reader: TrafficReader = traffic.reader(for: request)
        let namedMode: HistoryFlowsQuery.Mode? = try request.historyMode
        let comparison = try await TrafficComparison(
            query, baseline: baseline, groupsByHost: groupsByHost, modeOfKeys: namedMode ?? query.defaultMode, reader)
        guard namedMode == nil, comparison.matchesOnlyRepeats else { return comparison }
        var later: HistoryFlowsQuery = query
        later.mode = query.modeForLaterMatches
        request.warn(about: [.busiestLocation])
        return try await TrafficComparison(
            later, baseline: baseline, groupsByHost: groupsByHost, modeOfKeys: later.mode, reader)
    }

    private func baseline(for interval: Range<Int64>, _ request: RouteRequest) throws
        -> Range<Int64>
    {
        let now = min(traffic.now.nanoseconds / 1_000_000 + 1, TimeText.millisecondsMax)
        let end = try request.time("baselineTo", now: now).map { $0 * 1_000_000 } ?? interval.lowerBound
        let start =
            try request.time("baselineFrom", now: now).map { $0 * 1_000_000 }
            ?? max(0, end - Int64(interval.count))
        guard start < end else {
            throw HTTPProblem.invalidParameter(
                "baselineFrom", "the baseline is empty: baselineFrom must be before baselineTo")
        }
        return start..<end
    }

}
