// What a notification says beyond its conditions: names of switches and ports, the largest flows, and the console's page.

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
    /// Base URL of the console, without a trailing slash.
    let console: String

    /// The link shows this much time before and after the start. Unit: milliseconds.
    private static let marginMilliseconds: Int64 = 300_000
    private static let pairKeys = ["or:ipsource:ip6source", "or:ipdestination:ip6destination"]
    private static let flowKeys =
        pairKeys + [
            "or:ipprotocol:ip6nexthdr", "null:[or:tcpsourceport:udpsourceport]:none",
            "null:[or:tcpdestinationport:udpdestinationport]:none",
        ]
    /// How long before an alert's start its flows are counted. Unit: nanoseconds.
    private static let flowWindow: Int64 = 20_000_000_000

    /// A query that fails only makes the notification less detailed.
    /// - Parameter withFlows: whether to scan the history.
    func complete(_ alert: Incident, in set: DefinitionSet, withFlows: Bool, at instant: Instant) async -> Incident {
        var alert = alert
        if alert.rule.source == .threshold, let threshold = set.thresholds[alert.rule.name] {
            let locations = alert.symptoms.prefix(Incident.symptomsListedMax).map(\.condition.location)
            describe(&alert, threshold, await MetricRows(threshold.metric, at: locations, queries, at: instant, allowsPartial: true))
        }
        if withFlows { alert.topFlows = await topFlows(of: alert, at: instant) }
        alert.url = link(to: alert)
        return alert
    }

    private func describe(_ alert: inout Incident, _ threshold: ThresholdDefinition, _ rows: MetricRows?) {
        for index in alert.symptoms.indices.prefix(Incident.symptomsListedMax) {
            var condition = alert.symptoms[index].condition
            let row = rows?.row(at: condition.location)
            condition.labels["node"] = row?.labels?.hostName?.shortened(to: 256)
            condition.labels["port"] = row?.labels?.interfaceName?.shortened(to: 256)
            // A row has the value of its largest flow only.
            if condition.value == nil, !threshold.byFlow {
                condition.value = rows?.reading(at: condition.location).flatMap { $0.value > threshold.value ? $0.value : nil }
            }
            let labels = condition.labels, port = labels["port"] ?? labels["dataSource"].map { "data source \($0)" }
            let location = (labels["node"] ?? labels["agent"]).map { "on \($0) \(port ?? "")" } ?? "in the fabric"
            condition.summary =
                "\(threshold.metric) is \(condition.value.map { "\(AlertMessage.scaled($0)), " } ?? "")"
                + "above \(AlertMessage.scaled(threshold.value)) \(location)\(labels["flowKey"].map { " for flow \($0)" } ?? "")"
            alert.symptoms[index].condition = condition
        }
        guard alert.labels["agent"] != nil else { return }
        alert.labels["node"] = alert.symptoms[0].condition.labels["node"]
        if alert.labels["dataSource"] != nil { alert.labels["port"] = alert.symptoms[0].condition.labels["port"] }
    }

    /// The agent and the ifIndex, if the labels name a port.
    private func port(_ labels: [String: String]) -> (agent: String, ifIndex: UInt32)? {
        guard let agent = labels["agent"], let ifIndex = labels["dataSource"].flatMap({ UInt32($0) }), ifIndex > 0 else { return nil }
        return (agent, ifIndex)
    }

    /// The traffic of a port in the direction that the alert is about.
    private func filter(_ ifIndex: UInt32, _ labels: [String: String]) -> String {
        let metric = labels["metric"] ?? ""
        if metric.hasPrefix("ifout") || labels["direction"] == "out" { return "outputifindex=\(ifIndex)" }
        if metric.hasPrefix("ifin") || labels["direction"] == "in" { return "inputifindex=\(ifIndex)" }
        return "inputifindex=\(ifIndex)|outputifindex=\(ifIndex)"
    }

    private func topFlows(of alert: Incident, at instant: Instant) async -> [Incident.Flow] {
        let labels = alert.symptoms[0].condition.labels
        guard let (agent, ifIndex) = port(labels) else { return [] }
        // Counters describe the last polling interval, and a spike may be over by now.
        let end = instant.nanoseconds + 1, start = max(end - 2 * AlertDetails.flowWindow, min(end, alert.start) - AlertDetails.flowWindow)
        let definition = FlowDefinition(keys: AlertDetails.flowKeys, value: "bytes", filter: filter(ifIndex, labels), dropped: false)
        var query = HistoryFlowsQuery(definition, agents: AgentSelector(listing: [agent]), interval: start..<end)
        query.count = 3
        return ((try? await queries.history.flows(query))?.flows ?? []).compactMap { flow in
            let keys = flow.key.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
            guard keys.count == 5, let rate = flow.rate else { return nil }
            func end(_ address: String, _ port: String) -> String {
                port == "none" ? address : address.contains(":") ? "[\(address)]:\(port)" : "\(address):\(port)"
            }
            let transport = ["1": "icmp", "6": "tcp", "17": "udp", "58": "icmpv6"][keys[2]] ?? "protocol \(keys[2])"
            return Incident.Flow(key: "\(end(keys[0], keys[3])) -> \(end(keys[1], keys[4])) \(transport)", bitsPerSecond: 8 * rate)
        }
    }

    private func link(to alert: Incident) -> String {
        var page: String, query: [(String, String)] = []
        if alert.rule.source == .attack {
            page = "protection"
        } else if alert.rule.kind == "collector_down" {
            page = "alerts"
        } else if let (agent, ifIndex) = port(alert.labels) {
            (page, query) = (
                "flows",
                [("keys", AlertDetails.pairKeys.joined(separator: ",")), ("agents", agent), ("filter", filter(ifIndex, alert.labels))]
            )
        } else if let agent = alert.labels["agent"] {
            (page, query) = ("agents", [("agent", agent)])
        } else {
            (page, query) = alert.rule.source == .threshold ? ("events", [("threshold", alert.rule.name)]) : ("index", [])
        }
        let start = alert.start / 1_000_000, margin = AlertDetails.marginMilliseconds
        query += [("from", "\(start - margin)"), ("to", "\(start + margin)")]
        // Values are names, addresses and the filters above.
        let text = query.map { "\($0)=\($1.replacing("=", with: "%3D").replacing("|", with: "%7C"))" }.joined(separator: "&")
        return "\(console)/html/\(page).html?\(text)"
    }
}
