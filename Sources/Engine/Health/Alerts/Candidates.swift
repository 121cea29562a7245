// The conditions of one rule that belong to no incident yet.
//
//     waiting ──lasts for the rule's duration──▶ ready ──no more for groupWait──▶ grouped by cause and scope

internal import Bytes
internal import Definitions

/// Limits apply to each class of a rule separately, so that nothing is held back by what is less urgent.
struct UrgencyClass: Hashable {
    let severity: AlertSeverity
    let isMuted: Bool
}

struct Candidates: Sendable {
    /// Since when each condition lasts.
    private var waiting: [UInt64: Int64] = [:]
    private var ready: [UInt64: AlertCondition] = [:]
    private var firstReady: Int64 = 0, lastReady: Int64 = 0

    /// A port's counters arrive once per polling interval, so a storm on one switch takes about this long to show.
    private static let groupWaitMax: Int64 = 30_000_000_000
    /// Causes in more scopes are one incident.
    private static let separateScopesMax = 3

    var isEmpty: Bool { waiting.isEmpty && ready.isEmpty }

    /// - Parameters:
    ///   - conditions: those of the rule that belong to no incident.
    ///   - used: number of conditions in each class that incidents have.
    /// - Returns: the number of conditions that were left out because of the limit.
    mutating func admit(
        _ conditions: [AlertCondition], of rule: AlertRule, used: [UrgencyClass: Int], _ mutes: Mutes, at now: Int64
    ) -> Int {
        let current = conditions.filter { !$0.isExpiring }
        // Missing data does not interrupt a duration.
        if rule.isComplete, !waiting.isEmpty {
            let hashes = Set(current.map(\.hash))
            waiting = waiting.filter { hashes.contains($0.key) }
        }
        func urgency(_ condition: AlertCondition) -> UrgencyClass {
            UrgencyClass(severity: condition.severity, isMuted: mutes.contains(condition, of: rule.key))
        }
        var used = used
        var suppressed = 0
        for condition in Array(ready.values) + current.filter({ waiting[$0.hash] != nil }) {
            used[urgency(condition), default: 0] += 1
        }
        for var condition in current {
            if let known = ready[condition.hash] {
                condition.since = known.since
                if condition.value != nil || known.value == nil { ready[condition.hash] = condition }
                continue
            }
            if waiting[condition.hash] == nil {
                let urgency = urgency(condition)
                guard used[urgency] ?? 0 < IncidentTracker.conditionsMax,
                    waiting.count < 4 * IncidentTracker.conditionsMax
                else {
                    suppressed += 1
                    continue
                }
                used[urgency, default: 0] += 1
            }
            let since = min(now, condition.since ?? waiting[condition.hash] ?? now)
            waiting[condition.hash] = since
            guard now - since >= rule.duration, rule.duration == 0 || !condition.isUnconfirmed else { continue }
            if ready.isEmpty { firstReady = now }
            condition.since = since
            waiting[condition.hash] = nil
            ready[condition.hash] = condition
            lastReady = now
        }
        return suppressed
    }

    /// For a condition that has joined an incident, or turned out to be the effect of another.
    mutating func remove(_ hash: UInt64) {
        waiting[hash] = nil
        ready[hash] = nil
    }

    /// The conditions that are due, the most severe first.
    mutating func takeReady(of rule: AlertRule, at now: Int64) -> [AlertCondition] {
        // The clock may have been set back.
        guard now < lastReady || now - lastReady >= rule.groupWait || now - firstReady >= Candidates.groupWaitMax else {
            return []
        }
        defer { ready = [:] }
        return ready.values.ordered { a, b in
            (b.severity, b.value ?? 0, a.scope, a.hash) < (a.severity, a.value ?? 0, b.scope, b.hash)
        }
    }

    /// Divides conditions into the causes of separate incidents.
    static func groups(_ conditions: [AlertCondition], of rule: AlertRule) -> [[[AlertCondition]]] {
        var causes: [[AlertCondition]] = []
        var causeOfSubject: [AlertSubject: Int] = [:]
        for condition in conditions {
            let index = condition.subjects.lazy.compactMap { causeOfSubject[$0] }.first ?? causes.count
            if index == causes.count { causes.append([]) }
            causes[index].append(condition)
            for subject in condition.subjects where causeOfSubject[subject] == nil { causeOfSubject[subject] = index }
        }
        guard causes.count >= rule.groupSizeMin else { return causes.map { [$0] } }
        let byScope = Dictionary(grouping: causes) { $0[0].scope }
        return byScope.count > separateScopesMax ? [causes] : byScope.ordered { $0.key < $1.key }.map(\.value)
    }
}
