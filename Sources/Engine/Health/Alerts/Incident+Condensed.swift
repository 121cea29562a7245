// A resolved incident retains its first symptoms in full. Of the others it retains where and when they occurred, so
// that it is still found by each of its switches and ports.

internal import Bytes
internal import Definitions
internal import JSON

extension Incident {
    /// Leaves room for the rest of a record.
    private static let condensedBytesMax = 400_000

    package var allSymptoms: [Symptom] { condensed.isEmpty ? symptoms : symptoms + condensed }

    /// Whether it may also have been at locations that are no longer known.
    package var lacksSymptoms: Bool {
        let retained = symptoms.count + condensed.count
        let wasCondensed = reopened != nil || end != nil && retained >= Incident.symptomsListedMax
        return wasCondensed && retained < count
    }

    mutating func condenseSymptoms() {
        condense(Array(symptoms.dropFirst(Incident.symptomsListedMax)))
        symptoms = Array(symptoms.prefix(Incident.symptomsListedMax))
    }

    /// Before it is reopened, since the new occurrence must be among the listed symptoms.
    mutating func condenseFormerSymptoms() {
        let recovered = symptoms.indices.filter { symptoms[$0].state == .resolved }
        let causes = recovered.filter { !symptoms[$0].condition.isSecondary }.prefix(Incident.symptomsListedMax / 2)
        // From half of the list on, the new occurrence would replace the former one.
        let room = max(0, Incident.symptomsListedMax / 2 - 1 - causes.count)
        let effects = recovered.filter { symptoms[$0].condition.isSecondary }.prefix(room)
        let retained = (Array(causes) + effects).ordered()
        condense(symptoms.indices.filter { !retained.contains($0) }.map { symptoms[$0] })
        symptoms = retained.map { symptoms[$0] }
        // Effects have no evidence of recovery, but one that outlasts its cause gets an incident of its own.
        for index in condensed.indices where condensed[index].end == nil { condensed[index].end = end }
    }

    private mutating func condense(_ further: [Symptom]) {
        condensed = Incident.rows(of: further + condensed).compactMap { Symptom(row: $0, source: rule.source) }
    }

    /// Those of the first symptoms that fit into a record.
    static func rows(of symptoms: some Sequence<Symptom>, besideBytes usedBytes: Int = 0) -> [JSONValue] {
        var rows: [JSONValue] = []
        var byteCount = usedBytes
        for row in symptoms.lazy.map(\.row) {
            byteCount += row.bytes(indent: 0).count + 1
            guard byteCount <= condensedBytesMax else { break }
            rows.append(row)
        }
        return rows
    }
}

extension Symptom {
    private static let fieldCount = 14

    /// Also for one whose details were not retained.
    package var summary: String {
        guard condition.summary.isEmpty else { return condition.summary }
        let ends = [condition.location, condition.peer].compactMap { $0?.text }
        let fault = rule.source == .problem ? rule.name.split(separator: "_").joined(separator: " ") : rule.name
        return ends.isEmpty ? fault : "\(fault) at \(ends.joined(separator: " and "))"
    }

    /// The stored form of a condensed symptom. An empty field is unknown.
    var row: JSONValue {
        let role = condition.isSecondary ? "effect" : nil
        let kind = [rule.name, condition.severity.rawValue, condition.labels["direction"], role]
        let times = [condition.since, end].map { $0.map { String($0 / 1_000_000) } }
        let ends = [condition.location, condition.peer].flatMap { end -> [String?] in
            [end?.agent?.description, end?.node, end?.dataSource?.description, end?.port]
        }
        let unconfirmed: [String?] = end != nil && state != .resolved ? ["unconfirmed"] : []
        return .array((kind + times + ends + unconfirmed).map { .string($0 ?? "") })
    }

    mutating func restoreDetails(from row: JSONValue) {
        guard let details = Symptom(row: row, source: rule.source)?.condition else { return }
        condition.location = details.location
        condition.peer = details.peer
        condition.since = details.since
        condition.labels = details.labels
        condition.origin = details.origin
    }

    init?(row: JSONValue, source: AlertRule.Source) {
        guard case .array(let values) = row, values.count >= Self.fieldCount else { return nil }
        var fields = values.makeIterator()
        func text() -> String? {
            guard case .string(let text)? = fields.next(), !text.isEmpty else { return nil }
            return text
        }
        func time() -> Int64? {
            guard let milliseconds = text().flatMap({ Int64($0) }) else { return nil }
            return (0...Int64.max / 1_000_000).contains(milliseconds) ? milliseconds * 1_000_000 : nil
        }
        func location() -> AlertLocation {
            AlertLocation(storedAgent: text(), node: text(), dataSource: text(), port: text())
        }
        guard let name = text(), let severity = text().flatMap(AlertSeverity.init) else { return nil }
        self.init(AlertRule.Key(source: source, name: name), hash: 0, severity)
        condition.labels["direction"] = text()
        condition.isSecondary = text() != nil
        condition.since = time()
        end = time()
        condition.location = location()
        let peer = location()
        if peer != AlertLocation() { condition.peer = peer }
        let isUnconfirmed = text() != nil
        if end != nil, !isUnconfirmed { state = .resolved }
    }
}

extension AlertLocation {
    var text: String? {
        guard let device = deviceName else { return nil }
        return (port ?? dataSource?.description).map { "\(device) \($0)" } ?? device
    }
}
