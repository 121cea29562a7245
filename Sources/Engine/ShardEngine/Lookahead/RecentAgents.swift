// A cache of the shard's table of agents: most datagrams come from agents that have just sent others. Since a look-up does not
// touch the agent itself, the agent can be prefetched.

internal import Bytes

/// A cache from address to agent, with bounded linear probing. It must be told of every change to the shard's table of agents.
/// Complexity: O(1).
struct RecentAgents: ~Copyable {
    struct Entry: BitwiseCopyable {
        var address = IPAddress(v4: 0)
        /// Entries of an earlier generation are invalid.
        var generation: UInt32 = 0
        var agent: Uncounted<Agent>?
    }

    private static let placesMax = 65_536
    /// An agent that is not found gets no prefetching, so collisions must not evict it.
    private static let probesMax = 8

    private var entries = Slab<Entry>()
    private var generation: UInt32 = 1
    /// The latest entry, stored in the shard itself: when there are many shards, most have one or two agents.
    private var last = Entry()

    func find(_ address: IPAddress) -> Uncounted<Agent>? {
        if let agent = agent(in: last, address) { return agent }
        return entries.count > 0 ? agent(in: entries[slot(for: address)], address) : nil
    }

    @inline(__always)
    private func agent(in entry: Entry, _ address: IPAddress) -> Uncounted<Agent>? {
        guard entry.generation == generation, entry.address.low == address.low, entry.address.high == address.high,
            entry.address.isIPv6 == address.isIPv6
        else { return nil }
        return entry.agent
    }

    /// - Parameter agentCount: number of agents in the shard; the cache needs no more entries than that.
    mutating func note(_ agent: Agent, of agentCount: Int) {
        if entries.count < min(agentCount, RecentAgents.placesMax) {
            var count = max(16, entries.count)
            while count < min(agentCount, RecentAgents.placesMax) { count *= 2 }
            entries = Slab(repeating: Entry(), count: 2 * count)
        }
        last = Entry(address: agent.address, generation: generation, agent: Uncounted(agent))
        entries[slot(for: agent.address)] = last
    }

    /// Invalidates all entries. Must be called for every change of the table of agents.
    mutating func forget() {
        if generation == .max {
            entries = Slab()
            last = Entry()
            generation = 0
        }
        generation += 1
    }

    /// The slot that has the address, or else the one that it should get. The hash is not seeded, though agents choose their addresses:
    /// a miss costs only a look-up in the shard's table.
    private func slot(for address: IPAddress) -> Int {
        let mask = entries.count &- 1, first = Int(truncatingIfNeeded: address.stableHash >> 32)
        for probe in 0..<RecentAgents.probesMax {
            let slot = (first &+ probe) & mask
            if entries[slot].generation != generation || agent(in: entries[slot], address) != nil { return slot }
        }
        return first & mask
    }
}
