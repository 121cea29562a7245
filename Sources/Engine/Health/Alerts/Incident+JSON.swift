// Incidents as JSON: for the timeline, and as alerts for webhooks.

internal import Bytes
internal import Definitions
package import FlowLanguage
package import JSON

extension Incident {
    /// Begins the summary of an outgoing attack. A stored incident has its direction nowhere else.
    package static let outgoingAttackPrefix: String = "Outgoing "

    /// An element of `/incidents/json`.
    package var json: JSONValue { json(listing: listed) }

    private func json(listing listed: [Symptom]) -> JSONValue {
        let symptoms = listed.map { symptom in
            JSONValue.object(
                JSONObject([
                    "kind": .string(symptom.rule.kind), "severity": .string(symptom.condition.severity.rawValue),
                    "summary": .string(symptom.summary), "endedSummary": symptom.endedSummary.map(JSONValue.string),
                    "state": .string(symptom.state.rawValue),
                    "start": symptom.condition.since.map(JSONValue.milliseconds),
                    "location": symptom.condition.location.json,
                    "peer": symptom.condition.peer?.json, "secondary": .bool(symptom.condition.isSecondary),
                    "end": symptom.end.map(JSONValue.milliseconds),
                ]))
        }
        return .object(
            JSONObject([
                "id": .string(id), "kind": .string(rule.kind), "name": .string(rule.name),
                "severity": .string(severity.rawValue),
                "start": .milliseconds(start), "end": end.map(JSONValue.milliseconds), "summary": .string(summary),
                "endedSummary": endedSummary.map(JSONValue.string),
                "location": self.symptoms[0].condition.location.json, "peer": self.symptoms[0].condition.peer?.json,
                "state": .string(state.rawValue),
                "object": object.json, "reopened": reopened.map(JSONValue.milliseconds),
                "cause": cause.map(JSONValue.string),
                "recovering": phase == .recovering ? .bool(true) : nil,
                "reason": reason.map(JSONValue.string),
                "count": .number(Double(count)), "symptoms": .array(symptoms), "severities": severitiesJSON,
                "acknowledged": .bool(acknowledgement != nil), "acknowledgement": acknowledgement?.json,
                "muted": .bool(isMuted), "labels": .object(JSONObject(labels)),
            ]))
    }

    /// The response of `/incidents/{id}/json`.
    package func detailsJSON(listing symptoms: [Symptom]) -> JSONValue {
        var object = json(listing: symptoms).object ?? JSONObject()
        let pending = destinations.filter(isPending)
        object.set("source", .string(rule.source.rawValue))
        object.set("notifications", deliveriesJSON)
        object.set("pending", .array(pending.ordered().map(JSONValue.string)))
        object.set("topFlows", topFlowsJSON)
        if let traffic {
            let members = ["agents": traffic.agents, "filter": traffic.filter, "lagFilter": lagFilter?.text]
            object.set("traffic", .object(JSONObject(members.compactMapValues(\.self))))
        }
        return .object(object)
    }

    /// Selects the traffic of the first symptom: that of its port in the direction concerned, of its switch, or of an
    /// attack.
    package var traffic: (agents: String, filter: String?)? {
        let origin: AlertOrigin = symptoms[0].condition.origin
        if rule.source == .attack, let target = origin.target {
            let isOutgoing: Bool = symptoms[0].condition.summary.hasPrefix(Self.outgoingAttackPrefix)
            let address = SampleKey.address(of: isOutgoing ? .source : .destination, IPVersion(of: target.address))
            return ("ALL", address.isIn(networks: [target.description]).text)
        }
        return origin.agent.map { ($0.description, portFilter?.text) }
    }

    /// nil unless the first symptom is at a port. Samples may name the LAG instead of its member.
    package var portFilter: SampleFilter? {
        guard let own = symptoms[0].condition.origin.dataSource?.ifIndex, own > 0 else { return nil }
        return filter(ports: [own] + lagIfIndexes)
    }

