// An alert in the terms of each kind of receiver.
//
// Sources: Alertmanager's API v2 (`POST /api/v2/alerts`), PagerDuty's Events API v2, Slack's incoming webhooks, RFC 5424.

internal import Bytes
package import Definitions
internal import JSON
internal import Timestamps

package struct AlertMessage: Equatable, Sendable {
    /// The JSON body of a request, or the MSG part of a syslog message.
    package let text: String
    /// For syslog: the severity (0 to 7) and the MSGID.
    package let severity: Int, identifier: String
    /// For webhooks: a bearer token, and the path to use if the URL has none.
    package private(set) var token: String?, defaultPath: String?

    /// Alertmanager resolves an alert by itself at its `endsAt`, so firing alerts are repeated well before. Unit: nanoseconds.
    package static let refreshInterval: Int64 = 60_000_000_000
    private static let validity = 5 * refreshInterval

    package init(text: String, severity: Int = 5, identifier: String = "alert") {
        self.text = text
        self.severity = severity
        self.identifier = identifier
    }

    /// - Parameter now: by the machine's clock, also during a replay.
    package init(_ alert: Alert, _ status: AlertStatus, to name: String, _ destination: NotificationDefinition, at now: Int64) {
        switch destination.format {
        case .json: self.init(text: alert.json(status).text(indent: 0))
        case .slack: self.init(text: JSONValue.object(JSONObject(["text": alert.slackText(status)])).text(indent: 0))
        case .alertmanager: self.init(alertmanager: [alert], status, to: name, destination, at: now)
        case .pagerduty: self.init(text: JSONValue.object(alert.pagerDutyEvent(status, key: destination.key ?? "")).text(indent: 0))
        case .syslog, .ddosProtect:
            let severity = status == .resolved ? 5 : alert.severity == .critical ? 2 : alert.severity == .warning ? 4 : 6
            self.init(text: alert.syslogText(status), severity: severity)
        }
        if destination.format != .pagerduty { token = destination.key }
    }

    package init(alertmanager alerts: [Alert], _ status: AlertStatus, to name: String, _ destination: NotificationDefinition, at now: Int64)
    {
        let posted = alerts.map { alert in
            var labels = Dictionary(
                alert.labels.map { (["dataSource": "datasource", "flowKey": "flow_key"][$0] ?? $0, $1) }, uniquingKeysWith: { $1 })
            (labels["alertname"], labels["source"]) = (alert.rule.name, alert.rule.source.rawValue)
            labels["severity"] = (alert.recipients[name] ?? alert.severity).rawValue
            // Labels are an alert's identity, and those of two groups can be the same.
            if alert.count > 1 { labels["alert_id"] = alert.id }
            let annotations = ["summary": alert.summary, "description": alert.details(status).joined(separator: "\n")]
            let start = min(alert.start, now),
                end = status == .firing ? now + AlertMessage.validity : max(start, min(alert.end ?? now, now))
            return JSONValue.object(
                JSONObject([
                    "labels": .object(JSONObject(labels)), "annotations": .object(JSONObject(annotations)),
                    "startsAt": .string(Timestamp.text(start)), "endsAt": .string(Timestamp.text(end)), "generatorURL": .string(alert.url),
                ]))
        }
        self.init(text: JSONValue.array(posted).text(indent: 0))
        (token, defaultPath) = (destination.key, "/api/v2/alerts")
    }

    /// Quotes a text that could otherwise end a line or pose as another `name=value` field.
    package static func field(_ text: String, mayHaveSpaces: Bool = false) -> String {
        let isPlain = text.utf8.allSatisfy { $0 >= (mayHaveSpaces ? 0x20 : 0x21) && !#""\="#.utf8.contains($0) }
        return isPlain ? text : JSONValue.string(text).text(indent: 0)
    }

    /// A number with three significant digits and an SI prefix, such as `1.25G`.
    package static func scaled(_ number: Double) -> String {
        guard number.isFinite, abs(number) >= 0.01, abs(number) < 1e18 else { return number == 0 ? "0" : "\(Float(number))" }
        var (value, prefixes) = (number, ["", "k", "M", "G", "T", "P", "E"][...])
        while abs(value) >= 999.5 { (value, prefixes) = (value / 1000, prefixes.dropFirst()) }
        let factor: Double = abs(value) >= 100 ? 1 : abs(value) >= 10 ? 10 : abs(value) >= 1 ? 100 : 1000
        return JSONValue.number((value * factor).rounded() / factor).text(indent: 0) + (prefixes.first ?? "")
    }
}

extension Alert {
    private static let linesMax = 5

    private var flowTexts: [String] { topFlows.map { "\($0.key) \(AlertMessage.scaled($0.bitsPerSecond))b/s" } }

    /// The lines that follow the summary.
    fileprivate func details(_ status: AlertStatus) -> [String] {
        if status == .resolved { return reason.map { ["Resolved because \($0)"] } ?? [] }
        var lines = conditions.prefix(Alert.linesMax).dropFirst().map(\.summary)
        if count > lines.count + 1 { lines.append("and \(count - lines.count - 1) more") }
        guard !topFlows.isEmpty, let labels = conditions.first?.labels else { return lines }
        let port = [labels["node"] ?? labels["agent"], labels["port"] ?? labels["dataSource"]].compactMap(\.self).joined(separator: " ")
        return lines + ["Largest flows on \(port):"] + flowTexts
    }

    fileprivate func slackText(_ status: AlertStatus) -> JSONValue {
        // Otherwise a port's name could be a link or mention a channel. `replacing` would miss a delimiter that forms one
        // `Character` with its neighbour, as after U+0600 or before U+0301.
        func escaped(_ text: String) -> String {
            let entities: [Unicode.Scalar: String] = ["&": "&amp;", "<": "&lt;", ">": "&gt;"]
            return text.unicodeScalars.map { entities[$0] ?? String($0) }.joined()
        }
        let title = "*[\(status.rawValue.uppercased())] \(rule.name)* (\(severity.rawValue))"
        return .string((([title, summary] + details(status)).map(escaped) + ["<\(escaped(url))|Open in Weir>"]).joined(separator: "\n"))
    }

    fileprivate func pagerDutyEvent(_ status: AlertStatus, key: String) -> JSONObject {
        var event = JSONObject(["routing_key": key, "dedup_key": id, "event_action": status == .firing ? "trigger" : "resolve"])
        guard status == .firing else { return event }
        let payload = JSONObject([
            "summary": .string("\(rule.name): \(summary)".shortened(to: 1024)), "severity": .string(severity.rawValue),
            "source": .string(labels["node"] ?? labels["agent"] ?? labels["target"] ?? "weir"), "timestamp": .string(Timestamp.text(start)),
            "component": labels["port"].map(JSONValue.string), "class": .string(rule.name), "custom_details": json(status),
        ])
        event.set("payload", .object(payload))
        event.set("client", .string("Weir"))
        event.set("client_url", .string(url))
        return event
    }

    fileprivate func syslogText(_ status: AlertStatus) -> String {
        var fields = [("status", status.rawValue), ("id", id), ("source", rule.source.rawValue), ("name", rule.name)]
        fields += [("severity", severity.rawValue), ("count", "\(count)")] + labels.ordered { $0.key < $1.key }.map { ($0.key, $0.value) }
        fields.append(("summary", summary.shortened(to: 512)))
        if status == .resolved, let reason { fields.append(("reason", reason)) }
        if status == .firing, !topFlows.isEmpty { fields.append(("topFlows", flowTexts.joined(separator: "; "))) }
        return (fields + [("url", url)]).map { "\($0)=\(AlertMessage.field($1))" }.joined(separator: " ")
    }
}
