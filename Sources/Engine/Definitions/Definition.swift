// Definitions of any kind, and changes to them.

package import FlowLanguage
package import JSON
package import NetworkTopology
package import Protection

/// The type of one kind of definition. Everything that is the same for all its values is in the table of
/// `DefinitionKind`.
package protocol DefinitionValue: Equatable, Sendable {
    /// Parses the body of a PUT, or a part of a document.
    init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError)
    /// The form that is stored, including secrets. Responses use `DefinitionSet.json(of:name:)`.
    var json: JSONValue { get }

    /// The number of items in its lists, such as prefixes.
    var itemCount: Int { get }
    /// Throws if it conflicts with other definitions of the set to which it was just added.
    func checkConflicts(in set: DefinitionSet, name: String) throws(DefinitionError)
    /// Warnings about names that it refers to and that do not exist.
    func warnings(in scope: NameScope) -> [DefinitionWarning]
}

extension DefinitionValue {
    package var itemCount: Int { 0 }
    package func checkConflicts(in set: DefinitionSet, name: String) throws(DefinitionError) {}
    package func warnings(in scope: NameScope) -> [DefinitionWarning] { [] }

    static var kind: DefinitionKind {
        guard let kind = kindsByType[ObjectIdentifier(self)] else {
            preconditionFailure("\(self) has no entry in DefinitionKind")
        }
        return kind
    }

    fileprivate func isEqual(to other: any DefinitionValue) -> Bool { self == other as? Self }
}

private let kindsByType = Dictionary(
    uniqueKeysWithValues: DefinitionKind.allCases.map { (ObjectIdentifier($0.valueType), $0) })

/// One definition of any kind, parsed and checked on its own.
package struct Definition: Equatable, Sendable {
    package let value: any DefinitionValue
    package var kind: DefinitionKind { type(of: value).kind }

    package init(_ value: any DefinitionValue) { self.value = value }

    package init(_ kind: DefinitionKind, json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError)
    {
        do throws(DefinitionError) {
            value = try kind.valueType.init(json: json, &warnings)
        } catch {
            // A missing member may just be misspelt: then report the misspelt one.
            throw error.reason == .missing ? warnings.refusal() ?? error : error
        }
    }

    package static func flow(_ flow: FlowDefinition) -> Definition { Definition(flow) }
    package static func topology(_ topology: Topology) -> Definition { Definition(topology) }
    package static func protection(_ protection: ProtectionDefinition) -> Definition { Definition(protection) }
    package static func baseline(_ baseline: Baseline) -> Definition { Definition(baseline) }

    package static func == (a: Definition, b: Definition) -> Bool { a.value.isEqual(to: b.value) }
}

/// A change requested by a PUT, a DELETE, or the server itself.
package enum DefinitionChange: Equatable, Sendable {
    /// The name is ignored for kinds of which there is only one.
    case put(name: String, Definition)
    /// Deleting something that does not exist is no error. Deleting the topology makes it empty.
    case delete(DefinitionKind, name: String)
    /// The same on behalf of a script, which then owns the definition.
    case putByScript(name: String, Definition, script: String)
    /// Ends a script's ownership of a definition, and deletes it unless another script owns it too.
    case release(DefinitionID, script: String)
    /// A flow definition that the server needs for a while, for instance for a scrape. It is shown like any other and
    /// not stored. Refused if a user's definition has the name.
    case putTemporary(name: String, FlowDefinition)
    /// Removes such a flow, unless a user has defined one of the same name since.
    case deleteTemporary(name: String)
    /// Stores or forgets an operator's decision not to mitigate an attack.
    case ignoreAttack(name: String, Bool)
    /// Stores the tunnels that DDoS detection has learned.
    case establishTunnels(EstablishedTunnels)
    /// Sets the mode of protection to `watch`, and records that files must not undo it.
    case emergencyStop

    /// The change on behalf of a script, if there is one.
    package func by(_ script: String?) -> DefinitionChange {
        guard let script, case .put(let name, let definition) = self else { return self }
        return .putByScript(name: name, definition, script: script)
    }

    package var kind: DefinitionKind {
        switch self {
        case .put(_, let definition), .putByScript(_, let definition, _): definition.kind
        case .release(let id, _): id.kind
        case .delete(let kind, _): kind
        case .putTemporary, .deleteTemporary: .flow
        case .ignoreAttack, .establishTunnels: .baseline
        case .emergencyStop: .protection
        }
    }
}
