// A definition document as a user has written it, in JSON or YAML.

internal import Bytes
package import Definitions
internal import JSON
internal import YAML

package struct DefinitionText: Sendable {
    /// Without the top-level members that begin with `x-`, which hold YAML anchors.
    let json: JSONValue
    let isYAML: Bool
    private let bytes: [UInt8]

    /// The part of a large text that `checkOpening` reads.
    private static let openingBytes = 64 << 10
    /// A larger text in braces was written by a program, as JSON, and is not worth a second parse.
    private static let bracedYAMLBytesMax = 16 << 20

    package init(_ text: [UInt8], sizeMax: Int, valuesMax: Int = .max) throws(DefinitionError) {
        try Self.checkOpening(of: text)
        let bytes: [UInt8]
        do { bytes = try utf8Text(text) } catch {
            throw DefinitionError(.syntax, at: "", error.message(about: "the document"))
        }
        self.bytes = bytes
        let parsed: JSONValue
        var isYAML = false
        do throws(JSONSyntaxError) {
            parsed = try StrictJSON.parse(text, sizeMax: sizeMax, valuesMax: valuesMax)
        } catch {
            guard !error.isWellFormed, Self.mayBeYAML(bytes), text.count <= sizeMax else {
                throw DefinitionError(.syntax, at: "", "\(error)")
            }
            parsed = try Self.yaml(bytes, jsonError: Self.looksLikeJSON(bytes) ? error : nil)
            isYAML = true
        }
        json = Self.withoutExtensions(parsed)
        self.isYAML = isYAML
    }

    /// Rejects a large text that begins as no definition document does, such as an export of samples. Parsing it would
    /// take several times its size in memory.
    package static func checkOpening(of text: some Collection<UInt8>) throws(DefinitionError) {
        guard text.count > openingBytes else { return }
        let prefix = withoutByteOrderMark(Array(text.prefix(openingBytes)))
        let opening = RelaxedJSON.opening(of: prefix) ?? (looksLikeJSON(prefix) ? nil : YAMLReader.opening(of: prefix))
        guard let opening else { return }
        do throws(DefinitionError) { _ = try DefinitionDocument(json: withoutExtensions(opening)) } catch {
            throw DefinitionError(error.reason, at: "", withLine(error, of: [error.place], in: prefix))
        }
    }

    private static func firstByte(of bytes: [UInt8]) -> UInt8? { bytes.first { $0 > UInt8(ascii: " ") } }

    private static func looksLikeJSON(_ bytes: [UInt8]) -> Bool {
        firstByte(of: bytes).map("{[/".utf8.contains) ?? true
    }

    private static func mayBeYAML(_ bytes: [UInt8]) -> Bool {
        guard looksLikeJSON(bytes) else { return true }
        return firstByte(of: bytes) == UInt8(ascii: "{") && bytes.count <= bracedYAMLBytesMax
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

    /// - Parameter jsonError: for a text that may be either. The parser that got further has found the real mistake.
    private static func yaml(_ bytes: [UInt8], jsonError: JSONSyntaxError?) throws(DefinitionError) -> JSONValue {
        do { return try YAMLReader.parse(bytes, isStrict: true) } catch {
            let line: Int = (error as? YAMLReader.SyntaxError)?.line ?? 0
            if let jsonError, jsonError.line >= line { throw DefinitionError(.syntax, at: "", "\(jsonError)") }
            throw DefinitionError(.syntax, at: "", "\(error)")
        }
    }

    /// The error with its line. Most JSON is YAML too, so one search serves both.
    package func describe(_ error: DefinitionError) -> String {
        let ids = (try? DefinitionDocument(json: json))?.definitionIDs ?? []
        let id = ids.first { error.place.hasPrefix($0.title) }
        let members = error.place.dropFirst(id?.title.count ?? 0).split { ":.,[]\" ".contains($0) }.map(String.init)
        return Self.withLine(error, of: (id?.path ?? []) + members, in: bytes)
    }

    private static func withLine(_ error: DefinitionError, of path: [String], in bytes: [UInt8]) -> String {
        YAMLReader.line(of: path, in: bytes).map { "line \($0): \(error)" } ?? "\(error)"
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
