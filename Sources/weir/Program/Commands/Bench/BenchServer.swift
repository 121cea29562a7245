// Everything of a server but its sockets, with the tables of a capture.

internal import AgentRecords
internal import APISupport
internal import Benchmarks
internal import Clocks
internal import Datagrams
internal import EventLogs
internal import FlowLanguage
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
internal import ServerAPI
internal import TrafficQueries
internal import Transport
internal import Worker

struct BenchServer: Sendable {
    let router: Router
    private let pool: ExecutorPool

    static var cores: Int { max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))) }

    init(_ load: BenchLoad, _ definitions: BenchDefinitions, history: HistoryService? = nil) async {
        history?.store.beginOwnershipOfAllShards()
        let cores = BenchServer.cores
        ProcessMemory.retainFreed()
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
        var queries = QueryCoordinator(hosts: { [pool] in pool.hosts }, clock: clock, catalogue: .standard)
        queries.history = HistoryCoordinator(
            hosts: { [pool] in [pool.history ?? DisabledHistory()] }, now: { clock.now })
        var logger = Logger(label: "weir.bench")
        // The definitions are in the shards alone, so that the router would warn of each request for one.
        logger.logLevel = .error
        let statistics = ServerStatistics(
            queries: queries, events: EventLog(eventsMax: 1, flowsMax: 1), version: Weir.version, started: clock.now,
            ingest: { counters.snapshot })
        router = Router(
            BenchServer.routes(queries, statistics),
            access: NoAuthentication(), logger: logger)
    }

    /// The routes that a benchmark can query, without the monitors of a network.
    private static func routes(_ queries: QueryCoordinator, _ statistics: ServerStatistics) -> [Route] {
        let indent: Int = 1
        let labels = LabelResolver(nil)
        let resolver = AgentResolver(queries: queries, labels: labels)
        var traffic = TrafficService(queries)
        traffic.accuracy = AccuracyCache()
        let flowResolver = FlowResolver(queries: queries, labels: labels, hosts: nil) { [] }
        let flowQueries = HistoryFlowResolver(
            queries: queries, resolver: resolver, flowResolver: flowResolver, traffic: traffic)
        let configuration = PrometheusRoutes.Configuration(prefix: "sflow_", showsTypes: false)
        var routes: [Route] = RestAPI.routes(
            queries: queries, resolver: resolver, flowResolver: flowResolver, traffic: traffic, indent: indent)
        routes += ServerRoutes(statistics, indent: indent).routes
        routes += HistoryRoutes(queries: queries, resolver: resolver, indent: indent).routes
        routes +=
            HistoryFlowRoutes(
                flowQueries: flowQueries, queries: queries, labels: labels, traffic: traffic, hosts: nil, indent: indent
            ).routes
        routes += SampleRoutes(flowQueries: flowQueries, labels: labels, traffic: traffic).routes
        routes +=
            HistoryMetricRoutes(
                queries: queries, resolver: resolver, traffic: traffic, prometheusHistory: nil, indent: indent
            ).routes
        routes += UsageRoutes(queries: queries, resolver: resolver, traffic: traffic, indent: indent).routes
        routes += PrometheusRoutes(queries: queries, resolver: resolver, configuration: configuration).routes
        routes += AnalyzerRoutes(statistics, prefix: configuration.prefix).routes
        return routes + [ScrapeTargets.route(queries, indent: indent)]
    }

    func stop() { pool.stop() }
}
