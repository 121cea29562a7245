// A stored incident or the alert document of release 0.2, which a restarted server or a new leader resumes.

import Alerts
import Definitions
import JSON

private let destinations: [NotificationDefinition] = NotificationDefinition.Format.allCases.compactMap { format in
    var address = "url:'\(format.schemes[0])://example.com'"
    if format == .pagerduty { address += ",key:'k'" }
    if format == .email { address += ",from:'a@example.com',to:'b@example.com'" }
    var warnings: [DefinitionWarning] = []
    return try? NotificationDefinition(
        json: RelaxedJSON.parse(Array("{format:'\(format.rawValue)',\(address)}".utf8), sizeMax: 1000), &warnings)
}

func fuzzStoredAlerts(_ input: [UInt8]) {
    let record = (try? RelaxedJSON.parse(input, sizeMax: input.count)).flatMap(Incident.init(record:))
    guard let incidents = record.map({ [$0] }) ?? Incident.migrate(alertDocument: input) else { return }
    check(destinations.count == NotificationDefinition.Format.allCases.count, "there is a destination of each format")
    let now: Int64 = 1_700_000_000_000_000_000
    var tracker = IncidentTracker()
    tracker.restore(incidents, needsStoring: true, at: now)
    _ = tracker.update([AlertRule(.threshold, name: "busy", destinations: ["noc": .info])], at: now)
    tracker.conclude([:], at: now)
    _ = tracker.giveUpUndelivered(at: now)
    _ = tracker.outages
    for incident in tracker.incidents(in: 0..<Int64.max) {
        _ = incident.json
        for destination in destinations {
            _ = AlertMessage(incident, incident.end == nil ? .firing : .resolved, to: "noc", destination, at: now)
        }
        check(Incident(record: incident.record) != nil, "resumed incidents can be stored")
    }
}
