// The stored form of an incident.

internal import Bytes
internal import Definitions
package import JSON
internal import Migrations

extension Incident {
    /// Of the symptoms that are not listed it has only what is needed to recognize and locate them.
    package var record: JSONValue {
        let causes = symptoms.dropFirst(Incident.symptomsListedMax).filter(\.isActiveCause)
        let unlisted = causes.map { symptom in
            let location = symptom.condition.location
            return [
                symptom.rule == rule ? "" : symptom.rule.name, String(symptom.condition.hash, radix: 36),
                location.agent?.description, location.dataSource?.description,
            ]
            .map { $0 ?? "" }.joined(separator: " ")
        }
        // Only problems have names and peers.
        let unlistedBytes = unlisted.reduce(0) { $0 + $1.utf8.count }
        let details = rule.source == .problem ? Incident.rows(of: causes, besideBytes: unlistedBytes) : []
        let usedBytes = condensed.isEmpty ? 0 : details.reduce(unlistedBytes) { $0 + $1.bytes(indent: 0).count + 1 }
        let condensed = Incident.rows(of: condensed, besideBytes: usedBytes)
        let recipients = recipients.mapValues {
            ($0.severity?.rawValue ?? "") + ($0.isAcknowledged ? " acknowledged" : "")
                + ($0.isOutdated ? " outdated" : "")
        }
        let mailboxes: [String: String] = deferredMailboxes.mapValues { $0.ordered().joined(separator: " ") }
        let deferred: JSONValue? = mailboxes.isEmpty ? nil : .object(JSONObject(mailboxes))
        return .object(
            JSONObject([
                "id": .string(id), "source": .string(rule.source.rawValue), "name": .string(rule.name),
                "start": .milliseconds(start),
                "end": end.map(JSONValue.milliseconds), "severities": severitiesJSON,
                "labels": .object(JSONObject(labels)),
                "groupSize": .number(Double(groupSize)), "count": .number(Double(count)),
                "symptoms": .array(symptoms.prefix(Incident.symptomsListedMax).map(\.record)),
                "unlisted": unlisted.isEmpty ? nil : .array(unlisted.map(JSONValue.string)), "topFlows": topFlowsJSON,
                "unlistedDetails": details.isEmpty ? nil : .array(details),
                "condensed": condensed.isEmpty ? nil : .array(condensed), "url": .string(url),
                "reason": reason.map(JSONValue.string), "acknowledgement": acknowledgement?.json,
                "muted": isMuted ? .bool(true) : nil, "sentAlone": wasSentAlone ? .bool(true) : nil,
                "recipients": .object(JSONObject(recipients)), "lastConfirmed": .milliseconds(lastConfirmed),
                "deferredMailboxes": deferred,
                "deliveries": deliveries.isEmpty ? nil : deliveriesJSON,
                "revision": revision > 0 ? .number(Double(revision)) : nil,
                "newsSince": newsSince.map(JSONValue.milliseconds),
                "reopened": reopened.map(JSONValue.milliseconds), "cause": cause.map(JSONValue.string),
                "objects": groupSize > 1 ? .array(groupObjects.map(\.json)) : nil,
            ]))
    }

