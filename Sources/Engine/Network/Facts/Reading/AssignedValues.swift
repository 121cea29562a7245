// Combines the values that the import and the rules assign to one label. The rule whose name is last wins, except in
// the times that it only fills.

internal import Bytes
internal import Labels

struct Assignment: Hashable, Sendable {
    /// The name of the rule. It is empty for the import, which therefore loses to all rules.
    let rule: String
    let value: String
}

/// What the import, or one version of a rule, assigns to ports or prefixes.
struct ValueSource<Target: Hashable> {
    /// See `DatedRule`.
    let order: Int64
    var fillsUntil: Int64?
    var values: [Target: Dated<Assignment?>]
}

extension Dated<Assignment?> {
    init(_ values: Dated<String?>, by rule: String) {
        self = values.map { value in value.map { Assignment(rule: rule, value: $0) } }
    }

    fileprivate func competing(with other: Dated) -> Dated {
        combined(with: other) { own, other in
            guard let own, let other else { return own ?? other }
            return own.rule < other.rule ? other : own
        }
    }

    /// Removes the values before a time at which another timeline has one.
    fileprivate func yielding(to earlier: Dated, until end: Int64) -> Dated {
        var result: Dated = combined(with: earlier) { $1 == nil ? $0 : nil }
        result.set(self, from: end)
        return result
    }
}

/// - Parameter effective: the value that a target has or inherits, given those that are assigned to all targets.
func assignedValues<Target>(
    of sources: [ValueSource<Target>], effective: (Target, [Target: Dated<Assignment?>]) -> Dated<Assignment?>
) -> [Target: Dated<Assignment?>] {
    var all: [Target: Dated<Assignment?>] = [:]
    for (_, simultaneous) in Dictionary(grouping: sources, by: \.order).ordered(by: { $0.key < $1.key }) {
        var added: [(target: Target, values: Dated<Assignment?>)] = []
        for source in simultaneous {
            for (target, values) in source.values {
                let allowed = source.fillsUntil.map { values.yielding(to: effective(target, all), until: $0) }
                added.append((target, allowed ?? values))
            }
        }
        for (target, values) in added { all[target] = all[target]?.competing(with: values) ?? values }
    }
    return all
}
