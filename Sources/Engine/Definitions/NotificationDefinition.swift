// Notification destinations as users define them. The URL and the key are secrets: no message and no response repeats
// them.

package import JSON
package import Labels

package enum AlertSeverity: String, CaseIterable, Comparable, Sendable {
    case info, warning, critical

    package static func < (lower: AlertSeverity, higher: AlertSeverity) -> Bool {
        allCases.prefix { $0 != higher }.contains(lower)
    }
}

/// A webhook, a syslog server or a mail server.
package enum NotificationAddress: Hashable, Sendable {
    case http(url: String)
    /// The scheme is `udp`, `tcp` or `tls`.
    case syslog(scheme: String, host: String, port: Int)
    case mail(MailDestination)

    /// For a webhook or a syslog server, which need nothing but a URL.
    package init(_ url: String) throws(DefinitionError) {
        let scheme = String(url.prefix { $0 != ":" })
        let rest = url.dropFirst(scheme.count)
        guard rest.hasPrefix("://"), ["http", "https", "udp", "tcp", "tls"].contains(scheme) else {
            throw DefinitionError(.badValue, at: "", "expected udp://HOST, tcp://HOST, tls://HOST or a URL")
        }
        if scheme.hasPrefix("http") {
            self = .http(url: url)
            return
        }
        // HOST, HOST:PORT, [IPV6] or [IPV6]:PORT
        let text = rest.dropFirst(3)
        let isBracketed = text.hasPrefix("[")
        let end = text.firstIndex(of: isBracketed ? "]" : ":")
        let host = (isBracketed ? text.dropFirst() : text)[..<(end ?? text.endIndex)]
        let suffix = end.map { text[$0...].drop { $0 == "]" } } ?? ""
        guard !host.isEmpty, suffix.isEmpty || suffix.hasPrefix(":"),
            let port = suffix.isEmpty ? (scheme == "tls" ? 6514 : 514) : Int(suffix.dropFirst()),
            (1...65_535).contains(port)
        else {
            throw DefinitionError(.badValue, at: "", "expected HOST or HOST:PORT after the scheme of a syslog server")
        }
        self = .syslog(scheme: scheme, host: String(host), port: port)
    }

    package var isHTTP: Bool { if case .http = self { true } else { false } }
}

