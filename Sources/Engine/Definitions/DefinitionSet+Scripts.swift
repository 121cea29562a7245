// Definitions that belong to scripts. They exist as long as one of their scripts wants them, and a data directory does
// not store them. A cluster store does, with their owners, so that routes stay advertised during a failover.

internal import Bytes

/// Identifies a definition.
package struct DefinitionID: Hashable, Sendable {
    package let kind: DefinitionKind
    package let name: String

    package init(_ kind: DefinitionKind, name: String) {
        self.kind = kind
        self.name = name
    }
}

extension DefinitionSet {
    /// The scripts that a definition belongs to; empty if it is a user's or does not exist.
    package func scripts(owning kind: DefinitionKind, name: String) -> Set<String> { owners[kind]?[name] ?? [] }

    /// The definitions of all scripts, by script.
    package var definitionsByScript: [String: [DefinitionID]] {
        var found: [String: [DefinitionID]] = [:]
        for (kind, owned) in owners {
            for (name, scripts) in owned {
                for script in scripts { found[script, default: []].append(DefinitionID(kind, name: name)) }
            }
        }
        return found
    }

    /// Whether the definition exists and belongs neither to a script nor to the server.
    package func isUserDefined(_ kind: DefinitionKind, name: String) -> Bool {
        definition(of: kind, name: name) != nil && owners[kind]?[name] == nil
            && !(kind == .flow && temporaryFlows.contains(name))
    }

    /// Whether all definitions of a kind that differ in another set belong to scripts, in both sets.
    package func hasOnlyScriptChanges(since old: DefinitionSet, in kind: DefinitionKind) -> Bool {
        guard kind.canBelongToScripts else { return isSame(as: old, in: kind) }
        return changedNames(of: kind, since: old).allSatisfy { name in
            [self, old].allSatisfy { $0.owners[kind]?[name] != nil || $0.definition(of: kind, name: name) == nil }
        }
    }

    /// The owners of a definition after a script has put it. A script that merely repeats a user's definition does not
    /// take it over, except one that ends with its BGP session anyway.
    func owners(afterPutting definition: Definition, named name: String, by script: String) -> Set<String> {
        let kind = definition.kind
        let isRepeated = isUserDefined(kind, name: name) && self.definition(of: kind, name: name) == definition
        return isRepeated && definition.terms?.isWhileUp != true
            ? [] : scripts(owning: kind, name: name).union([script])
    }
}
