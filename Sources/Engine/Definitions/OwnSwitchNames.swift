// The names that switches have by themselves: from sFlow, SNMP or the topology. Selectors match them even after a
// switch has been renamed, so another switch must not be given one of them.

package import Bytes
internal import Labels

package struct OwnSwitchNames: Sendable {
    /// By name in lower case, because selectors ignore case.
    private var agents: [String: [IPAddress]] = [:]

    package init() {}

    package mutating func add(_ name: String, of agent: IPAddress) {
        agents[name.lowercased(), default: []].append(agent)
    }

    /// Throws if the definition assigns a new name that another switch has. A name that is active stays valid.
    package func check(_ definition: Definition, named address: String, replacing old: DefinitionSet)
        throws(DefinitionError)
    {
        guard let names = definition.value as? AssignedNames, let agent = IPAddress(address)?.unmapped else { return }
        try check(names.name, for: agent, replacing: old)
    }

    func check(_ name: String?, for agent: IPAddress, replacing old: DefinitionSet) throws(DefinitionError) {
        guard let name, name != old.assignedNames[agent]?.name else { return }
        guard let other = agents[name.lowercased()]?.first(where: { $0 != agent }) else { return }
        let advice: String =
            "if that switch was replaced, remove it from the topology and DELETE /inventory/switch/\(other)/json"
        throw DefinitionError(.badValue, at: "name", "\(other) already has the name \(shown(name)); \(advice)")
    }
}
