// The stored alerts, which a restarted server or a new leader resumes.

import Alerts
import Definitions
import JSON

private let destinations: [NotificationDefinition] = NotificationDefinition.Format.allCases.compactMap { format in
    let address = format == .syslog || format == .ddosProtect ? "url:'udp://192.0.2.1'" : "url:'https://example.com/',key:'k'"
    var warnings: [DefinitionWarning] = []
    return try? NotificationDefinition(
        json: RelaxedJSON.parse(Array("{format:'\(format.rawValue)',\(address)}".utf8), sizeMax: 1000), &warnings)
}

func fuzzStoredAlerts(_ input: [UInt8]) {
    guard let alerts = Alert.restore(input) else { return }
    check(destinations.count == NotificationDefinition.Format.allCases.count, "there is a destination of each format")
    let stored = Alert.document(alerts)
    check(Alert.restore(stored).map(Alert.document) == stored, "stored alerts are read and stored unchanged")
    let now: Int64 = 1_700_000_000_000_000_000
    var tracker = AlertTracker(resuming: alerts)
    _ = tracker.update([AlertRule(.threshold, name: "busy", destinations: ["noc": .info])], at: now)
    for alert in tracker.alerts {
        for destination in destinations { _ = AlertMessage(alert, alert.end == nil ? .firing : .resolved, to: "noc", destination, at: now) }
    }
    check(Alert.restore(Alert.document(tracker.alerts)) != nil, "resumed alerts can be stored")
}
