// Release 0.3 records no coverage, so its history cannot distinguish an idle switch from one that sends nothing.
// Incidents can, so they turn its rates of 0 into gaps. They are not consulted for times with coverage.

internal import Bytes
internal import History
internal import QueryScope

extension TrafficReader {
    /// The selected switches that were silent at any time of a query, in order.
    func silentSwitches(in query: HistoryFlowsQuery) -> [IPAddress] {
        let silences = history.outages.ofAgents.filter { $0.value.contains { $0.overlaps(query.interval) } }
        let silent = silences.keys.ordered()
        return silent.filter(query.agents.mayInclude)
    }

    /// The times at which all of these agents were silent.
    func silence(of agents: AgentSelector) -> Intervals {
        let silences = history.outages.ofAgents
        guard case .listed(let addresses, _) = agents.base, !silences.isEmpty else {
            return Intervals()
        }
        let each = addresses.map { silences[$0, default: []].reduce(into: Intervals()) { $0.insert($1) } }
        return each.dropFirst().reduce(each.first ?? Intervals()) { $0.intersection($1) }
    }
}

extension HistoryFlows {
    /// Removes the points of the steps at these times, unless they have samples.
    mutating func markUnknown(_ times: Intervals, _ query: HistoryFlowsQuery) {
        guard !times.isEmpty, let step, let rest = other?.points else { return }
        for index in rest.indices where rest[index] ?? 0 == 0 && flows.allSatisfy({ $0.points[index] ?? 0 == 0 }) {
            let start = query.interval.lowerBound + Int64(index) * step
            guard times.overlaps(start..<start + min(step, query.interval.upperBound - start)) else { continue }
            other?.points[index] = nil
            for flow in flows.indices { flows[flow].points[index] = nil }
        }
    }
}
