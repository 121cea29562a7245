// Fabric problems as the conditions of one rule for each kind.

internal import Alerts
internal import Bytes
internal import Definitions
internal import FabricHealth

extension FabricReport {
    /// - Parameter destinations: the lowest severity that each receives.
    func rules(for destinations: [String: AlertSeverity]) -> [AlertRule] {
        guard let lowest = destinations.values.min() else { return [] }
        let byKind = Dictionary(grouping: problems, by: \.kind)
        return FabricProblem.Kind.allCases.map { kind in
            var rule = AlertRule(.problem, name: kind.rawValue, destinations: destinations)
            rule.conditions = (byKind[kind] ?? []).map(\.condition).filter { $0.severity >= lowest }
            (rule.isComplete, rule.stateSince) = (isComplete, isSettled ? .min : .max)
            return rule
        }
    }
}

extension FabricProblem {
    fileprivate var condition: AlertCondition {
        var labels = ["node": location.node]
        (labels["agent"], labels["dataSource"]) = (location.agent?.description, location.ifIndex?.description)
        labels["port"] = location.port
        labels["peer"] = peer?.description
        labels["link"] = link
        labels["direction"] = ["in", "out"].first { id.hasSuffix(":\($0)") }
        let severity: AlertSeverity =
            switch severity {
            case .info: .info
            case .warning: .warning
            case .critical: .critical
            }
        var condition = AlertCondition(id: id, scope: labels["agent"] ?? location.node, severity: severity, labels: labels)
        (condition.summary, condition.since) = (summary.shortened(to: 1024), start)
        return condition
    }
}
