// The counters of a LAG repeat those of its members, so a sum must have only one of the two. The other terms of a query
// have both. Live queries without a label selector add all data sources, as in sFlow-RT.

internal import AgentRecords
internal import Billing
internal import Bytes
internal import Definitions
package import Facts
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
        let larger: LAGExcessQuery.Answer = try await lagsExceedingMembers(
            in: sums, query.agents, selector, at: instant)
        var answers: [MetricAnswer] = []
        for (lags, terms) in Dictionary(grouping: sums.terms, by: { larger[$0.reference.metric.name] ?? [] }) {
            let agents: AgentSelector = lags.isEmpty ? sums.agents : withoutLAGs(query.agents, selector, except: lags)
            answers += try await queries.metrics(MetricQuery(agents: agents, terms: terms, filter: .none), at: instant)
        }
        if sums.terms != query.terms { answers += try await queries.metrics(query, at: instant) }
        return query.terms.compactMap { term in answers.first { $0.term == term } }
    }

    /// Only LAGs whose members all have the selector's labels, because the others also carry other traffic.
    private func lagsExceedingMembers(
        in sums: MetricQuery, _ agents: AgentSelector, _ selector: LabelSelector, at instant: Instant
    ) async throws -> LAGExcessQuery.Answer {
        guard let table = labels.latest?.table, let ports = LabelScope(selector, in: table).ports else { return [:] }
        var candidates: [IPAddress: DeviceLAGs] = [:]
        for (agent, selected) in ports {
            guard let all = table.devices[agent]?.lags.members else { continue }
            // A LAG of LAGs would repeat the members of those.
            let entire = all.filter { $0.value.allSatisfy { selected.contains($0) && all[$0] == nil } }
            if !entire.isEmpty { candidates[agent] = DeviceLAGs(members: entire) }
        }
        let query = LAGExcessQuery(agents: agents, metrics: sums.measured.map(\.reference.metric), lags: candidates)
        return try await queries.gather(query, at: instant)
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
    /// - Parameter retained: the LAGs that replace their members instead.
    func withoutLAGs(_ agents: AgentSelector, _ selector: LabelSelector, except retained: [SwitchPort] = [])
        -> AgentSelector
    {
        let retainedByAgent: [IPAddress: [SwitchPort]] = Dictionary(grouping: retained, by: \.agent)
        return narrowing(agents, selector) { agent, lags, selected in
            let replacing = PortSet(retainedByAgent[agent]?.map(\.ifIndex) ?? [])
            let replaced = PortSet(lags.lagOfMember.filter { replacing.contains($0.value) }.map(\.key))
            var ports: PortSet = lags.preferringMembers(among: selected).subtracting(replaced)
            ports.formUnion(replacing)
            return ports
        }
    }

    /// - Parameter summands: chooses among the ports of an agent that have the selector's labels.
    private func narrowing(
        _ agents: AgentSelector, _ selector: LabelSelector, to summands: (IPAddress, DeviceLAGs, PortSet) -> PortSet
    ) -> AgentSelector {
        guard let table = labels.latest?.table, let ports = LabelScope(selector, in: table).ports else {
            return agents
        }
        var distinct = ports
        for (agent, selected) in ports {
            distinct[agent] = table.devices[agent].map { summands(agent, $0.lags, selected) }
        }
        guard distinct != ports else { return agents }
        return agents.restricted(to: PortRestriction(ports: distinct))
    }

    // MARK: History

    /// Deselects the current LAGs of which only some members have the selector's labels, because they also count the
    /// others. The scan chooses between each remaining LAG and its members.
    package func withoutSharedLAGs(_ agents: AgentSelector, _ selector: LabelSelector) -> AgentSelector {
        narrowing(agents, selector) { _, lags, selected in
            let used = lags.members.filter { $0.value.contains(where: selected.contains) }
            return selected.subtracting(PortSet(used.filter { !$0.value.allSatisfy(selected.contains) }.map(\.key)))
        }
    }

    /// The ports of a sum that selects by the current labels. Without dated LAGs the scan cannot choose.
    package func summands(among agents: AgentSelector, _ selector: LabelSelector, during interval: Range<Int64>) async
        -> AgentSelector
    {
        guard !selector.isEmpty else { return agents }
        let hasDatedLAGs: Bool = await labels.past(during: interval).network != nil
        return hasDatedLAGs ? withoutSharedLAGs(agents, selector) : withoutLAGs(agents, selector)
    }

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
    package func lags(at selected: AgentSelector) -> DatedLAGs {
        // Only the history knows which former agents had a name.
        if case .listed(_, let names) = selected.base, !names.isEmpty { return lags(of: agents) }
        let former: [IPAddress] = moves.filter { selected.mayInclude($0.current) }.map(\.former)
        return lags(of: agents.filter(selected.mayInclude).union(former))
    }
}

extension HistoryMetricsQuery.Term {
    package var isSumOfAllPorts: Bool { aggregation == .sum && ifIndex == nil }
}
