// Everything of a server but its sockets, with the tables of a capture.

internal import AgentRecords
internal import Benchmarks
internal import Clocks
internal import EventLogs
internal import Glibc
internal import History
internal import HistoryAPI
internal import HistoryStorage
internal import HTTPRouter
internal import Ingest
internal import Logging
internal import MetricCatalogue
internal import Prometheus
internal import QueryDistribution
internal import RestAPI
internal import Transport
internal import Worker

struct BenchServer: Sendable {
    let router: Router
    private let pool: ExecutorPool

    static var cores: Int { max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))) }

    init(_ load: BenchLoad, _ definitions: BenchDefinitions, history: HistoryService? = nil) async {
        history?.store.beginOwnershipOfAllShards()
        let cores = BenchServer.cores
        pool = ExecutorPool(executors: cores, shards: cores, expiry: .standard, catalogue: .standard, history: history)
        await pool.setTopology(definitions.topology)
        await pool.setFlows(definitions.flows)
        let clock = StateClock(.capture)
        let counters = IngestCounters()
        var filler = BatchFiller(sink: pool, counters: counters)
        load.forEach { bytes, source, arrival in
            clock.advance(to: arrival)
            filler.add(bytes, udpSource: source, arrival: arrival)
        }
        filler.flush()
        await pool.drain()
        var context = APIContext(
            queries: QueryCoordinator(hosts: { [pool] in pool.hosts }, clock: clock, catalogue: .standard),
            events: EventLog(eventsMax: 1, flowsMax: 1), indent: 1, version: Weir.version, started: clock.now,
            ingest: { counters.snapshot }, http: { .none })
        context.history = HistoryCoordinator(
            hosts: { [pool] in [pool.history ?? DisabledHistory()] }, now: { clock.now })
        var logger = Logger(label: "weir.bench")
        // The definitions are in the shards alone, so that the router would warn of each request for one.
        logger.logLevel = .error
        router = Router(
            RestAPI.routes(context) + HistoryRoutes.routes(context)
                + PrometheusRoutes.routes(context, .init(prefix: "sflow_", showsTypes: false)),
            access: NoAuthentication(), logger: logger)
    }

    func stop() { pool.stop() }
}
