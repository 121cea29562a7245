// Gives each group of routes the services that it uses. This is the only code of the API that knows all of them.

internal import Access
internal import ActiveDefinitions
internal import AlertAPI
internal import AlertService
internal import APISupport
internal import BGPSpeaker
internal import Clocks
internal import ClusterLeadership
internal import ControlAPI
internal import Definitions
internal import FabricAPI
internal import FlowLanguage
internal import HistoryAPI
internal import HTTPRouter
internal import LabelAPI
internal import Membership
internal import Monitors
internal import Prometheus
internal import QueryDistribution
internal import RestAPI
internal import ServerAPI
internal import Settings
internal import Supervision
internal import TrafficQueries
internal import Transport
internal import Workloads
internal import WorkloadService

struct APIRoutes: Sendable {
    private let settings: Settings
    private let control: ControlPlane
    private let audit: AuditLog
    private let scriptsAreHealthy: @Sendable () -> Bool
    private let labels: LabelResolver
    private let resolver: AgentResolver
    private let flowResolver: FlowResolver
    private let fabricResolver: FabricResolver
    private let traffic: TrafficService
    private let hostNames: HostNames
    private let prometheusHistory: PrometheusHistory?
    let statistics: ServerStatistics
    let securityWarnings: SecurityWarnings
    /// Spaces per level in JSON responses.
    var indent: Int

    init(
        _ settings: Settings, _ control: ControlPlane, audit: AuditLog,
        http: @escaping @Sendable () -> HTTPServerCounters, scriptsAreHealthy: @escaping @Sendable () -> Bool
    ) throws {
        let node: ControlPlane.Node = control.node
        let queries: QueryCoordinator = control.queries
        self.settings = settings
        self.control = control
        self.audit = audit
        self.scriptsAreHealthy = scriptsAreHealthy
        indent = settings.httpJsonIndent

        var statistics = ServerStatistics(
            queries: queries, events: node.events, version: Weir.version, started: control.supervisor.clock.now(),
            ingest: node.ingest)
        statistics.http = http
        statistics.forwardingReports = node.forwarding
        self.statistics = statistics
        securityWarnings = SecurityWarnings(
            definitions: queries.definitions, ingest: node.ingest, cluster: node.cluster, outbound: node.outbound,
            certificates: [publicTLS(settings), peerTLS(settings)].compactMap { $0 })

        traffic = Self.trafficService(control, statistics)
        labels = LabelResolver(control.labels)
        resolver = AgentResolver(queries: queries, labels: labels)
        flowResolver = FlowResolver(queries: queries, labels: labels, hosts: control.hosts) {
            await node.definitions.addressDatabase.loaded
        }
        fabricResolver = FabricResolver(
            queries: queries, labels: control.labels, alerts: control.alerts, traffic: traffic)
        hostNames = HostNames(directory: control.hosts, dns: settings.dnsServers.isEmpty ? nil : reverseNames(settings))
        prometheusHistory = try settings.historyPrometheus.map {
            try PrometheusHistory(url: $0, metricPrefix: settings.prometheusMetricPrefix)
        }
    }

    private static func trafficService(_ control: ControlPlane, _ statistics: ServerStatistics) -> TrafficService {
        let workloads: CurrentWorkloads = control.workloads.current
        var traffic = TrafficService(control.queries)
        traffic.fabric = control.fabricMonitor
        traffic.counting = control.counting
        traffic.labels = control.labels
        traffic.traitMonitor = control.traits
        traffic.speaker = control.node.speaker
        traffic.hasWorkloads = { workloads.table.count > 0 }
        traffic.hasSharedHost = { workloads.table.hasSharedHost(in: $0) }
        traffic.accuracy = AccuracyCache()
        traffic.hasForwardingLoop = { statistics.forwarding.contains { $0.looped > 0 } }
        traffic.silences = { [alerts = control.alerts] in alerts.silences }
        return traffic
    }

    private var queries: QueryCoordinator { control.queries }
    private var definitions: DefinitionService { control.node.definitions }
    private var speaker: Speaker? { control.node.speaker }

