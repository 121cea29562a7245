import Definitions
import FlowLanguage
import Foundation
import JSON
import Testing

/// Parses relaxed JSON that the test itself contains.
func json(_ text: String, sourceLocation: SourceLocation = #_sourceLocation) -> JSONValue {
    do {
        return try RelaxedJSON.parse(Array(text.utf8), sizeMax: 1 << 20)
    } catch {
        Issue.record("\(text): \(error)", sourceLocation: sourceLocation)
        return .null
    }
}

/// A definition as it is shown after parsing, on one line.
func shownAgain(_ kind: DefinitionKind, _ text: String) throws -> String {
    try Definition(kind, json: json(text)).value.json.text(indent: 0)
}

/// The message with which a body is refused.
func refusal(_ kind: DefinitionKind, _ text: String, sourceLocation: SourceLocation = #_sourceLocation) -> String {
    do {
        _ = try Definition(kind, json: json(text))
        Issue.record("accepted: \(text)", sourceLocation: sourceLocation)
        return ""
    } catch {
        return error.description
    }
}

/// Files that the project's developers share; they are not part of the repository.
enum SharedCaptures {
    static let folder: String = {
        if let shared = ProcessInfo.processInfo.environment["WEIR_SHARED"] { return shared + "/data/captures" }
        let root = #filePath.split(separator: "/", omittingEmptySubsequences: false).dropLast(4).joined(separator: "/")
        return root + "/../shared/data/captures"
    }()

    static var areThere: Bool { FileManager.default.fileExists(atPath: folder + "/ecmp.topology.json") }

    static func bytes(_ name: String) throws -> [UInt8] {
        Array(try Data(contentsOf: URL(fileURLWithPath: folder + "/" + name)))
    }
}
