// Incidents as JSON: for the timeline, and as alerts for webhooks.

internal import Bytes
internal import Definitions
package import JSON

extension Incident {
    /// An element of `/incidents/json`.
    package var json: JSONValue {
        let symptoms = listed.map { symptom in
            JSONValue.object(
                JSONObject([
                    "kind": .string(symptom.rule.kind), "severity": .string(symptom.condition.severity.rawValue),
                    "summary": .string(symptom.condition.summary), "state": .string(symptom.state.rawValue),
                    "start": symptom.condition.since.map(JSONValue.milliseconds), "location": symptom.condition.location.json,
                    "peer": symptom.condition.peer?.json,
                ]))
        }
        return .object(
            JSONObject([
                "id": .string(id), "kind": .string(rule.kind), "name": .string(rule.name), "severity": .string(severity.rawValue),
                "start": .milliseconds(start), "end": end.map(JSONValue.milliseconds), "summary": .string(summary),
                "location": self.symptoms[0].condition.location.json, "state": .string(state.rawValue),
                "reason": reason.map(JSONValue.string),
                "count": .number(Double(count)), "symptoms": .array(symptoms), "severities": severitiesJSON,
                "acknowledged": .bool(acknowledgement != nil), "acknowledgement": acknowledgement?.json, "muted": .bool(isMuted),
            ]))
    }

    /// A message in the format `json`, and an element of `/alerts/json`.
    package func alertJSON(_ status: AlertStatus) -> JSONValue {
        let conditions = listed.map(\.condition).map { condition in
            JSONObject([
                "summary": .string(condition.summary), "labels": .object(JSONObject(condition.labels)), "value": .finite(condition.value),
            ])
        }
        return .object(
            JSONObject([
                "status": .string(status.rawValue), "id": .string(id), "source": .string(rule.source.rawValue), "name": .string(rule.name),
                "severity": .string(severity.rawValue), "summary": .string(summary), "start": .milliseconds(start),
                "end": status == .resolved ? end.map(JSONValue.milliseconds) : nil,
                "reason": status == .resolved ? reason.map(JSONValue.string) : nil, "labels": .object(JSONObject(labels)),
                "count": .number(Double(count)), "conditions": .array(conditions.map(JSONValue.object)), "topFlows": topFlowsJSON,
                "url": .string(url),
            ]))
    }

    var severitiesJSON: JSONValue {
        .array(severities.map { .object(JSONObject(["time": .milliseconds($0.time), "severity": .string($0.severity.rawValue)])) })
    }

    var topFlowsJSON: JSONValue {
        .array(topFlows.map { .object(JSONObject(["key": .string($0.key), "bitsPerSecond": .number($0.bitsPerSecond.rounded())])) })
    }
}

extension Incident.Acknowledgement {
    var json: JSONValue { .object(JSONObject(["user": .string(user), "time": .milliseconds(time)])) }
}

extension AlertLocation {
    var json: JSONValue {
        let members = ["node": node ?? agent, "agent": agent, "port": port, "ifindex": ifIndex]
        return .object(JSONObject(members.compactMapValues(\.self)))
    }
}

extension JSONValue {
    static func milliseconds(_ nanoseconds: Int64) -> JSONValue { .number(Double(nanoseconds / 1_000_000)) }
    static func finite(_ number: Double?) -> JSONValue? { number.flatMap { $0.isFinite ? .number($0) : nil } }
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
}
