// The manual page and the Markdown reference of the settings, generated from the table so that they always match the
// program.

extension SettingsTable {
    /// weir(1) in roff format.
    package func manualPage(version: String) -> String {
        var lines = [
            ".TH WEIR 1 \"\" \"weir \(roff(version))\" \"Weir manual\"", ".nh", ".ad l", ".SH NAME",
            "weir \\- real-time sFlow analytics",
            ".SH SYNOPSIS", ".B weir", "[\\fICOMMAND\\fR] [\\fIOPTION\\fR...]", ".SH DESCRIPTION",
            roff(SettingsTable.introduction), ".PP",
            roff(SettingsTable.sources), ".PP", roff(SettingsTable.units), ".SH COMMANDS",
        ]
        func item(_ term: String, _ text: String) { lines += [".TP", "\\fB\(roff(term))\\fR", roff(text)] }
        for command in Command.allCases { item(command.usage, command.summary) }
        for utility in Utility.allCases { item(utility.usage, utility.summary) }
        lines.append(".SH OPTIONS")
        for group in groups {
            lines.append(".SS \(roff(group.title))")
            for setting in group.settings {
                let standard = setting.shape == .flag ? nil : setting.defaultText.map { " Default: \($0)." }
                let aliases = setting.aliases.filter { $0.warning == nil }.map {
                    " Alias: \(SettingName.option($0.name))."
                }.joined()
                item(
                    setting.usage,
                    "\(setting.optionHelp).\(standard ?? "")\(aliases) Commands: \(names(of: setting.commands)).")
            }
            for family in group.families {
                item(family.usage, "\(family.help). Commands: \(names(of: family.commands)).")
            }
        }
        lines.append(".SH EXIT STATUS")
        for code in ExitCode.allCases { item("\(code.rawValue)", code.meaning) }
        lines.append(".SH ENVIRONMENT")
        item("WEIR_NAME", "Sets the setting NAME: WEIR_HTTP_PORT=8008 is equivalent to --http-port 8008.")
        item("RTPROP", "Properties in the form -Dname=value, as for sFlow-RT's start script.")
        lines.append(".SH FILES")
        item(
            "/etc/weir/*.conf",
            "Configuration files of the systemd units in the Debian package. Weir reads only files named by --config.")
        item("/usr/share/doc/weir/deploy/docs/", "The operator's manual.")
        lines.append(".SH EXAMPLES")
        item("weir serve --demo", "Serve the web UI at http://localhost:8008 with simulated traffic.")
        item("weir serve --config /etc/weir/weir.conf --check", "Validate a configuration before a restart.")
        item("weir doctor leaf1", "Diagnose why the agent leaf1 is not reporting.")
        return lines.joined(separator: "\n") + "\n"
    }

    package func markdownReference() -> String {
        var lines = ["# Settings reference", "", SettingsTable.sources, "", SettingsTable.units]
        func row(_ name: String, _ standard: String, _ text: String, _ commands: Set<Command>) {
            lines.append(markdownRow(["`\(name)`", standard, text, names(of: commands)]))
        }
        for group in groups {
            lines += [
                "", "## \(group.title)", "", "| Setting | Default | Description | Commands |",
                "| --- | --- | --- | --- |",
            ]
            for setting in group.settings {
                var text = "\(setting.help). Accepts \(setting.expected)."
                text += setting.aliases.map { " \($0.warning == nil ? "Alias" : "Deprecated alias"): `\($0.name)`." }
                    .joined()
                switch setting.scope {
                case .everywhere: break
                case .outsideFiles: text += " Not valid in a configuration file."
                case .commandLineOnly: text += " Command line only."
                }
                // Placeholders and URL patterns would otherwise be rendered as formulas and links.
                text = text.split(separator: " ").map {
                    $0.contains("${") || $0.contains("://") ? codeSpan($0) : String($0)
                }
                .joined(separator: " ")
                row(setting.name, setting.defaultText.map { "`\($0)`" } ?? "", text, setting.commands)
            }
            for family in group.families {
                row(family.prefix + family.memberPlaceholder, "", family.help + ".", family.commands)
            }
        }
        lines += ["", "## Exit codes", "", "| Code | Meaning |", "| --- | --- |"]
        lines += ExitCode.allCases.map { markdownRow(["\($0.rawValue)", $0.meaning]) }
        return lines.joined(separator: "\n") + "\n"
    }

    private func names(of commands: Set<Command>) -> String {
        commands.count == Command.allCases.count
            ? "all" : Command.allCases.filter(commands.contains).map(\.rawValue).joined(separator: ", ")
    }

    /// Encloses a word in backticks, leaving the punctuation around it outside.
    private func codeSpan(_ word: Substring) -> String {
        let opening = word.prefix { $0 == "(" }
        let closing = String(word.reversed().prefix { ".,;)".contains($0) }.reversed())
        return "\(opening)`\(word.dropFirst(opening.count).dropLast(closing.count))`\(closing)"
    }

    /// Escapes a line of text. The result is ASCII, and cannot be mistaken for a roff request.
    private func roff(_ text: String) -> String {
        var result = text.hasPrefix(".") ? "\\&" : ""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\\": result += "\\e"
            case "-": result += "\\-"
            case "'": result += "\\(aq"
            case "…": result += "..."
            case _ where scalar.isASCII: result.unicodeScalars.append(scalar)
            default:
                let digits = String(scalar.value, radix: 16, uppercase: true)
                result += "\\[u\(String(repeating: "0", count: max(0, 4 - digits.count)))\(digits)]"
            }
        }
        return result
    }
}

package func markdownRow(_ cells: [String]) -> String {
    "| " + cells.map { $0.replacing("|", with: "\\|") }.joined(separator: " | ") + " |"
}
