// The public port: the REST API, the paths for Prometheus and the pages. Both the single process and the coordinator use it.

internal import Access
internal import ActiveDefinitions
internal import AlertService
internal import Applications
internal import BGPSpeaker
internal import Clocks
internal import ClusterLeadership
internal import Datagrams
internal import Definitions
internal import EventLogs
internal import HTTPRouter
internal import History
internal import Ingest
internal import Logging
internal import Membership
internal import Monitors
internal import Prometheus
internal import ProtectionService
internal import Queries
internal import QueryDistribution
internal import RestAPI
internal import SNMPPolling
internal import Settings
internal import ShardEngine
internal import Synchronization
internal import Transport
internal import WebUI

final class PublicServer: Sendable {
    /// The sources of the answers.
    struct Sources: Sendable {
        var hosts: @Sendable () -> HostSet
        var historyHosts: @Sendable () -> [any HistoryHost]
        var clock: StateClock
        var events: EventLog
        var definitions: DefinitionService
        var ingest: @Sendable () -> IngestCounters.Snapshot
        var alertStore: AlertStore
        /// The cluster's state; only a coordinator has it.
        var cluster: ClusterView?
        /// nil when BGP is off.
        var speaker: Speaker?
        /// Receives attack events; nil while another coordinator is the leader.
        var eventSink: @Sendable () async -> Protector.EventSink?
        /// How often other coordinators have stopped responding to this one as their leader.
        var followerLosses: @Sendable () async -> Int = { 0 }
        /// Only a coordinator has it.
        var applications: ClusterApplications?
        /// Whether datagrams come from a capture, whose clock schedules DDoS detection (``protect(at:after:)``).
        var playsCapture = false
        var forwarding: @Sendable () -> [ForwardingStatistics]
        /// nil while another coordinator is the leader.
        var tenantPortFeed: @Sendable () async -> TenantPortResolver.Publisher?
        var deviceNameFeed: @Sendable () async -> SNMPPoller.Publisher?
    }

    private let access: AccessPolicy
    /// Serves requests on this node, without forwarding them.
    private let localRouter: Router
    private let scriptRouter: Router
    private let warnings: @Sendable () -> [String]
    private let settings: Settings
    private let logger: Logger
    private let server: HTTPServer
    private let definitions: DefinitionService
    private let speaker: Speaker?
    private let scraped: TemporaryFlows, consoleFlows: TemporaryFlows
    private let protector: Protector
    private let fabricThresholds: FabricThresholds
    private let alerts: AlertService
    private let pins: EventPins
    private let tenantPorts: TenantPortResolver
    private let poller: SNMPPoller
    private let playsCapture: Bool
    private let fabricMonitor: FabricMonitor
    private let isLeader: @Sendable () async -> Bool
    private let applications: ApplicationService
    private let watches = Mutex<[Task<Void, Never>]>([])
    private let scripts = Mutex<Task<Void, Never>?>(nil)

    /// Time that requests in progress may take when the server stops. Unit: seconds.
    private static let drainSeconds = 5.0
    /// Time between two searches for flows that are no longer scraped. Unit: seconds.
    private static let scrapePauseSeconds = 10

