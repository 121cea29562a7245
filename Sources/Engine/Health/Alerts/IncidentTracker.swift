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
    package internal(set) var suppressedCount = 0
    /// What mutes and destinations select by, and the selector of each destination.
    package var labels = LabelTable()
    /// Further names by which mutes can refer to a location.
    package var otherNames: @Sendable (AlertLocation) -> [AlertLocation] = { _ in [] }
    package var selectors: [String: LabelSelector] = [:]
    /// The destinations that get an effect as an update of its cause, because they do not route by its labels.
    package var mergingDestinations: Set<String> = []
    var archive = IncidentArchive()
    /// The IDs of the incidents whose stored records are outdated.
    var changed: Set<String> = []
    /// The periods of the archived incidents of the collector.
    var pastOutages: [String: Range<Int64>] = [:]
    var candidates: [AlertRule.Key: Candidates] = [:]
    private var recurrences = Recurrences()
    private var lastUpdate: Int64?

    /// For each rule and urgency class. They bound the stored state.
    package static let openMax = 500, conditionsMax = 5000
    /// For all thresholds together, and each urgency class.
    static let openThresholdsMax = 5000
    /// A message lists so many effects. Further ones have their own alerts.
    private static let effectsMax = 5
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
        let mutes = Mutes(definitions: mutes, now: wallTime ?? now, labels: labels, otherNames: otherNames)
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
        followClock(to: now)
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
        let open = active.indices.filter { active[$0].end == nil }
        for position in open {
            updateSeverity(position, at: now)
            if active[position].publishNews(at: now) { changed.insert(active[position].id) }
            active[position].effects = []
        }
        // The recipients of an effect depend on those of its cause.
        for position in open.filter({ !active[$0].hasSuspect }) + open.filter({ active[$0].hasSuspect }) {
            let cause = updateCause(position, index)
            guard active[position].state == .failing else { continue }
            let subscribers = subscribers(of: active[position], among: byKey[active[position].rule]?.destinations)
            addRecipients(position, subscribers, cause: cause, at: now)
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
            updateMute(position, Mutes(definitions: definitions, now: wallTime, labels: labels, otherNames: otherNames))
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
                active[position].symptoms[number].condition.showPeak()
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

    /// The years that a corrected clock skips are no time in which an incident was unknown.
    private mutating func followClock(to now: Int64) {
        defer { lastUpdate = now }
        guard let lastUpdate, now - IncidentTracker.unknownMax > lastUpdate else { return }
        for position in active.indices where active[position].end == nil {
            active[position].lastConfirmed = now
            changed.insert(active[position].id)
        }
    }

    /// Not in the first hour after it was restored, because a machine may boot with a wrong clock.
    private func hasExpired(_ incident: Incident, at now: Int64) -> Bool {
        now - IncidentTracker.unknownMax > incident.lastConfirmed
            && incident.symptoms.allSatisfy { now - IncidentTracker.hour > $0.lastFailing }
    }

    mutating func resolve(_ position: Int, _ recovery: Recovery, at now: Int64) {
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
            let undecided: Set<IPAddress> = rules[symptom.rule]?.undecidedAgents ?? []
            if let agent = symptom.condition.location.agent, undecided.contains(agent) { continue }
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

    /// - Returns: the position of its cause, if that is open and lists it.
    private mutating func updateCause(_ position: Int, _ index: OpenIndex) -> Int? {
        guard active[position].phase == .failing, active[position].groupSize == 1 else { return nil }
        let subjects = active[position].symptoms[0].condition.suspectedSubjects
        let suspects = subjects.flatMap { index.incidentsOfSubject[$0] ?? [] }
        let current = suspects.first { active[$0].severity > .info && !active[$0].isMuted }
        // A job takes longer to show its recovery than the network does.
        let former = active[position].cause.flatMap { !subjects.isEmpty && archive.contains($0) ? $0 : nil }
        let cause = current.map { active[$0].id } ?? former
        let listing = current.flatMap {
            !active[position].isMuted && active[$0].effects.count < IncidentTracker.effectsMax ? $0 : nil
        }
        if cause != active[position].cause {
            active[position].cause = cause
            changed.insert(active[position].id)
            active[position].mergedDestinations = []
        }
        if let listing { active[listing].effects.append(active[position].summary) }
        return listing
    }

    private mutating func announceEffect(_ position: Int, of cause: Int, to destination: String) {
        guard active[position].mergedDestinations.insert(destination).inserted else { return }
        active[cause].revision += 1
        active[cause].recipients[destination]?.isOutdated = true
        changed.insert(active[cause].id)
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

    /// The destinations that select it and are not yet its recipients, such as new ones.
    private func subscribers(of incident: Incident, among destinations: [String: AlertSeverity]?) -> [String] {
        guard let destinations, !incident.isMuted else { return [] }
        return destinations.compactMap { name, lowest in
            guard incident.severity >= lowest, incident.recipients[name] == nil else { return nil }
            if let selector = selectors[name], !incident.matches(selector, in: labels) { return nil }
            return name
        }
    }

    private mutating func addRecipients(_ position: Int, _ subscribers: [String], cause: Int?, at now: Int64) {
        for name in subscribers {
            if active[position].isRepetition(for: name, at: now) { continue }
            if let cause, mergingDestinations.contains(name), active[cause].covers(active[position], at: name) {
                announceEffect(position, of: cause, to: name)
                continue
            }
            active[position].recipients[name] = Incident.Recipient()
            changed.insert(active[position].id)
        }
    }

    /// The record of a storm is large. Its symptoms are not worth a write each, since they are checked again after a
    /// restart.
    mutating func noteSymptomChange(_ position: Int) {
        if active[position].symptoms.count <= Incident.symptomsListedMax { changed.insert(active[position].id) }
    }

    func contains(_ id: String) -> Bool { archive.contains(id) || active.contains { $0.id == id } }
}
