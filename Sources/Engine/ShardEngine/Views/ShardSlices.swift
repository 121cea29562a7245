// Divides the agents of a thread's shards into slices, so that the thread can do other work in the middle of a query.
// Results merge exactly however agents are distributed, so a query treats a slice like the shards of another thread.

package import Bytes

/// The position of a query in the shards of one thread. Agents may come and go between two slices; each is in at most
/// one, and in exactly one if it stays.
package struct ShardSlices: Sendable {
    /// The index of the shard with which the next slice begins.
    private var nextShard = 0
    /// The last agent of that shard that has been in a slice.
    private var lastAgent: IPAddress?
    package private(set) var isDone = false

    package init() {}

    /// Calls `body` with the shards of the next slice and the index of the first. Meanwhile their views are only those
    /// of the slice's agents.
    /// - Parameters:
    ///   - agentsMax: at least 1; nil for a single slice.
    ///   - shards: must be the same in each call.
    package mutating func withNext(agentsMax: Int?, of shards: [Shard], _ body: ([Shard], _ firstIndex: Int) -> Void) {
        guard var room = agentsMax else {
            isDone = true
            return body(shards, 0)
        }
        let first = nextShard
        var end = first
        while end < shards.count, room > 0 {
            room -= take(atMost: room, of: shards[end])
            end += 1
        }
        nextShard = lastAgent == nil ? end : end - 1
        isDone = nextShard == shards.count
        let slice = Array(shards[first..<end])
        body(slice, first)
        slice.first?.slice = nil
        slice.last?.slice = nil
    }

    /// - Returns: the number of the shard's agents in the slice.
    private mutating func take(atMost room: Int, of shard: Shard) -> Int {
        let count = shard.agents.count
        guard lastAgent != nil || count > room else { return count }
        let start = lastAgent.map(shard.indexOfAgent) ?? 0
        let indices = start..<min(count, start + room)
        shard.slice = AgentSlice(indices: indices, isContinuation: lastAgent != nil)
        lastAgent = indices.upperBound < count ? shard.address(at: indices.upperBound - 1) : nil
        return indices.count
    }
}

struct AgentSlice {
    /// Indices of `Shard.agentsInOrder`.
    let indices: Range<Int>
    /// Whether the previous slice has ended in the same shard.
    let isContinuation: Bool
}

extension Shard {
    /// The agents that a query sees, by address.
    var queriedAgents: ArraySlice<Uncounted<Agent>> {
        guard isSliced, let slice else { return agentsInOrder[...] }
        return agentsInOrder[slice.indices]
    }

    /// nil if the shard lacks the agent, or if it is outside the current slice.
    package func queriedAgent(_ address: IPAddress) -> Agent? {
        guard let agent = agents[address] else { return nil }
        guard isSliced, let slice else { return agent }
        return slice.indices.contains(indexOfAgent(after: address) - 1) ? agent : nil
    }

    fileprivate func address(at index: Int) -> IPAddress { agentsInOrder[index].with { $0.address } }

    fileprivate func indexOfAgent(after other: IPAddress) -> Int {
        var low = 0
        var high = agents.count
        while low < high {
            let middle = (low + high) / 2
            if other < address(at: middle) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}

extension [Shard] {
    /// The number of agents that a query sees, whether they are visible or not.
    package var queriedAgentCount: Int {
        reduce(0) { $0 + ($1.isSliced ? $1.queriedAgents.count : $1.agents.count) }
    }

    /// The shards that were in no earlier slice. What belongs to a shard rather than to its agents counts only there.
    package var beginningInSlice: ArraySlice<Shard> { dropFirst(first?.slice?.isContinuation == true ? 1 : 0) }
}
