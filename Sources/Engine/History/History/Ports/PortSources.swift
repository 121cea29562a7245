// The sources from which port counters are read. A source can compute the result of a port only if it has all of the
// port's selected history. The history of a shard that has moved, or of a switch with a new address, is spread
// over several sources.

internal import AgentCoverage

package struct PortSources: Sendable {
    package typealias Part = (source: any HistorySource, selection: Selection)

    package let parts: [Part]
    /// The shards of the switches' current addresses, in ascending order.
    private let shards: [Int]
    private let spreadShards: Set<Int>

    package init(_ parts: [Part]) {
        self.parts = parts
        let moved = Set(parts.flatMap(\.selection.shardsOfMovedSwitches))
        let all = parts.first.map { $0.selection.portShards ?? Array($0.selection.times.indices) } ?? []
        func sourceCount(_ shard: Int) -> Int {
            moved.contains(shard) ? parts.count : parts.count { !$0.selection.times[shard].isEmpty }
        }
        shards = all.filter { sourceCount($0) > 0 }
        spreadShards = Set(all.filter { sourceCount($0) > 1 })
    }

    /// The shards that are read from one source, and those that are read from several.
    package var exclusive: PortSources { limited(to: Set(shards).subtracting(spreadShards)) }
    package var spread: PortSources { limited(to: spreadShards) }

    /// Takes the shards in batches, which shrink until the coordinator has room for their ports.
    /// - Parameter attempt: returns false to get smaller batches, which requires `canSplit`.
    func forEachBatch(_ attempt: (PortSources, _ canSplit: Bool) async throws -> Bool) async throws {
        var pending = self.shards[...]
        var size = pending.count
        while !pending.isEmpty {
            let shards = Set(pending.prefix(size))
            if try await attempt(limited(to: shards), shards.count > 1) {
                pending.removeFirst(shards.count)
            } else {
                precondition(shards.count > 1, "BUG: a single shard was rejected")
                size = (shards.count + 1) / 2
            }
        }
    }

    /// Queries all sources concurrently, and merges the results as they arrive.
    package func gather<Result: Sendable>(
        _ query: @escaping @Sendable (Part) async throws -> Result, merge: (Result) throws -> Void
    ) async throws {
        try await withThrowingTaskGroup(of: Result.self) { group in
            for part in parts { group.addTask { try await query(part) } }
            for try await result in group { try merge(result) }
        }
    }

    private func limited(to included: Set<Int>) -> PortSources {
        var parts = parts
        for index in parts.indices {
            let all = parts[index].selection
            let uses = all.identities.uses.filter { included.contains(all.shard(of: $0.currentAddress)) }
            let read = included.union(uses.map { all.shard(of: $0.address) })
            for shard in all.times.indices where !read.contains(shard) {
                parts[index].selection.times[shard] = Intervals()
            }
            parts[index].selection.portShards = shards.filter(included.contains)
        }
        return PortSources(parts.filter { $0.selection.bounds != nil })
    }
}
