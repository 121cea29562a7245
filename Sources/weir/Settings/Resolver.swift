// Decides which of several sources gives a setting its value, and reports errors.

internal import Bytes

/// Combines the sources: the command line overrides the environment, which overrides files, which override defaults.
///
/// Every source is a list of assignments. They are applied in order, and later ones override earlier ones.
struct Resolver {
    let table: SettingsTable
    let command: Command
    private(set) var settings: Settings
    private(set) var problems: [SettingsProblem] = []
    private(set) var warnings: [String] = []
    /// Names that belong to the settings of other programs. They are cached because the check is slow and a file may repeat
    /// names.
    private var foreignNames: Set<String> = []

    init(table: SettingsTable, command: Command) {
        self.table = table
        self.command = command
        settings = Settings(command: command)
    }

    mutating func apply(_ assignments: [Assignment]) {
        for assignment in assignments {
            let problemCount = problems.count
            apply(assignment)
            if problems.count == problemCount { warnAboutComment(in: assignment) }
        }
    }

    mutating func report(_ more: [SettingsProblem]) { problems += more }

    /// Adds warnings up to a limit, because a file may consist of unknown names.
    mutating func warn(_ more: [String]) {
        for warning in more where warnings.count <= Resolver.maximumProblemCount {
            warnings.append(warnings.count < Resolver.maximumProblemCount ? warning : "further warnings are suppressed")
        }
    }

    mutating func report(_ reason: SettingsProblem.Reason, _ message: String) {
        problems.append(SettingsProblem(reason: reason, message: message))
    }

    private mutating func apply(_ assignment: Assignment) {
        switch table.match(assignment.name) {
        case .setting(let setting, let alias):
            if mayBeGiven(setting.name, commands: setting.commands, scope: setting.scope, by: assignment) {
                apply(assignment, to: setting, alias: alias)
            }
        case .member(let member, let family):
            if mayBeGiven(family.prefix, commands: family.commands, scope: .everywhere, by: assignment) {
                apply(assignment, to: member, of: family)
            }
        case .withoutEffect where assignment.origin.acceptsForeignProperties:
            settings.set(property: assignment.name, to: assignment.value)
            warn(["\(printable(assignment.name)) from \(assignment.origin) has no effect"])
        case .ofApplication where assignment.origin.acceptsForeignProperties:
            settings.set(property: assignment.name, to: assignment.value)
        case .withoutEffect, .ofApplication, .unknown:
            reportUnknown(assignment)
        }
    }

    /// Checks whether this source may set the setting. Files and the environment may serve several commands, but an option that
    /// does not belong to this command is an error.
    private mutating func mayBeGiven(
        _ name: String, commands: Set<Command>, scope: SettingScope, by assignment: Assignment
    ) -> Bool {
        let origin = assignment.origin
        // Applications had properties such as `format` before `weir definitions` took that name.
        if commands.isSubset(of: [.definitions, .backup, .restore]), !commands.contains(command), origin.acceptsForeignProperties {
            settings.set(property: assignment.name, to: assignment.value)
            return false
        }
        if !scope.allows(origin) {
            // WEIR_ROLE=worker in a server's environment does not mean the option of `weir user`.
            if case .environment = origin, !commands.contains(command) {
                warn(["\(origin) has no effect"])
                return false
            }
            let option = SettingName.option(name)
            let rule = scope == .outsideFiles ? "cannot be set in a file" : "is only valid on the command line: \(option)"
            report(.wrongPlace, "\(name) from \(origin): \(rule)")
            return false
        }
        if origin.isCommandLine, !commands.contains(command) {
            let owners = Command.allCases.filter(commands.contains).map { "weir " + $0.rawValue }
            report(.wrongCommand, "\(origin): applies to \(enumeration(of: owners)), not to weir \(command.rawValue)")
            return false
        }
        return true
    }

    private mutating func apply(_ assignment: Assignment, to setting: Setting, alias: SettingAlias?) {
        let text = assignment.value
        let previous = settings.value(of: setting)
        warnAboutRepetition(assignment, previous: previous.origin)
        if text.isEmpty, setting.rejectsEmptyValue, setting.commands.contains(command) {
            let advice = "expected \(setting.expected). For the default, omit the setting"
            return report(.missingValue, "\(setting.name) from \(assignment.origin) is empty: \(advice)")
        }
        if text.isEmpty, setting.shape != .text {
            return settings.set(setting, to: GivenValue(text: setting.defaultText, origin: assignment.origin))
        }
        let converted = alias.map { $0.convert(text) } ?? text
        guard isPlain(text), var canonical = converted.flatMap(setting.canonical) else {
            return reportBadValue(assignment, expected: alias?.expected ?? setting.expected)
        }
        if let alias, let warning = alias.warning {
            let better = assignment.origin.spelling(of: setting.name)
            warn(["\(alias.name) from \(assignment.origin) \(warning) \(better)"])
        }
        if setting.expectsUnit, let number = Int(text) {
            let advice = "write \(number)s, or \(number)d for days"
            warn(["\(setting.name) from \(assignment.origin) has no unit, so it means \(number) seconds; \(advice)"])
        }
        let addsUp = setting.shape == .list && assignment.origin.isCommandLine && previous.origin.isCommandLine
        if addsUp, let earlier = previous.text { canonical = earlier + "," + canonical }
        settings.set(setting, to: GivenValue(text: canonical, origin: assignment.origin))
    }

