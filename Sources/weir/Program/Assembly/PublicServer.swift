// The public port: the REST API, the paths for Prometheus and the pages. Both the single process and the coordinator use it.

internal import Access
internal import ActiveDefinitions
internal import AlertAPI
internal import AlertService
internal import APISupport
internal import Applications
internal import Clocks
internal import ClusterLeadership
internal import ControlAPI
internal import Datagrams
internal import FabricAPI
internal import HTTPRouter
internal import Logging
internal import Notifications
internal import ServerAPI
internal import Settings
internal import Supervision
internal import Synchronization
internal import Transport
internal import WebUI

final class PublicServer: Sendable {
    private let access: AccessPolicy
    private let accounts: AccountSetup
    /// Serves requests on this node, without forwarding them.
    private let localRouter: Router
    private let settings: Settings
    private let logger: Logger
    private let server: HTTPServer
    private let alerts: AlertService
    /// They use the API, so they start after the server and stop before it.
    let jobs: [Job]
    /// It writes when it stops, so it stops after the scripts if possible, but before a coordinator resigns.
    let auditJob: Job

    /// Time that requests in progress may take when the server stops. Unit: seconds.
    private static let drainSeconds = 5.0

    /// - Parameters:
    ///   - forwarding: how a coordinator reaches the leader.
    ///   - clusterRoutes: `/cluster/json`, and other routes that differ between a single process and a coordinator.
    init(
        _ settings: Settings, _ control: ControlPlane, access: AccessPolicy, logger: Logger,
        forwarding: LeaderForwarding? = nil,
        scriptStore: (any ScriptStore)? = nil, clusterRoutes: (ServerStatistics, _ indent: Int) -> [Route]
    ) throws {
        self.settings = settings
        self.logger = logger
        self.access = access
        accounts = try AccountSetup(settings, access: access, logger: logger)
        alerts = control.alerts
        let late = LateServer()
        let node = control.node
        // Scripts query as soon as they load, which needs a shard map. They can send anything, so a copy runs none.
        let scriptLeader = LeaderStatus {
            guard node.outbound.isOpen else { return nil }
            // Without the store, their routes could conflict with those of another leader.
            guard node.cluster?.mandate.isActing != true else { return nil }
            if let cluster = node.cluster, cluster.map == nil { return nil }
            return await control.supervisor.leader.term()
        }
        let applications = applicationService(
            settings, definitions: node.definitions, clusterStore: scriptStore,
            leader: scriptLeader, logger: logger)
        let api = try APIRoutes(
            settings, control, audit: access.audit, http: { late.counters },
            scriptsAreHealthy: { applications.isHealthy })

        let auditStorage = AuditStorage(
            access.audit, in: node.records, leader: control.supervisor.leader, logger: logger)
        auditJob = auditStorage.job
        let accessRoutes = AccessRoutes(access, auditStorage: auditStorage, indent: api.indent)
        let views = SavedViews(in: node.records, leader: control.supervisor.leader, logger: logger)
        func routes(_ api: APIRoutes, withAPI: Bool) -> [Route] {
            let own = ApplicationRoutes.routes(applications, indent: api.indent)
            guard withAPI else { return own }
            var builtIn = clusterRoutes(api.statistics, api.indent) + api.routes + accessRoutes.apiRoutes
            let diagnosis = SelfDiagnosis(
                Router(builtIn, access: access, logger: logger), node, control.traffic,
                externalPort: settings.sflowExternalPort)
            builtIn += [api.setupRoute(diagnosis)] + ViewRoutes.routes(views, indent: api.indent)
            builtIn += BackupRoutes(settings: settings, control: control, audit: auditStorage, logger: logger).routes
            let match = api.matchTranslation
            builtIn = (builtIn + [match.route]).map(match.applied).map(\.reportingCPUTime)
            return ApplicationRoutes.deferring(builtIn, to: Router(own, access: access, logger: logger), applications)
                + own
        }
        // Scripts have the REST API even where it is off for clients.
        var scriptAPI = api
        scriptAPI.indent = 0
        var scriptRouter = Router(routes(scriptAPI, withAPI: true), access: access, logger: logger)
        localRouter = Router(
            PublicServer.pages(settings, routes(api, withAPI: settings.httpRest) + accessRoutes.sessionRoutes),
            access: access,
            allowedOrigin: settings.httpCors, logsRequests: settings.httpLog, logger: logger)
        var router = localRouter
        if let forwarding {
            router.relay = { request, route in
                let usesLabels =
                    route.takesLabels && (!request.labelParameters.isEmpty || request.text("groupBy") != nil)
                let caller = AccessPolicy.forwardingHeaders(for: request.caller)
                return await forwarding.forward(request.http, route: route.path, caller: caller, usesLabels: usesLabels)
            }
            scriptRouter.relay = router.relay
        }

        var configuration = HTTPServerConfiguration(host: settings.httpHostname, port: settings.httpPort)
        configuration.errorResponse = { HTTPProblem($0, $1).response }
        configuration.longBodyBytes = { DefinitionRoutes.longBodyBytes(path: $0) }
        configuration.isLongPoll = { LongPoll.isOne(path: $0, query: $1) }
        configuration.maxConnections = try OpenFiles.makeRoom(forConnections: settings.httpConnectionsMax)
        configuration.maxConnectionsOption = "--http-connections-max"
        configuration.tls = publicTLS(settings)
        let generated = configuration.tls == nil ? try GeneratedCertificate(settings, logger: logger) : nil
        if let generated { configuration.selfSigned = { generated.current } }
        let guarded = PageGuard(
            router, allowedOrigin: settings.httpCors, listeningOn: settings.httpHostname,
            externalURL: settings.httpExternalURL)
        server = HTTPServer(configuration: configuration, responder: guarded, logger: logger)
        late.set(server)
        let maintenance: [Job] = [memoryTrimmingJob(after: server), api.securityWarnings.loggingJob(logger: logger)]
        jobs = maintenance + accounts.jobs + (generated.map { [$0.renewalJob] } ?? []) + [applications.job(api: scriptRouter)]
    }

