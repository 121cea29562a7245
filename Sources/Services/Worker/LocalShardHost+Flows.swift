// Finds the largest flows over the threads of this process: by ranking all flows, or, if each flow counts by its largest rate,
// only the few that can be among the largest.

package import Queries
package import ShardEngine

extension LocalShardHost {
    package func flows(_ query: ActiveFlowsQuery, at instant: Instant) async throws -> (any FlowMeasurement)? {
        query.isDecidedByLargest ? try await largestFlows(query, at: instant) : try await allFlows(query, at: instant)
    }

    private func allFlows(_ query: ActiveFlowsQuery, at instant: Instant) async throws -> (any FlowMeasurement)? {
        let found: [(flows: GatheredFlows, definition: ActiveFlow)] = try await gather(inSlicesOf: query.sliceSize) { shards in
            guard let shard = shards.first, let flow = shard.flow(named: query.flow) else { return nil }
            return (shards.gather(query, at: instant), shard.flows[flow])
        }
        guard let first = found.first else { return nil }
        let parts = found.map(\.flows).filter { $0.count > 0 }
        guard parts.count <= GatheredFlows.partsMax else { throw TopFlowError(.limitExceeded) }
        // Merge and rank outside the executors, whose threads process datagrams.
        return AllFlows(keySeparator: first.definition.keySeparator, snapshot: FlowSnapshot(parts, for: query, of: first.definition))
    }

    private func largestFlows(_ query: ActiveFlowsQuery, at instant: Instant) async throws -> (any FlowMeasurement)? {
        let found = try await reduce(into: LargestFlowSearch(query, at: instant), inSlicesOf: query.sliceSize) { $0.add($1) }
        guard let keySeparator = found.compactMap(\.keySeparator).first else { return nil }
        let snapshot = FlowSnapshot(
            query.merge(found.map(\.flows)), mode: query.mode, isAll: found.allSatisfy(\.isAll))
        return Largest(keySeparator: keySeparator, snapshot: snapshot) { try await count(query, $0, at: instant) }
    }

    /// The number of data sources of each flow, in the order of the keys.
    private func count(_ query: ActiveFlowsQuery, _ keys: [[UInt8]], at instant: Instant) async throws -> [Int] {
        let zeros = Array(repeating: 0, count: keys.count)
        let parts = try await reduce(into: zeros, inSlicesOf: query.sliceSize) { sums, shards in
            sums = zip(sums, shards.countSources(of: keys, for: query, at: instant)).map(+)
        }
        return parts.reduce(zeros) { zip($0, $1).map(+) }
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
    let count: @Sendable ([[UInt8]]) async throws -> [Int]

    func answer(_ request: TopFlowRequest) async throws -> TopFlowPartial {
        guard case .counts(let keys) = request else { return try snapshot.answer(request) }
        guard keys.count <= TopFlowLimits.entriesMax else { throw TopFlowError(.limitExceeded) }
        return .counts(try await count(keys))
    }
}