    /// - Parameters:
    ///   - forwarding: how a coordinator reaches the leader.
    ///   - clusterRoutes: `/cluster/json`, and other routes that differ between a single process and a coordinator.
    init(
        _ settings: Settings, _ sources: Sources, access: AccessPolicy, logger: Logger, forwarding: LeaderForwarding? = nil,
        clusterRoutes: (APIContext) -> [Route]
    ) throws {
        self.settings = settings
        self.logger = logger
        definitions = sources.definitions
        speaker = sources.speaker
        self.access = access
        scraped = TemporaryFlows(sources.definitions, namePrefix: "prometheus_", countMax: DefinitionLimits.scrapedFlows)
        consoleFlows = TemporaryFlows(sources.definitions, namePrefix: "web-", countMax: DefinitionLimits.consoleFlows)
        let late = LateServer()
        var context = APIContext(
            queries: QueryCoordinator(hosts: sources.hosts, clock: sources.clock, catalogue: standardCatalogue(settings)),
            events: sources.events, indent: settings.httpJsonIndent, version: Weir.version,
            started: StateClock(.machine).now, ingest: sources.ingest, http: { late.counters })
        context.history = HistoryCoordinator(hosts: sources.historyHosts) { sources.clock.now }
        context.prometheusHistory = try settings.historyPrometheus.map {
            try PrometheusHistory(url: $0, metricPrefix: settings.prometheusMetricPrefix)
        }
        pins = EventPins(events: sources.events, queries: context.queries)
        context.cluster = sources.cluster
        context.definitions = { sources.definitions.active }
        context.forwardingReports = sources.forwarding
        tenantPorts = TenantPortResolver(queries: context.queries, publisher: sources.tenantPortFeed)
        let snmp = snmpConfiguration(settings) { sources.cluster?.hasReplayedAgents ?? (settings.replay != nil || settings.demo) }
        let poller = SNMPPoller(snmp, queries: context.queries, logger: logger, publisher: sources.deviceNameFeed)
        self.poller = poller
        fabricThresholds = FabricThresholds(queries: context.queries, events: sources.events, feed: sources.eventSink)
        (context.fabricThresholds, playsCapture) = (fabricThresholds, sources.playsCapture)
        fabricMonitor = FabricMonitor(queries: context.queries)
        isLeader = { await sources.eventSink() != nil }
        let notifications = try NotificationSettings(settings)
        alerts = AlertService(
            AlertService.Dependencies(
                queries: context.queries, events: sources.events, fabricThresholds: fabricThresholds, fabricMonitor: fabricMonitor,
                store: sources.alertStore, isLeading: isLeader),
            notifier: Notifier(notifications.transport, logger: logger), logger: logger)
        context.alerts = alerts
        let notifier = AttackNotifier(notifications.receivers, template: notifications.template, alerts: alerts)
        protector = Protector(
            Protector.Dependencies(
                queries: context.queries, definitions: sources.definitions, events: sources.events, eventSink: sources.eventSink,
                datagrams: { sources.ingest().datagramsReceived }, prefixes: settings.protect, notifier: notifier,
                speaker: sources.speaker, followerLosses: sources.followerLosses, playsCapture: sources.playsCapture),
            logger: logger)
        let applications = applicationService(
            settings, hasUsers: access.configuration.hasUsers, definitions: sources.definitions, cluster: sources.applications,
            logger: logger)
        self.applications = applications
        context.scriptsAreHealthy = { applications.isHealthy }
        warnings = { [context] in SecurityWarnings.current(context) }

        let accessRoutes = AccessRoutes(access, indent: context.indent)
        func routes(_ context: APIContext, withAPI: Bool, _ api: (APIContext) -> [Route]) -> [Route] {
            let own = ApplicationRoutes.routes(applications, indent: context.indent)
            guard withAPI else { return own }
            let builtIn = clusterRoutes(context) + api(context) + accessRoutes.apiRoutes + [SNMPRoute.route(context, poller)]
            return ApplicationRoutes.deferring(builtIn, to: Router(own, access: access, logger: logger), applications) + own
        }
        let api = { [scraped, consoleFlows, protector, fabricMonitor] in
            PublicServer.routes(settings, $0, sources, scraped, consoleFlows, protector)
                + (FabricRoutes.routes($0, fabricMonitor, sources.definitions) + [FabricMetricsRoute.route(fabricMonitor)])
                .map(\.reportingCompleteness)
        }
        // Scripts have the REST API even where it is off for clients.
        var scriptContext = context
        scriptContext.indent = 0
        var scriptRouter = Router(routes(scriptContext, withAPI: true, api), access: access, logger: logger)
        localRouter = Router(
            PublicServer.pages(settings, routes(context, withAPI: settings.httpRest, api) + accessRoutes.sessionRoutes), access: access,
            allowedOrigin: settings.httpCors, logsRequests: settings.httpLog, logger: logger)
        var router = localRouter
        if let forwarding {
            router.relay = { await forwarding.forward($0.http, route: $1.path, caller: AccessPolicy.forwardingHeaders(for: $0.caller)) }
            scriptRouter.relay = router.relay
        }
        self.scriptRouter = scriptRouter

        var configuration = HTTPServerConfiguration(host: settings.httpHostname, port: settings.httpPort)
        configuration.errorResponse = { HTTPProblem($0, $1).response }
        configuration.longBodyBytes = { DefinitionRoutes.longBodyBytes(path: $0) }
        configuration.isLongPoll = { LongPoll.isOne(path: $0, query: $1) }
        configuration.maxConnections = try OpenFiles.makeRoom(forConnections: settings.httpConnectionsMax)
        configuration.maxConnectionsOption = "--http-connections-max"
        configuration.tls = publicTLS(settings)
        let guarded = PageGuard(router, allowedOrigin: settings.httpCors, listeningOn: settings.httpHostname)
        server = HTTPServer(configuration: configuration, responder: guarded, logger: logger)
        late.set(server)
    }

