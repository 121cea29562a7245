// A shard that records into a store, and a coordinator that queries it through the messages that nodes exchange.

import AgentCoverage
import Bytes
import DatagramBuilding
import FlowLanguage
@testable import History
import NetworkTopology
import QueryScope
import RDMAScans
import ShardEngine
import Wire

let start: Int64 = 1_700_000_000_000_000_000

struct RecordedHistory {
    private struct Node: HistoryNode {
        let store: HistoryStore
        /// False for a single server.
        let encodesMessages: Bool
        let parallelism: ScanParallelism
        let costs: [Double]?

        func respond<Request: HistoryRequest>(to request: Request, as _: QueryClass) async throws -> Request.Response {
            let response = try exchange(request)
            guard var survey = response as? Survey, let costs else { return response }
            survey.costs = costs.map { Int($0 * Double(ScanPlan.costMax)) }
            return survey as? Request.Response ?? response
        }

        private func exchange<Request: HistoryRequest>(_ request: Request) throws -> Request.Response {
            let context = ScanContext(store, parallelism)
            guard encodesMessages else { return try request.respond(context) }
            let response = try Request(wireBytes: request.encoded(.tagged), .tagged).respond(context)
            return try Request.Response(wireBytes: response.encoded(.tagged), .tagged)
        }
    }

    private struct Identities: IdentitySource {
        let fixed: IdentityHistory

        func identities() -> IdentityHistory { fixed }
    }

    let store: HistoryStore
    let recorder: Recorder
    let shard: Shard
    var parallelism = ScanParallelism()
    /// Makes queries plan as if each level took this multiple of a scan's budget.
    var costs: [Double]?

    init(
        bytesMax: Int = 64 << 20, rdmaBytesMax: Int = 64 << 20, ownershipStart: RecordedIntervals.Start = .original,
        threads: any ParallelWork = SerialWork()
    ) {
        store = HistoryStore(
            bytesMax: bytesMax, readerCache: RetainedWindows(bytesMax: rdmaBytesMax), writers: 1, threads: threads)
        store.beginOwnership([0], ownershipStart)
        recorder = Recorder(store)
        shard = Shard(memory: IngestMemory(recorder: recorder))
    }

    var context: ScanContext { ScanContext(store, parallelism) }

    func ingest(_ bytes: [UInt8], at arrival: Int64, weight: UInt8 = 1) {
        recorder.clock.note(arrival: arrival)
        shard.ingest(bytes.span.bytes, udpSource: IPAddress(v4: 1), arrival: arrival, weight: weight)
        recorder.clock.note(processed: arrival)
    }

    static func coordinator(
        _ histories: [RecordedHistory], now: Int64 = start + 1000 * second, encodesMessages: Bool = true,
        identities: IdentityHistory = IdentityHistory(), context: QueryContext = QueryContext(.request)
    ) -> HistoryCoordinator {
        let nodes = histories.map {
            Node(store: $0.store, encodesMessages: encodesMessages, parallelism: $0.parallelism, costs: $0.costs)
        }
        return HistoryCoordinator(
            nodes: { nodes }, now: { now }, identities: Identities(fixed: identities), context: context)
    }

    func flows(_ query: HistoryFlowsQuery) async throws -> HistoryFlows {
        try await RecordedHistory.coordinator([self]).flows(query)
    }
}

extension HistoryCoordinator {
    func with(_ context: QueryContext) -> HistoryCoordinator {
        var copy = self
        copy.context = context
        return copy
    }
}

extension HistoryFlowsQuery {
    init(keys: String = "ipsource", value: String = "bytes", dropped: Bool = false, mode: Mode = .sum) {
        self.init(
            FlowDefinition(keys: [keys], value: value, dropped: dropped), agents: .all,
            interval: start..<start + 1000 * second)
        (self.mode, count) = (mode, 1000)
    }

    /// The same query on the general path: its filter reads a field that only the original datagrams have.
    var readingOriginals: HistoryFlowsQuery {
        var query = self
        query.definition.filter = "(ipid=null|ipid!=null)" + (definition.filter.map { "&(\($0))" } ?? "")
        return query
    }
}

extension ScanContext {
    fileprivate init(_ store: HistoryStore, _ parallelism: ScanParallelism) {
        self.init(
            store: store, environment: FlowEnvironment(seed: 1), topology: .empty, routes: nil, parallelism: parallelism
        ) { false }
    }
}

extension Framed {
    static func packetSample(
        _ number: UInt32, _ packet: [UInt8], length: UInt32, rate: UInt32 = 10, port: UInt32 = 1, input: UInt32 = 1,
        output: UInt32 = 2, records: [Framed] = [], isDiscard: Bool = false
    ) -> Framed {
        let header = Framed(1) { record in
            for word in [1, length, 4, UInt32(packet.count)] { record.u32(word) }
            record.fixed(packet)
        }
        let fields: [UInt32] = isDiscard ? [0, port, 0, input, 0, 256] : [port, rate, rate * number, 0, input, output]
        return Framed(isDiscard ? 5 : 1) { sample in
            for word in [number] + fields + [UInt32(1 + records.count)] { sample.u32(word) }
            for record in [header] + records { sample.framed(record.tag, record.body) }
        }
    }
}

extension HistoryFlows {
    var totals: [String: Double] { Dictionary(uniqueKeysWithValues: flows.map { ($0.key, $0.total) }) }
}
