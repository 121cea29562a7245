// Alerts, and the rules and conditions that they are made from.

package import Definitions

/// Something that is wrong at one location.
package struct AlertCondition: Equatable, Sendable {
    /// Identifies the condition within its rule, in every process.
    let hash: UInt64
    /// Conditions with the same scope that begin together are one alert: the agent, or the target of an attack.
    let scope: String
    package var severity: AlertSeverity
    /// `agent`, `node`, `dataSource`, `port`, `flowKey`, `target` and so on.
    package var labels: [String: String]
    package var summary = ""
    package var value: Double?
    /// When it began, if the source knows. Unit: nanoseconds since the Unix epoch, as of all times in this module.
    package var since: Int64?
    /// Whether it is over, and only a threshold's timeout delays the resolution. It then starts no alert.
    package var isExpiring = false

    package init(id: String, scope: String, severity: AlertSeverity, labels: [String: String]) {
        hash = stableHash(id)
        self.scope = scope
        self.severity = severity
        // Agents choose names and flow keys.
        self.labels = labels.mapValues { $0.shortened(to: 256) }
    }
}

/// A threshold, a kind of fabric problem or DDoS detection, with its conditions at one moment.
package struct AlertRule: Sendable {
    package enum Source: String, CaseIterable, Sendable { case threshold, problem, attack, test }

    package struct Key: Hashable, Sendable {
        package let source: Source
        package let name: String
    }

    package let key: Key
    /// The lowest severity that each destination receives.
    package let destinations: [String: AlertSeverity]
    package var conditions: [AlertCondition] = []
    /// How long a condition must last before it alerts. Unit: nanoseconds.
    package var duration: Int64 = 0
    /// How long no further condition must begin before a group is sent. Unit: nanoseconds.
    package var groupWait: Int64 = 2_000_000_000
    /// Whether the absence of a condition means that it is over. False while data is missing.
    package var isComplete = true
    /// The source may have lost its state at this time. Older conditions are not resolved until they have been seen again.
    package var stateSince = Int64.min

    package init(_ source: Source, name: String, destinations: [String: AlertSeverity]) {
        (key, self.destinations) = (Key(source: source, name: name), destinations)
    }
}

package enum AlertStatus: String, Sendable { case firing, resolved }

/// Conditions of one rule that began together. It is resolved when the last of them is over.
package struct Alert: Equatable, Sendable {
    package struct Flow: Equatable, Sendable {
        package let key: String
        package let bitsPerSecond: Double

        package init(key: String, bitsPerSecond: Double) { (self.key, self.bitsPerSecond) = (key, bitsPerSecond) }
    }

    package struct Delivery: Hashable, Sendable {
        package let alert: String
        package let destination: String
        package let status: AlertStatus
    }

    /// The same in both notifications, and in their repetitions.
    package let id: String
    package let rule: AlertRule.Key
    package let start: Int64
    package var end: Int64?
    package internal(set) var severity: AlertSeverity
    /// Those that all conditions share.
    package var labels: [String: String]
    /// Number of conditions, and the first of them.
    package let count: Int
    package var conditions: [AlertCondition]
    /// The largest flows on the port of the first condition.
    package var topFlows: [Flow] = []
    /// The console's page for it.
    package var url = ""
    /// Why it was resolved, unless its conditions were seen to end.
    package var reason: String?

    /// Hashes of the conditions that are not over.
    var open: Set<UInt64> = []
    /// The severity with which each destination was notified. Alertmanager needs the same labels to resolve an alert.
    package internal(set) var recipients: [String: AlertSeverity] = [:]
    /// Notifications that have neither been delivered nor given up.
    package internal(set) var unsent: [Delivery] = []

    static let conditionsListedMax = 20

    package var summary: String {
        let first = conditions.first?.summary ?? rule.name
        guard count > 1 else { return first }
        let scope = (labels["node"] ?? labels["agent"] ?? labels["target"]).map { " on \($0)" } ?? ""
        return "\(count) occurrences\(scope), including: \(first)"
    }
}

extension Alert {
    /// - Parameter conditions: at least one, each with its start.
    init(_ rule: AlertRule.Key, _ conditions: [AlertCondition], at now: Int64) {
        let hash = stableHash("\(rule.source) \(rule.name) \(conditions[0].hash) \(now)")
        self.init(
            id: "weir-\(String(hash, radix: 16))", rule: rule, start: conditions.compactMap(\.since).min() ?? now,
            severity: conditions.map(\.severity).max() ?? .warning,
            labels: conditions[0].labels.filter { name, value in conditions.allSatisfy { $0.labels[name] == value } },
            count: conditions.count, conditions: Array(conditions.prefix(Alert.conditionsListedMax)), open: Set(conditions.map(\.hash)))
    }

    package static func test(destination: String, url: String, at now: Int64) -> Alert {
        var condition = AlertCondition(id: destination, scope: "", severity: .info, labels: [:])
        condition.summary = "Test notification from Weir to the destination \(destination)"
        var alert = Alert(AlertRule.Key(source: .test, name: "test"), [condition], at: now)
        alert.url = url
        return alert
    }
}

/// FNV-1a. Unlike `Hasher`, it is the same in the next leader.
private func stableHash(_ text: String) -> UInt64 {
    text.utf8.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
}

extension String {
    /// At most about this many bytes, with an ellipsis if any are left out.
    package func shortened(to bytesMax: Int) -> String {
        utf8.count <= bytesMax ? self : String(decoding: utf8.prefix(bytesMax - 6), as: UTF8.self) + "…"
    }
}
