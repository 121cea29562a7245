// Finds what a change of rules does to the labels of the past, and how to repair what is probably a mistake.

package import Bytes
package import Definitions
internal import Labels

/// A difference in the past values of one label.
package struct PastEffect: Sendable {
    package struct Change: Hashable, Sendable {
        package let rule: String, label: String
        /// nil if neither a rule nor an import assigns one.
        package let previous: String?, value: String?
    }

    package let change: Change
    /// From the first to the last difference. It begins at 0 if it includes the oldest data.
    package fileprivate(set) var times: Range<Int64>
    /// The number of switches, ports and prefixes, and the name of one of them.
    package fileprivate(set) var count = 0
    package let example: String
}

package struct RuleReview: Sendable {
    /// The change of a rule's times that restores the past.
    package struct Repair: Sendable {
        package let dating: RuleDating
        package let isRuleDeleted: Bool
        /// One of the things that the repair would do.
        package let effect: PastEffect
    }

    /// False if the time has not sufficed for all devices.
    package private(set) var isComplete = true

    private let log: FactLog
    private let names: Set<String>, created: Set<String>
    private let dating: RuleDating
    /// The rules after the change.
    private var changed: FactRecorder
    private let now: Int64
    private let isOverdue: @Sendable () -> Bool

    /// A rule that is changed again within this time was probably a mistake.
    private static let mistakeTime = 60 * minute

    /// - Parameter facts: those before the change.
    package init(
        of rules: PersistentDictionary<String, LabelRule>, changed names: [String], dating: RuleDating,
        facts: FactRecorder, at now: Int64, isOverdue: @escaping @Sendable () -> Bool
    ) {
        log = facts.log
        self.names = Set(names)
        self.dating = dating
        self.now = now
        self.isOverdue = isOverdue
        let known = facts.log[.network][.rule]
        created = Set(names.filter { known[$0].last?.ruleVersion?.json == nil })
        changed = FactRecorder(facts.log.rulesOnly)
        changed.record(rules: rules, at: now)
        changed.date(rules: names, created: created, by: dating, at: now)
    }

    package mutating func effects() -> [PastEffect] {
        differences(from: log[.network][.rule], to: changed.log[.network][.rule], by: names)
    }

    /// One for each corrected rule whose mistake remains in past values.
    package mutating func repairs() -> [Repair] {
        guard dating.start == nil else { return [] }
        let (known, versions) = (log[.network][.rule], changed.log[.network][.rule])
        var datings: [String: RuleDating] = [:]
        for name in names.subtracting(created) where versions[name].count > known[name].count {
            datings[name] = Self.correction(of: RuleHistory(known[name]), at: now)
        }
        var repaired = changed
        repaired.date(rules: datings, at: now)
        return differences(from: versions, to: repaired.log[.network][.rule], by: Set(datings.keys)).compactMap {
            let name = $0.change.rule
            // The minutes for which a mistake was active are not worth a warning.
            let isNotable = $0.times.lowerBound < now - Self.mistakeTime
            guard isNotable, let dating = datings.removeValue(forKey: name) else { return nil }
            let isDeleted = versions[name].last?.ruleVersion?.json == nil
            return Repair(dating: dating, isRuleDeleted: isDeleted, effect: $0)
        }
    }

    /// Replaces the recent versions of a rule; nil if it has none that apply to earlier times.
    private static func correction(of history: RuleHistory, at now: Int64) -> RuleDating? {
        let recently = now - mistakeTime
        guard history.timeline.last != nil, let creation = history.creation else { return nil }
        let start = history.timeline.periods.first { $0.value?.recorded ?? .min >= recently }?.times.lowerBound
        guard let start, start < recently else { return nil }
        return RuleDating(start: start, onlyFills: creation.order >= recently && start == creation.reach)
    }

    // MARK: Comparing

    private mutating func differences(from old: Series, to new: Series, by names: Set<String>) -> [PastEffect] {
        let past = 0..<now
        let changed = names.filter { name in
            RuleHistory(old[name]).timeline.clamped(to: past) != RuleHistory(new[name]).timeline.clamped(to: past)
        }
        guard !changed.isEmpty else { return [] }
        let (before, after) = (DatedRule.all(in: old), DatedRule.all(in: new))
        let imported = log[.network][.importedPrefixLabels]
        let involved = (before + after).filter { changed.contains($0.name) }
        var found = Differences(rules: changed, past: past)
        for label in Set(involved.flatMap(\.rule.labels.keys)).ordered() where hasTime() {
            let labelers = (old: PastLabeler(label, rules: before), new: PastLabeler(label, rules: after))
            found.add(
                label, labelers.old.assignments(toPrefixes: imported), labelers.new.assignments(toPrefixes: imported))
            found.add(label, labelers.old.segmentAssignments, labelers.new.segmentAssignments)
            let scope = PastLabeler(label, rules: involved)
            for agent in log.devices.ordered() where hasTime() {
                let device = DeviceHistory(agent, log[agent])
                guard scope.mayApply(to: device) else { continue }
                found.add(label, labelers.old.assignments(to: device), labelers.new.assignments(to: device), of: device)
            }
        }
        return found.effects
    }

    private mutating func hasTime() -> Bool {
        if isOverdue() { isComplete = false }
        return isComplete
    }
}

