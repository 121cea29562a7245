// The hosts from which port counters are read. A host can compute the result of a port only if it has all of the
// port's selected history. The history of a shard that has moved is spread over several hosts.

struct PortSources: Sendable {
    typealias Part = (host: any HistoryHost, selection: Selection)

    let parts: [Part]
    /// By shard: the number of hosts from which it is read.
    private let hostCounts: [Int]

    init(_ parts: [Part]) {
        self.parts = parts
        let shards = 0..<(parts.first?.selection.times.count ?? 1)
        hostCounts = shards.map { shard in parts.count { !$0.selection.times[shard].isEmpty } }
    }

    /// The shards that are read from one host, and those that are read from several.
    var exclusive: PortSources { limited { hostCounts[$0] == 1 } }
    var spread: PortSources { limited { hostCounts[$0] > 1 } }

    /// Takes the shards in batches, which shrink until the coordinator has room for their ports.
    /// - Parameter attempt: returns false to get smaller batches, which requires `canSplit`.
    func forEachBatch(_ attempt: (PortSources, _ canSplit: Bool) async throws -> Bool) async throws {
        var pending = hostCounts.indices.filter { hostCounts[$0] > 0 }[...]
        var size = pending.count
        while !pending.isEmpty {
            let shards = Set(pending.prefix(size))
            if try await attempt(limited { shards.contains($0) }, shards.count > 1) {
                pending.removeFirst(shards.count)
            } else {
                precondition(shards.count > 1, "BUG: a single shard was rejected")
                size = (shards.count + 1) / 2
            }
        }
    }

    /// Queries all hosts concurrently, and merges the results as they arrive.
    func gather<Result: Sendable>(
        _ query: @escaping @Sendable (Part) async throws -> Result, merge: (Result) throws -> Void
    ) async throws {
        try await withThrowingTaskGroup(of: Result.self) { group in
            for part in parts { group.addTask { try await query(part) } }
            for try await result in group { try merge(result) }
        }
    }

    private func limited(to isIncluded: (_ shard: Int) -> Bool) -> PortSources {
        var parts = parts
        for shard in hostCounts.indices where !isIncluded(shard) {
            for index in parts.indices { parts[index].selection.times[shard] = Intervals() }
        }
        return PortSources(parts.filter { $0.selection.bounds != nil })
    }
}
