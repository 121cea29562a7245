// Reads the settings of one run.

internal import Bytes

/// Converts the process's arguments, environment and files to its settings. This has no side effects: a function of the caller
/// reads the files.

/// The action that a run was asked for.
package enum Action: Hashable, Sendable {
    case run
    /// Report that the settings are valid, and exit.
    case check
    /// Print `SettingsTable.dump`, and exit.
    case dump
    /// Print `SettingsTable.help` for the command, or the overview when nil, and exit.
    case help(Command?)
    case version
    case completion(Shell)
    case manualPage
    case reference(ReferenceTopic)
}

package struct Resolution: Sendable {
    package let action: Action
    /// Includes the command: `settings.command`.
    package let settings: Settings
    /// One line each, for standard error or the log.
    package let warnings: [String]
}

extension SettingsTable {
    /// - Parameters:
    ///   - arguments: the arguments without the program's name.
    ///   - readFile: returns the bytes of a file; the error message includes any error that it throws.
    ///   - listFiles: returns the files that a path of `--config` stands for.
    package func resolve(
        arguments: [String], environment: [String: String], readFile: (String) throws -> [UInt8],
        listFiles: (String) -> [String] = { [$0] }
    ) throws(SettingsErrors) -> Resolution {
        if let action = try documentAction(arguments) {
            return Resolution(action: action, settings: Settings(command: .serve), warnings: [])
        }
        let (command, isNamed, rest) = try splitCommand(arguments)
        let commandLine = CommandLineReader(rest, command: command, table: self)
        if let action = asksToExplain(arguments, command: isNamed ? command : nil, commandLine.assignments) {
            return Resolution(action: action, settings: Settings(command: command), warnings: [])
        }
        let environment = EnvironmentReader(environment, foreignVariables: foreignVariables)
        var resolver = Resolver(table: self, command: command)
        resolver.warn(environment.warnings)
        for path in configurationFiles(command, environment.assignments, commandLine.assignments).flatMap(listFiles) {
            resolver.applyFile(path, readFile)
        }
        resolver.apply(environment.assignments)
        resolver.report(commandLine.problems)
        resolver.apply(commandLine.assignments)
        // Printing the settings of `simulate` requires no target yet.
        if resolver.problems.isEmpty, !resolver.settings.dump {
            let given: Settings = resolver.settings
            for conflict in command.conflicts(in: given) + command.securityConflicts(in: given) + given.snmpConflicts {
                resolver.report(.conflict, conflict)
            }
        }
        guard resolver.problems.isEmpty else {
            throw SettingsErrors(problems: resolver.problems, warnings: resolver.warnings, logFormat: resolver.settings.logFormat)
        }
        let settings = resolver.settings
        let action: Action = settings.dump ? .dump : settings.check ? .check : .run
        return Resolution(action: action, settings: settings, warnings: resolver.warnings)
    }

    /// The action of `weir completion`, `weir man` or `weir reference`; nil for other commands.
    private func documentAction(_ arguments: [String]) throws(SettingsErrors) -> Action? {
        guard let utility = arguments.first.flatMap(Utility.init), utility != .help, utility != .version else { return nil }
        let rest = arguments.dropFirst(), argument = rest.count == 1 ? arguments[1] : ""
        if rest.contains("--help") || rest.contains("-h") { return .help(nil) }
        if utility == .man, rest.isEmpty { return .manualPage }
        if utility == .completion, let shell = Shell(rawValue: argument) { return .completion(shell) }
        if utility == .reference, let topic = ReferenceTopic(rawValue: argument) { return .reference(topic) }
        let message =
            "weir \(utility.rawValue): expected \(utility.arguments.isEmpty ? "no arguments" : enumeration(of: utility.arguments))"
        throw SettingsErrors(problems: [SettingsProblem(reason: .unexpectedArgument, message: message)], warnings: [])
    }

    /// Splits off the command: the first argument, unless it is an option. `serve` may be omitted.
    private func splitCommand(
        _ arguments: [String]
    ) throws(SettingsErrors) -> (command: Command, isNamed: Bool, rest: ArraySlice<String>) {
        guard let first = arguments.first, !first.hasPrefix("-") else { return (.serve, false, arguments[...]) }
        if let command = Command(rawValue: first) { return (command, true, arguments.dropFirst()) }
        guard first == "help" || first == "version" else { throw unknownCommand(first) }
        let rest = arguments.dropFirst()
        guard first == "help", let topic = rest.first, !topic.hasPrefix("-") else { return (.serve, false, rest) }
        if Utility(rawValue: topic) != nil { return (.serve, false, rest.dropFirst()) }
        guard let command = Command(rawValue: topic) else { throw unknownCommand(topic) }
        return (command, true, rest.dropFirst())
    }

    private func unknownCommand(_ text: String) -> SettingsErrors {
        let known = Command.allCases.map(\.rawValue) + Utility.allCases.map(\.rawValue)
        let near = text.utf8.count <= SettingName.maximumBytes ? closest(to: text, among: known) : []
        let hint = near.isEmpty ? "; expected \(enumeration(of: known))" : didYouMean(near)
        let message = "unknown command \(printable(text))" + hint
        return SettingsErrors(problems: [SettingsProblem(reason: .unknownCommand, message: message)], warnings: [])
    }

    /// The action if help or the version was requested. This is checked first, because users who ask for help may have made
    /// errors elsewhere.
    private func asksToExplain(_ arguments: [String], command: Command?, _ given: [Assignment]) -> Action? {
        if arguments.first == "help" { return .help(command) }
        if arguments.first == "version" { return .version }
        var asked = Resolver(table: self, command: command ?? .serve)
        let keys = SettingKeys.shared
        asked.apply(given.filter { isAbout($0, keys.help.setting) || isAbout($0, keys.version.setting) })
        if asked.settings.help { return .help(command) }
        return asked.settings.version ? .version : nil
    }

    /// The files to read, in which later ones override earlier ones: those of the command line, or else those of the
    /// environment.
    private func configurationFiles(_ command: Command, _ sources: [Assignment]...) -> [String] {
        var asked = Resolver(table: self, command: command)
        for source in sources { asked.apply(source.filter { isAbout($0, SettingKeys.shared.config.setting) }) }
        return asked.settings.config
    }

    private func isAbout(_ assignment: Assignment, _ wanted: Setting) -> Bool {
        guard case .setting(let setting, _) = match(assignment.name) else { return false }
        return setting.name == wanted.name
    }
}

extension Resolver {
    mutating func applyFile(_ path: String, _ readFile: (String) throws -> [UInt8]) {
        let bytes: [UInt8]
        do {
            bytes = try readFile(path)
        } catch {
            return report(.unreadableFile, "\(printable(path)): cannot be read: \(printable("\(error)"))")
        }
        let file = ConfigurationFile(bytes)
        for fault in file.faults { report(.malformedLine, "\(printable(path)) line \(fault.line): \(fault.text)") }
        for entry in file.entries {
            if problems.count >= Resolver.maximumProblemCount { return }
            let origin = Origin.file(path: path, line: entry.line)
            apply([Assignment(name: entry.name, text: entry.value, origin: origin)])
        }
    }

    /// Number of problems at which reading stops, because the file is then probably the wrong one. Later files are not checked.
    static let maximumProblemCount = 100
}
