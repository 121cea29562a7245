// Parses the bytes of a configuration file into assignments.

internal import Bytes

/// The text of a configuration file: `name = value` lines, blank lines, and lines whose first character is `#`.
///
/// The format is the subset of Java's properties that sFlow-RT's `conf.d` files use. A `#` after a blank begins a comment, except
/// between quotation marks; any other belongs to the value, as in a URL. White space around name and value is ignored, and so are
/// quotation marks around a value. All line ends are accepted.
struct ConfigurationFile {
    struct Entry: Hashable {
        let name: String
        let value: String
        /// Number of the line; the first is 1.
        let line: Int
    }

    struct Fault: Hashable {
        let line: Int
        /// Continues "weir.conf line 3: ".
        let text: String
    }

    /// Longest line. No reasonable line is longer, and the limit bounds the length of error messages.
    static let maximumLineBytes = 65_536
    /// Number of faults at which reading stops: the file is then something else, such as an image.
    static let maximumFaultCount = 20

    private(set) var entries: [Entry] = []
    private(set) var faults: [Fault] = []

    init(_ bytes: [UInt8]) {
        let text: [UInt8]
        do { text = try utf8Text(bytes) } catch {
            faults.append(Fault(line: error.line, text: "not UTF-8 text; save the file as UTF-8"))
            return
        }
        for (index, line) in lines(of: text).enumerated() {
            guard faults.count < ConfigurationFile.maximumFaultCount else {
                faults.append(Fault(line: index, text: "too many errors; the rest of the file is ignored"))
                return
            }
            readLine(line, number: index + 1)
        }
    }

    private mutating func readLine(_ bytes: ArraySlice<UInt8>, number: Int) {
        func fault(_ text: String) { faults.append(Fault(line: number, text: text)) }
        guard bytes.count <= ConfigurationFile.maximumLineBytes else {
            return fault("longer than \(ConfigurationFile.maximumLineBytes) bytes")
        }
        let line = trimmed(String(decoding: bytes, as: UTF8.self))
        if line.isEmpty || line.utf8.first == UInt8(ascii: "#") { return }
        guard let equals = line.utf8.firstIndex(of: UInt8(ascii: "=")) else {
            // Java's properties also allow a space or colon there, and the value may be a password.
            let name = String(line.unicodeScalars.prefix { $0 != ":" && !$0.properties.isWhitespace })
            if case .setting(let setting, _) = SettingsTable.weir.match(name), setting.isSecret(line) {
                return fault("expected = after \(printable(name))")
            }
            return fault("expected name = value, found: \(printable(line))")
        }
        let name = trimmed(String(line[..<equals]))
        guard !name.isEmpty else { return fault("missing name before =: \(printable(line))") }
        let (value, comment) = ConfigurationFile.splitAtComment(String(line[line.utf8.index(after: equals)...]))
        if mayBelong(comment, to: value, of: name) {
            return fault("\(printable(name)): # begins a comment; put the value in quotes, or a blank after the #")
        }
        entries.append(Entry(name: name, value: value, line: number))
    }

    /// Whether the comment may be the value, as in `color = #f00`, or the end of a secret, whose loss nothing would show.
    private func mayBelong(_ comment: String, to value: String, of name: String) -> Bool {
        guard let first = comment.unicodeScalars.first else { return false }
        if first.properties.isWhitespace { return false }
        if value.isEmpty { return true }
        guard case .setting(let setting, _) = SettingsTable.weir.match(name) else { return false }
        let isQuoted: Bool = unquoted(value) != value
        if isQuoted { return false }
        return setting.isSecret(value)
    }

    /// - Parameter text: what follows the `=`.
    /// - Returns: the value with its quotation marks, and what follows the `#`.
    static func splitAtComment(_ text: String) -> (value: String, comment: String) {
        let scalars: String.UnicodeScalarView = text.unicodeScalars
        var index: String.Index = scalars.startIndex
        var followsBlank = false
        // Only a value or a part of a list can be quoted. Any other mark is an apostrophe.
        var beginsPart = true
        while index < scalars.endIndex {
            let scalar: Unicode.Scalar = scalars[index]
            let rest: Substring.UnicodeScalarView = scalars[scalars.index(after: index)...]
            switch scalar {
            case "#" where followsBlank: return (trimmed(String(scalars[..<index])), String(rest))
            case "\"", "'":
                let closingMark: String.Index? = beginsPart ? rest.firstIndex(of: scalar) : nil
                if let closingMark { index = closingMark }
            default: break
            }
            followsBlank = scalar.properties.isWhitespace
            if !followsBlank { beginsPart = scalar == "," }
            index = scalars.index(after: index)
        }
        return (trimmed(text), "")
    }
}
