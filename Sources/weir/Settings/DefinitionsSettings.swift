// Settings of `weir definitions`.

package enum DefinitionsAction: String, CaseIterable, Sendable {
    case export, diff, apply
}

package enum DocumentFormat: String, CaseIterable, Sendable {
    case yaml, json
}

/// Read like the members of `SettingKeys`: `settings.prune`.
package final class DefinitionsKeys: Sendable {
    package static let shared = DefinitionsKeys()

    package let definitionsAction = SettingKey<DefinitionsAction?>(
        "definitions.action", .optional(.choice), default: nil, for: [.definitions], scope: .commandLineOnly,
        help: "Action to perform; usually given as the first argument")
    package let definitionsFile = SettingKey<String?>(
        "definitions.file", .optional(.file), default: nil, for: [.definitions], scope: .commandLineOnly,
        help: "YAML or JSON file to compare or apply, or - for standard input; usually given as the second argument")
    package let prune = SettingKey<Bool>(
        "prune", .boolean, default: false, for: [.definitions], scope: .commandLineOnly,
        help: "Also delete the definitions that the file lacks, except those of scripts and DDoS mitigation")
    package let rulesFrom = SettingKey<String?>(
        "from", .optional(.text), default: nil, for: [.definitions], scope: .commandLineOnly,
        help: "Time from which the changed label rules apply, such as now, -7d or 2026-01-31T12:00:00Z")
    package let resumeMitigation = SettingKey<Bool>(
        "resume.mitigation", .boolean, default: false, for: [.definitions], scope: .commandLineOnly,
        help: "End an emergency stop if the file has a mode that mitigates")
    package let format = SettingKey<DocumentFormat>(
        "format", .choice, default: .yaml, for: [.definitions], scope: .commandLineOnly, help: "Format of an export")

    var group: SettingGroup {
        SettingGroup("Definition files", definitionsAction, definitionsFile, prune, rulesFrom, resumeMitigation, format)
    }
}
