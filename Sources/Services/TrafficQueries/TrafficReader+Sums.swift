// The counters of a LAG repeat those of its members, so a sum must have only one of the two. The other terms of a query
// have both. Live queries without a label selector add all data sources, as in sFlow-RT.

internal import Billing
internal import Bytes
internal import Definitions
internal import Facts
package import History
package import Labels
internal import MetricCatalogue
internal import Monitors
package import Queries
internal import QueryDistribution
package import QueryScope
package import ResponseCodes
package import ShardEngine

extension TrafficReader {
    // MARK: Live

    /// One response for each term.
    package func metrics(_ query: MetricQuery, selectedBy selector: LabelSelector, at instant: Instant) async throws
        -> [MetricAnswer]
    {
        guard let sums = sumsCountingLAGsOnce(in: query, selector) else {
            return try await queries.metrics(query, at: instant)
        }
        let ofSums: [MetricAnswer] = try await queries.metrics(sums, at: instant)
        guard sums.terms != query.terms else { return ofSums }
        let ofAllPorts: [MetricAnswer] = try await queries.metrics(query, at: instant)
        return ofAllPorts.map { answer in ofSums.first { $0.term == answer.term } ?? answer }
    }

    /// The sums of counters among the terms; nil if they need no ports of their own. A port filter decides by itself.
    func sumsCountingLAGsOnce(in query: MetricQuery, _ selector: LabelSelector) -> MetricQuery? {
        let sums: [MetricTerm] = query.terms.filter { $0.statistic == .sum && isCounterOfAllPorts($0.reference) }
        guard !sums.isEmpty, query.filter == .none else { return nil }
        let agents: AgentSelector = withoutLAGs(query.agents, selector)
        return agents == query.agents ? nil : MetricQuery(agents: agents, terms: sums, filter: .none)
    }

    /// A flow is sampled either at a LAG or at its members, so its sum needs both.
    private func isCounterOfAllPorts(_ reference: MetricReference) -> Bool {
        reference.source == nil && definitions().flows[reference.metric.name] == nil
    }

    /// Deselects the current LAGs that have a member with the selector's labels.
    package func withoutLAGs(_ agents: AgentSelector, _ selector: LabelSelector) -> AgentSelector {
        guard let table = labels.latest?.table, let ports = LabelScope(selector, in: table).ports else {
            return agents
        }
        var distinct = ports
        for (agent, selected) in ports {
            distinct[agent] = table.devices[agent]?.lags.preferringMembers(among: selected)
        }
        guard distinct != ports else { return agents }
        return agents.restricted(to: PortRestriction(ports: distinct))
    }

    // MARK: History

    /// - Parameter summands: the query's agents, without the LAGs that also carry the traffic of other labels.
    package func metrics(_ query: HistoryMetricsQuery, summing summands: AgentSelector) async throws
        -> (result: HistoryMetrics, warnings: [ResponseWarning])
    {
        var sums: HistoryMetricsQuery = query
        sums.terms = query.terms.filter(\.isSumOfAllPorts)
        sums.agents = summands
        guard !sums.terms.isEmpty else { return (try await history.metrics(query), []) }
        let past: LabelMonitor.Past = await labels.past(during: query.interval)
        guard let network = past.network else {
            return (try await metrics(query, withSumsOf: sums), await lagOverlap(in: sums).map(\.warning))
        }
        let repeated: RepeatedPorts = try await history.repeatedPorts(in: sums, lags: network.lags(at: summands))
        sums.filter.repeated = repeated.times
        let overlap: [Caveat] = repeated.isTruncated ? [.lagOverlap] : []
        return (try await metrics(query, withSumsOf: sums), repeated.warnings.all + overlap.map(\.warning))
    }

    private func metrics(_ query: HistoryMetricsQuery, withSumsOf sums: HistoryMetricsQuery) async throws
        -> HistoryMetrics
    {
        let hasSamePorts: Bool = sums.agents == query.agents && sums.filter == query.filter
        if hasSamePorts { return try await history.metrics(query) }
        if sums.terms.count == query.terms.count { return try await history.metrics(sums) }
        var result: HistoryMetrics = try await history.metrics(query)
        let positions = result.series.indices.filter { query.terms[result.series[$0].term].isSumOfAllPorts }
        for (position, sum) in zip(positions, try await history.metrics(sums).series) {
            result.series[position].points = sum.points
            result.series[position].mean = sum.mean
            result.series[position].maximum = sum.maximum
        }
        return result
    }
}

extension PastNetwork {
    /// Also those of the selected switches under their former addresses.
    fileprivate func lags(at selected: AgentSelector) -> DatedLAGs {
        // Only the history knows which former agents had a name.
        if case .listed(_, let names) = selected.base, !names.isEmpty { return lags(of: agents) }
        let former: [IPAddress] = moves.filter { selected.mayInclude($0.current) }.map(\.former)
        return lags(of: agents.filter(selected.mayInclude).union(former))
    }
}

extension HistoryMetricsQuery.Term {
    package var isSumOfAllPorts: Bool { aggregation == .sum && ifIndex == nil }
}
