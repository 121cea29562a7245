// What the open incidents have, during one update of the tracker. Positions are indices into its `active` incidents.

internal import Definitions

struct OpenIndex {
    private(set) var owned: Set<Symptom.Key> = []
    private(set) var incidentsOfSubject: [AlertSubject: [Int]] = [:]
    private(set) var incidentCounts: [AlertRule.Key: [UrgencyClass: Int]] = [:],
        conditionCounts: [AlertRule.Key: [UrgencyClass: Int]] = [:]
    private(set) var incidentsOfRule: [AlertRule.Key: [Int]] = [:]
    /// By the ID of a LAG or of traffic.
    private(set) var incidentsOfBundle: [String: [Int]] = [:]
    private(set) var thresholdCounts: [UrgencyClass: Int] = [:]
    /// The incidents whose state is unknown, the oldest first.
    var unknown: [AlertRule.Key: [UrgencyClass: [Int]]] = [:]

    mutating func add(_ incident: Incident, at position: Int) {
        let urgency = UrgencyClass(severity: incident.severity, isMuted: incident.isMuted)
        incidentCounts[incident.rule, default: [:]][urgency, default: 0] += 1
        incidentsOfRule[incident.rule, default: []].append(position)
        if incident.state == .unknown { unknown[incident.rule, default: [:]][urgency, default: []].append(position) }
        if incident.rule.source == .threshold { thresholdCounts[urgency, default: 0] += 1 }
        for symptom in incident.symptoms where symptom.state != .resolved || symptom.hold != nil {
            add(symptom, isMuted: incident.isMuted, at: position)
        }
    }

    mutating func add(_ symptom: Symptom, isMuted: Bool, at position: Int) {
        if symptom.state != .resolved { owned.insert(symptom.key) }
        guard !symptom.condition.isSecondary else { return }
        for subject in symptom.condition.subjects { incidentsOfSubject[subject, default: []].append(position) }
        guard symptom.state == .failing else { return }
        for bundle in symptom.condition.bundles { incidentsOfBundle[bundle.id, default: []].append(position) }
        conditionCounts[symptom.rule, default: [:]][
            UrgencyClass(severity: symptom.condition.severity, isMuted: isMuted), default: 0] += 1
    }
}
