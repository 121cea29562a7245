// Metrics of definitions that were lost. Nothing else shows them: without its destination, no notification fails.

internal import ActiveDefinitions
internal import Bytes
internal import Definitions
internal import Queries

extension DefinitionService {
    nonisolated func prometheusText() async -> String {
        let set = active
        var missing: [String: Int] = [:]
        for threshold in set.thresholds.values {
            for name in Set(threshold.notify) where set.notifications[name] == nil { missing[name, default: 0] += 1 }
        }
        let damageText = gauge(
            "sflow_definitions_damaged", by: "source", await damage(),
            help: "Damaged copies of a definition file, or skipped definitions of the cluster store.")
        let missingText = gauge(
            "sflow_notifications_destination_missing", by: "destination", missing,
            help: "Thresholds that notify a destination that is not defined.")
        return damageText + missingText
    }
}

private func gauge(_ name: String, by label: String, _ values: [String: Int], help: String) -> String {
    guard !values.isEmpty else { return "" }
    var text = PrometheusText.family(name, help: help, type: "gauge")
    for (key, value) in values.ordered(by: { $0.key < $1.key }) {
        text += "\(name){\(PrometheusText.labels([(label, key)]))} \(value)\n"
    }
    return text
}
