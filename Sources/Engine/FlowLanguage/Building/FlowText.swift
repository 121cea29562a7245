// Writes the flow language: the inverse of `TermReader` and `FilterReader`. Workers receive definitions as text, and
// this is the only code that puts keys and filters together, so no name or value can become syntax.
//
// Some filters appear in responses and stored definitions, so quotes and parentheses are part of the API.

internal import Bytes

enum FlowText {
    // MARK: Keys

    /// An argument of a key function.
    enum Argument {
        /// A key or a nested function, as this type has written it.
        case key(String)
        /// The same, with brackets even if it needs none.
        case bracketedKey(String)
        case text(String)
    }

    /// What ends or divides a key, in a list of keys or in a filter.
    private static let keyDelimiters: Set<Unicode.Scalar> = Set(#"\:[], =!~&|()'""#.unicodeScalars)

    static func function(_ name: String, _ arguments: [Argument]) -> String {
        let texts: [String] = arguments.map { argument in
            switch argument {
            case .key(let key): key.utf8.contains(UInt8(ascii: ":")) ? "[\(key)]" : key
            case .bracketedKey(let key): "[\(key)]"
            case .text(let text): escaping(keyDelimiters.contains, in: text)
            }
        }
        return ([name] + texts).joined(separator: ":")
    }

    /// A key that a user has written, in a form that is also valid in a filter.
    static func key(_ term: Term) -> String {
        let texts: [String] = term.parts.map { part in
            part.nested.map { "[\(key($0))]" } ?? escaping(keyDelimiters.contains, in: part.text)
        }
        return texts.joined(separator: ":")
    }

    // MARK: Values

    /// The value that a comparison has for a key without one.
    static let missing: String = "null"

    private static let wordPunctuation: Set<UInt8> = Set(".:/_+-".utf8)

    /// A number, an address or a keyword. It has quotes only if it needs them.
    static func word(_ text: String) -> String {
        let isBare: Bool = text.utf8.allSatisfy { $0.isLetterOrDigit || wordPunctuation.contains($0) }
        return isBare && !text.isEmpty ? text : quoted(text)
    }

    static func quoted(_ text: String) -> String {
        "\"" + escaping({ $0 == "\"" || $0 == "\\" }, in: text) + "\""
    }

    /// A regular expression for the texts that consist of these parts, with anything between them.
    static func pattern(ofParts parts: [String]) -> String {
        func isPunctuation(_ scalar: Unicode.Scalar) -> Bool {
            scalar.isASCII && !UInt8(ascii: scalar).isLetterOrDigit && scalar != "_"
        }
        return "\"" + parts.map { escaping(isPunctuation, in: $0) }.joined(separator: ".*") + "\""
    }

    private static func escaping(_ isSpecial: (Unicode.Scalar) -> Bool, in text: String) -> String {
        var escaped: String = ""
        for scalar in text.unicodeScalars {
            if isSpecial(scalar) { escaped += "\\" }
            escaped.unicodeScalars.append(scalar)
        }
        return escaped
    }

    // MARK: Filters

    enum Operator: String {
        case equal = "="
        case notEqual = "!="
        case matches = "~"
    }

    /// - Parameter values: as this type has written them; at least one.
    static func comparison(_ key: String, _ comparator: Operator, _ values: [String]) -> String {
        key + comparator.rawValue + values.joined(separator: ",")
    }

    static func conjunction(_ operands: [String]) -> String { operands.joined(separator: "&") }
    static func disjunction(_ operands: [String]) -> String { operands.joined(separator: "|") }
    static func negation(_ filter: String) -> String { "!" + parenthesized(filter) }
    static func parenthesized(_ filter: String) -> String { "(\(filter))" }

    static func filter(_ tokens: [SampleFilter.Token]) -> String {
        let texts: [String] = tokens.map { token in
            switch token {
            case .operand(let text): text
            case .symbol(let symbol): symbol.rawValue
            }
        }
        return texts.joined()
    }
}