    /// The part of `portFilter` whose samples may be those of the LAG's other members.
    private var lagFilter: SampleFilter? {
        portFilter == nil || lagIfIndexes.isEmpty ? nil : filter(ports: lagIfIndexes)
    }

    private var lagIfIndexes: [UInt32] {
        let origin: AlertOrigin = symptoms[0].condition.origin
        let lags = symptoms[0].condition.lags.filter { $0.agent == origin.agent && $0.dataSource != origin.dataSource }
        return lags.compactMap(\.ifIndex)
    }

    private func filter(ports: [UInt32]) -> SampleFilter { .any(affectedPortKeys.map { $0.isIn(ifIndexes: ports) }) }

    /// The directions in which the first symptom affects the traffic of its port.
    private var affectedPortKeys: [SampleKey<SampledPort>] {
        let (input, output) = ([SampleKey.inputPort], [SampleKey.outputPort])
        let labels = symptoms[0].condition.labels
        let metric = labels["metric"] ?? ""
        let kind: String = symptoms[0].rule.kind
        // A pause frame stops the traffic in the opposite direction.
        let (inbound, outbound) = kind == "pfc_pause" ? (output, input) : (input, output)
        if metric.hasPrefix("ifout") || labels["direction"] == "out" { return outbound }
        if metric.hasPrefix("ifin") || labels["direction"] == "in" { return inbound }
        switch kind {
        case "silent_loss", "black_hole", "bridging_loop", "broadcast_storm": return input
        case "ecmp_imbalance", "lag_imbalance", "hash_collision": return output
        default: return input + output
        }
    }

    var deliveriesJSON: JSONValue {
        .array(
            deliveries.map { delivery in
                .object(
                    JSONObject([
                        "destination": .string(delivery.destination), "status": .string(delivery.status.rawValue),
                        "severity": .string(delivery.severity.rawValue), "time": .milliseconds(delivery.time),
                    ]))
            })
    }

    /// A message in the format `json`, and an element of `/alerts/json`.
    package func alertJSON(_ status: AlertStatus) -> JSONValue {
        let conditions = listed.map(\.condition).map { condition in
            JSONObject([
                "summary": .string(condition.summary), "labels": .object(JSONObject(condition.labels)),
                "value": .finite(condition.value),
            ])
        }
        return .object(
            JSONObject([
                "status": .string(status.rawValue), "id": .string(id), "source": .string(rule.source.rawValue),
                "name": .string(rule.name),
                "severity": .string(severity.rawValue), "summary": .string(summary),
                "start": .milliseconds(start),
                "end": status == .resolved ? end.map(JSONValue.milliseconds) : nil,
                "reason": status == .resolved ? reason.map(JSONValue.string) : nil,
                "cause": cause.map(JSONValue.string),
                "effects": status == .firing && !effects.isEmpty ? .array(effects.map(JSONValue.string)) : nil,
                "labels": .object(JSONObject(labels)),
                "count": .number(Double(count)), "conditions": .array(conditions.map(JSONValue.object)),
                "topFlows": topFlowsJSON,
                "url": .string(url),
            ]))
    }

    var severitiesJSON: JSONValue {
        .array(
            severities.map {
                .object(JSONObject(["time": .milliseconds($0.time), "severity": .string($0.severity.rawValue)]))
            })
    }

    var topFlowsJSON: JSONValue {
        .array(
            topFlows.map { (flow: Flow) -> JSONValue in
                var object = JSONObject([
                    "key": .string(flow.key), "bitsPerSecond": .number(flow.bitsPerSecond.rounded()),
                ])
                if let packets = flow.packetsPerSecond { object.set("packetsPerSecond", .number(packets.rounded())) }
                return .object(object)
            })
    }
}

extension Incident.Acknowledgement {
    var json: JSONValue { .object(JSONObject(["user": .string(user), "time": .milliseconds(time)])) }
}

extension AlertLocation {
    var json: JSONValue {
        let members: [String: String?] = [
            "node": deviceName, "agent": agent?.description, "port": port, "ifindex": dataSource?.description,
        ]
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
