// What a notification says beyond its conditions: units, names of switches, ports and hosts, and the largest flows.

internal import Alerts
internal import Bytes
internal import Definitions
internal import FabricHealth
internal import FlowLanguage
internal import History
internal import Labels
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import ShardEngine
internal import TrafficQueries

struct AlertDetails: Sendable {
    let queries: QueryCoordinator
    let fabric: FabricThresholds
    let hostName: @Sendable (IPAddress) async -> String?

    /// How long before an alert's start its flows are counted. Unit: nanoseconds.
    private static let flowWindow: Int64 = 20_000_000_000
    private static let topFlowsMax = 3
    private static let textBytesMax: Int = 256
    /// The history lists a flow once without a tunnel, and once for each tunnel of its path.
    private static let rowsPerFlow = 4
    private static let floodKinds: [String] = ["bridging_loop", "broadcast_storm"]
    /// The problems whose harm is a number of packets.
    private static let packetKinds: [String] = floodKinds + ["routing_loop", "black_hole"]
    /// The units of port counters, by the ends of their names.
    private static let counterUnits = [
        "utilization": "%", "octets": "B/s", "pkts": "pps", "speed": "b/s", "errors": "/s", "discards": "/s",
    ]
    /// The units of flows, by the values of their definitions.
    private static let flowUnits = ["bps": "b/s", "Bps": "B/s", "bytes": "B/s", "frames": "pps", "fps": "pps"]

    /// A query that fails only makes the notification less detailed.
    /// - Parameter withFlows: whether to scan the history.
    func complete(_ alert: Incident, in set: DefinitionSet, withFlows: Bool, at instant: Instant) async -> Incident {
        var alert = alert
        if alert.rule.source == .threshold, let threshold = set.thresholds[alert.rule.name] {
            let locations = alert.symptoms.prefix(Incident.symptomsListedMax).map(\.condition.location)
            await describe(
                &alert, threshold, set.flows[threshold.metric],
                await MetricRows(threshold.metric, at: locations, queries, at: instant, allowsPartial: true))
        }
        if alert.rule.source == .attack { await nameEntry(of: &alert, in: set, at: instant) }
        if withFlows { alert.topFlows = await topFlows(of: alert, in: set, at: instant) }
        return alert
    }

    /// Names the switch and the port at which most of an attack arrives.
    private func nameEntry(of attack: inout Incident, in set: DefinitionSet, at instant: Instant) async {
        let entry: AlertLocation = attack.symptoms[0].condition.location
        // Attacks that arrive at different switches have no common label.
        guard attack.labels["agent"] != nil, let agent = attack.symptoms[0].condition.origin.agent else { return }
        let rows = await MetricRows("ifindex", at: [entry], queries, at: instant, allowsPartial: true)
        let polled = rows?.row(at: entry)?.labels
        // A router that sends no counters has no rows.
        let assigned: AssignedNames? = set.assignedNames[agent]
        let assignedPort: String? = entry.dataSource.flatMap { assigned?.ports[$0.description] }
        attack.labels["node"] = (polled?.hostName ?? assigned?.name)?.shortened(to: Self.textBytesMax)
        attack.labels["port"] = (polled?.interfaceName ?? assignedPort)?.shortened(to: Self.textBytesMax)
    }

    /// Adds host names to the largest flows if people read the format. Programs get the keys unchanged.
    func namingHosts(of alert: Incident, for destination: NotificationDefinition) async -> Incident {
        guard [.slack, .teams, .email].contains(destination.format) else { return alert }
        var named = alert
        for (index, flow) in alert.topFlows.enumerated() {
            let key = await namingHosts(in: flow.key, separator: " ")
            named.topFlows[index] = Incident.Flow(
                key: key, bitsPerSecond: flow.bitsPerSecond, packetsPerSecond: flow.packetsPerSecond)
        }
        return named
    }

    /// Writes each field that is a known address, with or without a port, as `web1 (10.1.0.1:443)`.
    private func namingHosts(in key: String, separator: String) async -> String {
        var fields = key.split(separator: separator, omittingEmptySubsequences: false).map(String.init)
        for (index, field) in fields.enumerated() {
            let withoutPort = field.hasPrefix("[") ? field.dropFirst().prefix { $0 != "]" } : field.prefix { $0 != ":" }
            guard let address = IPAddress(field) ?? IPAddress(String(withoutPort)) else { continue }
            if let name = await hostName(address) { fields[index] = "\(name.shortened(to: 64)) (\(field))" }
        }
        return fields.joined(separator: separator)
    }

    private func unit(of metric: String, _ flow: FlowDefinition?) -> String? {
        if let flow { return Self.flowUnits[flow.value] }
        guard metric.hasPrefix("if") || metric.hasSuffix("utilization") else { return nil }
        return Self.counterUnits.first { metric.hasSuffix($0.key) }?.value
    }

    private func scope(of threshold: ThresholdDefinition) -> String {
        let terms = threshold.filter.map { "\($0.name)=\($0.patterns.joined(separator: ","))" }
        return terms.isEmpty
            ? "in the fabric" : "for " + terms.joined(separator: " and ").shortened(to: Self.textBytesMax)
    }

