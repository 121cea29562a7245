// A resolved incident retains its first symptoms in full. Of the others it retains where and when they occurred, so
// that it is still found by each of its switches and ports.

internal import Definitions
internal import JSON

extension Incident {
    /// Leaves room for the rest of a record.
    private static let condensedBytesMax = 400_000

    package var allSymptoms: [Symptom] { condensed.isEmpty ? symptoms : symptoms + condensed }

    /// Whether it may also have been at locations that are no longer known.
    package var lacksSymptoms: Bool {
        let retained = symptoms.count + condensed.count
        return end != nil && retained >= Incident.symptomsListedMax && retained < count
    }

    mutating func condenseSymptoms() {
        let rows = Incident.rows(of: symptoms.dropFirst(Incident.symptomsListedMax))
        condensed = rows.compactMap { Symptom(row: $0, source: rule.source) }
        symptoms = Array(symptoms.prefix(Incident.symptomsListedMax))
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
        let ends = [condition.location, condition.peer].flatMap { [$0?.agent, $0?.node, $0?.ifIndex, $0?.port] }
        return .array((kind + times + ends).map { .string($0 ?? "") })
    }

    mutating func restoreDetails(from row: JSONValue) {
        guard let details = Symptom(row: row, source: rule.source)?.condition else { return }
        condition.location = details.location
        condition.peer = details.peer
        condition.since = details.since
        condition.labels = details.labels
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
        func location() -> AlertLocation { AlertLocation(agent: text(), node: text(), ifIndex: text(), port: text()) }
        guard let name = text(), let severity = text().flatMap(AlertSeverity.init) else { return nil }
        self.init(AlertRule.Key(source: source, name: name), hash: 0, severity)
        condition.labels["direction"] = text()
        condition.isSecondary = text() != nil
        condition.since = time()
        end = time()
        if end != nil { state = .resolved }
        condition.location = location()
        let peer = location()
        if peer != AlertLocation() { condition.peer = peer }
    }
}

extension AlertLocation {
    fileprivate var text: String? {
        guard let device = node ?? agent else { return nil }
        return (port ?? ifIndex).map { "\(device) \($0)" } ?? device
    }
}
