// What a notification says beyond its conditions: names of switches and ports, and the largest flows.

internal import FabricHealth
internal import Alerts
internal import Bytes
internal import Definitions
internal import FlowLanguage
internal import History
internal import Queries
internal import QueryDistribution
internal import ShardEngine

struct AlertDetails: Sendable {
    let queries: QueryCoordinator

    /// How long before an alert's start its flows are counted. Unit: nanoseconds.
    private static let flowWindow: Int64 = 20_000_000_000
    /// By the value of a flow definition.
    private static let units = ["bps": "b/s", "Bps": "B/s", "bytes": "B/s", "frames": "pps", "fps": "pps"]

    /// A query that fails only makes the notification less detailed.
    /// - Parameter withFlows: whether to scan the history.
    func complete(_ alert: Incident, in set: DefinitionSet, withFlows: Bool, at instant: Instant) async -> Incident {
        var alert = alert
        if alert.rule.source == .threshold, let threshold = set.thresholds[alert.rule.name] {
            let locations = alert.symptoms.prefix(Incident.symptomsListedMax).map(\.condition.location)
            describe(
                &alert, threshold, unit: set.flows[threshold.metric].flatMap { Self.units[$0.value] } ?? "",
                await MetricRows(threshold.metric, at: locations, queries, at: instant, allowsPartial: true))
        }
        if withFlows { alert.topFlows = await topFlows(of: alert, at: instant) }
        return alert
    }

    private func scope(of threshold: ThresholdDefinition) -> String {
        let terms = threshold.filter.map { "\($0.name)=\($0.patterns.joined(separator: ","))" }
        return terms.isEmpty ? "in the fabric" : "for " + terms.joined(separator: " and ").shortened(to: 256)
    }

    private func describe(_ alert: inout Incident, _ threshold: ThresholdDefinition, unit: String, _ rows: MetricRows?)
    {
        for index in alert.symptoms.indices.prefix(Incident.symptomsListedMax) {
            var condition = alert.symptoms[index].condition
            let row = rows?.row(at: condition.location)
            condition.labels["node"] = row?.labels?.hostName?.shortened(to: 256)
            condition.labels["port"] = row?.labels?.interfaceName?.shortened(to: 256)
            // A row has the value of its largest flow only.
            if condition.value == nil, !threshold.byFlow {
                condition.value = rows?.reading(at: condition.location).flatMap {
                    $0.value > threshold.value ? $0.value : nil
                }
            }
            let labels = condition.labels
            let port = labels["port"] ?? labels["dataSource"].map { "data source \($0)" }
            let location = (labels["node"] ?? labels["agent"]).map { "on \($0) \(port ?? "")" } ?? scope(of: threshold)
            let flow = labels["flowKey"].flatMap { $0.isEmpty ? nil : " for flow \($0)" } ?? ""
            condition.summary =
                "\(threshold.metric) is \(condition.value.map { "\(AlertMessage.scaled($0))\(unit), " } ?? "")"
                + "above \(AlertMessage.scaled(threshold.value))\(unit) "
                + "\(location)\(flow)"
            alert.symptoms[index].condition = condition
        }
        guard alert.labels["agent"] != nil else { return }
        alert.labels["node"] = alert.symptoms[0].condition.labels["node"]
        if alert.labels["dataSource"] != nil { alert.labels["port"] = alert.symptoms[0].condition.labels["port"] }
    }

    private func topFlows(of alert: Incident, at instant: Instant) async -> [Incident.Flow] {
        guard let agent = alert.symptoms[0].condition.labels["agent"], let filter = alert.portFilter else { return [] }
        // Counters describe the last polling interval, and a spike may be over by now.
        let end = instant.nanoseconds + 1
        let start = max(end - 2 * AlertDetails.flowWindow, min(end, alert.start) - AlertDetails.flowWindow)
        let definition = FlowDefinition(
            keys: FlowTuple.keys(readsTunnels: await queries.history.readsTunnels), value: "bytes", filter: filter,
            dropped: false)
        var query = HistoryFlowsQuery(definition, agents: AgentSelector(listing: [agent]), interval: start..<end)
        query.count = 3
        query.needsOther = false
        return ((try? await queries.history.flows(query))?.flows ?? []).compactMap { flow in
            let keys = flow.key.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
            guard let text = FlowTuple(keys).text, let rate = flow.rate else { return nil }
            return Incident.Flow(key: text, bitsPerSecond: 8 * rate)
        }
    }
}
