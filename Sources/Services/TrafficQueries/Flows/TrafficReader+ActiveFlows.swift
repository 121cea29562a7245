// The live rates of flows. With `aggMode=dedup` they follow the roles of ports, or come from the history.

internal import Bytes
internal import CountingAnalysis
internal import CountingScans
internal import Definitions
internal import FlowLanguage
internal import History
internal import Monitors
internal import PacketCounting
package import Queries
package import QueryDistribution
internal import QueryScope
package import ShardEngine

extension TrafficReader {
    /// The flows that are read for each one that is listed, where the live tables and the history rank differently.
    private static let candidatesPerFlow = 10

    /// The largest flows in any mode; nil when there is no such definition.
    /// - Parameter separatesRows: false if the flows are added up, so `dedup` must count a packet in only one.
    package func activeFlows(_ query: ActiveFlowsQuery, at instant: Instant, separatesRows: Bool = true) async throws
        -> ActiveFlows?
    {
        guard query.mode == .dedup, let definition = definitions().flows[query.flow] else {
            return try await queries.activeFlows(query, at: instant)
        }
        if try CompiledFlow(definition, environment: FlowEnvironment(seed: 0)).valueFunction != .rate {
            throw QueryError(
                "aggMode: dedup adds up rates, so a live flow's value must not have a function; query the history")
        }
        let survey = try await withCurrentFacts.roles(at: query.agents)
        var query = query
        if definition.dropped {
            query.roles = PortRoles(unlisted: .edge)
            return try await queries.activeFlows(query, at: instant)
        }
        // A mean over twice the smoothing time has the same delay and variance as the smoothed rate.
        let length = Int64(2e9 * max(1, definition.t))
        var recent = HistoryFlowsQuery(definition, agents: query.agents, last: length, at: instant)
        recent.mode = .dedup
        // The keys must be those of the live tables.
        recent.definition.traits = TrafficTraits()
        guard survey.isSufficient, try await countsAtEntry(recent, separatesRows: separatesRows) else {
            return try await recountedFlows(query, recent, separatesRows: separatesRows, at: instant)
        }
        survey.update(&query.roles)
        return try await queries.activeFlows(query, at: instant)
    }

    /// Whether the first port of each packet shows all that the query needs.
    private func countsAtEntry(_ query: HistoryFlowsQuery, separatesRows: Bool) async throws -> Bool {
        let definition: FlowDefinition = query.definition
        guard definition.pathDependence != .addedOnPath, definition.groupedByRequiredDefault == nil else {
            return false
        }
        var counted: HistoryFlowsQuery = query
        if query.groupsByReceivingHost {
            counted.schedule = try await counting.schedule(
                for: CountingScope(agents: query.agents), in: query.interval, queries)
        }
        guard !counted.hasAddressTranslation else { return false }
        return try await withCurrentFacts.matchingRules(for: query, keys: separatesRows ? definition.changingKeys : [])
            == nil
    }

    /// The live tables do not know the sources and TTLs of a flow's packets, so the rates come from the history.
    private func recountedFlows(
        _ query: ActiveFlowsQuery, _ recorded: HistoryFlowsQuery, separatesRows: Bool, at instant: Instant
    ) async throws -> ActiveFlows? {
        let candidates = ActiveFlowsQuery(
            agents: query.agents, flow: query.flow, maxFlows: Self.candidatesPerFlow * query.maxFlows, mode: .sum,
            keyFilter: query.keyFilter)
        guard var live = try await queries.activeFlows(candidates, at: instant) else { return nil }
        var recent: HistoryFlowsQuery = recorded
        recent.count = query.keyFilter == nil ? candidates.maxFlows : HistoryFlowsQuery.countMax
        let counted = try await withCurrentFacts.flows(recent, separatesRows: separatesRows) { [$0] }[0].result
        let byKey = Dictionary(live.flows.map { (live.keyText($0), $0) }) { first, _ in first }
        let flows = counted.flows.compactMap { flow -> ActiveFlowAnswer? in
            guard let rate = flow.rate, rate >= query.minValue, let range = flow.range, flow.total != 0 else {
                return nil
            }
            let perSecond = abs(rate / flow.total)
            return byKey[flow.key]?.recounted(rate, within: range.lowerBound * perSecond...range.upperBound * perSecond)
        }
        let mayLackMatches = query.keyFilter != nil && counted.flows.count == recent.count
        let others = mayLackMatches ? live.estimates(ofFlowsBelow: counted.flows) : []
        live.flows = Array((flows + others.filter { $0.value >= query.minValue }).prefix(query.maxFlows))
        // The candidates were not limited to `minValue`.
        let largeCount = counted.flows.count { $0.rate ?? 0 >= query.minValue }
        let mayLackFlows = largeCount > flows.count || largeCount == recent.count || mayLackMatches
        live.isTruncated = live.isTruncated && mayLackFlows
        return live
    }
}

extension ActiveFlows {
    /// For sums whose flows are too small for a ranking. Each rate is between that of the busiest port and the sum.
    fileprivate func estimates(ofFlowsBelow ranking: [HistoryFlow]) -> [ActiveFlowAnswer] {
        let ranked = Set(ranking.map(\.key))
        let estimates = flows.filter { !ranked.contains(keyText($0)) }.map { flow in
            let rate = min(flow.tally.best?.value ?? 0, flow.value, ranking.last?.rate ?? 0)
            return flow.recounted(rate, within: rate...flow.value)
        }
        return estimates.ordered { $0.value > $1.value }
    }
}

extension HistoryFlowsQuery {
    init(_ definition: FlowDefinition, agents: AgentSelector, last length: Int64, at instant: Instant) {
        let end = min(max(0, instant.nanoseconds), historyTimeMax - 1) + 1
        self.init(definition, agents: agents, interval: max(0, end - length)..<end)
    }
}
