/// The resolved settings of one run: `settings.sflowPort` is an `Int`, `settings.replay` a `String?`.
///
/// The members are those of `SettingKeys`. Reading cannot fail, because the kind that reads a value here has checked it before.
@dynamicMemberLookup
package struct Settings: Sendable {
    package let command: Command
    private var values: [String: GivenValue] = [:]
    private var members: [String: [String: GivenValue]] = [:]
    /// Properties that are no settings, and belong to applications.
    private var others: [String: String] = [:]

    init(command: Command) {
        self.command = command
    }

    package subscript<Value>(dynamicMember path: KeyPath<SettingKeys, SettingKey<Value>>) -> Value {
        value(for: SettingKeys.shared[keyPath: path])
    }

    package subscript<Value>(dynamicMember path: KeyPath<SecurityKeys, SettingKey<Value>>) -> Value {
        value(for: SecurityKeys.shared[keyPath: path])
    }

    package subscript<Value>(dynamicMember path: KeyPath<SNMPKeys, SettingKey<Value>>) -> Value {
        value(for: SNMPKeys.shared[keyPath: path])
    }

    package subscript<Value>(dynamicMember path: KeyPath<GPUSimulationKeys, SettingKey<Value>>) -> Value {
        value(for: GPUSimulationKeys.shared[keyPath: path])
    }

    package subscript<Value>(dynamicMember path: KeyPath<NetBoxKeys, SettingKey<Value>>) -> Value {
        value(for: NetBoxKeys.shared[keyPath: path])
    }

    package subscript<Value>(dynamicMember path: KeyPath<WorkloadKeys, SettingKey<Value>>) -> Value {
        value(for: WorkloadKeys.shared[keyPath: path])
    }

    package subscript<Value>(dynamicMember path: KeyPath<DefinitionsKeys, SettingKey<Value>>) -> Value {
        value(for: DefinitionsKeys.shared[keyPath: path])
    }

    package subscript<Value>(dynamicMember path: KeyPath<BackupKeys, SettingKey<Value>>) -> Value {
        value(for: BackupKeys.shared[keyPath: path])
    }

    private func value<Value>(for key: SettingKey<Value>) -> Value {
        (fabricDefault(of: key.setting) ?? values[key.setting.name])?.text.flatMap(key.kind.parse) ?? key.defaultValue
    }

    package subscript(dynamicMember path: KeyPath<SettingKeys, SettingFamily>) -> [String: String] {
        members(of: SettingKeys.shared[keyPath: path]).compactMapValues(\.text)
    }

    package func origin<Value>(of path: KeyPath<SettingKeys, SettingKey<Value>>) -> Origin {
        value(of: SettingKeys.shared[keyPath: path].setting).origin
    }

    /// All that was given, by name, for applications: settings by each of their names, and what belongs to applications.
    package var properties: [String: String] {
        var properties = others
        for setting in SettingsTable.weir.settings {
            guard let value = values[setting.name], value.origin != .default, let text = value.text else { continue }
            for name in [setting.name] + setting.aliases.filter({ $0.warning == nil }).map(\.name) { properties[name] = text }
        }
        return properties
    }

    /// Names of the properties that are no settings.
    package var applicationProperties: [String] { Array(others.keys) }

    /// The settings with the directory that the process has chosen, since none was given.
    package func with(dataDirectory: String) -> Settings {
        var settings: Settings = self
        settings.set(SettingKeys.shared.dataDir.setting, to: GivenValue(text: dataDirectory, origin: .default))
        return settings
    }

    mutating func set(property name: String, to text: String) { others[name] = text }

    func value(of setting: Setting) -> GivenValue {
        fabricDefault(of: setting) ?? values[setting.name] ?? GivenValue(text: setting.defaultText, origin: .default)
    }

    private func fabricDefault(of setting: Setting) -> GivenValue? {
        let ofGPUs = GPUSimulationKeys.defaults[setting.name]
        let ofPods = SettingKeys.podDefaults[setting.name]
        guard command == .simulate, ofGPUs != nil || ofPods != nil else { return nil }
        guard self.gpu || self.pods > 1 else { return nil }
        guard let text = self.gpu ? ofGPUs : ofPods else { return nil }
        return (values[setting.name]?.origin ?? .default) == .default ? GivenValue(text: text, origin: .default) : nil
    }

    func members(of family: SettingFamily) -> [String: GivenValue] {
        members[family.prefix] ?? [:]
    }

    mutating func set(_ setting: Setting, to value: GivenValue) {
        values[setting.name] = value
    }

    mutating func set(_ member: String, of family: SettingFamily, to value: GivenValue) {
        members[family.prefix, default: [:]][member] = value.text == nil ? nil : value
    }
}

/// The canonical text of a checked value, nil when unset, and its source.
struct GivenValue: Hashable, Sendable {
    let text: String?
    let origin: Origin
}
