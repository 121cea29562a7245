// Records the versions of label rules, and the times from which they apply.

package import Bytes
package import Definitions
internal import Labels

/// How a change of some rules applies to the past.
package struct RuleDating: Equatable, Sendable {
    /// The time from which the change applies. Without it, only new rules apply to the past, which they fill.
    package let start: Int64?
    /// With a start: whether a rule leaves the values that earlier rules and imports had before it was created.
    package let onlyFills: Bool

    package init(start: Int64? = nil, onlyFills: Bool) {
        self.start = start
        self.onlyFills = onlyFills
    }
}

extension FactRecorder {
    /// A new rule only fills the past until `date` says otherwise, so a request that is interrupted changes no bill.
    package mutating func record(rules current: PersistentDictionary<String, LabelRule>, at now: Int64) {
        guard exchange(&rules, with: current) != current else { return }
        let known = log[.network][.rule]
        // The first rules may be those of release 0.4, which have always replaced imported labels.
        let hasEarlierValues = !known.items.isEmpty || log[.network].has(.importedPrefixLabels)
        var versions: [String: RuleVersion] = [:]
        for name in Set(current.keys).union(known.items.keys) {
            var version = RuleVersion(rule: current[name], following: known[name], at: now)
            let previous = known[name].last?.ruleVersion?.json
            guard version.json != previous else { continue }
            version.onlyFills = previous == nil && hasEarlierValues
            versions[name] = version
        }
        append(versions, following: known, at: now)
    }

    /// Sets the times to which the current state of some rules applies.
    /// - Parameter created: those of the rules that are new.
    package mutating func date(rules names: [String], created: Set<String>, by dating: RuleDating, at now: Int64) {
        let datings = Dictionary(names.map { ($0, dating) }) { first, _ in first }
        date(rules: datings, created: created, at: now)
    }

    mutating func date(rules datings: [String: RuleDating], created: Set<String> = [], at now: Int64) {
        let known = log[.network][.rule]
        var versions: [String: RuleVersion] = [:]
        for (name, dating) in datings {
            guard let start = dating.start, var version = known[name].last?.ruleVersion else { continue }
            version.start = start
            version.onlyFills = dating.onlyFills
            version.limitsCreation = created.contains(name) && version.json != nil
            version.removal = nil
            versions[name] = version
        }
        append(versions, following: known, at: now)
    }

    /// Gives the times of one version of a rule to the versions that would apply without it.
    /// The version must not be the current one, which `record` would add again.
    package mutating func remove(version id: String, ofRule name: String, at now: Int64) {
        let known = log[.network][.rule, name]
        let first = max(now, (known.last?.since ?? 0) + millisecond)
        let facts = RuleRemoval.versions(removing: id, from: known).enumerated().map { index, version in
            Fact(since: first + Int64(index) * millisecond, value: version.text)
        }
        guard !facts.isEmpty else { return }
        append(Series(items: [name: facts]), to: .rule, of: .network)
    }

    /// The times of these facts only give their order, also among rules with different names.
    private mutating func append(_ versions: [String: RuleVersion], following known: Series, at now: Int64) {
        // A wrong clock at the change of one rule must not date the changes of all others.
        let plausible = known.items.values.compactMap(\.last?.since).filter { $0 - now <= RuleVersion.clockErrorMax }
        let latest = plausible.max() ?? 0
        var added = Series()
        for (name, version) in versions {
            let previous = max(latest, known[name].last?.since ?? 0)
            added.items[name] = [Fact(since: max(now, previous + millisecond), value: version.text)]
        }
        append(added, to: .rule, of: .network)
    }
}
