// The position of one thread's shards in a query with pages. The thread can interrupt it between two agents.

internal import QueryScope
package import ShardEngine

/// The shards must be the same in each call.
package protocol PageCursor: Sendable {
    associatedtype Page: Sendable

    /// Continues to find what the pages will list.
    /// - Returns: whether it has found all.
    mutating func select(in shards: [Shard], until isTurnOver: () -> Bool) -> Bool

    /// Follows the selection, on any thread.
    mutating func sort()

    /// The next page, which may be empty if the turn is over; nil when there are no more.
    mutating func next(in shards: [Shard], until isTurnOver: () -> Bool) -> Page?

    var isSorted: Bool { get }
}

extension PageCursor {
    /// The next page, without interruptions.
    package mutating func next(in shards: [Shard]) -> Page? {
        if !isSorted, select(in: shards, until: { false }) { sort() }
        return next(in: shards) { false }
    }
}

extension ShardSlices {
    /// Calls `body` with further selected agents, each with the index of its shard.
    mutating func forEachView(
        of selector: AgentSelector, in shards: [Shard], at instant: Instant, until isTurnOver: () -> Bool,
        _ body: (AgentView, _ shard: Int) -> Void
    ) {
        let agentsMax = selector.listsFewAgents ? nil : 16
        repeat {
            withNext(agentsMax: agentsMax, of: shards) { slice, firstIndex in
                for (index, shard) in zip(firstIndex..., slice) where !shard.agents.isEmpty {
                    [shard].forEachView(of: selector, at: instant) { body($0, index) }
                }
            }
        } while !isDone && !isTurnOver()
    }
}
