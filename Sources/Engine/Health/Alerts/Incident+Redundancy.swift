// When a new alert would only repeat what a destination has already received.

internal import Definitions

extension Incident {
    /// A burst can span three polls, and is reported for two more.
    private static let burstCycles: Int64 = 3
    private static let burstTimeMax: Int64 = 180_000_000_000
    private static let burstGrowthMax = 10.0
    private static let burstKinds: Set = ["errors", "discards", "pfc_pause", "saturation", "hash_collision"]
    /// A fault that keeps returning for this long must not remain resolved at its destinations.
    private static let repetitionTimeMax: Int64 = 3_600_000_000_000
    /// Nobody may be looking at the alert of an older cause.
    private static let effectDelayMax: Int64 = 600_000_000_000

    /// Whether it was reopened only by further bursts of a fault that the destination was notified of. An outage or a
    /// black hole never waits to show whether it lasts.
    func isRepetition(for destination: String, at now: Int64) -> Bool {
        guard let reopened, abs(now - reopened) < Incident.repetitionTimeMax else { return false }
        let notified = deliveries.filter { $0.destination == destination && $0.status == .firing }
        guard notified.contains(where: { $0.severity >= severity }) else { return false }
        return symptoms.lazy.filter { $0.isActiveCause && $0.state == .failing }.allSatisfy { symptom in
            guard Incident.burstKinds.contains(symptom.rule.kind) else { return false }
            let age = abs(now - (symptom.condition.since ?? reopened))
            guard age < min(Incident.burstCycles * symptom.condition.pollingCycle, Incident.burstTimeMax) else {
                return false
            }
            guard let first = symptoms.first(where: { $0.key == symptom.key && $0.state == .resolved }) else {
                return false
            }
            return symptom.condition.magnitude ?? 0 <= Incident.burstGrowthMax
                * (first.condition.magnitude ?? .infinity)
        }
    }

    var hasSuspect: Bool { !symptoms[0].condition.suspectedSubjects.isEmpty }

    /// Whether its alert at a destination can report an effect too.
    func covers(_ effect: Incident, at destination: String) -> Bool {
        guard recipients[destination] != nil, severity >= effect.severity else { return false }
        // Receivers do not page again for an acknowledged alert.
        guard acknowledgement == nil || effect.mergedDestinations.contains(destination) else { return false }
        return abs(effect.onset - onset) <= Incident.effectDelayMax
    }
}