private struct Differences {
    let rules: Set<String>
    let past: Range<Int64>
    private var byChange: [PastEffect.Change: PastEffect] = [:]

    init(rules: Set<String>, past: Range<Int64>) {
        self.rules = rules
        self.past = past
    }

    /// Those that replace a value come first.
    var effects: [PastEffect] {
        func rank(_ change: PastEffect.Change) -> (Int, String, String, String, String) {
            (change.previous == nil ? 1 : 0, change.rule, change.label, change.previous ?? "", change.value ?? "")
        }
        return byChange.values.ordered { rank($0.change) < rank($1.change) }
    }

    mutating func add(
        _ label: String, _ old: [AddressPrefix: Dated<Assignment?>], _ new: [AddressPrefix: Dated<Assignment?>]
    ) {
        for prefix in Set(old.keys).union(new.keys) where old[prefix] != new[prefix] {
            let values = (old: PastLabeler.value(of: prefix, in: old), new: PastLabeler.value(of: prefix, in: new))
            add(label, values.old, values.new, during: past) { _ in prefix.description }
        }
    }

    mutating func add(
        _ label: String, _ old: [NetworkSegment: Dated<Assignment?>], _ new: [NetworkSegment: Dated<Assignment?>]
    ) {
        for segment in Set(old.keys).union(new.keys).ordered() where old[segment] != new[segment] {
            add(label, old[segment] ?? Dated(nil), new[segment] ?? Dated(nil), during: past) { _ in "\(segment)" }
        }
    }

    mutating func add(
        _ label: String, _ old: [UInt32: Dated<Assignment?>], _ new: [UInt32: Dated<Assignment?>],
        of device: DeviceHistory
    ) {
        let existence = past.clamped(to: 0..<(device.end ?? .max))
        for ifIndex in Set(old.keys).union(new.keys).ordered() where old[ifIndex] != new[ifIndex] {
            add(label, device.value(of: ifIndex, in: old), device.value(of: ifIndex, in: new), during: existence) {
                let assigned: AssignedNames = device.assignedNames[$0]
                let name = assigned.name ?? device.deviceNames[$0].first ?? device.agent.description
                let ownNames: [String] = device.portNames[ifIndex]?[$0] ?? []
                let port = assigned.name(ofPort: ifIndex, ownNames: ownNames) ?? ownNames.first ?? String(ifIndex)
                return ifIndex == 0 ? name : "\(name):\(port)"
            }
        }
    }

    /// - Parameter name: the name of the switch, port or prefix at a time.
    private mutating func add(
        _ label: String, _ old: Dated<Assignment?>, _ new: Dated<Assignment?>, during interval: Range<Int64>,
        name: (Int64) -> String
    ) {
        let changes = old.combined(with: new) { old, new -> PastEffect.Change? in
            let rule = [new?.rule, old?.rule].compactMap(\.self).first(where: rules.contains)
            guard let rule, old?.value != new?.value else { return nil }
            return PastEffect.Change(rule: rule, label: label, previous: old?.value, value: new?.value)
        }
        var counted: Set<PastEffect.Change> = []
        for case (let period, let change?) in changes.periods where period.overlaps(interval) {
            let times = period.clamped(to: interval)
            var effect = byChange[change] ?? PastEffect(change: change, times: times, example: name(times.lowerBound))
            effect.times =
                min(effect.times.lowerBound, times.lowerBound)..<max(effect.times.upperBound, times.upperBound)
            if counted.insert(change).inserted { effect.count += 1 }
            byChange[change] = effect
        }
    }
}

extension FactLog {
    /// The facts on which the recording of rules depends.
    fileprivate var rulesOnly: FactLog {
        [Attribute.rule, .importedPrefixLabels].reduce(into: FactLog()) { log, attribute in
            log.append(self[.network].bytes(of: attribute), to: attribute.rawValue, of: .network)
        }
    }
}