    /// The routes of all features.
    var routes: [Route] {
        let groups: [[Route]] = [
            RestAPI.routes(
                queries: queries, resolver: resolver, flowResolver: flowResolver, traffic: traffic, indent: indent),
            serverRoutes, definitionRoutes, topologyRoutes, historyRoutes, workloadRoutes, labelRoutes, alertRoutes,
            protectionRoutes, prometheusRoutes,
        ]
        let mayNameFlows: [Route] = groups.joined().map { $0.providingTrafficFlows(of: control.protector) }
        let snmp: Route = SNMPRoute.route(control.poller, queries: queries, resolver: resolver, indent: indent)
        return (mayNameFlows + fabricRoutes).map(\.reportingCompleteness) + [snmp]
    }

    /// It has a route, and wraps those that take a match expression.
    var matchTranslation: MatchTranslation {
        MatchTranslation(
            queries: queries, flowResolver: flowResolver, hosts: hostNames, workloads: control.workloads.current,
            indent: indent)
    }

    /// - Parameter diagnosis: queries the other routes.
    func setupRoute(_ diagnosis: SelfDiagnosis) -> Route {
        let node: ControlPlane.Node = control.node
        let setup = SetupRoute(
            monitor: control.fabricMonitor, counting: control.counting, traffic: traffic, ingest: node.ingest,
            cluster: node.cluster, indent: indent)
        return setup.route(
            isDemo: node.cluster == nil && settings.demo != .no,
            external: (settings.sflowExternalAddress, settings.sflowExternalPort), listener: node.listener
        ) { await diagnosis.outcome(sampling: $0) }
    }

    // MARK: Features

    private var serverRoutes: [Route] {
        var server = ServerRoutes(statistics, indent: indent)
        server.cluster = control.node.cluster
        server.jobs = { [supervisor = control.supervisor] in supervisor.statuses }
        server.scriptsAreHealthy = scriptsAreHealthy
        return server.routes + [securityWarnings.route(indent: indent)] + ClusterPortProtection.routes(settings)
    }

    private var definitionRoutes: [Route] {
        var configuration = DefinitionRoutes.Configuration(indent: indent)
        configuration.catalogue = queries.catalogue
        configuration.speaker = speaker
        configuration.labels = control.labels
        configuration.fabric = control.fabricMonitor
        configuration.notifier = control.alerts.notifier
        configuration.forwarding = control.node.forwarding
        configuration.seen = { [queries] in await queries.seenNames(forThresholds: $0) }
        return DefinitionRoutes.routes(definitions, configuration) + ScriptedRoutes.routes(definitions, configuration)
            + TemporaryFlowRoutes.routes(control.consoleFlows, indent: indent)
            + [GeoRoute.route(definitions, indent: indent)]
    }

    private var topologyRoutes: [Route] {
        let topology = TopologyRoutes(
            queries: queries, resolver: resolver, traffic: traffic, definitions: definitions, indent: indent)
        let imports: [Route] = TopologyImportRoutes.routes(definitions, queries: queries, indent: indent)
        return topology.routes + imports + [NetBoxRoute.route(control.netBox, indent: indent)]
    }

    private var historyRoutes: [Route] {
        let flowQueries = HistoryFlowResolver(
            queries: queries, resolver: resolver, flowResolver: flowResolver, traffic: traffic)
        let flows = HistoryFlowRoutes(
            flowQueries: flowQueries, queries: queries, labels: labels, traffic: traffic, hosts: control.hosts,
            indent: indent)
        let comparison = ComparisonRoute(
            flowQueries: flowQueries, queries: queries, labels: labels, traffic: traffic,
            monitor: control.fabricMonitor,
            hosts: control.hosts, indent: indent)
        let samples = SampleRoutes(flowQueries: flowQueries, labels: labels, traffic: traffic)
        let metrics = HistoryMetricRoutes(
            queries: queries, resolver: resolver, traffic: traffic, prometheusHistory: prometheusHistory, indent: indent
        )
        let usage = UsageRoutes(queries: queries, resolver: resolver, traffic: traffic, indent: indent)
        let status = HistoryRoutes(queries: queries, resolver: resolver, indent: indent)
        return status.routes + flows.routes + [comparison.route] + samples.routes + metrics.routes + usage.routes
    }

