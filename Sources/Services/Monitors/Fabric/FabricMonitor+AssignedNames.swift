// Finds probable mistakes in a change of assigned names, or of the rules that use them. Active definitions only get
// warnings, because they must stay valid whatever the switches report.

internal import AgentRecords
internal import Bytes
package import Definitions
internal import FabricHealth
internal import JSON
internal import Labels
internal import NetworkModel

extension FabricMonitor {
    /// Each of them is compared with all switches, mutes and label rules.
    private static let checkedAgentsMax: Int = 32

    package nonisolated func ownSwitchNames() async -> OwnSwitchNames {
        var names = OwnSwitchNames()
        for device in await report.survey.inventory.devices {
            for name in device.ownNames { names.add(name, of: device.agent) }
        }
        return names
    }

    package nonisolated func warnings(aboutNamesIn new: DefinitionSet, changedSince old: DefinitionSet) async
        -> [String]
    {
        let changed: [IPAddress] = new.assignedNames.changedAgents(since: old.assignedNames).ordered()
        guard !changed.isEmpty || !new.assignedNames.isEmpty else { return [] }
        let inventory: Inventory = await report.survey.inventory
        func state(of agent: IPAddress) -> DeviceState? { inventory.indexOfAgent[agent].map { inventory.devices[$0] } }
        let ofRules: [String] = new.warnings(aboutAssignedNamesInRulesChangedSince: old) {
            state(of: $0)?.ownNames ?? []
        }
        return ofRules
            + changed.prefix(Self.checkedAgentsMax).flatMap { agent -> [String] in
                let device: DeviceState? = state(of: agent)
                let names: AssignedNames = new.assignedNames[agent] ?? AssignedNames()
                let ofDefinitions = new.warnings(aboutFormerNamesOf: agent, ownNames: device?.ownNames ?? [], in: old)
                let ofSwitch: [String] = ofDefinitions + inventory.namesakes(of: agent, named: names.name)
                guard let device else { return ofSwitch }
                return ofSwitch + device.portNamesakes(among: names) + device.portsNamedTwice(in: names)
            }
    }
}

extension Inventory {
    fileprivate func namesakes(of agent: IPAddress, named name: String?) -> [String] {
        guard let name else { return [] }
        let wanted: String = name.lowercased()
        let other: DeviceState? = devices.first { device in
            device.agent != agent && device.ownNames.contains { $0.lowercased() == wanted }
        }
        guard let other else { return [] }
        return ["\(other.agent) also has the name \(JSONValue.quotedPrefix(of: name)), so it selects both switches"]
    }
}

extension DeviceState {
    fileprivate var ownNames: [String] { [node, hostName].compactMap(\.self) }

    fileprivate func portNamesakes(among names: AssignedNames) -> [String] {
        let assigned = Set<String>(names.ports.values)
        return ports.compactMap { port -> String? in
            let own: [String?] = [reportedPortNames[port.ifIndex], port.name]
            guard let name = own.compactMap(\.self).first(where: assigned.contains) else { return nil }
            guard names.name(ofPort: port.ifIndex, ownNames: own) != name else { return nil }
            let quoted: String = JSONValue.quotedPrefix(of: name)
            return "ifIndex \(port.ifIndex) of \(agent) also has the name \(quoted), so it selects both ports"
        }
    }

    fileprivate func portsNamedTwice(in names: AssignedNames) -> [String] {
        ports.compactMap { port -> String? in
            guard names.ports[String(port.ifIndex)] != nil else { return nil }
            let own: [String?] = [reportedPortNames[port.ifIndex], port.name]
            guard let ownName = names.key(among: own) else { return nil }
            let quoted: String = JSONValue.quotedPrefix(of: ownName)
            return "\(quoted) is ifIndex \(port.ifIndex) of \(agent), whose entry takes precedence; remove one of them"
        }
    }
}
