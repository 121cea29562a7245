// The aggregation mode of a history query that names none: each packet counts once in each row.

internal import FlowLanguage
package import History
internal import QueryScope

extension HistoryFlowsQuery {
    package var defaultMode: Mode {
        guard definition.countsPackets else { return .sum }
        // `dedup` would omit the switches after the first one, and one of the two directions of each.
        let needsAllPorts: Bool = agents.isSingleAgent ? definition.readsSamplingPoint : definition.groupsByLocation
        guard needsAllPorts else { return .dedup }
        return definition.hasRateValue ? .direction : .sum
    }

    /// For packets that match only after the port at which they count. It gives the most that is certainly no repeat.
    package var modeForLaterMatches: Mode {
        guard definition.hasRateValue else { return .sum }
        return definition.filtersByDirection ? .agent : .max
    }
}

extension TrafficReader {
    /// - Parameter query: in its ``HistoryFlowsQuery/defaultMode``. The result names the mode that gave it.
    package func flowsInDefaultMode(_ query: HistoryFlowsQuery, separatesRows: Bool) async throws -> TrafficResult {
        var query: HistoryFlowsQuery = query
        if query.mode == .direction, !separatesRows { query.mode = .dedup }
        let found: TrafficResult = try await flowsSeparatingHosts(query, separatesRows: separatesRows)
        guard query.mode == .dedup, found.result.hasRepeats else { return found }
        guard found.result.matchesOnlyRepeats || query.definition.mayMatchAfterRewriting else { return found }

        query.mode = query.modeForLaterMatches
        let later: TrafficResult = try await flowsSeparatingHosts(query, separatesRows: separatesRows)
        guard found.result.matchesOnlyRepeats || later.result.hasRow(clearlyAbove: found.result) else { return found }
        return query.mode == .sum ? later : later.adding(.busiestLocation)
    }

    /// The packets of all rows, each once; nil if the rows do not overlap.
    func whole(of query: HistoryFlowsQuery, ifBelow rows: HistoryFlows) async throws -> HistoryFlows? {
        var total: HistoryFlowsQuery = query
        total.definition = query.definition.selection
        total.mode = .dedup
        total.step = rows.step
        total.isStepFixed = true
        let once: HistoryFlows = try await flows(total).result
        return !once.matchesOnlyRepeats && rows.addsUpToMore(than: once) ? once : nil
    }
}

extension AgentSelector {
    fileprivate var isSingleAgent: Bool {
        guard case .listed(let addresses, let names) = base else { return false }
        // A name remains in the list beside its current address.
        return max(addresses.count, names.count) == 1
    }
}

extension HistoryFlows {
    /// Each row is the largest of many estimates, so twice their sampling error is allowed for.
    fileprivate func hasRow(clearlyAbove counted: HistoryFlows) -> Bool {
        let byKey: [String: HistoryFlow] = Dictionary(counted.flows.map { ($0.key, $0) }) { first, _ in first }
        return flows.contains { flow in
            let bound: HistoryFlow? = byKey[flow.key] ?? counted.other
            guard let bound, let error = flow.error else { return false }
            return flow.total * (1 - 2 * error) > bound.total * (1 + (bound.error ?? 0))
        }
    }
}