    private mutating func apply(_ assignment: Assignment, to member: String, of family: SettingFamily) {
        let text = assignment.value
        guard family.member.parse(member) != nil else {
            let expected = "expected \(family.member.expected) after \(family.prefix)"
            return report(.badValue, "\(printable(assignment.name)) from \(assignment.origin): \(expected)")
        }
        if text.isEmpty {
            return settings.set(member, of: family, to: GivenValue(text: nil, origin: assignment.origin))
        }
        guard isPlain(text), family.kind.parse(text) != nil else {
            return reportBadValue(assignment, expected: family.kind.expected)
        }
        settings.set(member, of: family, to: GivenValue(text: text, origin: assignment.origin))
    }

    private mutating func reportBadValue(_ assignment: Assignment, expected: String) {
        let text = assignment.value
        var name = printable(assignment.name)
        var shown = printable(text)
        switch table.match(assignment.name) {
        case .setting(let setting, let alias):
            name = alias?.name ?? setting.name
            if setting.isSecret(text) {
                shown = "the value"
            } else if let problem = setting.problem(text) {
                return report(.badValue, "\(name) from \(assignment.origin): \(problem)")
            }
        case .member(let member, let family): name = printable(family.prefix + member)
        case .withoutEffect, .ofApplication, .unknown: break
        }
        var message = "\(name): \(shown) from \(assignment.origin): expected \(expected)"
        if !isPlain(text) { message += ", without control characters and at most \(maximumValueBytes) bytes long" }
        report(.badValue, message)
    }

    private mutating func reportUnknown(_ assignment: Assignment) {
        let origin = assignment.origin
        if case .environment = origin, !table.resemblesSetting(assignment.name, of: command) {
            return warn(["unknown \(origin) has no effect"])
        }
        let commands: Set<Command> = origin.isCommandLine ? [command] : Set(Command.allCases)
        let isForeign = origin.acceptsForeignProperties && foreignNames.contains(assignment.name)
        let candidates = isForeign ? [] : table.suggestions(for: assignment.name, commands: commands, inFile: origin.isFile)
        if isForeign || origin.acceptsForeignProperties && candidates.isEmpty && table.isForeign(assignment.name) {
            foreignNames.insert(assignment.name)
            return settings.set(property: assignment.name, to: assignment.value)
        }
        let subject =
            switch origin {
            case .environment: "unknown \(origin)"
            case .property(let name, nil): "unknown property -D\(printable(name))"
            default: "unknown setting \(printable(assignment.name)) from \(origin)"
            }
        report(.unknownSetting, subject + didYouMean(candidates.map(origin.spelling(of:))))
    }

    /// The value is not shown, because it may be a secret.
    private mutating func warnAboutComment(in assignment: Assignment) {
        guard assignment.includesComment else { return }
        let advice = "put a comment on its own line, or the value in quotes"
        warn(["\(printable(assignment.name)) from \(assignment.origin): # and what follows is part of the value; \(advice)"])
    }

    private mutating func warnAboutRepetition(_ assignment: Assignment, previous: Origin) {
        guard case .file(let path, let line) = assignment.origin, case .file(path, let earlier) = previous,
            line != earlier
        else { return }
        warn(["\(printable(assignment.name)) from \(assignment.origin) overrides line \(earlier)"])
    }
}

/// Whether a line of a configuration file can hold the text, so that every value can be dumped and read again.
private func isPlain(_ text: String) -> Bool {
    text.utf8.count <= maximumValueBytes && text.utf8.allSatisfy { ($0 >= 0x20 && $0 != 0x7F) || $0 == 0x09 }
}

/// Half of the longest line that a configuration file may have.
private let maximumValueBytes = ConfigurationFile.maximumLineBytes / 2

extension SettingScope {
    func allows(_ origin: Origin) -> Bool {
        switch self {
        case .everywhere: true
        case .outsideFiles: !origin.isFile
        case .commandLineOnly: origin.isCommandLine
        }
    }
}

extension Origin {
    var isFile: Bool {
        if case .file = self { true } else { false }
    }

    var isCommandLine: Bool {
        switch self {
        case .option, .argument, .property(_, nil): true
        case .default, .file, .environment, .property: false
        }
    }

    /// Whether properties of sFlow-RT are accepted here: its users bring them in files and as `-D`, never as Weir's options or
    /// variables.
    var acceptsForeignProperties: Bool {
        switch self {
        case .file, .property: true
        case .default, .environment, .option, .argument: false
        }
    }
}
