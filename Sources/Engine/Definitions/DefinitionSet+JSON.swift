// The JSON form of definitions in the REST API and in definition documents.

internal import BGP
internal import Bytes
package import JSON

extension DefinitionSet {
    /// All definitions of a kind, sorted by name; for the topology, the topology itself.
    package func json(of kind: DefinitionKind) -> JSONValue { all(of: kind) { json(of: kind, name: $0) } }

    /// One definition without its secrets; nil when it does not exist.
    package func json(of kind: DefinitionKind, name: String) -> JSONValue? {
        let json = definition(of: kind, name: name)?.value.json
        guard let object = json?.object else { return json }
        return .object(kind.secrets.keys.reduce(object) { $0.without($1) })
    }

    /// Longer lists would not fit into an entry of the audit log, and take long to convert.
    private static let auditedItemsMax = 5000

    /// A definition for the audit log; null if it does not exist.
    package func audited(_ kind: DefinitionKind, name: String) -> JSONValue {
        guard let value = definition(of: kind, name: kind == .neighbor ? neighborName(name) : name)?.value else { return .null }
        // The version makes the values before and after a change differ.
        if kind.hasLongLists, value.itemCount > DefinitionSet.auditedItemsMax {
            return .string("omitted: \(value.itemCount) entries, definitions version \(version)")
        }
        let json = value.json
        guard var object = json.object else { return json }
        for (member, form) in kind.secrets where object[member] != nil {
            switch form {
            case .omitted: object = object.without(member)
            case .masked: object.set(member, .string("hidden"))
            case .maskedWithVersion: object.set(member, .string("hidden; definitions version \(version)"))
            }
        }
        return .object(object)
    }

    /// A document with `version` and the given kinds. Of the empty kinds, it has only those of sFlow-RT.
    package func document(kinds: [DefinitionKind] = DefinitionKind.allCases) -> JSONValue {
        var object = JSONObject()
        object.set("version", .number(Double(version)))
        for kind in kinds where kind.comesFromSFlowRT || count(of: kind) > 0 {
            object.set(kind.member, all(of: kind) { storedJSON(of: kind, name: $0) })
        }
        return .object(object)
    }

    private func all(of kind: DefinitionKind, _ json: (_ name: String) -> JSONValue?) -> JSONValue {
        if kind.isOnlyOne, let only = json("") { return only }
        var object = JSONObject()
        for name in names(of: kind) { if let definition = json(name) { object.set(name, definition) } }
        return .object(object)
    }

    /// One definition as it is stored and replicated.
    package func storedJSON(of kind: DefinitionKind, name: String) -> JSONValue? {
        let json = definition(of: kind, name: name)?.value.json
        if kind == .baseline { return json.map(protectionState.added) }
        guard kind.canBelongToScripts, var object = json?.object else { return json }
        let scripts = scripts(owning: kind, name: name)
        if !scripts.isEmpty { object.set(DefinitionKind.ownersMember, .array(scripts.ordered().map(JSONValue.string))) }
        return .object(object)
    }
}
