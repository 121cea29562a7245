// A definition document as a user has written it, in JSON or YAML.

internal import Bytes
package import Definitions
internal import JSON
internal import YAML

package struct DefinitionText: Sendable {
    /// Without the top-level members that begin with `x-`, which hold YAML anchors.
    let json: JSONValue
    let isYAML: Bool
    /// Names that a JSON object has twice. In YAML that is an error.
    package private(set) var duplicates: [String] = []
    private let bytes: [UInt8]

    package init(_ text: [UInt8], sizeMax: Int, valuesMax: Int = .max) throws(DefinitionError) {
        let bytes = utf8Text(text) ?? text
        self.bytes = bytes
        var duplicates: [String] = []
        let parsed: JSONValue
        var isYAML = false
        do throws(JSONSyntaxError) {
            parsed = try RelaxedJSON.parse(text, sizeMax: sizeMax, valuesMax: valuesMax) { duplicates.append($0) }
        } catch {
            let looksLikeJSON = bytes.first { $0 > UInt8(ascii: " ") }.map("{[/".utf8.contains) ?? true
            guard !looksLikeJSON, text.count <= sizeMax else { throw DefinitionError(.syntax, at: "", "\(error)") }
            parsed = try Self.yaml(bytes)
            isYAML = true
        }
        json = Self.withoutExtensions(parsed)
        self.isYAML = isYAML
        self.duplicates = duplicates
    }

    private static func withoutExtensions(_ document: JSONValue) -> JSONValue {
        guard let members = document.object?.members else { return document }
        let sections = members.filter { !$0.name.utf8.starts(with: "x-".utf8) }
        return .object(sections.reduce(into: JSONObject()) { $0.set($1.name, $1.value) })
    }

    func body(of id: DefinitionID) -> JSONValue { id.path.reduce(json) { $0.object?[$1] ?? .null } }

    /// A file that was cut off after `flows:` must not prune all flows.
    func rejectEmptySections() throws(DefinitionError) {
        guard let empty = json.object?.members.first(where: { $0.value == .null }) else { return }
        throw DefinitionError(.badValue, at: empty.name, "is empty; write {} if there are none")
    }

    /// An unset variable, a stray comma or a file that was cut off must not remove a password or a condition.
    func rejectEmptyMembers(of id: DefinitionID) throws(DefinitionError) {
        // A topology may come from other tools, which write null for unknown attributes.
        let depthMax = id.kind == .topology ? 1 : RelaxedJSON.depthMax
        guard let path = body(of: id).pathOfNull(depthMax: depthMax) else { return }
        throw .emptyMember(at: path.joined(separator: "."))
    }

    private static func yaml(_ bytes: [UInt8]) throws(DefinitionError) -> JSONValue {
        do { return try YAMLReader.parse(bytes, isStrict: true) } catch {
            throw DefinitionError(.syntax, at: "", "\(error)")
        }
    }

    /// The error with its line. Most JSON is YAML too, so one search serves both.
    package func describe(_ error: DefinitionError) -> String {
        let ids = (try? DefinitionDocument(json: json))?.definitionIDs ?? []
        let id = ids.first { error.place.hasPrefix($0.title) }
        let members = error.place.dropFirst(id?.title.count ?? 0).split { ":.,[\" ".contains($0) }.map(String.init)
        let line = YAMLReader.line(of: (id?.path ?? []) + members, in: bytes)
        return line.map { "line \($0): \(error)" } ?? "\(error)"
    }
}

extension DefinitionID {
    /// How errors name the definition.
    package var title: String { kind.isOnlyOne ? kind.name : "\(kind.name) \(JSONValue.quotedPrefix(of: name))" }

    /// The members that lead to it in a document.
    var path: [String] { kind.isOnlyOne ? [kind.member] : [kind.member, name] }

    package func locating(_ error: DefinitionError) -> DefinitionError {
        DefinitionError(error.reason, at: error.place.isEmpty ? title : "\(title): \(error.place)", error.message)
    }
}

extension DefinitionError {
    static func emptyMember(at place: String) -> DefinitionError {
        DefinitionError(.badValue, at: place, "is empty; give it a value or omit it")
    }
}

extension JSONValue {
    /// The names that lead to the first member without a value.
    fileprivate func pathOfNull(depthMax: Int) -> [String]? {
        guard depthMax > 0 else { return nil }
        for member in object?.members ?? [] {
            if member.value == .null { return [member.name] }
            if let path = member.value.pathOfNull(depthMax: depthMax - 1) { return [member.name] + path }
        }
        return nil
    }
}
