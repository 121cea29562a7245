// How a change of assigned names affects the other definitions.

package import Bytes
internal import FlowLanguage
internal import Labels
internal import NetworkTopology

extension DefinitionSet {
    /// Each of them is compared with all definitions that can name a port.
    private static let formerPortNamesMax: Int = 16
    /// Each of them is compared with all assigned names.
    private static let checkedRulesMax: Int = 16

    /// Rejects a name that two switches would have: rules for one would also label the other. It is checked after all
    /// changes of a document, which may exchange two names.
    package func checkSwitchNames(changedSince old: DefinitionSet) throws(DefinitionError) {
        let changed: [IPAddress] = assignedNames.changedAgents(since: old.assignedNames)
        guard !changed.isEmpty else { return }
        // Selectors ignore case.
        func key(_ agent: IPAddress) -> String? { assignedNames[agent]?.name?.lowercased() }
        let agentsByName = Dictionary(grouping: assignedNames.agents { _ in true }, by: key)
        var nodeNames = OwnSwitchNames()
        for node in topology.nodes { if let agent = node.agent { nodeNames.add(node.name, of: agent) } }
        for agent in changed.ordered() {
            let place: String = "name \(shown(agent.description))"
            do throws(DefinitionError) {
                try nodeNames.check(assignedNames[agent]?.name, for: agent, replacing: old)
            } catch {
                throw error.inside(place)
            }
            guard let other = agentsByName[key(agent)]?.first(where: { $0 != agent }) else { continue }
            let message = "\(other) already has the name \(shown(assignedNames[other]?.name ?? ""))"
            throw DefinitionError(.badValue, at: "name", message).inside(place)
        }
    }

    /// Warnings about the definitions that match a switch or its ports only by names that it no longer has.
    /// - Parameter ownNames: the switch's names from sFlow, SNMP or the topology.
    package func warnings(aboutFormerNamesOf agent: IPAddress, ownNames: [String], in old: DefinitionSet) -> [String] {
        guard let former = old.assignedNames[agent] else { return [] }
        let current: AssignedNames = assignedNames[agent] ?? AssignedNames()
        let renamed = former.ports.filter { current.ports[$0.key] != $0.value }.ordered { $0.key < $1.key }
        let renaming = Renaming(
            before: LabeledDevice(agent: agent, names: ownNames, assignedName: former.name),
            after: LabeledDevice(agent: agent, names: ownNames, assignedName: current.name),
            ports: renamed.prefix(Self.formerPortNamesMax).map { port in
                (formerName: port.value, names: [port.key] + [current.ports[port.key]].compactMap(\.self))
            })

        func warning(_ title: String, _ formerName: String?) -> String? {
            formerName.map { "\(title) uses the former name \(shown($0)), which no longer matches; update it" }
        }
        let ofMutes: [String] = mutes.compactMap { name, mute in
            let lostName = renaming.lostName(mute.ports) { mute.switches.matchesAny(of: $0.spellings) }
            return warning("mute \(shown(name))", lostName)
        }
        let ofRules: [String] = labelRules.compactMap { name, rule in
            warning("label rule \(shown(name))", rule.firstLostName(among: [renaming]))
        }
        let ofThresholds: [String] = thresholds.compactMap { name, threshold in
            warning("threshold \(shown(name))", renaming.lostPortName(isSelected: threshold.selects))
        }
        let ofFlows: [String] = flows.compactMap { name, flow in
            warning("flow \(shown(name))", renaming.lostPortName(isSelected: flow.filters))
        }
        let ofTenants: [String] = tenants.compactMap { name, tenant in
            let lostName = renaming.lostPortName { tenant.ifNames.contains(.init(agent: agent, key: $0)) }
            return warning("tenant \(shown(name))", lostName)
        }
        return [ofMutes, ofRules, ofThresholds, ofFlows, ofTenants].flatMap { $0.ordered() }
    }

    /// Warnings about the changed label rules that need an assigned name. A name does not apply to earlier times, so
    /// a bill by their labels begins with it.
    /// - Parameter ownNames: returns a switch's names from sFlow, SNMP or the topology.
    package func warnings(aboutAssignedNamesInRulesChangedSince old: DefinitionSet, ownNames: (IPAddress) -> [String])
        -> [String]
    {
        let changed: [String] = labelRules.changedKeys(since: old.labelRules).filter { labelRules[$0] != nil }
        guard !changed.isEmpty else { return [] }
        let namedAgents: [IPAddress] = assignedNames.changedAgents(since: .empty)
        let removals: [Renaming] = namedAgents.ordered().map { agent in
            Renaming(removing: assignedNames[agent] ?? AssignedNames(), from: agent, ownNames: ownNames(agent))
        }
        return changed.ordered().prefix(Self.checkedRulesMax).compactMap { name in
            guard let rule = labelRules[name], let needed = rule.firstLostName(among: removals) else { return nil }
            return "label rule \(shown(name)) labels nothing before the name \(shown(needed)) was assigned; "
                + "to label that time too, use the address, the original name or the ifIndex"
        }
    }
}

private struct Renaming {
    let before: LabeledDevice, after: LabeledDevice
    /// The ports that have lost a name, and the names that they have now.
    let ports: [(formerName: String, names: [String])]

    /// A former name without which a definition matches less.
    func lostName(_ patterns: PortPatterns, matchesSwitch: (LabeledDevice) -> Bool) -> String? {
        let former: [Wildcards] = patterns.patterns(forSwitch: before.spellings)
        let current: [Wildcards] = patterns.patterns(forSwitch: after.spellings)
        let hasLostSwitch: Bool = matchesSwitch(before) && !matchesSwitch(after)
        if hasLostSwitch || !former.allSatisfy(current.contains) { return before.assignedName }
        return ports.first { port in
            former.contains { $0.matches(port.formerName) } && !current.contains { $0.matchesAny(of: port.names) }
        }?.formerName
    }

    /// A former name that selected a port, if none of the port's current names does.
    func lostPortName(isSelected: (String) -> Bool) -> String? {
        ports.first { isSelected($0.formerName) && !$0.names.contains(where: isSelected) }?.formerName
    }
}

extension Renaming {
    init(removing names: AssignedNames, from agent: IPAddress, ownNames: [String]) {
        self.init(
            before: LabeledDevice(agent: agent, names: ownNames, assignedName: names.name),
            after: LabeledDevice(agent: agent, names: ownNames, assignedName: nil),
            ports: names.ports.ordered { $0.key < $1.key }.map { (formerName: $0.value, names: [$0.key]) })
    }
}

extension LabelRule {
    fileprivate func firstLostName(among renamings: [Renaming]) -> String? {
        for renaming in renamings where applies(to: renaming.before) {
            if let name = renaming.lostName(ports, matchesSwitch: applies) { return name }
        }
        return nil
    }
}

extension ThresholdDefinition {
    fileprivate func selects(portNamed name: String) -> Bool {
        filter.contains { $0.name == "ifname" && Wildcards($0.patterns).matches(name) }
    }
}

extension FlowDefinition {
    /// An estimate from the filter's text, which is enough for a warning.
    fileprivate func filters(portNamed name: String) -> Bool {
        guard let filter, filter.contains("ifname:") else { return false }
        let isSyntax: (Character) -> Bool = { "=,&|()'\"".contains($0) }
        return filter.split(whereSeparator: isSyntax).contains { String($0).trimmed == name }
    }
}
