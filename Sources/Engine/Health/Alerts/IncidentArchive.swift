// Incidents that have ended and that all destinations know about.

internal import Definitions

struct IncidentArchive: Sendable {
    /// In the order of their addition.
    private(set) var incidents: [Incident] = []
    private var ids: Set<String> = []
    private var counts: [AlertSeverity: Int] = [:]
    private var symptomCount = 0, condensedCount = 0

    static let incidentsMax = 5000, symptomsMax = 20_000, condensedMax = 20_000

    func contains(_ id: String) -> Bool { ids.contains(id) }

    /// - Returns: the IDs of the incidents that were removed to make room: the oldest of the severity that has the
    ///   most.
    mutating func add(_ incident: Incident) -> [String] {
        incidents.append(incident)
        ids.insert(incident.id)
        counts[incident.severity, default: 0] += 1
        symptomCount += incident.symptoms.count
        condensedCount += incident.condensed.count
        var removed: [String] = []
        while incidents.count > IncidentArchive.incidentsMax || symptomCount > IncidentArchive.symptomsMax {
            let severity = counts.max { ($0.value, $1.key) < ($1.value, $0.key) }?.key
            removed.append(remove(at: incidents.firstIndex { $0.severity == severity } ?? 0).id)
        }
        return removed
    }

    /// A few large incidents must not displace all others, so the oldest lose only their condensed symptoms.
    /// - Returns: their IDs.
    mutating func limitCondensedSymptoms() -> [String] {
        var shortened: [String] = []
        while condensedCount > IncidentArchive.condensedMax {
            guard let position = incidents.firstIndex(where: { !$0.condensed.isEmpty }) else { break }
            condensedCount -= incidents[position].condensed.count
            incidents[position].condensed = []
            shortened.append(incidents[position].id)
        }
        return shortened
    }

    mutating func remove(at position: Int) -> Incident {
        let incident = incidents.remove(at: position)
        ids.remove(incident.id)
        counts[incident.severity, default: 0] -= 1
        symptomCount -= incident.symptoms.count
        condensedCount -= incident.condensed.count
        return incident
    }
}
