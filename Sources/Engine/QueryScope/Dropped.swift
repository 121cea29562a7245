// What a process has dropped to save memory.

/// Number of agents and flows that were dropped to save memory.
package struct Dropped: Hashable, Sendable {
    package var agents: UInt64 = 0, flows: UInt64 = 0

    package init(agents: UInt64 = 0, flows: UInt64 = 0) {
        self.agents = agents
        self.flows = flows
    }

    package var isEmpty: Bool { agents == 0 && flows == 0 }

    package mutating func add(_ other: Dropped) {
        agents &+= other.agents
        flows &+= other.flows
    }
}
