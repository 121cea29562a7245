// A real shard behind the interface that queries use, without an executor thread.

import ActiveDefinitions
import Bytes
import Definitions
import FlowLanguage
import History
import MetricCatalogue
import NetworkTopology
import Queries
import QueryScope
import RDMAScans
import ShardEngine
import Wire

final class Worker: ShardHost, HistoryNode, @unchecked Sendable {
    private struct Rows: RowSource {
        let page: @Sendable () throws -> [Row]?

        func next() async throws -> [Row]? { try page() }
    }

    private struct NoText: TextSource {
        func next() async throws -> TextPage? { throw Worker.unsupported }
    }

    let shard: Shard
    let shardCount = 1
    var isResponding = true
    /// Whether responses pass through the encoding of the node protocol.
    private let isRemote: Bool
    private let topology: Topology
    private let history: HistoryStore?, recorder: Recorder?
    private var lastSweep: Int64 = 0

    private static let unsupported = HostUnavailable(host: "worker", why: "the bench does not support this query")

    init(
        _ index: Int, of scenario: any CollectorScenario, _ definitions: DefinitionSet,
        history start: RecordedIntervals.Start
    ) {
        isRemote = scenario.isCluster
        topology = definitions.topology
        history =
            scenario.hasHistory
            ? HistoryStore(bytesMax: 1 << 30, readerCache: RetainedWindows(bytesMax: 64 << 20), writers: 1) : nil
        history?.setShardCount(scenario.isCluster ? 2 : 1)
        history?.beginOwnership([index], start)
        recorder = history.map { Recorder($0) }
        shard = Shard(memory: IngestMemory(recorder: recorder))
        shard.setThresholds(
            definitions.thresholds.sorted { $0.key < $1.key }.map {
                ActiveThreshold(name: $0.key, $0.value, in: .standard)
            })
        shard.setTopology(definitions.topology)
    }

    func ingest(_ bytes: [UInt8], udpSource: IPAddress, arrival: Int64) {
        recorder?.clock.note(arrival: arrival)
        shard.ingest(bytes.span.bytes, udpSource: udpSource, arrival: arrival)
        recorder?.clock.note(processed: arrival)
    }

    /// Removes expired state as often as an executor does.
    func advance(to now: Int64) {
        recorder?.clock.note(announced: now)
        recorder?.clock.note(processed: now - 2_000_000_000)
        guard abs(now - lastSweep) > 60_000_000_000 else { return }
        lastSweep = now
        shard.removeExpired(asOf: now - 2_000_000_000)
    }

    private func checkResponding() throws {
        if !isResponding { throw HostUnavailable(host: "worker", why: "no response") }
    }

    func answer<Query: GatheredQuery>(_ query: Query, at instant: Instant) async throws -> Query.Answer {
        try checkResponding()
        let answer = query.answer(of: [shard], at: instant)
        return isRemote ? try Query.Answer(wireBytes: answer.encoded(.tagged), .tagged) : answer
    }

    func respond<Request: HistoryRequest>(to request: Request, as _: QueryClass) async throws -> Request.Response {
        try checkResponding()
        guard let history else { throw HistoryError.disabled }
        let context = ScanContext(
            store: history, environment: FlowEnvironment(seed: 1), topology: topology, routes: nil
        ) { false }
        guard isRemote else { return try request.respond(context) }
        let response = try Request(wireBytes: request.encoded(.tagged), .tagged).respond(context)
        return try Request.Response(wireBytes: response.encoded(.tagged), .tagged)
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
