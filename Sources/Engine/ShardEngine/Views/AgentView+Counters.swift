// How often counters of a data source come, and which thresholds are exceeded.

internal import Bytes
internal import Labels
internal import MetricCatalogue
package import QueryScope

/// A threshold that is exceeded, or was within its timeout.
package struct TriggeredThreshold: Sendable {
    package let threshold: ActiveThreshold
    /// Index of the data source in the agent's `sources`.
    package let source: Int
    /// nil when the threshold is on a value of the whole data source.
    package let flowKey: String?
    /// False if the value has fallen, and the state only waits for the timeout.
    package let isExceeded: Bool
}

extension AgentView {
    /// Time between the last two counter records of the kind that comes most often; nil before there were two. Unit:
    /// nanoseconds.
    package func pollingInterval(ofSource source: Int) -> Int64? {
        agent.tables.compactMap { table in
            guard let row = table.row(ofSource: source), table.isVisible(row, asOf: instant.nanoseconds, expiry: expiry)
            else { return nil }
            return table.rows[row].interval > 0 ? table.rows[row].interval : nil
        }.min()
    }

    package var triggeredThresholds: [TriggeredThreshold] {
        agent.thresholdStates.values.flatMap { key, triggered in
            triggered.states.compactMap { state in
                let threshold = shard.thresholds[state.threshold]
                guard !state.isArmed(at: instant.nanoseconds, timeout: threshold.timeout) else { return nil }
                let flow = shard.flow(named: threshold.metric)
                return TriggeredThreshold(
                    threshold: threshold, source: Int(key.source),
                    flowKey: triggered.flowKey.flatMap { key in flow.map { shard.flows[$0].keyText(key) } },
                    isExceeded: instant.nanoseconds < state.belowFrom)
            }
        }
    }
}

extension RowFilter {
    package func selects(_ view: AgentView, source: Int) -> Bool {
        conditions.allSatisfy { condition in
            let (value, ownName) = condition.values(view, source: source)
            guard let value else {
                let isMissingLabel: Bool = condition.label != nil && view.shard.memory.labels != nil
                return isMissingLabel && condition.patterns.contains(where: \.text.isEmpty)
            }
            if let ownName, condition.matches(ownName) { return true }
            return condition.matches(value)
        }
    }
}

extension RowFilter.Condition {
    /// What its patterns are compared with: the value, and the port's own name if that value is an assigned one.
    func values(_ view: AgentView, source: Int) -> (value: MetricValue?, ownName: MetricValue?) {
        if let label {
            let port = view.ifIndex(ofSource: source)
            return (view.shard.memory.labels?.label(label, of: view.agent.address, port: port).map { .text($0) }, nil)
        }
        guard let value = view.reading(of: metric, source: source)?.value else {
            return (metric.name == RowFilter.agent ? .text(view.agent.address.description) : nil, nil)
        }
        // Renaming a port must not take it out of a threshold or a sum.
        guard view.isReplacedByAssignedNames(metric) else { return (value, nil) }
        return (value, view.interfaceName(ofSource: source).map { .text($0) })
    }
}
