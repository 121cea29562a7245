// Caches which of an agent's interfaces are the ports that the topology names differently. Samples need that every
// second, and it takes an index of all names.

internal import AgentRecords
internal import NetworkTopology

struct PortMatch {
    fileprivate let topologyNumber: Int
    /// The hash of the interfaces' names.
    fileprivate let names: Int
    fileprivate let naming: AgentNaming
}

extension AgentView {
    /// The same as `naming.matching(namedInterfaces)`.
    func matched(_ naming: AgentNaming) -> AgentNaming {
        guard naming.needsMatching else { return naming }
        let interfaces = namedInterfaces
        let names = interfaces.hashValue
        let topologyNumber = shard.names.topologyNumber
        if let match = agent.portMatch, match.topologyNumber == topologyNumber, match.names == names,
            match.naming.node == naming.node
        {
            return match.naming
        }
        let found = naming.matching(interfaces)
        agent.portMatch = PortMatch(topologyNumber: topologyNumber, names: names, naming: found)
        return found
    }
}
