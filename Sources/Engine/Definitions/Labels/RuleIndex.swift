// Finds the label rules that can match at a device, and their ports. With a rule for each rack or customer, trying all
// rules on all ports would take time in proportion to the square of the fabric.

internal import Labels

package struct RuleIndex: Sendable {
    package struct Candidate: Sendable {
        /// The rule's position in the list.
        package let index: Int
        /// The ifIndexes that it can match; nil for all.
        package let ports: Set<UInt32>?
    }

    /// By ifIndex. A port's past may have many.
    package typealias PortNames = [UInt32: [String]]

    private let rules: [LabelRule]
    private var bySwitch = WildcardIndex()
    /// `leaf1:swp3` is also the name of a port at any switch, as `et-0/0/0:1` is.
    private var byPort = WildcardIndex()
    /// Those whose regular expression must be tried at each device.
    private var unindexed: [Int] = []

    package init(_ rules: [LabelRule]) {
        self.rules = rules
        for (index, rule) in rules.enumerated() where rule.isForDevices {
            if !rule.switches.isEmpty {
                bySwitch.add(rule.switches, as: index)
            } else if rule.hasOnlyPorts {
                bySwitch.add(rule.ports.namedSwitches, as: index)
                if let ports = rule.ports.atAnySwitch { byPort.add(ports, as: index) }
            } else {
                unindexed.append(index)
            }
        }
    }

    /// The rules in the order of the list. Those that are left out match neither the device nor any of its ports.
    /// - Parameter portNames: is called only if a rule depends on them.
    package func candidates(at device: LabeledDevice, portNames: () -> PortNames) -> [Candidate] {
        var found: Set<Int> = bySwitch.candidates(for: device.spellings).union(unindexed)
        var ports: [String: [UInt32]] = [:]
        if !byPort.isEmpty || found.contains(where: { !rules[$0].ports.isEmpty }) {
            for (ifIndex, names) in portNames() {
                for name in names { ports[name, default: []].append(ifIndex) }
                ports[String(ifIndex), default: []].append(ifIndex)
            }
            found.formUnion(byPort.candidates(for: ports.keys))
        }
        return found.sorted().filter { rules[$0].listsSwitch(device) }.map { index in
            Candidate(index: index, ports: rules[index].ports.ifIndexes(among: ports, atSwitch: device.spellings))
        }
    }
}

extension RuleIndex.Candidate {
    /// The entries of the ports that the rule can match.
    package func select<Port>(from all: [UInt32: Port]) -> [UInt32: Port] {
        guard let ports else { return all }
        return ports.reduce(into: [:]) { selected, ifIndex in selected[ifIndex] = all[ifIndex] }
    }
}
