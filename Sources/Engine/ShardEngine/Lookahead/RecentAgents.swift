// A cache of the shard's table of agents: most datagrams come from agents that have just sent others. Since a look-up does not
// touch the agent itself, the agent can be prefetched.

internal import Bytes

/// A cache from address to agent, with bounded linear probing. Removing or replacing an agent must invalidate it.
/// Complexity: O(1).
struct RecentAgents: ~Copyable {
    struct Entry: BitwiseCopyable {
        var address = IPAddress(v4: 0)
        /// Entries of an earlier generation are invalid.
        var generation: UInt32 = 0
        var agent: Uncounted<Agent>?
    }

    private static let placesMax = 131_072
    /// An agent that is not found gets no prefetching, so collisions must not evict it.
    private static let probesMax = 8

    private var entries = Slab<Entry>()
    private var generation: UInt32 = 1

    /// An entry without an agent if the address is not in the cache.
    @inline(__always)
    func find(_ address: IPAddress) -> Entry {
        guard entries.count > 0 else { return Entry() }
        let entry = entries[slot(for: address)]
        return agent(in: entry, address) == nil ? Entry() : entry
    }

    /// The agent of an entry that `find` has returned, unless the cache has been invalidated since.
    @inline(__always)
    func agent(in entry: Entry) -> Uncounted<Agent>? { entry.generation == generation ? entry.agent : nil }

    @inline(__always)
    func prefetch(_ address: IPAddress) { entries.prefetch(firstSlot(for: address)) }

    @inline(__always)
    private func agent(in entry: Entry, _ address: IPAddress) -> Uncounted<Agent>? {
        guard entry.generation == generation, entry.address.low == address.low, entry.address.high == address.high,
            entry.address.isIPv6 == address.isIPv6
        else { return nil }
        return entry.agent
    }

    /// - Parameter agentCount: number of agents in the shard. Probing fails often in a table that is more than a third full.
    mutating func note(_ agent: Agent, of agentCount: Int) {
        let needed = min(3 * agentCount, RecentAgents.placesMax)
        if entries.count < needed {
            var count = max(16, entries.count)
            while count < needed { count *= 2 }
            entries = Slab(repeating: Entry(), count: count)
        }
        entries[slot(for: agent.address)] = Entry(address: agent.address, generation: generation, agent: Uncounted(agent))
    }

    /// Invalidates all entries.
    mutating func forget() {
        if generation == .max {
            entries = Slab()
            generation = 0
        }
        generation += 1
    }

    /// The slot that has the address, or else the one that it should get. The hash is not seeded, though agents choose their addresses:
    /// a miss costs only a look-up in the shard's table.
    @inline(__always)
    private func slot(for address: IPAddress) -> Int {
        let first = firstSlot(for: address)
        for probe in 0..<RecentAgents.probesMax {
            let slot = (first &+ probe) & (entries.count &- 1)
            if entries[slot].generation != generation || agent(in: entries[slot], address) != nil { return slot }
        }
        return first
    }

    @inline(__always)
    private func firstSlot(for address: IPAddress) -> Int { Int(truncatingIfNeeded: address.stableHash >> 32) & (entries.count &- 1) }
}
