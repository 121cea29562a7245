// A definition that is absent when incidents are restored has not necessarily been deleted: its file may be damaged, it
// may have become invalid, or its script may not have run yet. Symptoms that depend on it remain unknown, because their
// check is not running. Nothing of this is stored; each start finds the same absence again.

internal import Alerts
internal import FabricHealth

struct RestoredSymptoms {
    private enum State: Equatable {
        case unchecked
        /// At that time, a definition was still missing.
        case suspended(Int64)
    }

    private var states: [Symptom.Key: State] = [:]

    init(of incidents: [Incident] = []) {
        for incident in incidents where incident.end == nil {
            for symptom in incident.symptoms where symptom.state != .resolved {
                states[symptom.key] = .unchecked
            }
        }
    }

    /// Whether only the retirement of its agent can resolve it.
    func contains(_ symptom: Symptom) -> Bool { states[symptom.key] != nil }

    func symptoms(among incidents: [Incident]) -> [Symptom] {
        states.isEmpty ? [] : incidents.flatMap { $0.symptoms.filter(contains) }
    }

    /// - Parameter missing: describes the definition that a checked symptom lacks.
    /// - Returns: the descriptions for the symptoms that were checked for the first time.
    mutating func update(checked: [Symptom], missing: [Symptom.Key: String], at now: Int64) -> Set<String> {
        var discovered: Set<String> = []
        for key in checked.map(\.key) {
            guard let state = states[key] else { continue }
            if let definition = missing[key] {
                if state == .unchecked { discovered.insert(definition) }
                states[key] = .suspended(now)
                continue
            }
            // A definition that has just returned needs time to find the fault again.
            if case .suspended(let time) = state, now - time < FabricReport.settling { continue }
            states[key] = nil
        }
        return discovered
    }

    mutating func forgetThresholds(where isDeleted: (String) -> Bool) {
        states = states.filter { $0.key.rule.source != .threshold || !isDeleted($0.key.rule.name) }
    }

    /// A symptom that has failed again has a working check, and a resolved one needs none.
    mutating func retain(unknown: [Symptom]) {
        guard !states.isEmpty else { return }
        let keys = Set(unknown.map(\.key))
        states = states.filter { keys.contains($0.key) }
    }

    /// Stand-ins for missing thresholds, whose incidents the tracker would resolve.
    func placeholders(besides rules: [AlertRule]) -> [AlertRule] {
        let absent = Set(states.keys.map(\.rule)).subtracting(rules.map(\.key))
        return absent.map { AlertRule($0.source, name: $0.name, destinations: [:]) }
    }
}
