// Finds the incident of a new condition: one with its object or its cause, one that it reopens, or a new one.

internal import Bytes
internal import Definitions

extension IncidentTracker {
    mutating func place(
        _ conditions: [AlertCondition], of rule: AlertRule, _ index: inout OpenIndex, _ mutes: Mutes, at now: Int64
    ) {
        var state = candidates.removeValue(forKey: rule.key) ?? Candidates()
        var independent: [AlertCondition] = []
        defer { if !state.isEmpty { candidates[rule.key] = state } }
        for var condition in conditions {
            if condition.isSecondary, isBeyondMute(condition, index, mutes) {
                condition.isSecondary = false
                condition.subjects = []
            }
            let hasJoined = join(condition, of: rule, &index, mutes, at: now)
            if hasJoined || condition.isSecondary {
                state.remove(condition.hash)
            } else {
                independent.append(condition)
            }
        }
        suppressedCount += state.admit(
            independent, of: rule, used: index.conditionCounts[rule.key] ?? [:], mutes, at: now)
        let ready = state.takeReady(of: rule, at: now).filter { !join($0, of: rule, &index, mutes, at: now) }
        // A group is notified or not as a whole, so it must not mix what is muted or merely informative with what is
        // not.
        let parts = Dictionary(grouping: ready) {
            (mutes.contains($0, of: rule.key) ? 2 : 0) + ($0.severity == .info ? 1 : 0)
        }
        for (part, conditions) in parts.ordered(by: { $0.key < $1.key }) {
            for causes in Candidates.groups(Array(conditions.prefix(IncidentTracker.conditionsMax)), of: rule) {
                let new = causes.filter { !joinCommonCause($0, of: rule, isMuted: part >= 2, &index, at: now) }
                if !new.isEmpty { open(new, of: rule, isMuted: part >= 2, &index, at: now) }
            }
        }
    }

    /// Whether only muted incidents explain it, although it is somewhere else. Congestion that maintenance causes is
    /// news.
    private func isBeyondMute(_ condition: AlertCondition, _ index: OpenIndex, _ mutes: Mutes) -> Bool {
        let causes = condition.subjects.flatMap { index.incidentsOfSubject[$0] ?? [] }
        return !causes.isEmpty
            && causes.allSatisfy { active[$0].isMuted && !mutes.contains(condition, of: active[$0].rule) }
    }

    /// - Returns: whether an open incident has its object or its cause.
    private mutating func join(
        _ condition: AlertCondition, of rule: AlertRule, _ index: inout OpenIndex, _ mutes: Mutes, at now: Int64
    )
        -> Bool
    {
        let position = condition.subjects.flatMap { index.incidentsOfSubject[$0] ?? [] }.first { position in
            let incident = active[position]
            if condition.isSecondary { return incident.hasRoom }
            // Receivers do not page again for an acknowledged alert.
            let isFirstOutage = rule.key.isOutage && !incident.symptoms.contains { $0.claimsObject && $0.rule.isOutage }
            if isFirstOutage, incident.acknowledgement != nil { return false }
            // A message about many links says nothing about another kind of fault on one of them.
            let isSimilar = incident.rule == rule.key || incident.rule.isOutage && rule.key.isOutage
            guard isSimilar || incident.groupSize < max(2, rule.groupSizeMin) else { return false }
            return incident.accepts(condition, isMuted: mutes.contains(condition, of: rule.key))
        }
        guard let position else { return false }
        let isKnown = active[position].symptoms.contains { $0.claimsObject && $0.rule.isOutage == rule.key.isOutage }
        // The hold of a slow recurrence is long, and an outage in it should not go unmentioned.
        let isDownAgain = rule.key.isOutage && active[position].reopened != nil && active[position].phase == .recovering
        if !condition.isSecondary, !isKnown { noteNews(position, at: now) }
        if !condition.isSecondary, isDownAgain { active[position].newsSince = now }
        add(condition, of: rule, to: position, &index, at: now)
        return true
    }

    /// - Parameter conditions: those of one object.
    private mutating func joinCommonCause(
        _ conditions: [AlertCondition], of rule: AlertRule, isMuted: Bool, _ index: inout OpenIndex, at now: Int64
    ) -> Bool {
        let first = conditions[0]
        guard first.pollingCycle > 0 else { return false }
        let bundled = first.bundles.flatMap { index.incidentsOfBundle[$0.id] ?? [] }.first {
            active[$0].accepts(first, isMuted: isMuted) && active[$0].sharesBundle(with: first, of: rule.key, at: now)
        }
        let simultaneous = (index.incidentsOfRule[rule.key] ?? []).filter {
            active[$0].accepts(first, isMuted: isMuted) && active[$0].hasCommonCause(with: first, at: now)
        }
        let isCoincidence: Bool = simultaneous.count == 1 && active[simultaneous[0]].mayCoincide(with: first)
        guard let position = bundled ?? (isCoincidence ? nil : simultaneous.first) else { return false }
        for condition in conditions { add(condition, of: rule, to: position, &index, at: now) }
        active[position].widen(to: first)
        if active[position].recipients.isEmpty {
            active[position].labels = active[position].labels.filter { first.labels[$0.key] == $0.value }
        } else {
            noteNews(position, at: now)
        }
        changed.insert(active[position].id)
        return true
    }

