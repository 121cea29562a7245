/// The description of one setting, and the typed key with which the program reads it.
///
/// There are two types: `SettingKey` has the Swift type of the value, for the callers; `Setting` has no type parameter, so that
/// all settings fit into one table.
package struct Setting: Sendable {
    /// The canonical property name, in lower case with dots: `sflow.port`.
    package let name: String
    /// One or two sentences for users, without the default.
    package let help: String
    /// Canonical text of the default; nil when the setting is unset by default.
    package let defaultText: String?
    package let commands: Set<Command>
    package let scope: SettingScope
    let aliases: [SettingAlias]
    /// Whether a duration without a unit gets a warning, because seconds are rarely meant.
    let expectsUnit: Bool
    let shape: SettingShape
    let expected: String
    let placeholder: String
    /// Converts a value to its canonical text; nil when it is not acceptable.
    let canonical: @Sendable (String) -> String?
    /// See `SettingKind.problem`.
    let problem: @Sendable (String) -> String?
    /// Whether a value must stay out of dumps and error messages. A URL with credentials always does.
    let isSecret: @Sendable (String) -> Bool
}

/// Reads one setting as a value of its type.
package struct SettingKey<Value: Sendable>: Sendable {
    package let setting: Setting
    let kind: SettingKind<Value>
    let defaultValue: Value

    init(
        _ name: String, _ kind: SettingKind<Value>, default defaultValue: Value, for commands: Set<Command>,
        scope: SettingScope = .everywhere, aliases: [SettingAlias] = [], isSecret: @escaping @Sendable (String) -> Bool = { _ in false },
        expectsUnit: Bool = false, help: String
    ) {
        self.kind = kind
        self.defaultValue = defaultValue
        setting = Setting(
            name: name, help: help, defaultText: kind.format(defaultValue), commands: commands, scope: scope,
            aliases: aliases, expectsUnit: expectsUnit, shape: kind.shape, expected: kind.expected, placeholder: kind.placeholder,
            canonical: { kind.parse($0).flatMap(kind.format) }, problem: kind.problem,
            isSecret: { isSecret($0) || $0.utf8.contains("://".utf8) && (hasCredentials($0) || $0.utf8.contains(UInt8(ascii: "?"))) })
    }
}

/// The sources in which a setting may be given.
package enum SettingScope: Sendable {
    case everywhere
    /// Everywhere but in a configuration file, because the setting selects the files to read.
    case outsideFiles
    /// On the command line only, because the setting asks for a single action of this run.
    case commandLineOnly
}

/// Another name for a setting.
struct SettingAlias: Sendable {
    let name: String
    /// The reason to use the setting's own name instead; nil when this name is as good.
    let warning: String?
    /// Converts the alias's value to the setting's; nil when it is not acceptable.
    let convert: @Sendable (String) -> String?
    /// Describes what `convert` accepts; nil means the same as the setting.
    let expected: String?

    /// A name that remains valid: sFlow-RT's name for the same setting.
    static func synonym(_ name: String) -> SettingAlias {
        SettingAlias(name: name, warning: nil, convert: { $0 }, expected: nil)
    }

    /// A name whose value has another unit.
    static func converted(
        _ name: String, warning: String, expected: String, by convert: @escaping @Sendable (String) -> String?
    ) -> SettingAlias {
        SettingAlias(name: name, warning: warning, convert: convert, expected: expected)
    }
}

/// Settings that share a prefix, and whose last part the user chooses: `metrics.alias.<name>`.
package struct SettingFamily: Sendable {
    /// The prefix with its final dot.
    let prefix: String
    /// Stands for the chosen part in the help: NAME.
    let memberPlaceholder: String
    let help: String
    let commands: Set<Command>
    let member: SettingKind<String>
    let kind: SettingKind<String>
}
