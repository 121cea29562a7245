// Selectors in definitions: `"filter":{"label.site":["ams1"]}`.

package import Bytes
package import JSON
package import Labels

extension LabelSelector {
    /// Parses the member `filter` of an object.
    package init(filterOf object: JSONValue) throws(DefinitionError) {
        try self.init(terms: ThresholdDefinition.readFilter(MemberReader(object, at: "", what: "an object")))
    }

    init(terms: [ThresholdDefinition.FilterTerm]) throws(DefinitionError) {
        do throws(SyntaxError) {
            self = try LabelSelector(terms.flatMap { term in term.patterns.map { (term.name, $0) } })
        } catch {
            throw DefinitionError(.badValue, at: "filter", error.message)
        }
    }

    var json: JSONValue {
        var object = JSONObject()
        for condition in conditions {
            object.set(Self.prefix + condition.name, JSONValue(patterns: condition.values.texts))
        }
        return .object(object)
    }
}

extension ThresholdDefinition.FilterTerm {
    var isOfLabel: Bool { LabelSelector.labelName(in: name) != nil }
}

extension Definition {
    /// Empty if it has none.
    package var labelSelector: LabelSelector {
        switch value {
        case let mute as MuteDefinition: mute.selector
        case let destination as NotificationDefinition: destination.selector
        case let threshold as ThresholdDefinition:
            (try? LabelSelector(terms: threshold.filter.filter(\.isOfLabel))) ?? LabelSelector()
        default: LabelSelector()
        }
    }
}

extension DefinitionSet {
    package var labelRules: PersistentDictionary<String, LabelRule> { self[LabelRule.self] }

    /// Whether a definition is a label rule or has a selector.
    package func usesLabels() -> Bool {
        [DefinitionKind.label, .mute, .notification, .threshold].contains { kind in
            changedNames(of: kind, since: .empty).contains { name in
                definition(of: kind, name: name).map { kind == .label || !$0.labelSelector.isEmpty } ?? false
            }
        }
    }
}
