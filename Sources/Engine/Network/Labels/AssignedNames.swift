// The names that operators give to switches and ports. They replace a device's own names wherever a name is shown or
// exported, and select in addition to them. They never identify anything: the topology, link discovery and the
// detection of new addresses and ifIndexes use only the own names.

package import Bytes

/// The assigned names of one switch and its ports.
package struct AssignedNames: Hashable, Sendable {
    package var name: String?
    /// By a port's own name, which follows it to another ifIndex, or by its ifIndex in decimal.
    package private(set) var ports: [String: String] = [:]
    /// The entries of `ports` that are ifIndexes. Flow keys look them up for each sample.
    private var byIfIndex: [UInt32: String] = [:]

    package init(name: String? = nil, ports: [String: String] = [:]) {
        self.name = name
        for (port, name) in ports { setName(name, ofPort: port) }
    }

    /// - Parameter port: a key of `ports`.
    package mutating func setName(_ name: String?, ofPort port: String) {
        ports[port] = name
        if let ifIndex = UInt32(port) { byIfIndex[ifIndex] = name }
    }

    /// An entry for the ifIndex takes precedence.
    /// - Parameter ownNames: the port's names from sFlow, SNMP or the topology.
    package func name(ofPort ifIndex: UInt32, ownNames: [String?]) -> String? {
        guard !ports.isEmpty else { return nil }
        if let name = byIfIndex[ifIndex] { return name }
        return key(among: ownNames).flatMap { ports[$0] }
    }

    /// The first of a port's own names that has an entry.
    package func key(among ownNames: [String?]) -> String? {
        // Some switches name their ports by numbers, which need not be their ifIndexes.
        for case let ownName? in ownNames where ports[ownName] != nil && UInt32(ownName) == nil { return ownName }
        return nil
    }
}

/// The assigned names of all switches. Comparing two versions takes time only for what differs.
package struct AssignedNameTable: Equatable, Sendable {
    private var entries = PersistentDictionary<IPAddress, AssignedNames>()

    package static let empty = AssignedNameTable()

    package var isEmpty: Bool { entries.isEmpty }

    package subscript(agent: IPAddress) -> AssignedNames? {
        get { isEmpty ? nil : entries[agent] }
        set { entries[agent] = newValue }
    }

    /// The agents whose own assigned name satisfies a condition.
    package func agents(whereName isWanted: (String) -> Bool) -> [IPAddress] {
        entries.compactMap { address, names in names.name.map(isWanted) == true ? address : nil }
    }

    package func changedAgents(since old: AssignedNameTable) -> [IPAddress] {
        entries.changedKeys(since: old.entries)
    }
}
