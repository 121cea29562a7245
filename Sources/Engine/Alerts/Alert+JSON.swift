// Alerts as JSON: for webhooks and the API, and with their delivery state for the store.

internal import Bytes
internal import Definitions
package import JSON

extension Alert {
    package func json(_ status: AlertStatus) -> JSONValue { .object(object(status, conditionsMax: conditions.count)) }

    func object(_ status: AlertStatus, conditionsMax: Int) -> JSONObject {
        var object = JSONObject([
            "status": .string(status.rawValue), "id": .string(id), "source": .string(rule.source.rawValue), "name": .string(rule.name),
            "severity": .string(severity.rawValue), "summary": .string(summary), "start": .number(Double(start / 1_000_000)),
            "end": status == .resolved ? end.map { .number(Double($0 / 1_000_000)) } : nil,
            "reason": status == .resolved ? reason.map(JSONValue.string) : nil,
            "labels": .object(JSONObject(labels)), "count": .number(Double(count)),
        ])
        let listed = conditions.prefix(conditionsMax).map { condition in
            let value = condition.value.flatMap { $0.isFinite ? JSONValue.number($0) : nil }
            return JSONObject(["summary": .string(condition.summary), "labels": .object(JSONObject(condition.labels)), "value": value])
        }
        object.set("conditions", .array(listed.map(JSONValue.object)))
        let flows = topFlows.map { JSONObject(["key": .string($0.key), "bitsPerSecond": .number($0.bitsPerSecond.rounded())]) }
        object.set("topFlows", .array(flows.map(JSONValue.object)))
        object.set("url", .string(url))
        return object
    }

    /// Only the first conditions are stored in full: a cluster store holds about a megabyte per value.
    package static func document(_ alerts: [Alert]) -> [UInt8] {
        let stored = alerts.map { alert in
            var object = alert.object(alert.end == nil ? .firing : .resolved, conditionsMax: 3).without("summary")
            object.set("open", .string(alert.open.ordered().map { String($0, radix: 36) }.joined(separator: " ")))
            object.set("recipients", .object(JSONObject(alert.recipients.mapValues(\.rawValue))))
            object.set("unsent", .array(alert.unsent.map { .string("\($0.status.rawValue) \($0.destination)") }))
            return JSONValue.object(object)
        }
        return JSONValue.object(JSONObject(["version": .number(1), "alerts": .array(stored)])).bytes(indent: 0)
    }

    /// nil if the document is damaged or has an unknown version.
    package static func restore(_ document: [UInt8]) -> [Alert]? {
        guard let root = try? RelaxedJSON.parse(document, sizeMax: document.count).object, root["version"] == .number(1),
            case .array(let stored)? = root["alerts"]
        else { return nil }
        let alerts = stored.compactMap { $0.object.flatMap(Alert.init(stored:)) }
        return alerts.count == stored.count ? alerts : nil
    }

    private init?(stored: JSONObject) {
        guard let id = stored.text("id"), let source = stored.text("source").flatMap(AlertRule.Source.init), let name = stored.text("name"),
            let severity = stored.text("severity").flatMap(AlertSeverity.init), let start = stored.time("start"),
            let count = stored.number("count").flatMap({ Int(exactly: $0) })
        else { return nil }
        let conditions = stored.elements("conditions").compactMap(\.object).map { object in
            var condition = AlertCondition(id: "", scope: "", severity: severity, labels: object.texts("labels"))
            (condition.summary, condition.value) = (object.text("summary") ?? "", object.number("value"))
            return condition
        }
        self.init(
            id: id, rule: AlertRule.Key(source: source, name: name), start: start, end: stored.time("end"), severity: severity,
            labels: stored.texts("labels"), count: count, conditions: conditions)
        topFlows = stored.elements("topFlows").compactMap(\.object).map {
            Flow(key: $0.text("key") ?? "", bitsPerSecond: $0.number("bitsPerSecond") ?? 0)
        }
        (url, reason) = (stored.text("url") ?? "", stored.text("reason"))
        open = Set((stored.text("open") ?? "").split(separator: " ").compactMap { UInt64($0, radix: 36) })
        recipients = stored.texts("recipients").compactMapValues(AlertSeverity.init)
        for case .string(let text) in stored.elements("unsent") {
            let words = text.unicodeScalars.split(separator: " ", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            guard words.count == 2, let status = AlertStatus(rawValue: words[0]) else { return nil }
            unsent.append(Delivery(alert: id, destination: words[1], status: status))
        }
    }
}

extension JSONObject {
    /// Members without a value are left out.
    package init(_ members: KeyValuePairs<String, JSONValue?>) {
        self.init()
        for case (let name, let value?) in members { set(name, value) }
    }

    init(_ texts: [String: String]) {
        self.init()
        for (name, text) in texts.ordered(by: { $0.key < $1.key }) { set(name, .string(text)) }
    }

    fileprivate func text(_ name: String) -> String? { if case .string(let text)? = self[name] { text } else { nil } }
    fileprivate func number(_ name: String) -> Double? { if case .number(let number)? = self[name] { number } else { nil } }
    fileprivate func elements(_ name: String) -> [JSONValue] { if case .array(let elements)? = self[name] { elements } else { [] } }

    fileprivate func time(_ name: String) -> Int64? { number(name).flatMap { (0..<9e12).contains($0) ? Int64($0) * 1_000_000 : nil } }

    fileprivate func texts(_ name: String) -> [String: String] {
        guard let object = self[name]?.object else { return [:] }
        return object.members.reduce(into: [:]) { $0[$1.name] = object.text($1.name) }
    }
}