    /// Whoever has acknowledged the incident has not seen this.
    private mutating func noteNews(_ position: Int, at now: Int64) {
        active[position].newsSince = active[position].newsSince ?? now
        active[position].acknowledgement = nil
    }

    private mutating func add(
        _ condition: AlertCondition, of rule: AlertRule, to position: Int, _ index: inout OpenIndex, at now: Int64
    ) {
        var symptom = Symptom(rule: rule.key, condition: condition, lastFailing: rule.observed ?? now)
        symptom.condition.since = condition.since ?? now
        active[position].add(symptom)
        index.add(symptom, isMuted: active[position].isMuted, at: position)
        noteSymptomChange(position)
    }

    private mutating func open(
        _ causes: [[AlertCondition]], of rule: AlertRule, isMuted: Bool, _ index: inout OpenIndex, at now: Int64
    ) {
        let urgency = UrgencyClass(severity: causes[0][0].severity, isMuted: isMuted)
        let isRuleFull = index.incidentCounts[rule.key]?[urgency] ?? 0 >= IncidentTracker.openMax
        if isRuleFull
            || rule.key.source == .threshold && index.thresholdCounts[urgency] ?? 0 >= IncidentTracker.openThresholdsMax
        {
            // Incidents of agents that are gone must not hold back what is failing now.
            guard let oldest = index.unknown[rule.key]?[urgency]?.first else {
                suppressedCount += causes.joined().count
                return
            }
            index.unknown[rule.key]?[urgency]?.removeFirst()
            resolve(
                oldest,
                Recovery(at: now, because: "its state was unknown, and the limit of open incidents was reached"),
                at: now)
        }
        if causes.count == 1, reopen(causes[0], of: rule, isMuted: isMuted, &index, at: now) { return }
        var variant = 0
        while contains(Incident.id(rule.key, causes[0][0], variant: variant)) { variant += 1 }
        var incident = Incident(
            id: Incident.id(rule.key, causes[0][0], variant: variant), rule.key, causes, observed: rule.observed ?? now)
        incident.isMuted = isMuted
        index.add(incident, at: active.count)
        active.append(incident)
        distinguishLabels(active.count - 1)
        changed.insert(incident.id)
    }

    /// A group that was first sent alone retains the labels of its first object, also after that has recovered. Labels
    /// are an alert's identity in Alertmanager, so another incident of that object needs a further one.
    private mutating func distinguishLabels(_ position: Int) {
        let incident = active[position]
        let isAmbiguous: Bool = active.indices.contains { other in
            guard other != position, incident.wasSentAlone || active[other].wasSentAlone else { return false }
            return active[other].symptoms[0].key == incident.symptoms[0].key
        }
        if isAmbiguous { active[position].labels["alert_id"] = incident.id }
    }

    /// - Returns: whether the conditions continue an incident that was resolved lately.
    private mutating func reopen(
        _ conditions: [AlertCondition], of rule: AlertRule, isMuted: Bool, _ index: inout OpenIndex, at now: Int64
    ) -> Bool {
        let first = conditions[0]
        guard first.pollingCycle > 0, first.severity > .info else { return false }
        guard let position = activate(where: { $0.recurs(as: first, of: rule.key, at: now) }) else { return false }
        active[position].reopen(with: first, at: now)
        active[position].isMuted = isMuted
        distinguishLabels(position)
        index.add(active[position], at: position)
        for condition in conditions { add(condition, of: rule, to: position, &index, at: now) }
        changed.insert(active[position].id)
        return true
    }

    /// Finds the latest matching incident whose resolution was delivered, and returns its position in `active`.
    private mutating func activate(where matches: (Incident) -> Bool) -> Int? {
        // A full mailbox delays the archiving, which must not turn each recurrence into a new alert for the others.
        let waiting = active.lastIndex { !$0.deferredMailboxes.isEmpty && $0.recipients.isEmpty && matches($0) }
        if let waiting { return waiting }
        guard let former = archive.incidents.lastIndex(where: matches) else { return nil }
        active.append(archive.remove(at: former))
        return active.count - 1
    }
}
