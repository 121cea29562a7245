// Ordinary definitions that DDoS mitigation depends on. Changing one can change what is announced to routers.

internal import Bytes
internal import JSON
internal import Protection

extension DefinitionSet {
    /// Also while the group does not exist yet.
    func listsProtectedAddresses(group name: String) -> Bool { protection.json.object?["group"] == .string(name) }

    var mitigates: Bool { mitigationModes.contains { $0 != .watch } }

    /// The default mode `watch` overrides the modes of the groups.
    package var mitigatesAutomatically: Bool { mitigationModes.first != .watch && mitigationModes.contains(.automatic) }

    /// The default mode comes first.
    private var mitigationModes: [Policy.Mode] {
        // Address groups add only prefixes, and groups in the default mode.
        let policy = protection.policy(groups: [:])
        return [policy.mode] + policy.groups.compactMap(\.mode)
    }
}
