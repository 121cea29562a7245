// `weir bench history`: measures what recording adds to a datagram, and the queries of a full history.

internal import Bytes
internal import History
internal import HistoryStorage
internal import Logging
internal import SFlow
internal import ShardEngine

struct HistoryBench {
    private let load: BenchLoad
    private let definitions: BenchDefinitions

    private static let memoryBytes = 256 << 20

    init(_ load: BenchLoad, _ definitions: BenchDefinitions) { (self.load, self.definitions) = (load, definitions) }

    func run(_ query: String?, seconds: Double) async throws -> [String] {
        let recording = recordingCost(seconds: seconds / 2)
        let service = try HistoryService(
            .init(memoryMax: HistoryBench.memoryBytes, executors: BenchServer.cores), logger: Logger(label: "weir.bench"))
        // Repeat the capture until it fills the memory twice over, or as long as the queries reach back.
        let rounds = min(2 * HistoryBench.memoryBytes / load.bytes.count + 1, Int(900_000_000_000 / load.span) + 1)
        let server = await BenchServer(load, definitions, history: service, rounds: rounds)
        var agent = ""
        load.repeated(0..<1, round: 0).forEach { bytes, source, _ in
            agent = ((try? readAgent(bytes, udpSource: source)) ?? source).description
        }
        let queries =
            query.map { [$0] } ?? [
                "/history/flows/ALL/json?keys=ipsource,ipdestination",
                "/history/flows/ALL/json?keys=ipsource,ipdestination,ipprotocol,tcpsourceport,tcpdestinationport&aggMode=sum",
                "/history/flows/ALL/json?keys=ipdestination&value=count:ipsource&aggMode=sum",
                "/history/flows/\(agent)/json?keys=ipsource,ipdestination",
                "/history/metric/ALL/sum:ifinoctets,ifinutilization/json?n=10",
                "/history/metric/\(agent)/ifinoctets,ifoutoctets/json",
            ]
        let lines = try await QueryBench.measure(queries, server.router, seconds: seconds / 2)
        server.stop()
        service.stop()
        return [recording] + lines
    }

    /// Feeds the same datagrams to a shard that records and one that does not, in turns, once the memory is full.
    private func recordingCost(seconds: Double) -> String {
        let store = HistoryStore(bytesMax: HistoryBench.memoryBytes, writers: 1)
        let shards = [Shard(), Shard(memory: IngestMemory(recorder: Recorder(store)))]
        for shard in shards { shard.setFlows(definitions.flows) }
        var cpu = [0.0, 0.0], datagrams = 0, round = 0
        let start = BenchResult.wallSeconds()
        while datagrams == 0 || BenchResult.wallSeconds() - start < seconds {
            let isMeasured = store.bytes > store.bytesMax / 10 * 9 || BenchResult.wallSeconds() - start > seconds
            for first in stride(from: 0, to: load.datagrams.count, by: 256) {
                // A batch is in the cache when it has just been received.
                let batch = load.repeated(first..<min(first + 256, load.datagrams.count), round: round)
                for index in first / 256 % 2 == 0 ? [0, 1] : [1, 0] {
                    let before = BenchResult.threadSeconds()
                    batch.forEach { shards[index].ingest($0, udpSource: $1, arrival: $2) }
                    if isMeasured { cpu[index] += BenchResult.threadSeconds() - before }
                }
            }
            if isMeasured { datagrams += load.datagrams.count }
            round += 1
        }
        let microseconds = cpu.map { $0 * 1e6 / Double(datagrams) }
        return
            "datagrams=\(datagrams) bytes_per_datagram=\(load.bytes.count / load.datagrams.count) ingest_us=\(decimals(microseconds[0], 3))"
            + " record_us=\(decimals(max(0, microseconds[1] - microseconds[0]), 3))\n"
    }
}

extension BenchLoad {
    /// Time from the start of the capture to that of its repetition. Unit: nanoseconds.
    var span: Int64 { (datagrams.last?.arrival ?? 0) - min(datagrams.first?.arrival ?? 0, datagrams.last?.arrival ?? 0) + 1_000_000_000 }
}
