// Finds the largest flows over the threads of this process: by ranking all flows, or, if each flow counts by its largest rate,
// only the few that can be among the largest.

package import Queries
package import ShardEngine

extension LocalShardHost {
    package func flows(_ query: ActiveFlowsQuery, at instant: Instant) async -> (any FlowMeasurement)? {
        query.isDecidedByLargest ? await largestFlows(query, at: instant) : await allFlows(query, at: instant)
    }

    private func allFlows(_ query: ActiveFlowsQuery, at instant: Instant) async -> (any FlowMeasurement)? {
        let parts: [(flows: GatheredFlows, definition: ActiveFlow)?] = await gather { shards in
            guard let shard = shards.first, let flow = shard.flow(named: query.flow) else { return nil }
            return (shards.gather(query, at: instant), shard.flows[flow])
        }
        let found = parts.compactMap { $0 }
        guard let first = found.first else { return nil }
        // Merge and rank outside the executors, whose threads process datagrams.
        return AllFlows(
            keySeparator: first.definition.keySeparator, snapshot: FlowSnapshot(found.map(\.flows), for: query, of: first.definition))
    }

    private func largestFlows(_ query: ActiveFlowsQuery, at instant: Instant) async -> (any FlowMeasurement)? {
        let parts: [(flows: FlowPartial, isAll: Bool, keySeparator: String)?] = await gather { shards in
            guard let shard = shards.first, let flow = shard.flow(named: query.flow) else { return nil }
            let (flows, isAll) = shards.largestFlows(query, at: instant)
            return (flows, isAll, shard.flows[flow].keySeparator)
        }
        let found = parts.compactMap { $0 }
        guard let first = found.first else { return nil }
        let snapshot = FlowSnapshot(
            query.merge(found.map(\.flows)), mode: query.mode, isAll: found.allSatisfy(\.isAll))
        return Largest(keySeparator: first.keySeparator, snapshot: snapshot) { await count(query, $0, at: instant) }
    }

    /// The number of data sources of each flow, in the order of the keys.
    private func count(_ query: ActiveFlowsQuery, _ keys: [[UInt8]], at instant: Instant) async -> [Int] {
        await gather { $0.countSources(of: keys, for: query, at: instant) }.reduce(into: Array(repeating: 0, count: keys.count)) {
            sums, counts in
            for (place, count) in counts.enumerated() { sums[place] += count }
        }
    }
}

/// All flows as of the beginning of the query.
private struct AllFlows: FlowMeasurement {
    let keySeparator: String
    let snapshot: FlowSnapshot

    func answer(_ request: TopFlowRequest) async throws -> TopFlowPartial { try snapshot.answer(request) }
}

/// The largest flows as of the beginning of the query. The number of their data sources is determined on request.
private struct Largest: FlowMeasurement {
    let keySeparator: String
    let snapshot: FlowSnapshot
    let count: @Sendable ([[UInt8]]) async -> [Int]

    func answer(_ request: TopFlowRequest) async throws -> TopFlowPartial {
        guard case .counts(let keys) = request else { return try snapshot.answer(request) }
        guard keys.count <= TopFlowLimits.entriesMax else { throw TopFlowError(.limitExceeded) }
        return .counts(await count(keys))
    }
}
