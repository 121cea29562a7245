// Converts between the stored form of a definition and those of exports and of the REST API.

package import JSON
internal import Migrations

extension DefinitionKind {
    /// Only stored definitions have this member: the scripts that own them.
    static let ownersMember: String = "weir:scripts"

    /// An export must be a valid YAML file, which has no members without a value.
    /// - Parameter body: a definition as it is shown or stored.
    package func exported(_ body: JSONValue) -> JSONValue {
        let current: JSONValue = explicit(stored: body)
        // Only the protection settings are stored as they were written.
        return self == .protection ? current.withoutNulls : current
    }

    /// What a stored body has meant, in a form that the parser accepts. Never for a request or a user's file.
    func explicit(stored body: JSONValue) -> JSONValue {
        let current: JSONValue = SelectorMigration.explicit(migrated(body), section: self.member)
        return self == .protection ? DefinitionMigration.explicitMode(stored: current) : current
    }

    /// The form of the REST API, for a body that any release may have stored or exported.
    package func restForm(of body: JSONValue) -> JSONValue {
        let current: JSONValue = migrated(body)
        guard self.canBelongToScripts, let object = current.object else { return current }
        return .object(object.without(Self.ownersMember))
    }

    /// The scripts that own a stored definition.
    func owners(of body: JSONValue) -> Set<String> {
        guard self.canBelongToScripts, case .array(let names)? = body.object?[Self.ownersMember] else { return [] }
        var scripts: Set<String> = []
        for case .string(let name) in names { scripts.insert(name) }
        return scripts
    }

    private func migrated(_ body: JSONValue) -> JSONValue {
        switch self {
        case .protection: DefinitionMigration.protection(body)
        case .neighbor: DefinitionMigration.neighbor(body)
        default: body
        }
    }
}

extension DefinitionDocument {
    /// The export of a stored document. One that cannot be parsed is returned as it is, because it is still a backup.
    package static func exported(stored text: [UInt8]) -> [UInt8] {
        guard let stored = try? RelaxedJSON.parse(text, sizeMax: .max, valuesMax: .max).object else { return text }
        var document: JSONObject = stored
        for kind in DefinitionKind.allCases {
            guard let section = stored[kind.member], let named = section.object else { continue }
            if kind.isOnlyOne {
                document.set(kind.member, kind.exported(section))
            } else {
                let bodies = named.members.reduce(into: JSONObject()) { $0.set($1.name, kind.exported($1.value)) }
                document.set(kind.member, .object(bodies))
            }
        }
        return document == stored ? text : JSONValue.object(document).bytes(indent: 0)
    }
}

extension JSONValue {
    /// The parser has limited the depth.
    fileprivate var withoutNulls: JSONValue {
        if case .array(let elements) = self { return .array(elements.map(\.withoutNulls)) }
        guard let members = object?.members.filter({ $0.value != .null }) else { return self }
        return .object(members.reduce(into: JSONObject()) { $0.set($1.name, $1.value.withoutNulls) })
    }
}