    private func describe(
        _ alert: inout Incident, _ threshold: ThresholdDefinition, _ definition: FlowDefinition?, _ rows: MetricRows?
    ) async {
        let unit = unit(of: threshold.metric, definition) ?? ""
        let aggregates = await fabric.confirmedValues[alert.rule.name]
        for index in alert.symptoms.indices.prefix(Incident.symptomsListedMax) {
            var condition = alert.symptoms[index].condition
            let row = rows?.row(at: condition.location)
            condition.labels["node"] = row?.labels?.hostName?.shortened(to: Self.textBytesMax)
            condition.labels["port"] = row?.labels?.interfaceName?.shortened(to: Self.textBytesMax)
            condition.value = condition.value ?? aggregates?[condition.labels["flowKey"]]
            // A row has the value of its largest flow only.
            if condition.value == nil, !threshold.byFlow {
                condition.value = rows?.reading(at: condition.location).flatMap {
                    $0.value > threshold.value ? $0.value : nil
                }
            }
            let labels = condition.labels
            let port = labels["port"] ?? labels["dataSource"].map { "data source \($0)" }
            let location = (labels["node"] ?? labels["agent"]).map { "on \($0) \(port ?? "")" } ?? scope(of: threshold)
            let key = await namingHosts(in: labels["flowKey"] ?? "", separator: definition?.fs ?? ",")
            let flow = key.isEmpty ? "" : " for flow \(key)"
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

    /// The traffic behind an alert: that of its port, or that which its threshold adds up.
    private func selection(of alert: Incident, in set: DefinitionSet) -> (agents: AgentSelector, filter: SampleFilter?)?
    {
        if let agent = alert.symptoms[0].condition.origin.agent {
            guard let port = alert.portFilter else { return nil }
            // The other flows of a flooded port are only victims.
            let isFlood: Bool = Self.floodKinds.contains(alert.rule.kind)
            let isFlooded: SampleFilter = SampleKey.isBroadcast.equals(true).or(SampleKey.isMulticast.equals(true))
            return (.listed(addresses: [agent], names: []), isFlood ? port.and(isFlooded) : port)
        }
        guard alert.rule.source == .threshold, let threshold = set.thresholds[alert.rule.name] else { return nil }
        let isTotal = threshold.aggregation != nil && !threshold.byFlow
        guard isTotal, let flow = set.flows[threshold.metric], !flow.dropped else { return nil }
        return fabric.traffic.reader(as: .job, completeness: nil).scope(of: threshold).map { ($0, flow.sampleFilter) }
    }

    private func topFlows(of alert: Incident, in set: DefinitionSet, at instant: Instant) async -> [Incident.Flow] {
        guard let (agents, filter) = selection(of: alert, in: set) else { return [] }
        // Counters describe the last polling interval, and a spike may be over by now.
        let end = instant.nanoseconds + 1
        let start = max(end - 2 * AlertDetails.flowWindow, min(end, alert.start) - AlertDetails.flowWindow)
        func rows(of value: FlowValue, count: Int) async -> [FlowRow<FlowTuple>] {
            var query = GroupedQuery(
                by: FlowTuple.groupingWithFrames, counting: value, where: filter, at: agents, in: start..<end)
            query.count = count
            query.needsOther = false
            return (try? await queries.history.rows(of: query)) ?? []
        }
        let byPackets: Bool = ranksByPackets(alert, in: set)
        let rowsMax: Int = Self.topFlowsMax * Self.rowsPerFlow
        // Flows with many packets may have few bytes.
        let bytes = await rows(of: .bytes, count: byPackets ? HistoryFlowsQuery.countMax : rowsMax)
        var ranked: [FlowRow<FlowTuple>] = bytes
        if byPackets { ranked = await rows(of: .frames, count: rowsMax) }
        var largest: [(tuple: FlowTuple, flow: Incident.Flow)] = []
        for (tuple, row) in ranked {
            let rate: Double? = bytes.first { $0.flow.key == row.key }?.flow.rate
            guard let text = tuple.text, let rate else { continue }
            if largest.contains(where: { $0.tuple.isSameFlow(as: tuple) }) { continue }
            let packets: Double? = byPackets ? row.rate : nil
            largest.append((tuple, Incident.Flow(key: text, bitsPerSecond: 8 * rate, packetsPerSecond: packets)))
        }
        return largest.prefix(Self.topFlowsMax).map(\.flow)
    }

    /// Whether the number of packets is the problem, and not their size.
    private func ranksByPackets(_ alert: Incident, in set: DefinitionSet) -> Bool {
        if alert.rule.source == .threshold, let metric = set.thresholds[alert.rule.name]?.metric {
            return metric.hasSuffix("discards") || unit(of: metric, set.flows[metric]) == "pps"
        }
        guard alert.rule.kind == "discards" else { return Self.packetKinds.contains(alert.rule.kind) }
        // A full link discards because of the bytes.
        return !alert.symptoms.contains { $0.rule.kind == "saturation" }
    }
}
