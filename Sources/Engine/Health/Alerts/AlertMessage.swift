// An alert in the terms of each kind of receiver.
//
// Sources: Alertmanager's API v2 (`POST /api/v2/alerts`), PagerDuty's Events API v2, Slack's incoming webhooks, RFC
// 5424.

internal import Bytes
package import Definitions
internal import JSON
internal import Timestamps

package struct AlertMessage: Equatable, Sendable {
    /// The JSON body of a request, an e-mail with its header, or the MSG part of a syslog message.
    package let text: String
    /// For syslog: the severity (0 to 7) and the MSGID.
    package let severity: Int, identifier: String
    /// For webhooks: a bearer token, and the path to use if the URL has none. For e-mail: the password.
    package private(set) var token: String?, defaultPath: String?
    /// The recipients for which an e-mail is retried; nil for all recipients of the destination.
    package var mailboxes: [String]?

    /// Firing alerts are repeated, because Alertmanager forgets them when it restarts. Unit: nanoseconds.
    package static let refreshInterval: Int64 = 60_000_000_000
    /// Alertmanager resolves an alert by itself at its `endsAt`, which an outage of Weir must not cause.
    fileprivate static let validity = 24 * 60 * refreshInterval

    package init(text: String, severity: Int = 5, identifier: String = "alert") {
        self.text = text
        self.severity = severity
        self.identifier = identifier
    }

    /// - Parameter now: by the machine's clock, also during a replay.
    package init(
        _ alert: Incident, _ status: AlertStatus, to name: String, _ destination: NotificationDefinition, at now: Int64
    ) {
        switch destination.format {
        case .json: self.init(text: alert.alertJSON(status).text(indent: 0))
        case .slack: self.init(text: JSONValue.object(JSONObject(["text": alert.slackText(status)])).text(indent: 0))
        case .teams: self.init(text: alert.teamsMessage(status).text(indent: 0))
        case .email:
            guard case .mail(let mail) = destination.address else {
                preconditionFailure("e-mail without a mail server")
            }
            self.init(text: alert.mail(status, to: name, mail, at: now))
        case .alertmanager:
            // The severity is a label, so another severity is another alert, and the former one must end.
            let former = alert.recipients[name]?.severity ?? alert.severity
            let ending =
                status == .resolved || former != alert.severity ? [alert.posted(.resolved, former, at: now)] : []
            self.init(
                alertmanager: ending + (status == .firing ? [alert.posted(.firing, alert.severity, at: now)] : []),
                destination)
        case .pagerduty:
            self.init(text: JSONValue.object(alert.pagerDutyEvent(status, key: destination.key ?? "")).text(indent: 0))
        case .syslog, .ddosProtect:
            let severity =
                status == .resolved ? 5 : alert.severity == .critical ? 2 : alert.severity == .warning ? 4 : 6
            self.init(text: alert.syslogText(status), severity: severity)
        }
        if destination.format != .pagerduty { token = destination.key }
    }

    /// Repeats alerts that an Alertmanager has confirmed.
    package init(refreshing alerts: [Incident], to name: String, _ destination: NotificationDefinition, at now: Int64) {
        self.init(
            alertmanager: alerts.map { $0.posted(.firing, $0.recipients[name]?.severity ?? $0.severity, at: now) },
            destination)
    }

    /// Shows that Weir is running. In Alertmanager it is an alert that fires until three of them are missed.
    package init(heartbeatTo destination: NotificationDefinition, url: String, at now: Int64) {
        let seconds = destination.heartbeat ?? 0
        let summary = "Weir is running"
        switch destination.format {
        case .alertmanager:
            let alert = JSONValue.posted(
                labels: ["alertname": "weir_heartbeat", "severity": "none"], annotations: ["summary": summary],
                url: url,
                during: now...now + 3 * Int64(seconds) * 1_000_000_000)
            self.init(alertmanager: [alert], destination)
        case .syslog:
            self.init(
                text: "status=heartbeat interval=\(seconds) url=\(AlertMessage.field(url))", severity: 6,
                identifier: "heartbeat")
        default:
            let body = JSONObject([
                "status": .string("heartbeat"), "summary": .string(summary), "time": .milliseconds(now),
                "interval": .number(Double(seconds)), "url": .string(url),
            ])
            self.init(text: JSONValue.object(body).text(indent: 0))
        }
        token = destination.key
    }

    private init(alertmanager alerts: [JSONValue], _ destination: NotificationDefinition) {
        self.init(text: JSONValue.array(alerts).text(indent: 0))
        token = destination.key
        defaultPath = "/api/v2/alerts"
    }

    /// Quotes a text that could otherwise end a line or pose as another `name=value` field.
    package static func field(_ text: String, mayHaveSpaces: Bool = false) -> String {
        let isPlain = text.utf8.allSatisfy { $0 >= (mayHaveSpaces ? 0x20 : 0x21) && !#""\="#.utf8.contains($0) }
        return isPlain ? text : JSONValue.string(text).text(indent: 0)
    }

    /// A number with three significant digits and an SI prefix, such as `1.25G`.
    package static func scaled(_ number: Double) -> String {
        guard number.isFinite, abs(number) >= 0.01, abs(number) < 1e18 else {
            return number == 0 ? "0" : "\(Float(number))"
        }
        var (value, prefixes) = (number, ["", "k", "M", "G", "T", "P", "E"][...])
        while abs(value) >= 999.5 { (value, prefixes) = (value / 1000, prefixes.dropFirst()) }
        let factor: Double = abs(value) >= 100 ? 1 : abs(value) >= 10 ? 10 : abs(value) >= 1 ? 100 : 1000
        return JSONValue.number((value * factor).rounded() / factor).text(indent: 0) + (prefixes.first ?? "")
    }
}

extension String {
    /// With a space for each control character and line break.
    var singleLine: String {
        let replaced: [Unicode.GeneralCategory] = [.control, .lineSeparator, .paragraphSeparator]
        return unicodeScalars.map { replaced.contains($0.properties.generalCategory) ? " " : String($0) }.joined()
    }
}

extension JSONValue {
    /// An alert for Alertmanager.
    fileprivate static func posted(
        labels: [String: String], annotations: [String: String], url: String, during period: ClosedRange<Int64>
    )
        -> JSONValue
    {
        .object(
            JSONObject([
                "labels": .object(JSONObject(labels)), "annotations": .object(JSONObject(annotations)),
                "startsAt": .string(Timestamp.text(period.lowerBound)),
                "endsAt": .string(Timestamp.text(period.upperBound)),
                "generatorURL": .string(url),
            ]))
    }
}

extension Incident {
    private static let linesMax = 5

    private var flowTexts: [String] {
        topFlows.map { (flow: Flow) -> String in
            let packets: String = flow.packetsPerSecond.map { "\(AlertMessage.scaled($0))pps, " } ?? ""
            return "\(flow.key) \(packets)\(AlertMessage.scaled(flow.bitsPerSecond))b/s"
        }
    }

    fileprivate func posted(_ status: AlertStatus, _ severity: AlertSeverity, at now: Int64) -> JSONValue {
        var posted = Dictionary(
            labels.map { (["dataSource": "datasource", "flowKey": "flow_key"][$0] ?? $0, $1) }, uniquingKeysWith: { $1 }
        )
        posted["alertname"] = rule.name
        posted["source"] = rule.source.rawValue
        posted["severity"] = severity.rawValue
        // Labels are an alert's identity, and those of two groups can be the same.
        if groupSize > 1, !wasSentAlone { posted["alert_id"] = id }
        let isSuperseded = status == .resolved && end == nil
        let description = isSuperseded ? ["The severity has changed to \(self.severity.rawValue)"] : details(status)
        let begin = min(start, now)
        return .posted(
            labels: posted, annotations: ["summary": summary, "description": description.joined(separator: "\n")],
            url: url,
            during: begin...(status == .firing ? now + AlertMessage.validity : max(begin, min(end ?? now, now))))
    }

    func title(_ status: AlertStatus) -> String {
        "[\(status.rawValue.uppercased())] \(rule.name) (\(severity.rawValue))"
    }

    /// The lines that follow the summary.
    func details(_ status: AlertStatus) -> [String] {
        if status == .resolved { return reason.map { ["Resolved because \($0)"] } ?? [] }
        let first = leading.key
        var lines = listed.filter({ $0.key != first }).prefix(Incident.linesMax - 1).map(\.condition.summary)
        if count > lines.count + 1 { lines.append("and \(count - lines.count - 1) more") }
        lines += effects + labelLines
        guard !topFlows.isEmpty else { return lines }
        let labels = symptoms[0].condition.labels
        let port = [labels["node"] ?? labels["agent"], labels["port"] ?? labels["dataSource"]].compactMap(\.self)
            .joined(separator: " ")
        return lines + [port.isEmpty ? "Largest flows:" : "Largest flows on \(port):"] + flowTexts
    }

    fileprivate func slackText(_ status: AlertStatus) -> JSONValue {
        // Otherwise a port's name could be a link or mention a channel. `replacing` would miss a delimiter that forms
        // one `Character` with its neighbour, as after U+0600 or before U+0301.
        func escaped(_ text: String) -> String {
            let entities: [Unicode.Scalar: String] = ["&": "&amp;", "<": "&lt;", ">": "&gt;"]
            return text.unicodeScalars.map { entities[$0] ?? String($0) }.joined()
        }
        let title = "*[\(status.rawValue.uppercased())] \(rule.name)* (\(severity.rawValue))"
        return .string(
            (([title, summary] + details(status)).map(escaped) + ["<\(escaped(url))|Open in Weir>"]).joined(
                separator: "\n"))
    }

    fileprivate func pagerDutyEvent(_ status: AlertStatus, key: String) -> JSONObject {
        let action = status == .firing ? "trigger" : status == .acknowledged ? "acknowledge" : "resolve"
        var event = JSONObject(["routing_key": key, "dedup_key": id, "event_action": action])
        guard status == .firing else { return event }
        let payload = JSONObject([
            "summary": .string("\(rule.name): \(summary)".shortened(to: 1024)),
            "severity": .string(severity.rawValue),
            "source": .string(labels["node"] ?? labels["agent"] ?? labels["target"] ?? "weir"),
            "timestamp": .string(Timestamp.text(start)),
            "component": labels["port"].map(JSONValue.string), "class": .string(rule.name),
            "custom_details": alertJSON(status),
        ])
        event.set("payload", .object(payload))
        event.set("client", .string("Weir"))
        event.set("client_url", .string(url))
        return event
    }

    fileprivate func syslogText(_ status: AlertStatus) -> String {
        var fields = [("status", status.rawValue), ("id", id), ("source", rule.source.rawValue), ("name", rule.name)]
        fields +=
            [("severity", severity.rawValue), ("count", "\(count)")]
            + labels.ordered { $0.key < $1.key }.map { ($0.key, $0.value) }
        fields.append(("summary", summary.shortened(to: 512)))
        if status == .resolved, let reason { fields.append(("reason", reason)) }
        if status == .firing, !effects.isEmpty {
            fields.append(("effects", effects.joined(separator: "; ").shortened(to: 512)))
        }
        if status == .firing, !topFlows.isEmpty { fields.append(("topFlows", flowTexts.joined(separator: "; "))) }
        return (fields + [("url", url)]).map { "\($0)=\(AlertMessage.field($1))" }.joined(separator: " ")
    }
}