    /// nil if the record is damaged.
    package init?(record: JSONValue) {
        guard let stored = record.object, let groupSize = stored.integer("groupSize") else { return nil }
        let severities = stored.objects("severities").compactMap { change in
            change.time("time").flatMap { time in change.severity.map { SeverityChange(time: time, severity: $0) } }
        }
        guard let rule = stored.rule, let severity = severities.last?.severity else { return nil }
        var symptoms = stored.objects("symptoms").compactMap { Symptom(record: $0, source: rule.source) }
        var details = stored.elements("unlistedDetails").makeIterator()
        for case .string(let text) in stored.elements("unlisted") {
            let words = text.split(separator: " ", omittingEmptySubsequences: false).map {
                $0.isEmpty ? nil : String($0)
            }
            guard words.count == 4, let hash = words[1].flatMap({ UInt64($0, radix: 36) }) else { return nil }
            var symptom = Symptom(AlertRule.Key(source: rule.source, name: words[0] ?? rule.name), hash: hash, severity)
            symptom.condition.location = AlertLocation(
                storedAgent: words[2], node: nil, dataSource: words[3], port: nil)
            if let row = details.next() { symptom.restoreDetails(from: row) }
            symptoms.append(symptom)
        }
        guard symptoms.first?.condition.isSecondary == false else { return nil }
        self.init(stored, rule, severities, groupSize: groupSize, symptoms)
        acknowledgement = stored["acknowledgement"]?.object.map {
            Acknowledgement(user: $0.text("user") ?? "", time: $0.time("time") ?? 0)
        }
        condensed = stored.elements("condensed").compactMap { Symptom(row: $0, source: rule.source) }
        isMuted = stored["muted"] == .bool(true)
        wasSentAlone = stored["sentAlone"] == .bool(true)
        revision = stored.integer("revision") ?? 0
        newsSince = stored.time("newsSince")
        reopened = stored.time("reopened")
        cause = stored.text("cause")
        deferredMailboxes = stored.texts("deferredMailboxes").mapValues { text in
            Set(text.split(separator: " ").map { String($0) })
        }
        deliveries = stored.objects("deliveries").compactMap { one in
            guard let destination = one.text("destination"), let status = one.text("status").flatMap(AlertStatus.init),
                let severity = one.severity, let time = one.time("time")
            else { return nil }
            return Delivery(destination: destination, status: status, severity: severity, time: time)
        }
    }

    /// Reads the members on which the phase and the objects depend, and the recipients.
    private init?(
        _ stored: JSONObject, _ rule: AlertRule.Key, _ severities: [SeverityChange], groupSize: Int,
        _ symptoms: [Symptom]
    ) {
        guard let id = stored.text("id"), let start = stored.time("start"), let count = stored.integer("count"),
            !symptoms.isEmpty
        else {
            return nil
        }
        self.init(
            id: id, rule: rule, start: start, end: stored.time("end"), severities: severities,
            labels: stored.texts("labels"),
            groupSize: groupSize, count: count, symptoms: symptoms, lastConfirmed: stored.time("lastConfirmed") ?? start
        )
        topFlows = stored.objects("topFlows").map {
            Flow(
                key: $0.text("key") ?? "", bitsPerSecond: $0.number("bitsPerSecond") ?? 0,
                packetsPerSecond: $0.number("packetsPerSecond"))
        }
        url = stored.text("url") ?? ""
        reason = stored.text("reason")
        restorePhase()
        groupObjects = stored.elements("objects").compactMap(IncidentObject.init(json:))
        // Release 0.3 stored none.
        if groupSize > 1, stored["objects"] == nil {
            groupObjects = Incident.objects(containing: listed.map(\.condition).filter { !$0.isSecondary })
        }
        recipients = stored.texts("recipients").mapValues { text in
            let words = text.split(separator: " ").map(String.init)
            return Recipient(
                severity: words.first.flatMap(AlertSeverity.init), isAcknowledged: words.contains("acknowledged"),
                isOutdated: words.contains("outdated"))
        }
    }

    /// The alerts that release 0.2 has stored; nil if the document is damaged or has an unknown version.
    package static func migrate(alertDocument document: [UInt8]) -> [Incident]? {
        guard let json = try? RelaxedJSON.parse(document, sizeMax: document.count),
            let records = AlertMigration.incidentRecords(of: json, hash: stableHash)
        else { return nil }
        let incidents: [Incident] = records.compactMap(Incident.init(record:))
        return incidents.count == records.count ? incidents : nil
    }
}