    /// - Returns: the port.
    func start() async throws -> Int {
        let port = try await server.start()
        await alerts.link(toConsole: NotificationSettings.consoleURL(settings, port: port))
        logger.notice("Listening, HTTP port \(port)")
        await accounts.start(port: port)
        return port
    }

    /// - Parameter prepare: stops the services that use the API, and ends long polls.
    func stop(after prepare: () async -> Void) async {
        await server.shutdown(drainSeconds: PublicServer.drainSeconds, after: prepare)
        // For the requests that were served after the job had stopped.
        await auditJob.onStop()
    }

    /// Serves a request that a following coordinator has forwarded.
    @Sendable func respondToForwarded(_ request: HTTPRequest, on stream: MessageStream) async -> HTTPResponse {
        let caller = access.caller(ofForwarded: stream.headers, follower: stream.remoteAddress)
        return await localRouter.dispatch(request, as: caller).response
    }

    /// The API with the pages, and with its description.
    private static func pages(_ settings: Settings, _ api: [Route]) -> [Route] {
        var routes = api
        if settings.httpHtml { routes += WebUI.routes(redirect: settings.httpHtmlRedirect).map(\.securingLoginPage) }
        if settings.httpRest { routes.append(OpenAPIDocument.route(describing: routes, version: Weir.version)) }
        return routes
    }
}

/// Access to the HTTP server's counters for closures that are created before it.
final class LateServer: Sendable {
    private let server = Mutex<HTTPServer?>(nil)

    func set(_ server: HTTPServer) { self.server.withLock { $0 = server } }
    var counters: HTTPServerCounters { server.withLock { $0 }?.counters ?? .none }
}
