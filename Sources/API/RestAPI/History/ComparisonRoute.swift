// The route that explains a spike or a dip: what has grown and shrunk most against the time before.

internal import Bytes
internal import FabricHealth
internal import FlowLanguage
package import HTTPRouter
internal import History
internal import JSON
package import Monitors
internal import NetworkModel
internal import Queries
internal import QueryDistribution
internal import ShardEngine
internal import Transport

package struct ComparisonRoute {
    private struct Dimension {
        let name: String
        let keys: [String]
        var isPort = false
        var hasAddresses = false
    }

    private let context: APIContext
    private let inventory: Inventory
    private let during: HistoryFlowsQuery, before: HistoryFlowsQuery
    private let rowCount: Int
    private let groupsByHost: Bool

    /// Number of flows that are read for each dimension and interval.
    private static let depth = 2_000
    private static let separator: Unicode.Scalar = "\u{1F}"
    private static let dimensions: [Dimension] = {
        let source = "or:ipsource:ip6source:macsource"
        let destination = "or:ipdestination:ip6destination:macdestination"
        let service = ["null:[or:ipprotocol:ip6nexthdr]:-", "null:[\(SummaryInputs.serviceKey)]:-"]
        return [
            Dimension(name: "conversations", keys: [source, destination], hasAddresses: true),
            Dimension(name: "sources", keys: [source], hasAddresses: true),
            Dimension(name: "destinations", keys: [destination], hasAddresses: true),
            Dimension(name: "services", keys: service),
            Dimension(name: "inputPorts", keys: ["agent", "inputifindex", "null:direction:-"], isPort: true),
            Dimension(name: "outputPorts", keys: ["agent", "outputifindex", "null:direction:-"], isPort: true),
        ]
    }()

    private static let parameters =
        HistoryRoutes.flowParameters.filter { !["step", "fs", "aggMode"].contains($0.name) } + [
            Route.Parameter("aggMode", "As in `/history/flows`, but dedup by default.", example: "max"),
            Route.Parameter(
                "baselineFrom", "Start of the baseline (default: it is as long as the interval).", example: "-30m"),
            Route.Parameter("baselineTo", "End of the baseline (default: `from`).", example: "-15m"),
            Route.Parameter("byHost", "Whether to add up the addresses of each host.", example: "true"),
        ]

    package static func route(_ context: APIContext, _ monitor: FabricMonitor) -> Route {
        Route(
            .get, "/history/compare/{agents}/json", needs: .read, group: HistoryRoutes.group,
            summary: "Explain a spike or a dip",
            details: """
                Compares an interval with a baseline. `dimensions` lists the conversations, sources, destinations, \
                services and ports \
                that `grew` and `shrank` most, and the flows of `keys` if that is given. Only a `change` beyond its \
                `margin`, the \
                sampling error and what lost samples explain, is listed. \
                Rates are per second. `comparable` is false if an interval was not \
                recorded, and `warnings` \
                explain why a result is not `complete`.
                """,
            pathParameters: [RestAPI.agents],
            queryParameters: parameters, takesFilters: true,
            answer: FabricRoutes.object, problems: HistoryRoutes.problems
        ) { request in
            let result = try await ComparisonRoute(request, context, await monitor.report.survey.inventory).result()
            return .json(indent: context.indent) { $0.value(result) }
        }
    }

    private init(_ request: RouteRequest, _ context: APIContext, _ inventory: Inventory) async throws {
        self.context = context
        self.inventory = inventory
        rowCount = try request.count("n", default: 10, max: 1_000)
        groupsByHost = try request.isSet("byHost")
        if groupsByHost { await context.hostDirectory?.catchUp() }
        var query = try await HistoryRoutes.flowsQuery(
            request, context, hasPoints: false, mode: .dedup, parameters: Self.parameters)
        query.usesCurrentPorts = true
        query.count = ComparisonRoute.depth
        query.definition.fs = String(ComparisonRoute.separator)
        during = query
        let now = min(context.queries.now.nanoseconds / 1_000_000 + 1, TimeText.millisecondsMax)
        let end = try request.time("baselineTo", now: now).map { $0 * 1_000_000 } ?? query.interval.lowerBound
        let start =
            try request.time("baselineFrom", now: now).map { $0 * 1_000_000 }
            ?? max(0, end - Int64(query.interval.count))
        guard start < end else {
            throw HTTPProblem.badRequest("the baseline is empty: baselineFrom must be before baselineTo")
        }
        query.interval = start..<end
        before = try await context.withCountingRules(query)
    }

    private func result() async throws -> JSONValue {
        let all =
            ComparisonRoute.dimensions
            + (during.definition.keys.isEmpty ? [] : [Dimension(name: "keys", keys: during.definition.keys)])
        let baselines = try await read(all, of: before)
        let results = try await read(all, of: during)
        let first = (
            before: baselines[0], during: results[0], rates: try await compare(all[0], [baselines[0], results[0]])
        )
        let isComparable = first.before.seconds > 0 && first.during.seconds > 0
        var warnings =
            warnings(about: "baseline", before, first.before) + warnings(about: "interval", during, first.during)
        var dimensions = JSONObject()
        for (index, dimension) in all.enumerated() where isComparable {
            let rates = index == 0 ? first.rates : try await compare(dimension, [baselines[index], results[index]])
            let changes = rates.significant
            func rows(_ changes: [RateComparison.Change]) -> JSONValue {
                .array(changes.prefix(rowCount).map { json(of: $0, in: dimension) })
            }
            dimensions.set(
                dimension.name,
                .members([
                    "grew": rows(changes.filter { $0.difference > 0 }),
                    "shrank": rows(changes.filter { $0.difference < 0 }),
                    "truncated": .bool(rates.isTruncated),
                ]))
        }
        if dimensions.members.contains(where: { $0.value.object?["truncated"] == .bool(true) }) {
            warnings.append(
                """
                Only the largest \(ComparisonRoute.depth) entries of each list were compared, so some changes may be \
                missing
                """
            )
        }
        return .members([
            "interval": json(of: during, first.during), "baseline": json(of: before, first.before),
            "comparable": .bool(isComparable),
            "complete": .bool(warnings.isEmpty), "warnings": .array(warnings.map(JSONValue.string)),
            "total": isComparable ? json(of: first.rates.total, in: nil) : nil, "dimensions": .object(dimensions),
        ])
    }

    /// In the order of the dimensions.
    private func read(_ dimensions: [Dimension], of query: HistoryFlowsQuery) async throws -> [HistoryFlows] {
        let history = context.queries.history
        var results: [HistoryFlows] = []
        for one in history.sharingScan(dimensions.map { self.query(query, by: $0) }) {
            results.append(try await readingHistory { try await history.flows(one) })
            guard results[0].other != nil else {
                throw HTTPProblem.badRequest("value: only rates can be compared; remove the function")
            }
        }
        return results
    }

    private func query(_ query: HistoryFlowsQuery, by dimension: Dimension) -> HistoryFlowsQuery {
        var query = query
        let isByHost = groupsByHost && dimension.hasAddresses
        query.definition.keys = isByHost ? dimension.keys.map { "hostaddress:[\($0)]" } : dimension.keys
        // The traffic to a port is sampled at many others.
        if dimension.isPort { query.mode = .sum }
        return query
    }

    /// - Parameter results: of the baseline and of the interval.
    private func compare(_ dimension: Dimension, _ results: [HistoryFlows]) async throws -> RateComparison {
        let queries = [before, during].map { query($0, by: dimension) }
        let isSubset = during.definition.filter != nil || during.source != nil
        let isSum = queries[0].mode == .sum
        func side(_ result: HistoryFlows) -> RateComparison.Side {
            // A switch that samples in both directions sees each packet twice.
            RateComparison.Side(result, count: ComparisonRoute.depth, isSubset: isSubset, isSum: isSum) {
                dimension.isPort ? values($0).dropLast().joined(separator: String(ComparisonRoute.separator)) : $0
            }
        }
        let sides = results.map(side)
        return RateComparison(
            before: sides[0], during: sides[1],
            beforeAtOutliers: try await flows(of: queries[0], at: sides[1].outliers).map(side),
            duringAtOutliers: try await flows(of: queries[1], at: sides[0].outliers).map(side))
    }

    /// All that some agents have sampled of a query's flows; nil without agents.
    private func flows(of query: HistoryFlowsQuery, at agents: Set<IPAddress>) async throws -> HistoryFlows? {
        guard !agents.isEmpty else { return nil }
        var query = query
        query.agents = AgentSelector.listed(addresses: agents, names: []).restricted(to: query.agents.restriction)
        query.mode = .sum
        return try await readingHistory { try await context.queries.history.flows(query) }
    }

    private func values(_ key: String) -> [String] {
        key.unicodeScalars.split(separator: ComparisonRoute.separator, omittingEmptySubsequences: false).map {
            String($0)
        }
    }

    private func warnings(about name: String, _ query: HistoryFlowsQuery, _ result: HistoryFlows) -> [String] {
        guard result.seconds > 0 else { return ["Nothing was recorded in the \(name)"] }
        var found: [String] = []
        if result.gaps.reduce(0, { $0 + $1.interval.count }) > query.interval.count / 200 {
            found.append("The history has gaps in the \(name), which may appear as changes")
        }
        if result.uncertainty?.mayBeTooHigh == true {
            found.append("Some packets in the \(name) may count twice, so its rates may be too high")
        }
        if result.uncertainty?.mayBeTooLow == true {
            found.append("Some traffic in the \(name) is at ports of unknown role, so its rates are lower bounds")
        }
        if result.isInconclusive {
            found.append("Nothing was found in the \(name), but its data is incomplete, so its rates are lower bounds")
        }
        if result.sources.isProrated {
            found.append("The \(name) includes only a part of a summary's period, which may hide changes")
        }
        if let loss = result.coverage.lossText {
            found.append("The \(loss) in the \(name), so its rates are lower bounds")
        }
        if let cause = result.coverage.gaps.text(naming: { inventory.location(agent: $0, ifIndex: nil).description }) {
            found.append("\(cause) in the \(name), which may hide changes")
        } else if let agent = context.silentSwitches(in: query).first {
            let location = inventory.location(agent: agent, ifIndex: nil)
            found.append("\(location) stopped sending sFlow in the \(name), which may appear as changes")
        }
        return found
    }

    private func json(of query: HistoryFlowsQuery, _ result: HistoryFlows) -> JSONValue {
        let gaps = result.gaps.map {
            JSONValue.members(["from": .time($0.interval.lowerBound), "to": .time($0.interval.upperBound)])
        }
        return .members([
            "from": .time(query.interval.lowerBound), "to": .time(query.interval.upperBound),
            "recordedSeconds": .number(result.seconds),
            "basedOn": result.sources.json, "upperBound": result.upperBound.map(JSONValue.number),
            "oneIn": .count(result.oneIn), "gaps": .array(gaps),
            "lostShare": result.lostShare.map(JSONValue.number) ?? JSONValue.null,
        ])
    }

    /// - Parameter dimension: nil for the total.
    private func json(of change: RateComparison.Change, in dimension: Dimension?) -> JSONValue {
        let values = values(change.key)
        var location: JSONValue?
        if dimension?.isPort == true, values.count == 2, let agent = IPAddress(values[0]) {
            location = inventory.location(agent: agent, ifIndex: UInt32(values[1])).json
        }
        return .members([
            "values": dimension == nil ? nil : .array(values.map(JSONValue.string)), "location": location,
            "before": .known(change.before),
            "during": .known(change.during), "change": .known(change.difference), "margin": .known(change.margin),
            "atLeast": change.isLowerBound ? .bool(true) : nil,
            "significant": dimension == nil ? .bool(change.isSignificant) : nil,
        ])
    }
}
