// How an open incident gains, updates and releases symptoms.

internal import Bytes
internal import Definitions

extension Incident {
    private static let outageMargin: Int64 = 300_000_000_000

    var hasRoom: Bool { end == nil && symptoms.count < IncidentTracker.conditionsMax }

    /// An incident is notified or not as a whole.
    func accepts(_ condition: AlertCondition, isMuted: Bool) -> Bool {
        hasRoom && self.isMuted == isMuted && (severity == .info) == (condition.severity == .info)
    }

    /// An outage that far outlasts the earlier ones is no mere recurrence, and becomes an incident of its own.
    mutating func releaseLastingOutage(at now: Int64) {
        guard let number = symptoms.lastIndex(where: \.isActiveCause) else { return }
        let outage = symptoms[number]
        guard outage.rule.isOutage, outage.state == .failing, let since = outage.condition.since else { return }
        let related = symptoms.indices.filter {
            $0 != number && symptoms[$0].condition.subjects.contains(where: outage.condition.subjects.contains)
        }
        let earlier = symptoms[..<number].filter {
            $0.key == outage.key && !$0.condition.isSecondary && $0.end ?? now >= onset
        }
        guard let longest = earlier.map({ ($0.end ?? now) - ($0.condition.since ?? start) }).max() else { return }
        guard (now - since - Incident.outageMargin) / 2 > longest else { return }
        guard !related.contains(where: { symptoms[$0].isActiveCause }) else { return }
        for other in related { symptoms[other].hold = nil }
        symptoms.remove(at: number)
        recovery = Recovery(at: since, because: "it continues as a lasting outage")
    }

    /// Each occurrence of a cause is listed with its own times, until they take half of the list.
    mutating func add(_ symptom: Symptom) {
        let isSecondary = symptom.condition.isSecondary
        let former = symptoms.lastIndex { $0.key == symptom.key && $0.condition.isSecondary == isSecondary }
        if let former, isSecondary || symptoms.count >= Incident.symptomsListedMax / 2 {
            // The previous occurrence remains, because a new leader derives the pause from it.
            let older = symptoms[..<former].dropFirst().lastIndex { $0.key == symptom.key && !$0.condition.isSecondary }
            if let older, !isSecondary { symptoms[older] = symptoms[former] }
            symptoms[former] = symptom
        } else {
            symptoms.append(symptom)
            count += 1
        }
        if !isSecondary, phase != .failing { followSymptoms() }
        assertInvariant(!symptoms[0].condition.isSecondary, "BUG: an incident begins with an effect")
    }
}

extension AlertCondition {
    /// The highest level of a condition with its summary, and the highest severity.
    struct Peak: Equatable, Sendable {
        var level: Double
        var summary: String
        var severity: AlertSeverity
    }

    /// Describes a condition that is over by its peak, because its last poll covers only a part of the fault.
    mutating func showPeak() {
        notePeak()
        guard let worst = peak.take() else { return }
        level = worst.level
        summary = worst.summary
        severity = worst.severity
    }

    private mutating func notePeak() {
        guard let level else { return }
        var worst = peak ?? Peak(level: level, summary: summary, severity: severity)
        // An equal level is no new measurement: a counter that was reset retains its last rate for a few polls.
        if level > worst.level {
            worst.level = level
            worst.summary = summary
        }
        worst.severity = max(worst.severity, severity)
        peak = worst
    }

    /// Retains its start, its role, and the details that only a query can find.
    mutating func update(from current: AlertCondition) {
        notePeak()
        // A link that was shut down does not become critical because a switch has failed since.
        if isSecondary || !current.isSecondary, !current.isSeverityAssumed { severity = current.severity }
        commonCause = current.commonCause ?? commonCause
        magnitude = current.magnitude ?? magnitude
        lastSeen = current.lastSeen
        // The far end of a LAG's member is known only while both ends are down.
        if current.isSecondary == isSecondary, !current.subjects.allSatisfy(subjects.contains) {
            subjects = current.subjects
        }
        if current.location.node != nil || location.node == nil && current.location.agent != nil {
            location = current.location
        }
        if current.floodedAgents.count >= floodedAgents.count { floodedAgents = current.floodedAgents }
        peer = current.peer ?? peer
        lags = current.lags
        pollingCycle = current.pollingCycle
        if !current.bundles.isEmpty { bundles = current.bundles }
        areas = current.areas
        suspectedSubjects = current.suspectedSubjects
        isDormant = current.isDormant
        if labels.count < current.labels.count {
            labels = current.labels
            origin = current.origin
        }
        // An outage still has both ends while the topology lacks its link.
        let hasLostPeer = peer != nil && current.peer == nil && labels["direction"] == nil
        guard !current.summary.isEmpty, !hasLostPeer else { return }
        summary = current.summary
        value = current.value
        level = current.level
    }
}
