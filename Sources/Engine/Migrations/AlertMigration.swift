// Converts the document in which release 0.2 stored its alerts to the records of incidents.
//
// An alert has its first three conditions without their hashes, and in `open` the hashes of all that are not over.

internal import Bytes
package import JSON

package enum AlertMigration {
    /// - Parameter hash: the hash of a condition's ID.
    /// - Returns: nil if the document is damaged or has an unknown version. The records are not validated.
    package static func incidentRecords(of document: JSONValue, hash: (String) -> UInt64) -> [JSONValue]? {
        guard let root = document.object, root["version"] == .number(1), case .array(let alerts)? = root["alerts"]
        else { return nil }
        let records: [JSONValue] = alerts.compactMap { alert in alert.object.flatMap { record(of: $0, hash: hash) } }
        return records.count == alerts.count ? records : nil
    }

    private static func record(of alert: JSONObject, hash: (String) -> UInt64) -> JSONValue? {
        guard let rule = alert.text("name"), let severity = alert["severity"], let start = alert["start"],
            let count = alert["count"], let recipients = recipients(of: alert)
        else { return nil }
        var firstSeverity = JSONObject()
        firstSeverity.set("time", start)
        firstSeverity.set("severity", severity)
        var record: JSONObject = ["severity", "conditions", "open", "unsent"].reduce(alert) { $0.without($1) }
        record.set("groupSize", count)
        record.set("severities", .array([.object(firstSeverity)]))
        record.set("symptoms", .array(symptoms(of: alert, rule: rule, severity: severity, hash: hash)))
        record.set("recipients", .object(recipients))
        return .object(record)
    }

    private static func symptoms(of alert: JSONObject, rule: String, severity: JSONValue, hash: (String) -> UInt64)
        -> [JSONValue]
    {
        func symptom(hash: UInt64, details: JSONObject = JSONObject()) -> JSONValue {
            var symptom: JSONObject = details
            symptom.set("name", .string(rule))
            symptom.set("hash", .string(String(hash, radix: 36)))
            symptom.set("severity", severity)
            return .object(symptom)
        }
        var open: Set<UInt64> = Set(
            (alert.text("open") ?? "").split(separator: " ").compactMap { UInt64($0, radix: 36) })
        var symptoms: [JSONValue] = []
        for condition in alert.elements("conditions").compactMap(\.object) {
            let labels: JSONObject = condition["labels"]?.object ?? JSONObject()
            let candidates: [UInt64] =
                alert["count"] == .number(1) ? Array(open) : possibleIDs(rule: rule, labels: labels).map(hash)
            var details: JSONObject = condition
            details.set("location", .object(location(labels: labels)))
            if let ownHash = candidates.first(where: open.contains) {
                open.remove(ownHash)
                symptoms.append(symptom(hash: ownHash, details: details))
            } else {
                // Its hash is lost, and only needs to differ from the others.
                details.set("resolved", .bool(true))
                symptoms.append(symptom(hash: UInt64(symptoms.count + 1), details: details))
            }
        }
        return symptoms + open.ordered().map { symptom(hash: $0) }
    }

    /// The ID of a condition as a problem, as a threshold by flow, and as any other threshold.
    private static func possibleIDs(rule: String, labels: JSONObject) -> [String] {
        let agent: String? = labels.text("agent")
        let source: String? = labels.text("dataSource")
        let problem: String = [rule, agent, source, labels.text("direction")].compactMap(\.self).joined(separator: ":")
        let threshold: String = "\(agent ?? "") \(source ?? "") "
        return [problem, threshold + (labels.text("flowKey") ?? ""), threshold]
    }

    private static func location(labels: JSONObject) -> JSONObject {
        var location = JSONObject()
        for (member, label) in [("agent", "agent"), ("node", "node"), ("ifindex", "dataSource"), ("port", "port")] {
            if let value = labels[label] { location.set(member, value) }
        }
        return location
    }

    /// A record has the severity that each destination has received, which is empty before its first message. After the
    /// end it has only the destinations that a message is still due to.
    private static func recipients(of alert: JSONObject) -> JSONObject? {
        var recipients: JSONObject = alert["recipients"]?.object ?? JSONObject()
        var unresolved: Set<String> = []
        for case .string(let text) in alert.elements("unsent") {
            let words: [String] = text.unicodeScalars.split(separator: " ", maxSplits: 1).map(String.init)
            guard words.count == 2 else { return nil }
            switch words[0] {
            case "firing": recipients.set(words[1], .string(""))
            case "resolved": unresolved.insert(words[1])
            default: return nil
            }
        }
        guard case .number? = alert["end"] else { return recipients }
        return recipients.members.reduce(into: JSONObject()) { due, member in
            if unresolved.contains(member.name) { due.set(member.name, member.value) }
        }
    }
}

extension JSONObject {
    fileprivate func elements(_ name: String) -> [JSONValue] {
        if case .array(let elements)? = self[name] { elements } else { [] }
    }
}