    /// - Returns: the port.
    func start() async throws -> Int {
        let (definitions, scraped, speaker, protector) = (definitions, scraped, speaker, protector)
        watches.withLock { watches in
            watches.append(watchFiles(of: definitions))
            watches.append(trimMemory(after: server))
            watches.append(Task { await protector.run() })
            watches.append(Task { await tenantPorts.run() })
            watches.append(Task { await poller.run() })
            watches.append(Task { await logWarnings() })
            watches.append(Task { await pins.run() })
            watches.append(
                Task {
                    await definitions.watchExpiry {
                        try await Task.sleep(for: .seconds(1))
                    } connected: {
                        await speaker?.connected ?? []
                    }
                })
            watches.append(
                Task { [consoleFlows] in
                    while (try? await Task.sleep(for: .seconds(PublicServer.scrapePauseSeconds))) != nil {
                        await scraped.removeUnused()
                        await consoleFlows.removeUnused()
                    }
                })
        }
        await fabricMonitor.setReportedNeighbors { [poller] in await poller.reportedNeighbors }
        if !playsCapture { pollFabric() }
        let port = try await server.start()
        await alerts.link(toConsole: NotificationSettings.consoleURL(settings, port: port))
        scripts.withLock { $0 = Task { [applications, scriptRouter] in await applications.run(api: scriptRouter) } }
        logger.notice("Listening, HTTP port \(port)")
        warnAboutOpenPorts(settings, access.configuration, logger: logger)
        return port
    }

    func stop() async {
        for watch in watches.withLock({ $0 }) { watch.cancel() }
        // Scripts end before the server, whose answers they need.
        let scripts = scripts.withLock { $0 }
        scripts?.cancel()
        await scripts?.value
        await server.shutdown(drainSeconds: PublicServer.drainSeconds)
    }

    /// Runs DDoS detection and fabric-wide thresholds at a moment of a capture, before the replay continues. Blocks.
    /// - Parameter settle: runs first.
    func protect(at nanoseconds: Int64, after settle: @escaping @Sendable () async -> Void) {
        let hasPolled = Semaphore()
        Task { [protector, fabricThresholds, fabricMonitor, alerts, pins] in
            await settle()
            await fabricMonitor.replay(at: Instant(nanoseconds: nanoseconds))
            await fabricThresholds.evaluate(at: Instant(nanoseconds: nanoseconds))
            await protector.poll(at: nanoseconds)
            await alerts.step(at: nanoseconds)
            await pins.poll()
            hasPolled.signal()
        }
        hasPolled.wait()
    }

    /// From now on, the machine's clock schedules DDoS detection and fabric-wide thresholds.
    func captureEnded() async {
        pollFabric()
        await protector.captureEnded()
    }

