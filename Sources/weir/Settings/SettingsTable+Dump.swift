// The output of `--dump`.

internal import Bytes

/// Writes the settings of a run as a configuration file that gives the same settings again.
extension SettingsTable {
    /// Lists every setting of the command with its explanation, its default and the source of its value. Settings that cannot
    /// be set in a file are omitted; unset settings are comments.
    package func dump(_ settings: Settings) -> String {
        var lines = ["# Settings for weir \(settings.command.rawValue)."]
        for group in groups {
            let members = group.settings.filter { $0.commands.contains(settings.command) && $0.scope == .everywhere }
            let families = group.families.filter { $0.commands.contains(settings.command) }
            if members.isEmpty, families.isEmpty { continue }
            lines += ["", "# ---- \(group.title) ----"]
            for setting in members { lines += [""] + entry(setting, settings.value(of: setting)) }
            for family in families { lines += [""] + entry(family, settings.members(of: family)) }
        }
        return lines.joined(separator: "\n") + "\n"
    }

    private func entry(_ setting: Setting, _ value: GivenValue) -> [String] {
        var lines = comment("\(setting.help). Accepts \(setting.expected).")
        let standard = setting.defaultText.map { $0.isEmpty ? "empty" : $0 } ?? "unset"
        lines.append("# Default: \(standard)." + (value.origin == .default ? "" : " Set by \(value.origin)."))
        guard let text = value.text else { return lines + ["#\(setting.name) ="] }
        if setting.isSecret(text) { return lines + ["# The value is not shown because it contains a secret.", "#\(setting.name) ="] }
        return lines + [line(setting: setting.name, to: text)]
    }

    private func entry(_ family: SettingFamily, _ members: [String: GivenValue]) -> [String] {
        var lines = comment("\(family.help). Accepts \(family.kind.expected).")
        lines.append("#\(family.prefix)\(family.memberPlaceholder) =")
        for (member, value) in members.sorted(by: { $0.key < $1.key }) {
            lines.append("# Set by \(value.origin).")
            lines.append(line(setting: family.prefix + member, to: value.text ?? ""))
        }
        return lines
    }

    private func comment(_ text: String) -> [String] {
        wrapped(text, columns: 98).map { "# " + $0 }
    }
}

/// The line that gives the text again when it is read, with quotation marks if it needs them.
private func line(setting name: String, to text: String) -> String {
    let spelling: String? = [text, "'\(text)'", "\"\(text)\""].first {
        unquoted(ConfigurationFile.splitAtComment(" " + $0).value) == text
    }
    return spelling.map { "\(name) = \($0)" } ?? "# A file cannot hold a value with # and both kinds of quotes.\n#\(name) ="
}

/// Breaks a text at spaces into lines of at most `columns` characters; a longer word has a line of its own.
func wrapped(_ text: String, columns: Int) -> [String] {
    var lines: [String] = []
    var line = "", width = 0
    for bytes in text.utf8.split(separator: UInt8(ascii: " ")) {
        let word = Substring(bytes), wordWidth = word.unicodeScalars.count
        if width > 0, width + 1 + wordWidth > columns {
            lines.append(line)
            (line, width) = ("", 0)
        }
        if width > 0 { line += " " }
        line += word
        width += wordWidth + (width > 0 ? 1 : 0)
    }
    return line.isEmpty ? lines : lines + [line]
}
