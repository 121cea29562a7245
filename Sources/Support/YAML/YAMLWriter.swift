// Writes JSON values in YAML's block style, so that readers of both YAML 1.1 and 1.2 get the same values.

package import JSON

package enum YAMLWriter {
    private static let keywords: Set = ["y", "n", "yes", "no", "on", "off", "true", "false", "null"]

    package static func text(_ value: JSONValue) -> String { lines(value).joined(separator: "\n") + "\n" }

    package static func lines(_ value: JSONValue) -> [String] {
        switch value {
        case .object(let object) where !object.isEmpty:
            object.members.flatMap { member in
                let (key, nested) = (scalar(member.name), lines(member.value))
                return isBlock(member.value) ? [key + ":"] + nested.map { "  " + $0 } : ["\(key): \(nested[0])"]
            }
        case .array(let elements) where !elements.isEmpty:
            elements.flatMap { lines($0).enumerated().map { ($0 == 0 ? "- " : "  ") + $1 } }
        case .string(let text): [scalar(text)]
        default: [value.text(indent: 0)]
        }
    }

    private static func isBlock(_ value: JSONValue) -> Bool {
        if case .array(let elements) = value { !elements.isEmpty } else { value.object?.isEmpty == false }
    }

    private static func scalar(_ text: String) -> String {
        let isWord = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "_-.,/=*".contains($0)) }
        if isWord, text.first?.isLetter == true, !keywords.contains(text.lowercased()) { return text }
        return JSONValue.string(text).text(indent: 0).unicodeScalars.map(escaped).joined()
    }

    /// JSON allows these characters in strings, but YAML rejects them or takes them for line breaks.
    private static func escaped(_ scalar: Unicode.Scalar) -> String {
        switch scalar.value {
        case 0x7F...0x9F: "\\x" + String(scalar.value, radix: 16)
        case 0x2028, 0x2029, 0xFEFF, 0xFFFE, 0xFFFF: "\\u" + String(scalar.value, radix: 16)
        default: String(scalar)
        }
    }
}
