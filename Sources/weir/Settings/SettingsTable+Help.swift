/// The output of `weir help`, generated from the table and therefore always up to date. Its lines have at most 96 columns.
extension SettingsTable {
    private static var columns: Int { 96 }
    private static var textColumn: Int { 34 }

    /// The help for one command, or an overview when nil. It ends with a line break.
    package func help(_ command: Command?) -> String {
        guard let command else { return overview() }
        var lines = wrapped("weir \(command.rawValue): \(command.summary)", columns: SettingsTable.columns) + [""]
        lines.append("Usage: weir \(command.usage) [--option value …] [-Dname=value …]")
        for group in groups {
            let members = group.settings.filter { $0.commands.contains(command) }
            let families = group.families.filter { $0.commands.contains(command) }
            if members.isEmpty, families.isEmpty { continue }
            lines += ["", group.title]
            for setting in members { lines += entry(setting.usage, help(setting)) }
            for family in families { lines += entry(family.usage, family.help) }
        }
        return (lines + [""] + rules()).joined(separator: "\n") + "\n"
    }

    private func overview() -> String {
        var lines = [SettingsTable.introduction, ""]
        lines += ["Usage: weir [COMMAND] [--option value …]", "", "Commands"]
        for command in Command.allCases { lines += entry(command.rawValue, command.summary) }
        for utility in Utility.allCases { lines += entry(utility.usage, utility.summary) }
        lines += ["", "Try it without a network"]
        lines += entry("weir serve --demo", "Simulate one, and serve the console at http://localhost:8008")
        lines += entry("weir serve --demo gpu", "The same with a GPU fabric and training jobs")
        lines += ["", "Exit codes"]
        for code in ExitCode.allCases { lines += entry("\(code.rawValue)", code.meaning) }
        return (lines + [""] + rules()).joined(separator: "\n") + "\n"
    }

    static let introduction: String = "Weir is a real-time analytics engine for sFlow from switches, routers and hosts."
    static let sources: String = """
        Each setting can be given as an option (--http-port 8008), a property (-Dhttp.port=8008), an environment variable \
        (WEIR_HTTP_PORT=8008) or a line in a configuration file (http.port = 8008). The command line overrides the environment, which \
        overrides configuration files. An empty value restores the default, but is an error for security settings.
        """
    static let units: String = """
        A size is a number of bytes, or has the unit K, M, G or T (also written KB or KiB; always powers of 1024). A duration is a \
        number of seconds, or has the units ms, s, m, h or d, as in 5m or 1h30m.
        """

    private func rules() -> [String] {
        wrapped(SettingsTable.sources, columns: SettingsTable.columns) + [""] + wrapped(SettingsTable.units, columns: SettingsTable.columns)
    }

    private func help(_ setting: Setting) -> String {
        guard setting.shape != .flag else { return setting.optionHelp }
        return setting.help + (setting.defaultText.map { " (default\(noBreak)\($0))" } ?? "")
    }

    /// Name on the left, text in its column; a long name has a line of its own.
    private func entry(_ name: String, _ text: String) -> [String] {
        let column = SettingsTable.textColumn
        let margin = String(repeating: " ", count: column)
        var lines = wrapped(text, columns: SettingsTable.columns - column)
            .map { margin + $0.replacing(noBreak, with: " ") }
        let left = "  " + name
        guard left.count < column - 1, let first = lines.first else { return [left] + lines }
        lines[0] = left + first.dropFirst(left.count)
        return lines
    }
}

extension Setting {
    /// A flag that is on by default is documented by its negation, since only that changes anything.
    private var isNegated: Bool { shape == .flag && defaultText == "yes" }

    var option: String { SettingName.option(isNegated ? "no." + name : name) }
    var usage: String { shape == .flag ? option : "\(option) \(placeholder)" }
    var optionHelp: String { isNegated ? "Do not " + help.lowercasedFirst : help }
}

extension SettingFamily {
    var usage: String { "\(SettingName.option(prefix))\(memberPlaceholder) \(kind.placeholder)" }
}

/// Keeps "(default 1)" on one line.
private let noBreak = "\u{A0}"

extension String {
    fileprivate var lowercasedFirst: String { prefix(1).lowercased() + dropFirst() }
}
