// The rules and routes that DDoS protection has defined, apart from all other definitions.

internal import BGP
internal import Bytes
internal import Definitions
internal import JSON
internal import Protection

package struct MitigationSet: Equatable, Sendable {
    private var definitions: [DefinitionID: Definition] = [:]

    static let kinds: [DefinitionKind] = [.route, .rule]

    init(of set: DefinitionSet) {
        for (kind, names) in [(DefinitionKind.route, set.routes.keys), (.rule, set.rules.keys)] {
            for name in names where Mitigation.isOwnName(name) {
                definitions[DefinitionID(kind, name: name)] = set.definition(of: kind, name: name)
            }
        }
    }

    package init(document: [UInt8]) throws {
        let json: JSONValue = try RelaxedJSON.parse(document, sizeMax: document.count)
        var warnings: [DefinitionWarning] = []
        for kind in Self.kinds {
            for member in json.object?[kind.name]?.object?.members ?? [] where Mitigation.isOwnName(member.name) {
                definitions[DefinitionID(kind, name: member.name)] = try Definition(kind, json: member.value, &warnings)
            }
        }
    }

    package var document: [UInt8] {
        var document = JSONObject()
        for kind in Self.kinds {
            var members = JSONObject()
            for (id, definition) in definitions where id.kind == kind { members.set(id.name, definition.value.json) }
            document.set(kind.name, .object(members))
        }
        return JSONValue.object(document).bytes(indent: 0)
    }

    /// They expire together, because a rule must not outlast its pass rules.
    /// - Parameter now: seconds since the Unix epoch.
    func unlessExpired(at now: Double) -> MitigationSet {
        let hasExpired = definitions.values.contains { ($0.terms?.expires ?? .infinity) <= now }
        return hasExpired ? MitigationSet(of: .empty) : self
    }

    static func removed(from plan: RoutingPlan) -> RoutingPlan {
        var result = plan
        for key in plan.offers.keys {
            // A key is the kind and the name, with a space between them.
            let name = key.drop { $0 != " " }.dropFirst()
            if Mitigation.isOwnName(String(name)) { result.offers[key] = nil }
        }
        return result
    }

    mutating func remove(_ id: DefinitionID) { definitions[id] = nil }

    func changes(from old: MitigationSet) -> [DefinitionChange] {
        let removed = old.definitions.keys.filter { definitions[$0] == nil }
        let changed = definitions.filter { old.definitions[$0.key] != $0.value }
        return removed.map { .delete($0.kind, name: $0.name) } + changed.map { .put(name: $0.key.name, $0.value) }
    }
}
