// `weir bench history`: measures the size of a capture in the history, the queries of it, what recording adds to a
// datagram, and how far back the default budget reaches.

internal import Benchmarks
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
    private static let directoryBytes = 10 << 30
    /// In a smaller directory, the coarse layers would have room for less than a chunk.
    private static let directoryScale = 128

    /// Totals over all samples, as a column store would compute them.
    private static let exactQueries = [
        "keys=or:ipsource:ip6source,or:ipdestination:ip6destination", "keys=or:ipsource:ip6source",
        "keys=tcpdestinationport",
    ].map { "/history/flows/ALL/csv?\($0)&aggMode=sum&exact=true&from=0" }

    init(_ load: BenchLoad, _ definitions: BenchDefinitions) { (self.load, self.definitions) = (load, definitions) }

    func run(_ query: String?, seconds: Double) async throws -> [String] {
        let querySeconds = min(seconds / 2, 30)
        return try await queries(query, seconds: querySeconds) + recording(seconds: seconds - querySeconds)
    }

    private func queries(_ query: String?, seconds: Double) async throws -> [String] {
        let service = try HistoryService(
            .init(memoryMax: HistoryBench.memoryBytes, executors: BenchServer.cores),
            logger: Logger(label: "weir.bench"))
        let server = await BenchServer(load, definitions, history: service)
        defer {
            server.stop()
            service.stop()
        }
        // Otherwise up to a tenth of a capture would still await compaction, depending on the timing.
        service.store.compact()
        var agent = ""
        load.repeated(0..<1, round: 0).forEach { bytes, source, _ in
            agent = ((try? readAgent(bytes, udpSource: source)) ?? source).description
        }
        let usual = [
            "/history/flows/ALL/json?keys=ipsource,ipdestination&aggMode=max",
            "/history/flows/ALL/json?keys=ipsource,ipdestination,ipprotocol,tcpsourceport,tcpdestinationport&aggMode=sum",
            "/history/flows/ALL/json?keys=ipdestination&value=count:ipsource&aggMode=sum",
            "/history/flows/\(agent)/json?keys=ipsource,ipdestination&aggMode=max",
            "/history/metric/ALL/sum:ifinoctets,ifinutilization/json?n=10",
            "/history/metric/\(agent)/ifinoctets,ifoutoctets/json",
        ]
        let lines = try await QueryBench.measure(
            query.map { [$0] } ?? HistoryBench.exactQueries + usual, server.router, seconds: seconds)
        return [size(in: service.store)] + lines
    }

    private func size(in store: HistoryStore) -> String {
        let shard = Shard()
        load.forEach { shard.ingest($0, udpSource: $1, arrival: $2) }
        let samples = Double(max(1, shard.counters.flowSamples))
        let usage = store.usage
        return
            "samples=\(shard.counters.flowSamples) "
            + "original_bytes_per_sample=\(decimals(Double(load.bytes.count) / samples, 1)) "
            + "bytes_per_sample=\(decimals(Double(usage.sampleBytes) / samples, 1)) port_bytes=\(usage.portBytes) "
            + "complete=\(usage.tiers.count == 1)\n"
    }

    /// Feeds the same datagrams to a shard that records and one that does not, in turns, once the memory is full.
    private func recording(seconds: Double) -> [String] {
        let store = HistoryStore(bytesMax: HistoryBench.memoryBytes, writers: 1)
        let recorder = Recorder(store)
        let shards = [Shard(), Shard(memory: IngestMemory(recorder: recorder))]
        let maintenance = HistoryMaintenance(store)
        for shard in shards { shard.setFlows(definitions.flows) }
        var cpu = [0.0, 0.0]
        var datagrams = 0
        var round = 0
        let start = BenchResult.wallSeconds()
        while datagrams == 0 || BenchResult.wallSeconds() - start < seconds {
            let isMeasured = store.bytes > store.bytesMax / 10 * 9 || BenchResult.wallSeconds() - start > seconds
            for first in stride(from: 0, to: load.datagrams.count, by: 256) {
                // A batch is in the cache when it has just been received.
                let batch = load.repeated(first..<min(first + 256, load.datagrams.count), round: round)
                for index in first / 256 % 2 == 0 ? [0, 1] : [1, 0] {
                    let before = BenchResult.threadSeconds()
                    batch.forEach { bytes, source, arrival in
                        if index == 1 { recorder.clock.note(arrival: arrival) }
                        shards[index].ingest(bytes, udpSource: source, arrival: arrival)
                    }
                    if index == 1, first % 4096 == 0 {
                        recorder.clock.note(processed: .max)
                        maintenance.run()
                    }
                    if isMeasured { cpu[index] += BenchResult.threadSeconds() - before }
                }
            }
            if isMeasured { datagrams += load.datagrams.count }
            round += 1
        }
        recorder.clock.note(processed: .max)
        let microseconds = cpu.map { $0 * 1e6 / Double(datagrams) }
        let usage = store.usage
        func reach(_ tiers: [(oneIn: Int, reach: Int64)]) -> String {
            tiers.map { " one_in_\($0.oneIn)_s=\($0.reach / 1_000_000_000)" }.joined()
        }
        return [
            "datagrams=\(datagrams) bytes_per_datagram=\(load.bytes.count / load.datagrams.count) "
                + "ingest_us=\(decimals(microseconds[0], 3)) "
                + "record_us=\(decimals(max(0, microseconds[1] - microseconds[0]), 3))\n",
            "reach=samples\(reach(usage.tiers))\n", "reach=payload\(reach(usage.payloadTiers))\n",
            "reach=ports"
                + usage.portReach.map { " step_\($0.step / 1_000_000_000)_s=\($0.reach / 1_000_000_000)" }.joined()
                + "\n",
        ]
    }

    /// `weir bench reach`: how far back the default directory reaches at the capture's rate.
    func directoryReach() throws -> [String] {
        var datagrams: [DirectoryReach.Datagram] = []
        for (range, source, _) in load.datagrams {
            let bytes = load.bytes[range]
            if let agent = try? readAgent(bytes.span.bytes, udpSource: source) { datagrams.append((agent, bytes)) }
        }
        let arrivals = load.datagrams.map(\.arrival)
        let seconds = Double((arrivals.max() ?? 0) - (arrivals.min() ?? 0)) / 1e9
        guard !datagrams.isEmpty, seconds >= 1 else {
            throw CommandError("the capture needs at least a second of sFlow")
        }
        let tiers = try DirectoryReach.measure(
            datagrams, rate: Double(datagrams.count) / seconds, memoryMax: HistoryBench.memoryBytes,
            diskMax: HistoryBench.directoryBytes, scale: HistoryBench.directoryScale)
        return tiers.map { "tier=\($0.name) reach_s=\($0.reach)\n" }
    }
}
