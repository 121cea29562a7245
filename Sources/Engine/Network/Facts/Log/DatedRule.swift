// The facts about label rules, and the times at which each version of a rule applies.

internal import Bytes
internal import Definitions
internal import JSON
internal import Labels

/// The value of a fact: a line with `start`, `onlyFills`, `removal` and `limitsCreation`, and one with the JSON.
struct RuleVersion {
    /// Unit: nanoseconds since the Unix epoch.
    var start: Int64
    /// Whether it only fills missing values before the rule's creation.
    var onlyFills = false
    /// Whether it replaces the previous fact, which created the rule without a start.
    var limitsCreation = false
    /// Set if it restates a part of the timeline.
    var removal: RuleRemoval?
    /// nil if the rule was deleted.
    let json: String?

    /// A clock that is further behind, as after a boot in 1970, must not rewrite the past.
    static let clockErrorMax = 24 * 60 * minute
    private static let fillsField = "fills"

    init(rule: LabelRule?, following known: [Fact], at now: Int64) {
        let previous = known.last?.since ?? 0
        start = (previous - now > Self.clockErrorMax ? previous : now) / millisecond * millisecond + millisecond
        json = rule?.json.text(indent: 0)
    }

    /// Restates a state from a time on, after the removal of another version.
    init(restating state: RuleHistory.State?, from start: Int64, removing id: String) {
        self.start = start
        onlyFills = state?.onlyFills ?? false
        removal = RuleRemoval(removedID: id, restating: state)
        json = state?.json
    }

    init(text: String) {
        let lines = text.lines
        let fields = lines.first?.fields(separatedBy: " ") ?? []
        start = fields.first.flatMap { Int64($0) } ?? 0
        onlyFills = fields.contains(Self.fillsField)
        limitsCreation = fields.last == "true"
        removal = fields.compactMap { RuleRemoval(field: $0) }.first
        json = lines.dropFirst().first
    }

    var text: String {
        let fields: [String?] = ["\(start)", onlyFills ? Self.fillsField : nil, removal?.field, "\(limitsCreation)"]
        return fields.compactMap(\.self).joined(separator: " ") + "\n" + (json ?? "")
    }
}

/// The versions of the rule with one name.
struct RuleHistory {
    /// The beginning of a rule, which ends with its deletion.
    struct Creation: Hashable, Sendable {
        /// The time of its fact. Rules that were created together have the same.
        let order: Int64
        let time: Int64
        /// The earliest time to which the rule applies by default: the deletion of an earlier one with its name.
        let reach: Int64
    }

    struct State: Hashable, Sendable {
        let json: String
        let creation: Creation
        let onlyFills: Bool
        /// The time of its fact.
        let recorded: Int64
    }

    private(set) var timeline = Dated<State?>(nil)
    /// That of the current rule, or of the last one if it is deleted.
    private(set) var creation: Creation?

    init(_ facts: [Fact]) {
        var previous = timeline
        for (index, fact) in facts.enumerated() {
            guard let version = fact.value.map(RuleVersion.init(text:)) else { continue }
            let isNew = timeline.last == nil
            if version.limitsCreation { timeline = previous }
            let absentSince = timeline.changes.last?.time ?? 0
            let isUnlimited = timeline.last == nil && !version.limitsCreation
            let start = isUnlimited ? min(version.start, absentSince) : version.start
            if isNew, version.json != nil {
                creation = Creation(order: fact.since, time: version.start, reach: min(version.start, absentSince))
            }
            if let original = version.removal?.original { creation = original.creation }
            // Copying the timeline for every version would take quadratic time.
            if index + 1 < facts.count, facts[index + 1].ruleVersion?.limitsCreation == true { previous = timeline }
            let recorded = version.removal?.original?.recorded ?? fact.since
            timeline.set(state(of: version, recorded: recorded), from: start)
        }
    }

    private func state(of version: RuleVersion, recorded: Int64) -> State? {
        guard let json = version.json, let creation else { return nil }
        return State(json: json, creation: creation, onlyFills: version.onlyFills, recorded: recorded)
    }
}

extension Fact {
    var ruleVersion: RuleVersion? { value.map(RuleVersion.init(text:)) }
}

/// One version of a rule.
struct DatedRule: Equatable, Sendable {
    let name: String
    let rule: LabelRule
    let isActive: Dated<Bool>
    /// See `RuleHistory.Creation.order`.
    let order: Int64
    /// Before this time, it applies only where earlier rules and imports have no value; nil if it always applies.
    let fillsUntil: Int64?

    func assigns(_ label: String) -> Bool { rule.labels[label] != nil }

    /// The versions of all rules, in the order of their names.
    static func all(in series: Series) -> [DatedRule] {
        series.items.ordered { $0.key < $1.key }.flatMap { name, facts in
            let timeline = RuleHistory(facts).timeline.map { $0.map(Variant.init) }
            let variants = Set(timeline.values).compactMap(\.self)
            return variants.ordered { $0.sortKey < $1.sortKey }.compactMap { variant -> DatedRule? in
                var warnings: [DefinitionWarning] = []
                let json = try? RelaxedJSON.parse(Array(variant.json.utf8), sizeMax: .max)
                guard let json, let rule = try? LabelRule(json: json, &warnings) else { return nil }
                return DatedRule(
                    name: name, rule: rule, isActive: timeline.map { $0 == variant }, order: variant.order,
                    fillsUntil: variant.fillsUntil)
            }
        }
    }

    /// Versions that differ only in their times are evaluated once.
    private struct Variant: Hashable {
        let json: String
        let order: Int64
        let fillsUntil: Int64?

        init(_ state: RuleHistory.State) {
            json = state.json
            order = state.creation.order
            fillsUntil = state.onlyFills ? state.creation.time : nil
        }

        var sortKey: (String, Int64, Int64) { (json, order, fillsUntil ?? 0) }
    }
}
