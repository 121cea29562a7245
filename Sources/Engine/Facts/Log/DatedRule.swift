// The facts about label rules, and the times at which each version of a rule applies.

internal import Bytes
internal import Definitions
internal import JSON
internal import Labels

/// The value of a fact: a line with `start` and `limitsCreation`, and one with the JSON.
struct RuleVersion {
    /// Unit: nanoseconds since the Unix epoch.
    var start: Int64
    /// Whether it replaces the previous fact, which created the rule without a start.
    var limitsCreation = false
    /// nil if the rule was deleted.
    let json: String?

    /// A clock that is further behind, as after a boot in 1970, must not rewrite the past.
    private static let clockErrorMax = 24 * 60 * minute

    init(rule: LabelRule?, following known: [Fact], at now: Int64) {
        let previous = known.last?.since ?? 0
        start = (previous - now > Self.clockErrorMax ? previous : now) / millisecond * millisecond + millisecond
        json = rule?.json.text(indent: 0)
    }

    init(text: String) {
        let lines = text.lines
        let fields = lines.first?.fields(separatedBy: " ") ?? []
        start = fields.first.flatMap { Int64($0) } ?? 0
        limitsCreation = fields.last == "true"
        json = lines.dropFirst().first
    }

    /// The times of these facts only give their order.
    func fact(following known: [Fact], at now: Int64) -> Fact {
        Fact(
            since: max(now, (known.last?.since ?? 0) + millisecond), value: "\(start) \(limitsCreation)\n\(json ?? "")")
    }
}

/// One version of a rule.
struct DatedRule: Equatable, Sendable {
    let rule: LabelRule
    let isActive: Dated<Bool>

    /// The versions of all rules, in the order of their names.
    static func all(in series: Series) -> [DatedRule] {
        series.items.ordered { $0.key < $1.key }.flatMap { _, facts in
            let timeline = timeline(of: facts)
            return Set(timeline.values).compactMap(\.self).ordered().compactMap { text in
                var warnings: [DefinitionWarning] = []
                let rule = try? LabelRule(json: RelaxedJSON.parse(Array(text.utf8), sizeMax: .max), &warnings)
                return rule.map { DatedRule(rule: $0, isActive: timeline.map { $0 == text }) }
            }
        }
    }

    private static func timeline(of facts: [Fact]) -> Dated<String?> {
        var versions: [RuleVersion] = []
        for version in facts.compactMap(\.value).map(RuleVersion.init(text:)) {
            if version.limitsCreation { _ = versions.popLast() }
            versions.append(version)
        }
        return versions.reduce(into: Dated(nil)) { timeline, version in
            // A new rule applies to the past, back to the deletion of an earlier one with its name.
            let isUnlimited = timeline.last == nil && !version.limitsCreation
            let absentSince = timeline.changes.last?.time ?? 0
            timeline.set(version.json, from: isUnlimited ? min(version.start, absentSince) : version.start)
        }
    }
}