package struct NotificationDefinition: DefinitionValue, Hashable {
    package enum Format: String, CaseIterable, Sendable {
        case json, slack, alertmanager, pagerduty, syslog, teams, email
        /// Syslog with the fields of sFlow-RT's ddos-protect; for attacks only.
        case ddosProtect = "ddos-protect"

        /// Those that its URL may have.
        package var schemes: [String] {
            switch self {
            case .json, .slack, .alertmanager, .pagerduty, .teams: ["https", "http"]
            case .syslog, .ddosProtect: ["udp", "tcp", "tls"]
            case .email: ["smtp", "smtps"]
            }
        }

        /// Programs read the other formats, and may route the alert of an effect by its own labels.
        fileprivate var mergesEffectsByDefault: Bool { [.slack, .teams, .email, .pagerduty].contains(self) }
    }

    package let address: NotificationAddress
    package let format: Format
    /// PagerDuty's routing key, the password for e-mail, or a bearer token for other webhooks.
    package let key: String?
    /// The lowest severity of fabric problems that are sent; nil for none.
    package let problems: AlertSeverity?
    package let attacks: Bool
    /// Whether a GPU job's problem updates the alert of its cause, instead of having an alert of its own.
    package let mergesEffects: Bool
    /// Seconds between messages that show that Weir is running; nil for none.
    package let heartbeat: Int?
    /// The incidents that it receives; empty for all.
    package let selector: LabelSelector
    private let url: String

    static let members = [
        "url", "format", "key", "routing_key", "routingKey", "problems", "attacks", "heartbeat", "filter",
        "mergeEffects",
    ]
    /// What a destination receives if it has neither `problems` nor `attacks`. A stored one always has both.
    static let defaults: (problems: AlertSeverity, attacks: Bool) = (.warning, true)
    private static let secretBytesMax = 4096

    package init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        let members = try MemberReader(
            json, at: "", what: #"an object such as {"url":"https://example.com/hook","format":"json"}"#)
        url = try members.requiredText(
            "url", meaning: "the URL of a webhook, mail server or syslog server; it is required in every PUT")
        try NotificationDefinition.checkSecret(url, at: "url")
        format = try NotificationDefinition.format(in: members, url: url)
        let formatMembers = format == .email ? MailDestination.members : []
        members.warnAboutOthers(than: NotificationDefinition.members + formatMembers, &warnings)
        if format == .email {
            address = .mail(try MailDestination(url: url, members))
        } else {
            do throws(DefinitionError) { address = try NotificationAddress(url) } catch { throw error.inside("url") }
        }
        guard url.split(separator: "/", omittingEmptySubsequences: false)[2] != "" else {
            throw DefinitionError(.badValue, at: "url", "the host is missing")
        }
        key = try NotificationDefinition.key(in: members, for: address)
        guard key != nil || format != .pagerduty else {
            throw DefinitionError(.missing, at: "key", "missing; expected the integration key of a PagerDuty service")
        }
        let hasDefaults: Bool = members.value("problems") == nil && members.value("attacks") == nil
        if hasDefaults {
            problems = format == .ddosProtect ? nil : Self.defaults.problems
        } else if case .bool(let isWanted)? = members.value("problems") {
            problems = isWanted ? .warning : nil
        } else {
            problems = try members.choice("problems")
        }
        attacks = try members.flag("attacks") ?? (hasDefaults && Self.defaults.attacks || format == .ddosProtect)
        guard problems == nil || format != .ddosProtect else {
            throw DefinitionError(.badValue, at: "problems", "the format ddos-protect is for attacks only")
        }
        mergesEffects = try members.flag("mergeEffects") ?? format.mergesEffectsByDefault
        try members.rejectEmpty("filter", selecting: "all incidents")
        selector = try LabelSelector(filterOf: json)
        if format == .ddosProtect, !selector.isEmpty {
            throw DefinitionError(.badValue, at: "filter", "the format ddos-protect has no filter")
        }
        heartbeat = try members.integer("heartbeat", in: 10...86_400)
        guard heartbeat == nil || [.json, .alertmanager, .syslog].contains(format) else {
            throw DefinitionError(.badValue, at: "heartbeat", "requires the format json, alertmanager or syslog")
        }
    }

    /// By default, the first format that supports the URL's scheme.
    private static func format(in members: MemberReader, url: String) throws(DefinitionError) -> Format {
        let suitable = Format.allCases.filter { $0.schemes.contains { url.hasPrefix("\($0)://") } }
        guard let format: Format = try members.choice("format") ?? suitable.first else {
            throw DefinitionError(
                .badValue, at: "url", "expected http://, https://, smtp://, smtps://, udp://, tcp:// or tls://")
        }
        guard suitable.contains(format) else {
            let schemes = format.schemes.map { "\($0)://" }.joined(separator: " or ")
            throw DefinitionError(.badValue, at: "url", "the format \(format.rawValue) requires \(schemes)")
        }
        return format
    }

    private static func key(in members: MemberReader, for address: NotificationAddress) throws(DefinitionError)
        -> String?
    {
        if case .mail(let mail) = address { return try mail.password(in: members) }
        let member = ["routing_key", "routingKey"].first { members.value($0) != nil } ?? "key"
        guard let key = try members.text(member)?.trimmed, !key.isEmpty else { return nil }
        try checkSecret(key, at: member)
        guard address.isHTTP else { throw DefinitionError(.badValue, at: member, "syslog has no key") }
        return key
    }

    private static func checkSecret(_ text: String, at place: String) throws(DefinitionError) {
        try checkLength(text, at: place, bytesMax: secretBytesMax)
        guard text.utf8.allSatisfy({ $0 > 0x20 && $0 != 0x7F }) else {
            throw DefinitionError(.badValue, at: place, "must not contain spaces or control characters")
        }
    }

    /// With the URL and the key, which only files and stores may have.
    package var json: JSONValue {
        var object = JSONObject()
        object.set("format", .string(format.rawValue))
        object.set("problems", problems.map { .string($0.rawValue) } ?? .bool(false))
        object.set("attacks", .bool(attacks))
        if mergesEffects != format.mergesEffectsByDefault { object.set("mergeEffects", .bool(mergesEffects)) }
        if !selector.isEmpty { object.set("filter", selector.json) }
        if let heartbeat { object.set("heartbeat", .number(Double(heartbeat))) }
        if case .mail(let mail) = address { mail.addMembers(to: &object) }
        object.set("url", .string(url))
        if let key { object.set("key", .string(key)) }
        return .object(object)
    }
}
