// The wording of outages that have ended. It is derived from their kind and location, so stored incidents have it too.
// Other faults have none: their summaries contain measurements, which are stored only as that text.

extension Symptom {
    /// Replaces the summary once the outage has ended.
    var endedSummary: String? { state == .resolved ? outageInPastTense : nil }

    fileprivate var outageInPastTense: String? {
        guard rule.source == .problem, let location = condition.location.text else { return nil }
        switch rule.kind {
        case "link_down":
            guard let peer = condition.peer?.text else { return "\(location) was down" }
            return "The link between \(location) and \(peer) was down"
        case Incident.silenceKind:
            return "\(location) stopped sending sFlow"
        default:
            return nil
        }
    }
}

extension Incident {
    /// Replaces the summary once the outage has ended. nil for a group, whose summary counts its members.
    package var endedSummary: String? {
        let hasEnded = state == .resolved || phase == .recovering
        return hasEnded && groupSize <= 1 ? leading.outageInPastTense : nil
    }
}
