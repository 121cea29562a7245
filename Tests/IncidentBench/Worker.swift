// A real shard behind the interface that queries use, without an executor thread.

import ActiveDefinitions
import Bytes
import Definitions
import Queries
import ShardEngine
import Wire

final class Worker: ShardHost, @unchecked Sendable {
    private struct Rows: RowSource {
        let page: @Sendable () throws -> [Row]?

        func next() async throws -> [Row]? { try page() }
    }

    private struct NoText: TextSource {
        func next() async throws -> TextPage? { throw Worker.unsupported }
    }

    let shard = Shard()
    let shardCount = 1
    var isResponding = true
    private let isRemote: Bool
    private var lastSweep: Int64 = 0

    private static let unsupported = HostUnavailable(host: "worker", why: "the bench does not support this query")

    /// - Parameter isRemote: whether responses pass through the encoding of the node protocol.
    init(_ definitions: DefinitionSet, isRemote: Bool) {
        self.isRemote = isRemote
        shard.setThresholds(
            definitions.thresholds.sorted { $0.key < $1.key }.map { ActiveThreshold(name: $0.key, $0.value, in: .standard) })
        shard.setTopology(definitions.topology)
    }

    /// As often as an executor does.
    func removeExpired(at now: Int64) {
        guard abs(now - lastSweep) > 60_000_000_000 else { return }
        lastSweep = now
        shard.removeExpired(asOf: now - 2_000_000_000)
    }

    private func checkResponding() throws { if !isResponding { throw HostUnavailable(host: "worker", why: "no response") } }

    func answer<Query: GatheredQuery>(_ query: Query, at instant: Instant) async throws -> Query.Answer {
        try checkResponding()
        let answer = query.answer(of: [shard], at: instant)
        return isRemote ? try Query.Answer(wireBytes: answer.wireBytes) : answer
    }

    func rows(_ query: RowQuery, at instant: Instant) -> any RowSource {
        nonisolated(unsafe) var cursor = RowCursor(query, at: instant)
        return Rows {
            try self.checkResponding()
            return cursor.next(in: [self.shard])
        }
    }

    func measure(_: MetricQuery, at _: Instant) async throws -> any Measurement { throw Worker.unsupported }
    func flows(_: ActiveFlowsQuery, at _: Instant) async throws -> (any FlowMeasurement)? { throw Worker.unsupported }
    func text(_: TextQuery, at _: Instant) -> any TextSource { NoText() }
}
