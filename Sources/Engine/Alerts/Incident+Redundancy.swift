// When a new alert would only repeat what a destination has already received.

internal import Definitions

extension Incident {
    /// A burst can span three polls, and is reported for two more.
    private static let burstCycles: Int64 = 3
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
            guard !symptom.rule.isOutage, symptom.rule.kind != "silent_loss" else { return false }
            let age = abs(now - (symptom.condition.since ?? reopened))
            guard age < Incident.burstCycles * symptom.condition.pollingCycle else { return false }
            return symptoms.contains { $0.key == symptom.key && $0.state == .resolved }
        }
    }

    var hasSuspect: Bool { !symptoms[0].condition.suspectedSubjects.isEmpty }

    /// Whether its alert at a destination can report an effect too.
    func covers(_ effect: Incident, at destination: String) -> Bool {
        guard recipients[destination] != nil, severity >= effect.severity else { return false }
        return abs(effect.onset - onset) <= Incident.effectDelayMax
    }
}
