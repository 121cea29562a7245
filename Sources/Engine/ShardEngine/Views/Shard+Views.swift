// Iterates over the agents of shards for queries. Their state is not in the cache, and each part is found through a
// pointer in another, so the parts of several agents are prefetched together before any is read.

internal import Bytes

extension [Shard] {
    /// Number of agents prefetched together: their data must fit into the processor's nearest caches.
    private static var agentsAhead: Int { 16 }

    /// Calls `body` with the agents that are visible at the instant, by shard and address.
    package func forEachView(at instant: Instant, reading parts: AgentParts = .none, _ body: (AgentView) -> Void) {
        var few: [(agent: Uncounted<Agent>, shard: Int)] = []
        few.reserveCapacity([Shard].agentsAhead)
        func visit() {
            few.prefetch(parts)
            for (agent, shard) in few {
                let view = AgentView(agent.object, at: instant, of: self[shard])
                if view.isVisible { body(view) }
            }
            few.removeAll(keepingCapacity: true)
        }
        for shard in indices {
            // Most shards have few agents and are not in the cache themselves.
            if shard + 4 < count { Uncounted(self[shard + 4]).prefetch(byteCount: Shard.queriedBytes) }
            if shard + 2 < count { self[shard + 2].prefetchAgentsInOrder() }
            for agent in self[shard].queriedAgents {
                agent.prefetch(byteCount: Agent.queriedBytes)
                few.append((agent, shard))
                if few.count == [Shard].agentsAhead { visit() }
            }
        }
        visit()
    }
}
