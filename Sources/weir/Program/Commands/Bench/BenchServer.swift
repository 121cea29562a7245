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
internal import Monitors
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
        let queries = QueryCoordinator(
            hosts: { [pool] in pool.hosts }, clock: clock, catalogue: .standard,
            history: HistoryCoordinator(
                nodes: { [pool] in [pool.history ?? DisabledHistory()] }, now: { clock.now },
                context: QueryContext(.job)))
        var logger = Logger(label: "weir.bench")
        // The definitions are in the shards alone, so that the router would warn of each request for one.
        logger.logLevel = .error
        let model = NetworkMonitors(of: queries, clock: .machine, logger: logger)
        let traffic = TrafficService(queries, model: model)
        let statistics = ServerStatistics(
            traffic: traffic, events: EventLog(eventsMax: 1, flowsMax: 1), version: Weir.version, started: clock.now,
            ingest: { counters.snapshot })
        router = Router(
            BenchServer.routes(traffic, model, statistics),
            access: NoAuthentication(), logger: logger)
    }

    /// The routes that a benchmark can query.
    private static func routes(_ traffic: TrafficService, _ model: NetworkMonitors, _ statistics: ServerStatistics)
        -> [Route]
    {
        let indent: Int = 1
        let labels = LabelResolver(model.labels)
        let resolver = AgentResolver(traffic: traffic, labels: labels)
        let flowResolver = FlowResolver(traffic: traffic, labels: labels, hosts: model.hosts) { [] }
        let flowQueries = HistoryFlowResolver(
            resolver: resolver, flowResolver: flowResolver, traffic: traffic)
        let configuration = PrometheusRoutes.Configuration(prefix: "sflow_", showsTypes: false)
        var routes: [Route] = RestAPI.routes(
            resolver: resolver, flowResolver: flowResolver, traffic: traffic, indent: indent)
        routes += ServerRoutes(statistics, indent: indent).routes
        routes += HistoryRoutes(traffic: traffic, resolver: resolver, indent: indent).routes
        routes +=
            HistoryFlowRoutes(
                flowQueries: flowQueries, labels: labels, traffic: traffic, hosts: model.hosts, indent: indent
            ).routes
        routes += SampleRoutes(flowQueries: flowQueries, traffic: traffic).routes
        routes +=
            HistoryMetricRoutes(
                resolver: resolver, traffic: traffic, prometheusHistory: nil, indent: indent
            ).routes
        routes += UsageRoutes(resolver: resolver, traffic: traffic, indent: indent).routes
        routes += PrometheusRoutes(traffic: traffic, resolver: resolver, configuration: configuration).routes
        routes += AnalyzerRoutes(statistics, prefix: configuration.prefix).routes
        return routes + [ScrapeTargets.route(traffic, indent: indent)]
    }

    func stop() { pool.stop() }
}