    private var workloadRoutes: [Route] {
        let workloads = WorkloadRoutes(
            control.workloads, hosts: control.workloadHosts, pods: control.pods, queries: queries, indent: indent)
        let jobs = JobRoutes(monitor: control.gpuJobs, queries: queries, labels: labels, indent: indent)
        return workloads.routes + jobs.routes
    }

    private var labelRoutes: [Route] {
        let versions = RuleVersionRoutes(service: definitions, monitor: control.labels, indent: indent)
        return LabelRoutes(resolver: resolver, indent: indent).routes + versions.routes
    }

    private var alertRoutes: [Route] {
        let events = EventRoutes(
            queries: queries, resolver: resolver, log: control.node.events, fabricThresholds: control.fabricThresholds,
            indent: indent)
        let alerts = AlertRoutes(
            service: control.alerts, definitions: queries.definitions, labels: labels, indent: indent)
        let incidents = IncidentRoutes(
            service: control.alerts, queries: queries, labels: labels, changes: { [audit] in audit.changes(in: $0) },
            indent: indent)
        return events.routes + alerts.routes + incidents.routes
    }

    private var protectionRoutes: [Route] {
        let prefixes = PrefixRoutes(
            speaker: speaker, definitions: queries.definitions, trafficService: traffic,
            flow: { [scraped = control.scrapedFlows] in try await scraped.nameOrProblem(of: $0) }, indent: indent)
        let trial: Route = ProtectionTrialRoute.route(queries, indent: indent)
        return ProtectionRoutes.routes(control.protector, definitions, indent: indent) + [trial] + prefixes.routes
    }

    private var prometheusRoutes: [Route] {
        let prefix: String = settings.prometheusMetricPrefix
        let configuration = PrometheusRoutes.Configuration(prefix: prefix, showsTypes: settings.prometheusType)
        let metrics = PrometheusRoutes(queries: queries, resolver: resolver, configuration: configuration)
        let exports = ExportRoutes(
            queries: queries, resolver: resolver, traffic: traffic, scraped: control.scrapedFlows,
            configuration: configuration)
        var analyzer = AnalyzerRoutes(statistics, prefix: prefix)
        analyzer.alerts = control.alerts
        analyzer.definitions = definitions
        analyzer.awaitsPromotion = { [outbound = control.node.outbound] in outbound.awaitsPromotion }
        let others: [Route] = [
            ScrapeTargets.route(queries, indent: indent), LabelInfoRoute.route(resolver, prefix: prefix),
            JobMetricsRoute.route(control.gpuJobs), BGPRoute.route(speaker),
            ProtectionRoute.route(control.protector, speaker),
            ProtectionRoute.applicationRoute(control.protector, speaker, prefix: prefix),
        ]
        return metrics.routes + exports.routes + analyzer.routes + others
    }

    private var fabricRoutes: [Route] {
        let monitor: FabricMonitor = control.fabricMonitor
        let health = FabricRoutes(
            monitor: monitor, fabric: fabricResolver, queries: queries, labels: labels, alerts: control.alerts,
            indent: indent)
        let discovery = DiscoveryRoutes(
            monitor: monitor, counting: control.counting, definitions: definitions, indent: indent)
        let flows = FabricTrafficRoutes(
            monitor: monitor, fabric: fabricResolver, queries: queries, resolver: resolver, flowResolver: flowResolver,
            trafficService: traffic, hosts: control.hosts, indent: indent)
        let hosts = HostRoutes(
            monitor: monitor, fabric: fabricResolver, queries: queries, flowResolver: flowResolver,
            trafficService: traffic, hosts: hostNames, labels: labels, indent: indent)
        let metrics: Route = FabricMetricsRoute.route(monitor, control.alerts)
        return health.routes + discovery.routes + flows.routes + hosts.routes + [metrics]
    }
}
