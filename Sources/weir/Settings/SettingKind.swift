// Converts text to a value and back, for each kind of setting.

internal import Bytes

/// The texts that a setting accepts, and their Swift values.
///
/// This is separate from the settings, because it is the only place where text becomes a value: the resolver uses it for
/// checks, the typed access for reading, and dump and help for printing. The text never has surrounding white space.
package struct SettingKind<Value: Sendable>: Sendable {
    /// Completes the sentence "expected …".
    let expected: String
    /// Stands for the value in the help: PORT in `--sflow-port PORT`.
    let placeholder: String
    let shape: SettingShape
    /// Parses a text; nil when it is not acceptable.
    let parse: @Sendable (String) -> Value?
    /// Converts a value to its canonical text, which `parse` converts back to the same value; nil for "not set".
    let format: @Sendable (Value) -> String?
    /// What is wrong with a text that `parse` rejects; nil where `expected` says it.
    var problem: @Sendable (String) -> String? = { _ in nil }

    init(
        expected: String, placeholder: String, shape: SettingShape = .value,
        parse: @escaping @Sendable (String) -> Value?, format: @escaping @Sendable (Value) -> String?
    ) {
        self.expected = expected
        self.placeholder = placeholder
        self.shape = shape
        self.parse = parse
        self.format = format
    }

    func explaining(_ problem: @escaping @Sendable (String) -> String?) -> SettingKind {
        var kind: SettingKind = self
        kind.problem = problem
        return kind
    }
}

/// The way in which a setting is given on the command line, and the meaning of an empty value.
package enum SettingShape: Sendable {
    /// One value. An empty text restores the default.
    case value
    /// One value, which may be the empty text.
    case text
    /// Yes or no: the option alone means yes, `--no-…` means no.
    case flag
    /// Parts separated by commas; on the command line, the parts of repeated options are combined.
    case list
}

extension SettingKind {
    /// A setting that may be unset.
    static func optional<Wrapped>(_ kind: SettingKind<Wrapped>) -> SettingKind where Value == Wrapped? {
        SettingKind(
            expected: kind.expected, placeholder: kind.placeholder, shape: kind.shape,
            parse: { text in kind.parse(text).map { .some($0) } },
            format: { value in value.flatMap(kind.format) }
        ).explaining(kind.problem)
    }

    /// Parts separated by commas; white space around them and empty parts are ignored.
    static func list<Element>(of kind: SettingKind<Element>) -> SettingKind where Value == [Element] {
        SettingKind(
            expected: "\(kind.expected), or several separated by commas", placeholder: "\(kind.placeholder)[,…]",
            shape: .list,
            parse: { text in
                var elements: [Element] = []
                for part in listParts(of: text) {
                    guard let element = kind.parse(part) else { return nil }
                    elements.append(element)
                }
                return elements
            },
            format: { elements in
                elements.isEmpty ? nil : elements.compactMap(kind.format).joined(separator: ",")
            }
        ).explaining { listParts(of: $0).compactMap(kind.problem).first }
    }
}

private func listParts(of text: String) -> [String] {
    text.utf8.split(separator: UInt8(ascii: ",")).map { unquoted(trimmed(String(Substring($0)))) }.filter { !$0.isEmpty }
}

extension SettingKind where Value: CaseIterable & RawRepresentable, Value.RawValue == String {
    /// One of the cases of an enumeration, in upper or lower case.
    static var choice: SettingKind {
        let words = Value.allCases.map(\.rawValue)
        return SettingKind(
            expected: enumeration(of: words), placeholder: words.joined(separator: "|"),
            parse: { Value(rawValue: $0.lowercased()) }, format: { $0.rawValue })
    }
}

extension SettingKind where Value == LogLevel {
    /// Also accepts `warn`, the spelling of most other programs.
    static var logLevel: SettingKind {
        let choice = SettingKind.choice
        return SettingKind(
            expected: choice.expected, placeholder: choice.placeholder,
            parse: { $0.lowercased() == "warn" ? .warning : choice.parse($0) }, format: choice.format)
    }
}

