// The text format of Prometheus (exposition format 0.0.4): lines of `name{label="value"} number`.

package enum PrometheusText {
    /// A metric name: characters other than letters, digits and `_` become `_`.
    package static func name(_ text: String) -> String {
        let name = String(
            decoding: text.utf8.map { isNameByte($0) ? $0 : UInt8(ascii: "_") }, as: UTF8.self)
        return name.utf8.first.map { (0x30...0x39).contains($0) } == true ? "_" + name : name
    }

    /// The lines before the values of a metric.
    package static func family(_ name: String, help: String, type: String) -> String {
        "# HELP \(name) \(escaped(help, quotes: false))\n# TYPE \(name) \(type)\n"
    }

    /// Labels in the form `a="b",c="d"`, with escaped values.
    package static func labels(_ labels: [(name: String, value: String)]) -> String {
        labels.map { "\($0.name)=\"\(escaped($0.value))\"" }.joined(separator: ",")
    }

    /// - Parameter quotes: whether to escape quotation marks as well, as in label values.
    package static func escaped(_ value: String, quotes: Bool = true) -> String {
        guard value.utf8.contains(where: needsEscape) else { return value }
        return value.unicodeScalars.reduce(into: "") { text, scalar in
            switch scalar {
            case "\\": text += "\\\\"
            case "\"" where quotes: text += "\\\""
            case "\n": text += "\\n"
            default: text.unicodeScalars.append(scalar)
            }
        }
    }

    static func needsEscape(_ byte: UInt8) -> Bool { byte == 0x5C || byte == 0x22 || byte == 0x0A }

    private static func isNameByte(_ byte: UInt8) -> Bool {
        (0x30...0x39).contains(byte) || (0x41...0x5A).contains(byte) || (0x61...0x7A).contains(byte) || byte == 0x5F
    }
}
