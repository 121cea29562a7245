// The labels of the devices, ports and addresses that an incident concerns.

internal import Bytes
package import Labels

extension AlertLocation {
    /// nil if they are unknown.
    func labels(in table: LabelTable) -> LabelSet? {
        guard let agent, table.devices[agent] != nil else { return nil }
        return table.labels(of: agent, port: ifIndex)
    }
}

extension AlertCondition {
    private var ends: [AlertLocation] { [location, peer].compactMap(\.self) }

    /// Precedes the names of the labels that all data sources of an aggregate have.
    package static let scopePrefix = "scope_"

    /// nil unless it is an attack, or an aggregate that selects by labels or has one switch.
    func targetLabels(in table: LabelTable) -> LabelSet? {
        if let target = origin.target { return table.labels(ofAddress: target.address) }
        let scope: LabelSet = scopeLabels(inheriting: origin.aggregatedAgent.map { table.labels(of: $0, port: nil) })
        return scope.isEmpty ? nil : scope
    }

    private func scopeLabels(inheriting inherited: LabelSet? = nil) -> LabelSet {
        var scope: LabelSet = inherited ?? LabelSet()
        for (name, value) in labels where name.hasPrefix(Self.scopePrefix) {
            scope[String(name.dropFirst(Self.scopePrefix.count))] = value
        }
        return scope
    }

    fileprivate func hasLocation(in table: LabelTable) -> Bool {
        targetLabels(in: table) != nil || ends.contains { $0.agent != nil }
    }

    fileprivate func labelSets(in table: LabelTable) -> [LabelSet] {
        ([targetLabels(in: table)] + ends.map { $0.labels(in: table) }).compactMap(\.self)
    }

    /// A fault of an entire switch also concerns each of its ports.
    fileprivate func matches(_ selector: LabelSelector, in table: LabelTable) -> Bool {
        if labelSets(in: table).contains(where: { selector.matches($0) }) { return true }
        guard location.dataSource == nil, let device = location.agent.flatMap({ table.devices[$0] }) else {
            return false
        }
        return device.portSets.contains { selector.matches($0, inheriting: device.labels) }
    }

    /// The same by the labels of earlier times.
    fileprivate func matches(_ scope: DatedScope, during times: Range<Int64>) -> Bool {
        if let target = origin.target, scope.contains(address: target.address, during: times) { return true }
        let own: LabelSet = scopeLabels()
        let isAggregate: Bool = origin.aggregatedAgent != nil || !own.isEmpty
        if isAggregate, scope.contains(own, inheritingFrom: origin.aggregatedAgent, during: times) { return true }
        if location.dataSource == nil, let agent = location.agent, !scope.ports(of: agent, during: times).isEmpty {
            return true
        }
        return ends.contains { end in
            end.agent.map { scope.ports(of: $0, during: times).contains(end.ifIndex ?? 0) } ?? false
        }
    }
}

extension Incident {
    /// Messages use these names themselves.
    private static let reservedNames: Set = [
        "agent", "node", "port", "dataSource", "datasource", "flowKey", "flow_key", "target", "metric", "direction",
        "alertname", "alert_id", "source", "severity", "status", "id", "name", "count", "summary", "reason", "url",
        "topFlows", dataLabel,
    ]

    /// An incident without a location, such as an outage of Weir, concerns everybody.
    package func matches(_ selector: LabelSelector, in table: LabelTable) -> Bool {
        if selector.isEmpty || !symptoms[0].condition.hasLocation(in: table) { return true }
        return allSymptoms.contains { $0.condition.matches(selector, in: table) }
    }

    /// Whether it matched at any time at which it was open during the scope's interval.
    package func matches(_ scope: DatedScope, current table: LabelTable) -> Bool {
        guard symptoms[0].condition.hasLocation(in: table) else { return true }
        let times: Range<Int64> = (start..<max(start, end ?? .max)).clamped(to: scope.interval)
        return allSymptoms.contains { $0.condition.matches(scope, during: times) }
    }

    /// Adds those that all causes share. Call it once, before the first message.
    package mutating func addLabels(from table: LabelTable) {
        let each = symptoms.filter(\.isActiveCause).map { symptom in
            symptom.condition.labelSets(in: table).reduce(LabelSet()) { $0.inheriting($1) }
        }
        for (name, value) in each.first ?? [:] where each.allSatisfy({ $0[name] == value }) {
            if name == ModelLabel.kind.rawValue, value == "unknown" { continue }
            labels[isBuiltIn(name) ? "label_\(name)" : name] = value
        }
    }

    /// For messages that people read, so without the model's labels: the summary names the switch.
    var labelLines: [String] {
        let shown = labels.filter { !isBuiltIn($0.key) && ModelLabel(rawValue: $0.key) == nil }
        guard !shown.isEmpty else { return [] }
        return ["Labels: " + shown.map { "\($0)=\($1)" }.ordered().joined(separator: ", ")]
    }

    private func isBuiltIn(_ name: String) -> Bool {
        Self.reservedNames.contains(name) || symptoms[0].condition.labels[name] != nil
    }
}