extension SettingKind where Value == Bool {
    /// sFlow-RT accepts yes and no; the other words are what people try.
    static var boolean: SettingKind {
        SettingKind(
            expected: "yes or no", placeholder: "yes|no", shape: .flag,
            parse: { text in
                switch text.lowercased() {
                case "yes", "true", "on", "1": true
                case "no", "false", "off", "0": false
                default: nil
                }
            },
            format: { $0 ? "yes" : "no" })
    }
}

extension SettingKind where Value == Demo {
    /// A flag that also accepts the name of a fabric.
    static var demo: SettingKind {
        SettingKind(
            expected: "yes, no, fabric or gpu", placeholder: "yes|no|fabric|gpu", shape: .flag,
            parse: { text in SettingKind<Bool>.boolean.parse(text).map { $0 ? .yes : .no } ?? Demo(rawValue: text.lowercased()) },
            format: { $0.rawValue })
    }
}

extension SettingKind where Value == String {
    static var text: SettingKind {
        SettingKind(expected: "a string", placeholder: "TEXT", parse: nonEmpty, format: { $0 })
    }

    /// A text for which empty is a value and does not restore the default.
    static var textOrEmpty: SettingKind {
        SettingKind(expected: "a string", placeholder: "TEXT", shape: .text, parse: { $0 }, format: { $0 })
    }

    static var file: SettingKind {
        SettingKind(expected: "a file name", placeholder: "FILE", parse: nonEmpty, format: { $0 })
    }

    static var directory: SettingKind {
        SettingKind(expected: "a directory", placeholder: "DIR", parse: nonEmpty, format: { $0 })
    }

    /// The name of a metric: no white space, at most 128 bytes.
    static var metricName: SettingKind {
        SettingKind(
            expected: "a metric name", placeholder: "METRIC",
            parse: { text in
                let isName = (1...128).contains(text.utf8.count) && text.utf8.allSatisfy { (0x21...0x7E).contains($0) }
                return isName ? text : nil
            },
            format: { $0 })
    }

    /// The name of a node in the cluster, with the limit of the messages between nodes (`ClusterLimits.nameBytesMax`).
    static var nodeName: SettingKind {
        SettingKind(
            expected: "a name of at most 253 bytes", placeholder: "NAME",
            parse: { (1...253).contains($0.utf8.count) ? $0 : nil }, format: { $0 })
    }

    /// A part of the names of Kubernetes objects.
    static var clusterName: SettingKind {
        SettingKind(
            expected: "1 to 32 lowercase letters, digits and inner hyphens", placeholder: "NAME",
            parse: { text in
                let hasValidCharacters = text.utf8.allSatisfy("abcdefghijklmnopqrstuvwxyz0123456789-".utf8.contains)
                let hasOuterHyphen = text.hasPrefix("-") || text.hasSuffix("-")
                return (1...32).contains(text.utf8.count) && hasValidCharacters && !hasOuterHyphen ? text : nil
            },
            format: { $0 })
    }

    static var clusterID: SettingKind {
        SettingKind(
            expected: "a cluster ID of 16 hexadecimal digits", placeholder: "ID",
            parse: { $0.utf8.count == 16 && $0.utf8.allSatisfy("0123456789abcdefABCDEF".utf8.contains) ? $0 : nil }, format: { $0 })
    }

    @Sendable private static func nonEmpty(_ text: String) -> String? { text.isEmpty ? nil : text }
}

extension SettingKind where Value == String? {
    /// A text, or a word for no, which becomes nil.
    static var textOrNo: SettingKind {
        SettingKind(
            expected: "a string, or no", placeholder: "TEXT|no",
            parse: { text in
                if text.isEmpty { return nil }
                if SettingKind<Bool>.boolean.parse(text) == false { return .some(nil) }
                return text
            },
            format: { $0 ?? "no" })
    }
}

/// The text without white space around it, including the no-break spaces of text pasted from web pages. It compares scalars, not
/// characters, so that a space is removed even if a combining mark follows it.
func trimmed(_ text: String) -> String {
    let start = text.unicodeScalars.drop(while: \.properties.isWhitespace)
    guard let last = start.lastIndex(where: { !$0.properties.isWhitespace }) else { return "" }
    return String(start[...last])
}
