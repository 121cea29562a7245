// Shell completion scripts, generated from the table so that they always match the options.

extension SettingsTable {
    package func completion(for shell: Shell) -> String {
        let lines: [String] =
            switch shell {
            case .bash: bashCompletion()
            case .zsh: zshCompletion()
            case .fish: fishCompletion()
            }
        return lines.joined(separator: "\n") + "\n"
    }

    /// What can follow an option or a command.
    private enum Argument: Equatable {
        case none, any, file, directory
        case words([String])
    }

    private struct Option {
        let name: String
        let summary: String
        let argument: Argument
    }

    private struct Subcommand {
        let name: String
        let summary: String
        let options: [Option]
        let positionals: [Argument]
    }

    private var subcommands: [Subcommand] {
        let commands = Command.allCases.map { command in
            Subcommand(
                name: command.rawValue, summary: command.summary,
                options: settings.filter { $0.commands.contains(command) }.map { setting in
                    // The first clause fits into a completion menu.
                    let summary = setting.optionHelp.split(separator: "; ")[0].split(separator: ". ")[0]
                    return Option(name: setting.option, summary: String(summary), argument: argument(of: setting))
                },
                positionals: command.positionals.compactMap { name in
                    settings.first { $0.name == name }.map(argument(of:))
                })
        }
        return commands
            + Utility.allCases.map {
                Subcommand(
                    name: $0.rawValue, summary: $0.summary, options: [],
                    positionals: $0.arguments.isEmpty ? [] : [.words($0.arguments)])
            }
    }

    private func argument(of setting: Setting) -> Argument {
        if setting.shape == .flag { return .none }
        if setting.placeholder.hasPrefix("FILE") || setting.name == SettingKeys.shared.appSource.setting.name {
            return .file
        }
        if setting.placeholder.hasPrefix("DIR") { return .directory }
        // Only the placeholder of an enumeration is in lower case: it lists the choices.
        let choices = setting.placeholder.split(separator: "|").map(String.init)
        return choices.count > 1 && setting.placeholder == setting.placeholder.lowercased() ? .words(choices) : .any
    }

    // MARK: bash

    private func bashCompletion() -> [String] {
        func reply(_ argument: Argument) -> String {
            switch argument {
            case .none, .any: ":"
            case .file: "_weir_reply -o filenames -f"
            case .directory: "_weir_reply -o filenames -d"
            case .words(let words): "_weir_reply -W '\(words.joined(separator: " "))'"
            }
        }
        var values: [String] = []
        var positionals: [String] = []
        var options: [String] = []
        for command in subcommands {
            for option in command.options where option.argument != .none {
                let line = "        \(option.name)) \(reply(option.argument)); return ;;"
                if !values.contains(line) { values.append(line) }
            }
            for (index, argument) in command.positionals.enumerated() {
                positionals.append("            \(command.name):\(index + 2)) \(reply(argument)); return ;;")
            }
            if !command.options.isEmpty {
                options.append("        \(command.name)) \(reply(.words(command.options.map(\.name)))) ;;")
            }
        }
        return [
            "# bash completion for weir", "_weir_reply() {",
            "    [[ $1 == -o ]] && compopt -o filenames 2>/dev/null",
            "    mapfile -t COMPREPLY < <(compgen \"$@\" -- \"$cur\")", "}", "", "_weir() {",
            "    local cur=${COMP_WORDS[COMP_CWORD]} prev=${COMP_WORDS[COMP_CWORD - 1]} command=${COMP_WORDS[1]}",
            "    COMPREPLY=()", "    # bash splits --option=value at the equals sign.",
            "    if [[ $cur == = ]]; then cur=; elif [[ $prev == = ]]; then prev=${COMP_WORDS[COMP_CWORD - 2]}; fi",
            "    [[ $command == -* ]] && command=serve", "    case $prev in",
        ] + values + [
            "    esac", "    if [[ $cur != -* ]]; then", "        case $command:$COMP_CWORD in",
            "            *:1) \(reply(.words(subcommands.map(\.name)))); return ;;",
        ] + positionals + ["        esac", "    fi", "    case $command in"] + options + [
            "    esac", "}", "complete -F _weir weir",
        ]
    }

    // MARK: zsh

    private func zshCompletion() -> [String] {
        func quoted(_ text: String) -> String { "'" + text.replacing("'", with: "'\\''") + "'" }
        func escaped(_ text: String) -> String { text.map { "[]:\\$".contains($0) ? "\\\($0)" : String($0) }.joined() }
        func action(_ argument: Argument) -> String {
            switch argument {
            case .none: ""
            case .any: ":value: "
            case .file: ":file:_files"
            case .directory: ":directory:_files -/"
            case .words(let words): ":value:(\(words.joined(separator: " ")))"
            }
        }
        var lines = ["#compdef weir", "", "_weir() {", "    local command=serve", "    local -a commands=("]
        lines += subcommands.map { "        " + quoted("\($0.name):\($0.summary)") }
        lines += [
            "    )", "    if [[ $words[2] != -* ]]; then", "        if (( CURRENT == 2 )); then",
            "            _describe command commands", "            return", "        fi", "        command=$words[2]",
            "        shift words", "        (( CURRENT-- ))", "    fi", "    case $command in",
        ]
        for command in subcommands {
            let specifications =
                command.options.map {
                    "*\($0.name)\($0.argument == .none ? "" : "=")[\(escaped($0.summary))]\(action($0.argument))"
                }
                + command.positionals.map(action)
            guard !specifications.isEmpty else { continue }
            lines.append("        \(command.name)) _arguments \\")
            lines.append(specifications.map { "            " + quoted($0) }.joined(separator: " \\\n") + " ;;")
        }
        // The file works both from $fpath and when it is sourced.
        return lines + [
            "    esac", "}", "", "if [[ $funcstack[1] == _weir ]]; then _weir \"$@\"; else compdef _weir weir; fi",
        ]
    }

    // MARK: fish

    private func fishCompletion() -> [String] {
        func quoted(_ text: String) -> String {
            "'" + text.replacing("\\", with: "\\\\").replacing("'", with: "\\'") + "'"
        }
        func values(_ argument: Argument) -> String {
            switch argument {
            case .none, .any: ""
            case .file: " -F"
            case .directory: " -a '(__fish_complete_directories (commandline -ct))'"
            case .words(let words): " -a " + quoted(words.joined(separator: " "))
            }
        }
        var lines = [
            "# fish completion for weir", "function __weir_command_is", "    set -l command (commandline -opc)[2]",
            "    if test -z \"$command\"; or string match -q -- '-*' $command", "        set command serve", "    end",
            "    test $command = $argv[1]", "end", "", "function __weir_position_is",
            "    test (count (commandline -opc)) -eq $argv[1]", "end", "", "complete -c weir -f",
        ]
        for command in subcommands {
            lines.append("complete -c weir -n '__weir_position_is 1' -a \(command.name) -d \(quoted(command.summary))")
            let condition = "complete -c weir -n '__weir_command_is \(command.name)"
            for (index, argument) in command.positionals.enumerated() where argument != .any {
                lines.append("\(condition); and __weir_position_is \(index + 2)'\(values(argument))")
            }
            for option in command.options {
                let value =
                    option.argument == .none ? "" : (option.argument == .file ? " -r" : " -x") + values(option.argument)
                lines.append("\(condition)' -l \(option.name.dropFirst(2))\(value) -d \(quoted(option.summary))")
            }
        }
        return lines
    }
}
