// A shard that records into a store, and a coordinator that queries it through the messages that nodes exchange.

import Bytes
import DatagramBuilding
import FlowLanguage
import NetworkTopology
import Queries
import ShardEngine
import Wire

@testable import History

let start: Int64 = 1_700_000_000_000_000_000

struct RecordedHistory {
    private struct Host: HistoryHost {
        let store: HistoryStore
        /// nil for a single server.
        let format: WireFormat?

        func respond<Request: HistoryRequest>(to request: Request) async throws -> Request.Response {
            let context = ScanContext(
                store: store, environment: FlowEnvironment(seed: 1), topology: .empty, routes: nil
            ) { false }
            guard let format else { return try request.respond(context) }
            let response = try Request(wireBytes: request.encoded(format), format).respond(context)
            return try Request.Response(wireBytes: response.encoded(format), format)
        }
    }

    let store: HistoryStore
    let recorder: Recorder
    let shard: Shard

    init(
        bytesMax: Int = 64 << 20, rdmaBytesMax: Int = 64 << 20, holding: RecordedIntervals.Start = .original,
        threads: any ParallelWork = SerialWork()
    ) {
        store = HistoryStore(bytesMax: bytesMax, rdmaBytesMax: rdmaBytesMax, writers: 1, threads: threads)
        store.beginHolding([0], holding)
        recorder = Recorder(store)
        shard = Shard(memory: IngestMemory(recorder: recorder))
    }

    func ingest(_ bytes: [UInt8], at arrival: Int64, weight: UInt8 = 1) {
        recorder.clock.note(arrival: arrival)
        shard.ingest(bytes.span.bytes, udpSource: IPAddress(v4: 1), arrival: arrival, weight: weight)
        recorder.clock.note(processed: arrival)
    }

    static func coordinator(
        _ histories: [RecordedHistory], now: Int64 = start + 1000 * second, format: WireFormat? = .positional
    ) -> HistoryCoordinator {
        let hosts = histories.map { Host(store: $0.store, format: format) }
        return HistoryCoordinator(hosts: { hosts }, now: { now })
    }

    func flows(_ query: HistoryFlowsQuery) async throws -> HistoryFlows {
        try await RecordedHistory.coordinator([self]).flows(query)
    }
}

extension HistoryFlowsQuery {
    init(keys: String = "ipsource", value: String = "bytes", dropped: Bool = false, mode: Mode = .sum) {
        self.init(
            FlowDefinition(keys: [keys], value: value, dropped: dropped), agents: .all,
            interval: start..<start + 1000 * second)
        (self.mode, count) = (mode, 1000)
    }
}

extension HistoryFlows {
    var totals: [String: Double] { Dictionary(uniqueKeysWithValues: flows.map { ($0.key, $0.total) }) }
}
