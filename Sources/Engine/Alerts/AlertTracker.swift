// Turns conditions into alerts, and decides which notifications are due.
//
//     condition ──lasts for the rule's duration──▶ ready ──no more for groupWait──▶ firing ──all over──▶ resolved ──sent──▶ forgotten
//
// It compares states instead of following events, so a new leader needs only the stored alerts to continue.

internal import Bytes
internal import Definitions

package struct AlertTracker: Sendable {
    private struct Candidates: Sendable {
        /// Since when each condition lasts.
        var waiting: [UInt64: Int64] = [:]
        var ready: [UInt64: AlertCondition] = [:]
        var firstReady: Int64 = 0, lastReady: Int64 = 0
    }

    /// Those that fire, and resolved ones with unsent notifications; the oldest first.
    package private(set) var alerts: [Alert]
    /// Number of conditions that the last update left out because of the limits. They alert when there is room.
    package private(set) var suppressedCount = 0
    private var candidates: [AlertRule.Key: Candidates] = [:]
    /// Conditions of stored alerts that this tracker has not seen yet.
    private var unseen: [String: Set<UInt64>]

    /// These bound the stored state. The limit for conditions applies to each rule, so that one storm does not hide other alerts.
    package static let firingMax = 500, conditionsMax = 5000
    /// A port's counters arrive once per polling interval, so a storm on one switch takes about this long to show.
    private static let groupWaitMax: Int64 = 30_000_000_000
    /// Conditions in more scopes are one alert.
    private static let separateScopesMax = 3

    package init(resuming alerts: [Alert] = []) {
        self.alerts = alerts
        unseen = Dictionary(alerts.map { ($0.id, $0.open) }, uniquingKeysWith: { first, _ in first })
    }

    /// - Parameter rules: all rules that have a destination. Alerts of other rules are resolved.
    /// - Returns: the IDs of the alerts that began or ended.
    package mutating func update(_ rules: [AlertRule], at now: Int64) -> [String] {
        let keys = Set(rules.map(\.key)), before = Set(alerts.filter { $0.end == nil }.map(\.id))
        let indices = Dictionary(grouping: alerts.indices.filter { alerts[$0].end == nil }) { alerts[$0].rule }
        candidates = candidates.filter { keys.contains($0.key) }
        suppressedCount = 0
        for index in indices.filter({ !keys.contains($0.key) }).values.joined() {
            alerts[index].reason = "the rule was removed"
            resolve(index, at: now)
        }
        for rule in rules {
            let present = Dictionary(rule.conditions.map { ($0.hash, $0) }, uniquingKeysWith: { _, last in last })
            var covered: Set<UInt64> = []
            for index in indices[rule.key] ?? [] {
                follow(index, rule, present, at: now)
                covered.formUnion(alerts[index].open)
            }
            admit(present.filter { !covered.contains($0.key) }, of: rule, room: AlertTracker.conditionsMax - covered.count, at: now)
            fireGroups(of: rule, at: now)
        }
        return alerts.filter { before.contains($0.id) != ($0.end == nil) }.map(\.id)
    }

    /// Changes the details of an alert, such as names that take a query to find.
    package mutating func amend(_ id: String, _ change: (inout Alert) -> Void) {
        if let index = alerts.firstIndex(where: { $0.id == id }) { change(&alerts[index]) }
    }

    /// Removes notifications that were delivered or given up, and resolved alerts that have no others.
    package mutating func finish(where isFinished: (Alert.Delivery) -> Bool) {
        for index in alerts.indices { alerts[index].unsent.removeAll(where: isFinished) }
        alerts.removeAll { $0.end != nil && $0.unsent.isEmpty }
    }

    /// A destination that is defined again under this name starts afresh.
    package mutating func forget(destination: String) {
        for index in alerts.indices { alerts[index].recipients[destination] = nil }
        finish { $0.destination == destination }
    }

    private mutating func follow(_ index: Int, _ rule: AlertRule, _ present: [UInt64: AlertCondition], at now: Int64) {
        let alert = alerts[index]
        for hash in alert.open {
            if let condition = present[hash] {
                unseen[alert.id]?.remove(hash)
                alerts[index].severity = max(alerts[index].severity, condition.severity)
            } else if rule.isComplete, alert.start >= rule.stateSince || unseen[alert.id]?.contains(hash) != true {
                alerts[index].open.remove(hash)
            }
        }
        if alerts[index].open.isEmpty { resolve(index, at: now) } else { notify(index, rule) }
    }

    private mutating func admit(_ conditions: [UInt64: AlertCondition], of rule: AlertRule, room: Int, at now: Int64) {
        var state = candidates.removeValue(forKey: rule.key) ?? Candidates()
        // Missing data does not interrupt a duration.
        if rule.isComplete { state.waiting = state.waiting.filter { conditions[$0.key]?.isExpiring == false } }
        for (hash, var condition) in conditions where !condition.isExpiring {
            if let known = state.ready[hash] {
                condition.since = known.since
                if condition.value != nil { state.ready[hash] = condition }
                continue
            }
            guard state.waiting[hash] != nil || state.waiting.count + state.ready.count < room else {
                suppressedCount += 1
                continue
            }
            let since = min(now, condition.since ?? state.waiting[hash] ?? now)
            state.waiting[hash] = since
            guard now - since >= rule.duration else { continue }
            if state.ready.isEmpty { state.firstReady = now }
            condition.since = since
            state.waiting[hash] = nil
            state.ready[hash] = condition
            state.lastReady = now
        }
        if !state.waiting.isEmpty || !state.ready.isEmpty { candidates[rule.key] = state }
    }

    private mutating func fireGroups(of rule: AlertRule, at now: Int64) {
        guard let state = candidates[rule.key], !state.ready.isEmpty,
            now - state.lastReady >= rule.groupWait || now - state.firstReady >= AlertTracker.groupWaitMax
        else { return }
        guard alerts.count(where: { $0.end == nil }) < AlertTracker.firingMax else {
            suppressedCount += state.ready.count
            candidates[rule.key]?.ready = [:]
            return
        }
        candidates[rule.key]?.ready = [:]
        let ready = state.ready.values.ordered { a, b in
            (b.severity, b.value ?? 0, a.scope, a.hash) < (a.severity, a.value ?? 0, b.scope, b.hash)
        }
        let byScope = Dictionary(grouping: ready, by: \.scope)
        for group in byScope.count > AlertTracker.separateScopesMax ? [ready] : byScope.ordered(by: { $0.key < $1.key }).map(\.value) {
            alerts.append(Alert(rule.key, group, at: now))
            notify(alerts.count - 1, rule)
        }
    }

    /// Also covers destinations that were added since, or whose severity the alert has reached since.
    private mutating func notify(_ index: Int, _ rule: AlertRule) {
        let alert = alerts[index]
        for (name, severity) in rule.destinations where alert.severity >= severity && alert.recipients[name] == nil {
            alerts[index].recipients[name] = alert.severity
            alerts[index].unsent.append(Alert.Delivery(alert: alert.id, destination: name, status: .firing))
        }
    }

    private mutating func resolve(_ index: Int, at now: Int64) {
        let alert = alerts[index]
        alerts[index].end = now
        alerts[index].open = []
        unseen[alert.id] = nil
        alerts[index].unsent += alert.recipients.keys.map { Alert.Delivery(alert: alert.id, destination: $0, status: .resolved) }
    }
}
