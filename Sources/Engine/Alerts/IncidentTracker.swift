// Turns conditions into incidents. A symptom is failing while it is reported and unknown otherwise; only `conclude`
// resolves it. `Incident.Phase` has the states of an incident.
//
// It compares states instead of following events, so a new leader needs only the stored incidents to continue.

internal import Bytes
package import Definitions
package import Labels

package struct IncidentTracker: Sendable {
    /// Those that are open, and resolved ones that a destination has yet to confirm; the oldest first.
    package internal(set) var active: [Incident] = []
    /// Number of conditions that the last update left out because of the limits. They open incidents when there is
    /// room.
    package private(set) var suppressedCount = 0
    /// What mutes and destinations select by, and the selector of each destination.
    package var labels = LabelTable()
    package var selectors: [String: LabelSelector] = [:]
    var archive = IncidentArchive()
    /// The IDs of the incidents whose stored records are outdated.
    var changed: Set<String> = []
    /// The periods of the archived incidents of the collector.
    var pastOutages: [String: Range<Int64>] = [:]
    private var candidates: [AlertRule.Key: Candidates] = [:]
    private var recurrences = Recurrences()

    /// For each rule and urgency class. They bound the stored state.
    package static let openMax = 500, conditionsMax = 5000
    /// For all thresholds together, and each urgency class.
    private static let openThresholdsMax = 5000
    /// A rate near a limit must not cause a message at every poll.
    private static let severityHold: Int64 = 300_000_000_000
    private static let hour: Int64 = 3_600_000_000_000, unknownMax = 30 * 24 * hour

    package init() {}

    /// - Parameters:
    ///   - rules: all of them, likely causes before their effects. Incidents of other rules are resolved.
    ///   - wallTime: the time for the ends of mutes, if it is not `now`.
    /// - Returns: the IDs of the incidents that it has opened.
    package mutating func update(
        _ rules: [AlertRule], mutes: [MuteDefinition] = [], at now: Int64, wallTime: Int64? = nil
    ) -> [String] {
        let mutes = Mutes(definitions: mutes, now: wallTime ?? now, labels: labels)
        let byKey = Dictionary(rules.map { ($0.key, $0) }, uniquingKeysWith: { first, _ in first })
        var present: [Symptom.Key: AlertCondition] = [:]
        for rule in rules {
            for var condition in rule.conditions {
                if rule.key.source == .problem { condition.findAreas(in: labels) }
                present[Symptom.Key(rule: rule.key, hash: condition.hash)] = condition
            }
        }
        candidates = candidates.filter { byKey[$0.key] != nil }
        suppressedCount = 0
        var index = OpenIndex()
        for position in active.indices where active[position].end == nil {
            guard byKey[active[position].rule] != nil else {
                resolve(position, Recovery(at: now, because: "the rule was removed"), at: now)
                continue
            }
            follow(position, present, byKey, at: now)
            updateSeverity(position, at: now)
            updateMute(position, mutes)
            index.add(active[position], at: position)
        }
        let firstNew = active.count
        for rule in rules where !rule.conditions.isEmpty || candidates[rule.key] != nil {
            let unowned = rule.conditions.compactMap {
                present.removeValue(forKey: Symptom.Key(rule: rule.key, hash: $0.hash))
            }
            .filter { !index.owned.contains(Symptom.Key(rule: rule.key, hash: $0.hash)) }
            place(unowned, of: rule, &index, mutes, at: now)
        }
        for position in active.indices where active[position].end == nil {
            updateSeverity(position, at: now)
            updateCause(position, index)
            if active[position].publishNews(at: now) { changed.insert(active[position].id) }
            if active[position].state == .failing {
                addRecipients(position, byKey[active[position].rule]?.destinations ?? [:])
            }
        }
        let opened = active[firstNew...].map(\.id)
        archiveFinished()
        return opened
    }

    /// Follows the symptoms of open incidents to new addresses and ifIndexes. Call it before `update`.
    package mutating func relocate(_ moved: (Symptom) -> AlertCondition?) {
        for position in active.indices where active[position].end == nil {
            for (number, symptom) in active[position].symptoms.enumerated() where symptom.state != .resolved {
                guard let condition = moved(symptom) else { continue }
                active[position].symptoms[number].condition = condition
                changed.insert(active[position].id)
            }
        }
    }

    /// Call it when `amend` has added names, which mutes may use.
    package mutating func applyMutes(_ definitions: [MuteDefinition], wallTime: Int64) {
        for position in active.indices where active[position].end == nil {
            updateMute(position, Mutes(definitions: definitions, now: wallTime, labels: labels))
        }
    }

    /// The symptoms that need evidence of recovery.
    package var unknownSymptoms: [Symptom] {
        active.flatMap { $0.end == nil ? $0.symptoms.filter { $0.state == .unknown } : [] }
    }

    /// Resolves symptoms, and the incidents that have no other cause.
    package mutating func conclude(_ recoveries: [Symptom.Key: Recovery], at now: Int64) {
        for position in active.indices where active[position].end == nil {
            for (number, symptom) in active[position].symptoms.enumerated() where symptom.state == .unknown {
                guard let recovery = recoveries[symptom.key] else { continue }
                active[position].symptoms[number].state = .resolved
                active[position].symptoms[number].end = min(recovery.time, now)
                let hold = recurrences.hold(of: symptom, in: active[position], after: recovery, at: now)
                active[position].symptoms[number].hold = hold
                noteSymptomChange(position)
                guard !symptom.condition.isSecondary, recovery.time >= active[position].recovery?.time ?? .min else {
                    continue
                }
                active[position].recovery = Recovery(at: min(recovery.time, now), because: recovery.reason)
            }
            active[position].followSymptoms()
            switch active[position].phase {
            case .recovering where !active[position].symptoms.contains(where: \.claimsObject):
                let end = active[position].symptoms.compactMap(\.end).max() ?? now
                resolve(position, active[position].recovery ?? Recovery(at: min(end, now)), at: now)
            case .unknown where hasExpired(active[position], at: now):
                resolve(position, Recovery(at: now, because: "its state was unknown for 30 days"), at: now)
            default: break
            }
        }
        archiveFinished()
    }

    /// Not in the first hour after it was restored, because a machine may boot with a wrong clock.
    private func hasExpired(_ incident: Incident, at now: Int64) -> Bool {
        now - IncidentTracker.unknownMax > incident.lastConfirmed
            && incident.symptoms.allSatisfy { now - IncidentTracker.hour > $0.lastFailing }
    }

    private mutating func resolve(_ position: Int, _ recovery: Recovery, at now: Int64) {
        active[position].resolve(recovery, at: now)
        changed.insert(active[position].id)
    }

    // MARK: Following open incidents

    private mutating func follow(
        _ position: Int, _ present: [Symptom.Key: AlertCondition], _ rules: [AlertRule.Key: AlertRule], at now: Int64
    ) {
        // What has outlasted its supposed cause becomes an incident of its own.
        let count = active[position].symptoms.count
        active[position].symptoms.removeAll { $0.condition.isSecondary && present[$0.key]?.isSecondary == false }
        active[position].releaseLastingOutage(at: now)
        if active[position].symptoms.count < count {
            active[position].count -= count - active[position].symptoms.count
            changed.insert(active[position].id)
        }
        for number in active[position].symptoms.indices
        where active[position].symptoms[number].hold?.contains(now) == false {
            let symptom = active[position].symptoms[number]
            guard rules[symptom.rule]?.undecidedAgents.contains(symptom.condition.location.agent ?? "") != true else {
                continue
            }
            active[position].symptoms[number].hold = nil
        }
        for number in active[position].symptoms.indices where active[position].symptoms[number].state != .resolved {
            var symptom = active[position].symptoms[number]
            defer { active[position].symptoms[number] = symptom }
            guard let condition = present[symptom.key], !condition.isStale else {
                symptom.state = .unknown
                symptom.lastFailing = min(symptom.lastFailing, now)
                continue
            }
            symptom.state = .failing
            symptom.lastFailing = rules[symptom.rule]?.observed ?? now
            symptom.condition.update(from: condition)
        }
        active[position].followSymptoms()
        guard active[position].state == .failing || now < active[position].lastConfirmed,
            abs(now / 2 - active[position].lastConfirmed / 2) > 12 * IncidentTracker.hour
        else { return }
        active[position].lastConfirmed = now
        changed.insert(active[position].id)
    }

    private mutating func updateCause(_ position: Int, _ index: OpenIndex) {
        guard active[position].phase == .failing, active[position].groupSize == 1 else { return }
        let subjects = active[position].symptoms[0].condition.suspectedSubjects
        let suspects = subjects.flatMap { index.incidentsOfSubject[$0] ?? [] }.map { active[$0] }
        let current = suspects.first { $0.severity > .info && !$0.isMuted }?.id
        // A job takes longer to show its recovery than the network does.
        let cause =
            subjects.isEmpty ? nil : current ?? active[position].cause.flatMap { archive.contains($0) ? $0 : nil }
        guard cause != active[position].cause else { return }
        active[position].cause = cause
        changed.insert(active[position].id)
    }

    private mutating func updateMute(_ position: Int, _ mutes: Mutes) {
        let causes = active[position].symptoms.lazy.filter { $0.isActiveCause && $0.isDescribed }
        let isMuted =
            causes.isEmpty
            ? active[position].isMuted && !mutes.definitions.isEmpty
            : causes.allSatisfy { mutes.contains($0.condition, of: $0.rule) }
        guard isMuted != active[position].isMuted else { return }
        let failing = causes.filter { $0.state == .failing }
        if !isMuted, !failing.isEmpty, failing.allSatisfy(\.condition.isDormant) { return }
        active[position].isMuted = isMuted
        if isMuted { active[position].recipients = active[position].recipients.filter { $0.value.severity != nil } }
        changed.insert(active[position].id)
    }

    private mutating func updateSeverity(_ position: Int, at now: Int64) {
        let current = active[position].severity
        guard let severity = active[position].symptoms.lazy.filter(\.isActiveCause).map(\.condition.severity).max(),
            severity != current,
            active[position].state == .failing
        else {
            active[position].milderSince = nil
            return
        }
        if severity < current {
            let since = min(active[position].milderSince ?? now, now)
            active[position].milderSince = since
            guard now - since >= IncidentTracker.severityHold else { return }
        }
        active[position].change(to: severity, at: now)
        changed.insert(active[position].id)
    }

    /// Also covers destinations that were added since, or whose severity the incident has reached since.
    private mutating func addRecipients(_ position: Int, _ destinations: [String: AlertSeverity]) {
        guard !active[position].isMuted else { return }
        for (name, lowest) in destinations
        where active[position].severity >= lowest && active[position].recipients[name] == nil {
            if let selector = selectors[name], !active[position].matches(selector, in: labels) { continue }
            active[position].recipients[name] = Incident.Recipient()
            changed.insert(active[position].id)
        }
    }

    /// The record of a storm is large. Its symptoms are not worth a write each, since they are checked again after a
    /// restart.
    private mutating func noteSymptomChange(_ position: Int) {
        if active[position].symptoms.count <= Incident.symptomsListedMax { changed.insert(active[position].id) }
    }

    // MARK: Placing new conditions

    private mutating func place(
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
        let simultaneous = index.incidentsOfRule[rule.key]?.first {
            active[$0].accepts(first, isMuted: isMuted) && active[$0].hasCommonCause(with: first)
        }
        guard let position = bundled ?? simultaneous else { return false }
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
        changed.insert(incident.id)
    }

    /// - Returns: whether the conditions continue an incident that was resolved lately.
    private mutating func reopen(
        _ conditions: [AlertCondition], of rule: AlertRule, isMuted: Bool, _ index: inout OpenIndex, at now: Int64
    ) -> Bool {
        let first = conditions[0]
        guard first.pollingCycle > 0, first.severity > .info else { return false }
        guard let former = archive.incidents.lastIndex(where: { $0.recurs(as: first, of: rule.key, at: now) }) else {
            return false
        }
        var incident = archive.remove(at: former)
        incident.reopen(with: first, at: now)
        incident.isMuted = isMuted
        index.add(incident, at: active.count)
        active.append(incident)
        for condition in conditions { add(condition, of: rule, to: active.count - 1, &index, at: now) }
        changed.insert(incident.id)
        return true
    }

    func contains(_ id: String) -> Bool { archive.contains(id) || active.contains { $0.id == id } }
}
