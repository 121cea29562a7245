// Finds settings by name.

internal import Bytes

/// All settings, with lookup by any of their names.
package struct SettingsTable: Sendable {
    let groups: [SettingGroup]
    let settings: [Setting]
    let families: [SettingFamily]
    /// Properties of sFlow-RT that are accepted, although they have no effect here yet.
    let withoutEffect: PropertyNames
    /// Properties of sFlow-RT's published applications; those of others are recognised by their prefixes.
    let ofApplications: PropertyNames
    /// Environment variables that begin with Weir's prefix but belong to other programs.
    let foreignVariables: Set<String>
    private let byName: [String: Match]
    /// The first components of all names, such as `sflow`.
    private let ownPrefixes: Set<String>

    /// The meaning of a name.
    enum Match: Sendable {
        case setting(Setting, alias: SettingAlias?)
        case member(String, of: SettingFamily)
        case withoutEffect
        /// Kept for the application that asks for it.
        case ofApplication
        case unknown
    }

    init(
        groups: [SettingGroup], withoutEffect: PropertyNames, ofApplications: PropertyNames = PropertyNames(names: [], prefixes: []),
        foreignVariables: Set<String>
    ) {
        self.groups = groups
        settings = groups.flatMap(\.settings)
        families = groups.flatMap(\.families)
        let names = settings.flatMap { [$0.name] + $0.aliases.map(\.name) } + families.map(\.prefix)
        // Applications may have used these prefixes before they named settings. A name close to a setting's is still an error.
        let shared = [
            "account", "action", "anonymous", "auth", "format", "from", "notify", "password", "prune", "resume", "role", "token", "users",
        ]
        ownPrefixes = Set(names.map(SettingsTable.firstComponent)).subtracting(shared)
        self.withoutEffect = withoutEffect
        self.ofApplications = ofApplications
        self.foreignVariables = foreignVariables
        var byName: [String: Match] = [:]
        for setting in settings {
            byName[SettingName.normalised(setting.name)] = .setting(setting, alias: nil)
            for alias in setting.aliases {
                byName[SettingName.normalised(alias.name)] = .setting(setting, alias: alias)
            }
        }
        self.byName = byName
    }

    func match(_ name: String) -> Match {
        guard name.utf8.count <= SettingName.maximumBytes else { return .unknown }
        let normalised = SettingName.normalised(name)
        if let match = byName[normalised] { return match }
        for family in families where normalised.hasPrefix(family.prefix) {
            // The chosen part keeps its spelling. The prefix's length is the same in `name`, because normalising changes no length.
            return .member(String(Substring(name.utf8.dropFirst(family.prefix.utf8.count))), of: family)
        }
        if ofApplications.contain(normalised) { return .ofApplication }
        return withoutEffect.contain(normalised) ? .withoutEffect : .unknown
    }

    /// Whether a property belongs to another application, which has a prefix of its own; a misspelt setting has one of Weir's
    /// prefixes, or nearly so.
    func isForeign(_ name: String) -> Bool {
        let word = SettingsTable.firstComponent(name)
        return !word.isEmpty && name.contains(".") && !ownPrefixes.contains(word) && slip(of: word, among: ownPrefixes) == nil
    }

    /// Whether an unknown environment variable was probably meant to configure this command. Deployment scripts use the
    /// same prefix for their own variables.
    func resemblesSetting(_ name: String, of command: Command) -> Bool {
        let words = SettingName.normalised(name).split(separator: ".").map(String.init)
        guard let section = words.first else { return false }
        let isInSection = settings.contains { $0.commands.contains(command) && $0.name.hasPrefix(section + ".") }
        // Ignoring a variable that was meant for DDoS protection could leave attacks unreported.
        let concernsProtection = section == "protect" && [.serve, .coordinator].contains(command)
        let concernsAccess = (words + [words.joined()]).contains(where: SettingsTable.concernsAccessControl)
        return isInSection || concernsProtection || concernsAccess || !suggestions(for: name, commands: [command]).isEmpty
    }

    private static func concernsAccessControl(_ word: String) -> Bool {
        // Short words have unrelated neighbors, such as "bin" and "auto".
        let mayBeMisspelt = word.count > 4
        return accessControlWords.contains(word) || mayBeMisspelt && slip(of: word, among: accessControlWords) != nil
    }

    /// Ignoring a variable with one of these words could leave a server open that its operator believes protected.
    private static let accessControlWords: Set<String> = [
        "admin", "allow", "allowed", "allowlist", "anonymous", "apikey", "auth", "authentication", "bind", "cert",
        "certificate", "credentials", "htpasswd", "https", "listen", "login", "pass", "passwd", "password", "readonly",
        "secret", "ssl", "tls", "token", "trusted", "username", "users", "whitelist",
    ]

    private static func firstComponent(_ name: String) -> String { String(name.lowercased().prefix { $0 != "." }) }

    /// Up to three known names similar to an unknown one. `commands` restricts them to the settings of these commands.
    func suggestions(for name: String, commands: Set<Command>, inFile: Bool = false) -> [String] {
        guard name.utf8.count <= SettingName.maximumBytes else { return [] }
        let isAll = commands.count == Command.allCases.count
        let candidates = settings.indices.filter { index in
            (isAll || !settings[index].commands.isDisjoint(with: commands)) && !(inFile && settings[index].scope != .everywhere)
        }
        let similar = closest(to: SettingName.normalised(name), among: candidates.map { settings[$0].name }, limit: .max)
        // `--port` more likely means `http.port` than `sflow.external.port`.
        func depth(_ name: String) -> Int { name.count { $0 == "." } }
        return Array(similar.sorted { depth($0) < depth($1) }.prefix(3))
    }
}

/// Settings that the help lists together.
struct SettingGroup: Sendable {
    let title: String
    let settings: [Setting]
    let families: [SettingFamily]

    init<each Value>(_ title: String, _ keys: repeat SettingKey<each Value>, families: [SettingFamily] = []) {
        self.title = title
        self.families = families
        var settings: [Setting] = []
        for key in repeat each keys { settings.append(key.setting) }
        self.settings = settings
    }
}

/// A set of property names: complete names, and prefixes.
struct PropertyNames: Sendable {
    let names: Set<String>
    private let prefixes: [String]

    init(names: [String], prefixes: [String]) {
        self.names = Set(names.map(SettingName.normalised))
        self.prefixes = prefixes.map(SettingName.normalised)
    }

    func contain(_ normalisedName: String) -> Bool {
        names.contains(normalisedName) || prefixes.contains { normalisedName.hasPrefix($0) }
    }
}
