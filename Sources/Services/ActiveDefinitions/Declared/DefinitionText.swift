// A definition document as a user has written it, in JSON or YAML.

internal import Bytes
package import Definitions
internal import JSON
internal import YAML

package struct DefinitionText: Sendable {
    let json: JSONValue
    /// Names that a JSON object has twice. In YAML that is an error.
    package private(set) var duplicates: [String] = []
    private let bytes: [UInt8]

    package init(_ text: [UInt8], sizeMax: Int, valuesMax: Int = .max) throws(DefinitionError) {
        bytes = utf8Text(text) ?? text
        var duplicates: [String] = []
        do throws(JSONSyntaxError) {
            json = try RelaxedJSON.parse(text, sizeMax: sizeMax, valuesMax: valuesMax) { duplicates.append($0) }
        } catch {
            let looksLikeJSON = bytes.first { $0 > UInt8(ascii: " ") }.map("{[/".utf8.contains) ?? true
            guard !looksLikeJSON, text.count <= sizeMax else { throw DefinitionError(.syntax, at: "", "\(error)") }
            json = try Self.yaml(bytes)
        }
        self.duplicates = duplicates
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
