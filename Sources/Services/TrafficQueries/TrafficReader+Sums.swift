// A label selects a LAG together with its members, which inherit it. A sum of their counters must have only one of the
// two. Live queries without a selector add all data sources, as in sFlow-RT, and a port filter decides by itself.
// The terms of a query share their ports, so one with other terms is left as it is, and gets the warning about LAGs.

internal import Bytes
internal import Definitions
package import History
package import Labels
internal import MetricCatalogue
internal import Monitors
package import Queries
internal import QueryScope

extension TrafficReader {
    package func countingLAGsOnce(_ query: MetricQuery, selectedBy selector: LabelSelector) -> MetricQuery {
        let hasOnlySums = query.terms.allSatisfy { $0.statistic == .sum && isCounterOfAllPorts($0.reference) }
        guard hasOnlySums, query.filter == .none else { return query }
        let agents = withoutLAGs(query.agents, selector)
        return MetricQuery(agents: agents, terms: query.terms, filter: .none)
    }

    package func countingLAGsOnce(_ query: HistoryMetricsQuery, selectedBy selector: LabelSelector)
        -> HistoryMetricsQuery
    {
        guard query.isSumOfAllPorts else { return query }
        var distinct = query
        distinct.agents = withoutLAGs(query.agents, selector)
        // The history also has agents that no longer have labels, so it finds the LAGs itself.
        distinct.filter.omitsLAGs = selector.isEmpty && hasLAGs
        return distinct
    }

    private var hasLAGs: Bool { labels.latest?.table.devices.values.contains { !$0.lags.isEmpty } ?? false }

    /// A flow is sampled either at a LAG or at its members, so its sum needs both.
    private func isCounterOfAllPorts(_ reference: MetricReference) -> Bool {
        reference.source == nil && definitions().flows[reference.metric.name] == nil
    }

    /// The members also have the traffic from before they were bundled.
    private func withoutLAGs(_ agents: AgentSelector, _ selector: LabelSelector) -> AgentSelector {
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
}

extension HistoryMetricsQuery {
    package var isSumOfAllPorts: Bool {
        filter == .none && terms.allSatisfy { $0.aggregation == .sum && $0.ifIndex == nil }
    }
}
