// The limit for the number of agents in a process, against forged agent addresses, which cost a sender nothing. All
// shards share it, so it does not depend on their number.

internal import Synchronization

package final class AgentQuota: Sendable {
    /// Default for the number of agents; far above any real network.
    package static let standard = 1_000_000
    /// Limit for the number of agents in a snapshot from another process.
    static let largest = 16_777_216

    private let agentsMax: Int
    private let count = Atomic(0)
    /// Number of new agents for which there is memory, as of the last check.
    private let admitted = Atomic(Int.max)

    package init(agentsMax: Int = AgentQuota.standard) { self.agentsMax = agentsMax }

    /// Whether a new agent is accepted.
    var hasRoom: Bool { admitted.load(ordering: .relaxed) > 0 && count.load(ordering: .relaxed) < agentsMax }

    /// Accepts only so many new agents until the next call: however late that comes, they cannot use up the memory.
    package func admit(_ agents: Int) { admitted.store(agents, ordering: .relaxed) }

    func add(_ agents: Int) {
        count.wrappingAdd(agents, ordering: .relaxed)
        if agents > 0 { admitted.wrappingSubtract(agents, ordering: .relaxed) }
    }
}
