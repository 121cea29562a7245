// The datagrams to which some samples belong, as columns.

internal import Bytes
internal import Vectors

/// All that most queries need of a ``ScannedAgent``.
struct AgentIdentity: BitwiseCopyable {
    let address: IPAddress, currentAddress: IPAddress
    var isRenumbered = false
}

extension ScannedAgent {
    var identity: AgentIdentity {
        AgentIdentity(address: address, currentAddress: currentAddress, isRenumbered: renumbering != nil)
    }
}

struct SelectedDatagrams {
    var arrivals: [Int64] = []
    /// The number of datagrams that each represents; 0 if it does not count.
    var weights = Vector()
    /// Indices into `agents`, for those that count. Frames have the datagrams of an agent in a row, so an agent is
    /// seldom listed twice.
    var agentIndices = Vector()
    private(set) var agents: [AgentIdentity] = []
    /// Finds the details of the agents that were listed without them.
    var findAgent: ((IPAddress) -> ScannedAgent?)?
    /// The details of the last elements of `agents`.
    private var details: [ScannedAgent] = []

    var count: Int { arrivals.count }

    subscript(index: Int) -> ScannedDatagram {
        let agent = details(ofAgent: Int(agentIndices[index]))
        return ScannedDatagram(
            entry: Entry(arrival: arrivals[index], agent: agent.address), agent: agent, weight: Int(weights[index]))
    }

    /// - Parameter index: that of a datagram which counts.
    func details(ofAgent index: Int) -> ScannedAgent {
        let position = index - (agents.count - details.count)
        if position >= 0 { return details[position] }
        guard let agent = findAgent?(agents[index].address) else {
            preconditionFailure("BUG: a datagram counts although its agent is not selected")
        }
        return agent
    }

    mutating func append(_ datagram: ScannedDatagram) {
        arrivals.append(datagram.entry.arrival)
        weights.append(UInt32(clamping: datagram.weight))
        agentIndices.append(list(datagram.agent))
    }

    /// - Returns: its index.
    mutating func list(_ agent: ScannedAgent) -> UInt32 {
        if details.last !== agent {
            agents.append(agent.identity)
            details.append(agent)
        }
        return UInt32(agents.count - 1)
    }

    /// Gives the first indices to the agents of a frame. They are valid for those that have a representative.
    mutating func list(_ runs: [EntryColumns.AgentRun]) {
        agents = Array(count: runs.count) { AgentIdentity(address: runs[$0].address, currentAddress: runs[$0].address) }
    }
}