extension Symptom {
    fileprivate var record: JSONValue {
        .object(
            JSONObject([
                "name": .string(rule.name), "hash": .string(String(condition.hash, radix: 36)),
                "resolved": state == .resolved ? .bool(true) : nil, "end": end.map(JSONValue.milliseconds),
                "severity": .string(condition.severity.rawValue), "summary": .string(condition.summary),
                "labels": .object(JSONObject(condition.labels)), "location": condition.location.json,
                "peer": condition.peer?.json,
                "value": .finite(condition.value), "magnitude": .finite(condition.magnitude),
                "level": .finite(condition.level),
                "start": condition.since.map(JSONValue.milliseconds),
                "subjects": .array(condition.subjects.map { .string($0.text) }),
                "flooded": condition.floodedAgents.isEmpty
                    ? nil : .array(condition.floodedAgents.map { .string($0.description) }),
                "secondary": condition.isSecondary ? .bool(true) : nil,
                "heldUntil": hold.map { .milliseconds($0.upperBound) },
                "commonCause": condition.commonCause.map(JSONValue.string),
            ]))
    }

    /// One of which nothing but its identity is known.
    init(_ rule: AlertRule.Key, hash: UInt64, _ severity: AlertSeverity) {
        self.init(
            rule: rule, condition: AlertCondition(id: "", scope: "", severity: severity, labels: [:]), state: .unknown,
            lastFailing: 0)
        condition.hash = hash
    }

    fileprivate init?(record stored: JSONObject, source: AlertRule.Source) {
        guard let name = stored.text("name"), let hash = stored.text("hash").flatMap({ UInt64($0, radix: 36) }),
            let severity = stored.severity
        else { return nil }
        self.init(AlertRule.Key(source: source, name: name), hash: hash, severity)
        if stored["resolved"] == .bool(true) { state = .resolved }
        end = stored.time("end")
        if state == .resolved, let end, let until = stored.time("heldUntil"), end < until { hold = end..<until }
        condition.commonCause = stored.text("commonCause")
        condition.summary = stored.text("summary") ?? ""
        condition.labels = stored.texts("labels")
        condition.origin = AlertOrigin(storedLabels: condition.labels)
        condition.location = stored.location("location") ?? AlertLocation()
        condition.peer = stored.location("peer")
        condition.value = stored.number("value")
        condition.magnitude = stored.number("magnitude")
        condition.level = stored.number("level")
        condition.since = stored.time("start")
        for case .string(let subject) in stored.elements("subjects") {
            condition.subjects.append(AlertSubject(stored: subject))
        }
        for case .string(let text) in stored.elements("flooded") {
            if let agent = IPAddress(text) { condition.floodedAgents.append(agent) }
        }
        condition.isSecondary = stored["secondary"] == .bool(true)
    }
}

extension JSONObject {
    fileprivate func text(_ name: String) -> String? { if case .string(let text)? = self[name] { text } else { nil } }
    fileprivate func number(_ name: String) -> Double? {
        if case .number(let number)? = self[name], number.isFinite { number } else { nil }
    }
    fileprivate func elements(_ name: String) -> [JSONValue] {
        if case .array(let elements)? = self[name] { elements } else { [] }
    }
    fileprivate func objects(_ name: String) -> [JSONObject] { elements(name).compactMap(\.object) }
    fileprivate func integer(_ name: String) -> Int? { number(name).flatMap { Int32(exactly: $0) }.map(Int.init) }

    fileprivate func time(_ name: String) -> Int64? {
        number(name).flatMap { (0...Double(Int64.max / 1_000_000)).contains($0) ? Int64($0) * 1_000_000 : nil }
    }

    fileprivate func texts(_ name: String) -> [String: String] {
        guard let object = self[name]?.object else { return [:] }
        return object.members.reduce(into: [:]) { $0[$1.name] = object.text($1.name) }
    }

    fileprivate func location(_ name: String) -> AlertLocation? {
        self[name]?.object.map {
            AlertLocation(
                storedAgent: $0.text("agent"), node: $0.text("node"), dataSource: $0.text("ifindex"),
                port: $0.text("port"))
        }
    }

    fileprivate var severity: AlertSeverity? { text("severity").flatMap(AlertSeverity.init) }

    fileprivate var rule: AlertRule.Key? {
        text("source").flatMap(AlertRule.Source.init).flatMap { source in
            text("name").map { AlertRule.Key(source: source, name: $0) }
        }
    }
}