    private func pollFabric() {
        let adoption = settings.topologyAdopt ? TopologyAdoption(definitions, isLeader: isLeader, logger: logger) : nil
        watches.withLock { watches in
            watches.append(Task { [fabricThresholds] in await fabricThresholds.run() })
            watches.append(Task { [alerts] in await alerts.run() })
            watches.append(Task { [fabricMonitor] in await fabricMonitor.run { await adoption?.adopt($0) } })
        }
    }

    /// Serves a request that a following coordinator has forwarded.
    @Sendable func respondToForwarded(_ request: HTTPRequest, on stream: MessageStream) async -> HTTPResponse {
        let caller = access.caller(ofForwarded: request, headers: stream.headers, follower: stream.remoteAddress)
        return await localRouter.dispatch(request, as: caller).response
    }

    /// Logs each warning when it begins to apply.
    private func logWarnings() async {
        var logged: [String] = []
        repeat {
            let current = warnings()
            for warning in current where !logged.contains(warning) { logger.warning("\(warning)") }
            logged = current
        } while (try? await Task.sleep(for: .seconds(1))) != nil
    }

    /// The REST API.
    private static func routes(
        _ settings: Settings, _ context: APIContext, _ sources: Sources, _ scraped: TemporaryFlows, _ consoleFlows: TemporaryFlows,
        _ protector: Protector
    ) -> [Route] {
        let (definitions, speaker) = (sources.definitions, sources.speaker)
        var routes = RestAPI.routes(context) + TopologyRoutes.routes(context, definitions) + [SecurityWarnings.route(context)]
        routes += TopologyImportRoutes.routes(definitions, indent: context.indent)
        routes += HistoryRoutes.routes(context)
        routes += TemporaryFlowRoutes.routes(consoleFlows, indent: context.indent)
        var definition = DefinitionRoutes.Configuration(indent: context.indent)
        definition.catalogue = context.names
        definition.speaker = speaker
        definition.notifier = context.alerts?.notifier
        routes += context.alerts.map { AlertRoutes.routes(context, $0) } ?? []
        definition.forwarding = sources.forwarding
        definition.seen = { await context.seenNames(forThresholds: $0) }
        routes += DefinitionRoutes.routes(definitions, definition) + ScriptedRoutes.routes(definitions, definition)
        routes += ProtectionRoutes.routes(protector, definitions, indent: context.indent)
        let prometheus = PrometheusRoutes.Configuration(
            prefix: settings.prometheusMetricPrefix, showsTypes: settings.prometheusType)
        routes += PrometheusRoutes.routes(context, prometheus)
        routes += ExportRoutes.routes(context, prometheus, scraped)
        routes += [BGPRoute.route(speaker), ProtectionRoute.route(protector, speaker)]
        routes.append(ProtectionRoute.applicationRoute(protector, speaker, prefix: prometheus.prefix))
        routes += PrefixRoutes.routes(context, speaker) { try await scraped.nameOrProblem(of: $0) }
        return routes.map { $0.providingTrafficFlows(of: protector).reportingCompleteness }
    }

    /// The API with the pages, and with its description.
    private static func pages(_ settings: Settings, _ api: [Route]) -> [Route] {
        var routes = api
        if settings.httpHtml { routes += WebUI.routes(redirect: settings.httpHtmlRedirect) }
        if settings.httpRest { routes.append(OpenAPIDocument.route(describing: routes, version: Weir.version)) }
        return routes
    }
}

/// The names of metrics that queries may use.
func standardCatalogue(_ settings: Settings) -> Catalogue { Catalogue.standard.adding(aliases: settings.metricsAlias) }

/// Access to the HTTP server's counters for closures that are created before it.
final class LateServer: Sendable {
    private let server = Mutex<HTTPServer?>(nil)

    func set(_ server: HTTPServer) { self.server.withLock { $0 = server } }
    var counters: HTTPServerCounters { server.withLock { $0 }?.counters ?? .none }
}
