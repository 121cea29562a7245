/// The source of a value, for error messages and `--dump`.
package enum Origin: Hashable, Sendable, CustomStringConvertible {
    case `default`
    /// Lines count from 1.
    case file(path: String, line: Int)
    case environment(variable: String)
    /// The option as it was written: `--sflow-port`.
    case option(String)
    /// An argument without a name.
    case argument
    /// `-Dname=value` on the command line, or in the environment variable `variable`.
    case property(name: String, variable: String?)

    package var description: String {
        switch self {
        case .default: "default"
        case .file(let path, let line): "\(printable(path)) line \(line)"
        case .environment(let variable): "environment variable \(printable(variable))"
        case .option(let option): printable(option)
        case .argument: "the command line"
        case .property(let name, let variable):
            "-D\(printable(name))" + (variable.map { " in environment variable \($0)" } ?? "")
        }
    }

    /// The name of a setting in the notation of this source.
    func spelling(of name: String) -> String {
        switch self {
        case .default, .file: name
        case .environment: SettingName.environmentVariable(name)
        case .option, .argument: SettingName.option(name)
        case .property: "-D" + name
        }
    }
}

/// Makes text from outside fit for one line of an error message: hides the secrets of URLs, escapes control characters, and
/// cuts the text after 80 characters.
func printable(_ text: String) -> String {
    var result = ""
    // Counts scalars, because a single character can be arbitrarily long.
    for (count, scalar) in redacted(text).unicodeScalars.enumerated() {
        if count == 80 { return result + "…" }
        let isControl = scalar.properties.generalCategory == .control || scalar.properties.generalCategory == .format
        if isControl || scalar.value == 0x2028 || scalar.value == 0x2029 {
            result += "\\u{" + String(scalar.value, radix: 16) + "}"
        } else {
            result.unicodeScalars.append(scalar)
        }
    }
    return result
}
