// The rules by which a query counts each packet once, and the traffic that they cannot count for lack of samples.

internal import FabricHealth
internal import FlowLanguage
internal import History
internal import Monitors
internal import NetworkModel
internal import PacketCounting
internal import QueryDistribution
internal import ShardEngine
internal import Supervision

extension TrafficReader {
    func withCountingRules(_ query: HistoryFlowsQuery) async throws -> HistoryFlowsQuery {
        guard query.mode == .dedup || query.countsOncePerSwitch else { return query }
        var query = query
        // A packet is dropped only once, so the sum counts it once.
        guard !query.definition.dropped else {
            query.schedule = CountingSchedule(always: .countingAll)
            return query
        }
        let scope = CountingScope(agents: query.agents, source: query.source)
        query.schedule = try await counting.schedule(
            for: scope, in: query.interval, mayBeStale: query.refreshableWithDefinitions != nil && !query.isExact,
            queries)
        if query.mode == .dedup, query.source == nil { query.unsampled = try await unsampledTraffic(of: query) }
        return query
    }

    /// All that counters show and samples lack; nil if there is nothing.
    private func unsampledTraffic(of query: HistoryFlowsQuery) async throws
        -> UnsampledTraffic?
    {
        let atPolledPorts = try await counting.unsampledTraffic(among: query.agents, in: query.interval, queries)
        let end = min(query.interval.upperBound, queries.now.nanoseconds)
        let graph = await fabric.report.survey.graph
        guard let check = BalanceCheck(of: query.agents, until: end, in: graph, ignoringGaps.history)
        else { return atPolledPorts }
        // If the history cannot be read, the query itself reports that.
        let imbalances = try? await service.balances.result(for: check.subject) {
            (try await check.imbalances(), TrafficService.checkReuse)
        }
        guard let imbalances, !imbalances.isEmpty else { return atPolledPorts }
        var all = atPolledPorts ?? UnsampledTraffic()
        all.imbalances = imbalances
        return all
    }
}
