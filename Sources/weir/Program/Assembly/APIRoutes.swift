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
internal import History
internal import HistoryAPI
internal import HTTPRouter
internal import LabelAPI
internal import Membership
internal import Monitors
internal import Prometheus
internal import RestAPI
internal import ServerAPI
internal import Settings
internal import Supervision
internal import TrafficQueries
internal import Transport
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
        let traffic: TrafficService = control.traffic
        self.settings = settings
        self.control = control
        self.audit = audit
        self.scriptsAreHealthy = scriptsAreHealthy
        indent = settings.httpJsonIndent

        var statistics = ServerStatistics(
            traffic: traffic, events: node.events, version: Weir.version, started: control.supervisor.clock.now(),
            ingest: node.ingest)
        statistics.http = http
        statistics.forwardingReports = node.forwarding
        self.statistics = statistics
        securityWarnings = SecurityWarnings(
            definitions: traffic.definitions, ingest: node.ingest, cluster: node.cluster, outbound: node.outbound,
            certificates: [publicTLS(settings), peerTLS(settings)].compactMap { $0 })

        labels = LabelResolver(control.model.labels)
        resolver = AgentResolver(traffic: traffic, labels: labels)
        flowResolver = FlowResolver(traffic: traffic, labels: labels, hosts: control.model.hosts) {
            await node.definitions.addressDatabase.loaded
        }
        fabricResolver = FabricResolver(
            labels: control.model.labels, alerts: control.alerts, traffic: traffic)
        hostNames = HostNames(
            directory: control.model.hosts, dns: settings.dnsServers.isEmpty ? nil : reverseNames(settings))
        prometheusHistory = try settings.historyPrometheus.map {
            try PrometheusHistory(url: $0, metricPrefix: settings.prometheusMetricPrefix)
        }
    }

    private var traffic: TrafficService { control.traffic }
    private var definitions: DefinitionService { control.node.definitions }
    private var speaker: Speaker? { control.node.speaker }

    /// The routes of all features.
    var routes: [Route] {
        let groups: [[Route]] = [
            RestAPI.routes(
                resolver: resolver, flowResolver: flowResolver, traffic: traffic, indent: indent),
            serverRoutes, definitionRoutes, topologyRoutes, historyRoutes, workloadRoutes, labelRoutes, alertRoutes,
            protectionRoutes, prometheusRoutes,
        ]
        let mayNameFlows: [Route] = groups.joined().map { $0.providingTrafficFlows(of: control.protector) }
        let snmp: Route = SNMPRoute.route(control.poller, traffic: traffic, resolver: resolver, indent: indent)
        return (mayNameFlows + fabricRoutes).map(\.reportingCompleteness) + [snmp]
    }

    /// It has a route, and wraps those that take a match expression.
    var matchTranslation: MatchTranslation {
        MatchTranslation(
            traffic: traffic, flowResolver: flowResolver, hosts: hostNames, workloads: control.workloads.current,
            indent: indent)
    }

    /// - Parameter diagnosis: queries the other routes.
    func setupRoute(_ diagnosis: SelfDiagnosis) -> Route {
        let node: ControlPlane.Node = control.node
        let setup = SetupRoute(
            monitor: control.model.fabric, traffic: traffic, ingest: node.ingest,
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
        configuration.catalogue = traffic.catalogue
        configuration.speaker = speaker
        configuration.labels = control.model.labels
        configuration.fabric = control.model.fabric
        configuration.notifier = control.alerts.notifier
        configuration.forwarding = control.node.forwarding
        configuration.seen = { [traffic] in
            await traffic.reader(as: .request, completeness: $1).queries.seenNames(forThresholds: $0)
        }
        return DefinitionRoutes.routes(definitions, configuration) + ScriptedRoutes.routes(definitions, configuration)
            + TemporaryFlowRoutes.routes(control.consoleFlows, indent: indent)
            + [GeoRoute.route(definitions, indent: indent)]
    }

    private var topologyRoutes: [Route] {
        let topology = TopologyRoutes(
            resolver: resolver, traffic: traffic, definitions: definitions, indent: indent)
        let imports: [Route] = TopologyImportRoutes.routes(definitions, traffic: traffic, indent: indent)
        return topology.routes + imports + [NetBoxRoute.route(control.netBox, indent: indent)]
    }

    private var historyRoutes: [Route] {
        let flowQueries = HistoryFlowResolver(
            resolver: resolver, flowResolver: flowResolver, traffic: traffic)
        let flows = HistoryFlowRoutes(
            flowQueries: flowQueries, labels: labels, traffic: traffic, hosts: control.model.hosts,
            indent: indent)
        let comparison = ComparisonRoute(
            flowQueries: flowQueries, traffic: traffic,
            monitor: control.model.fabric,
            hosts: control.model.hosts, indent: indent)
        let samples = SampleRoutes(flowQueries: flowQueries, traffic: traffic)
        let metrics = HistoryMetricRoutes(
            resolver: resolver, traffic: traffic, prometheusHistory: prometheusHistory, indent: indent
        )
        let usage = UsageRoutes(resolver: resolver, traffic: traffic, indent: indent)
        let status = HistoryRoutes(traffic: traffic, resolver: resolver, indent: indent)
        return status.routes + flows.routes + [comparison.route] + samples.routes + metrics.routes + usage.routes
    }

    private var workloadRoutes: [Route] {
        let workloads = WorkloadRoutes(
            control.workloads, hosts: control.workloadHosts, pods: control.pods, traffic: traffic, indent: indent)
        let jobs = JobRoutes(monitor: control.gpuJobs, traffic: traffic, labels: labels, indent: indent)
        return workloads.routes + jobs.routes
    }

    private var labelRoutes: [Route] {
        let versions = RuleVersionRoutes(service: definitions, monitor: control.model.labels, indent: indent)
        return LabelRoutes(resolver: resolver, indent: indent).routes + versions.routes
    }

    private var alertRoutes: [Route] {
        let events = EventRoutes(
            traffic: traffic, resolver: resolver, log: control.node.events, fabricThresholds: control.fabricThresholds,
            indent: indent)
        let alerts = AlertRoutes(
            service: control.alerts, definitions: traffic.definitions, labels: labels, indent: indent)
        let incidents = IncidentRoutes(
            service: control.alerts, traffic: traffic, labels: labels, changes: { [audit] in audit.changes(in: $0) },
            indent: indent)
        return events.routes + alerts.routes + incidents.routes
    }

    private var protectionRoutes: [Route] {
        let prefixes = PrefixRoutes(
            speaker: speaker, definitions: traffic.definitions, trafficService: traffic,
            flow: { [scraped = control.scrapedFlows] in try await scraped.nameOrProblem(of: $0) }, indent: indent)
        let trial: Route = ProtectionTrialRoute.route(traffic, indent: indent)
        return ProtectionRoutes.routes(control.protector, definitions, indent: indent) + [trial] + prefixes.routes
    }

    private var prometheusRoutes: [Route] {
        let prefix: String = settings.prometheusMetricPrefix
        let configuration = PrometheusRoutes.Configuration(prefix: prefix, showsTypes: settings.prometheusType)
        let metrics = PrometheusRoutes(traffic: traffic, resolver: resolver, configuration: configuration)
        let exports = ExportRoutes(
            resolver: resolver, traffic: traffic, scraped: control.scrapedFlows,
            configuration: configuration)
        var analyzer = AnalyzerRoutes(statistics, prefix: prefix)
        analyzer.alerts = control.alerts
        analyzer.definitions = definitions
        analyzer.awaitsPromotion = { [outbound = control.node.outbound] in outbound.awaitsPromotion }
        let others: [Route] = [
            ScrapeTargets.route(traffic, indent: indent), LabelInfoRoute.route(resolver, prefix: prefix),
            JobMetricsRoute.route(control.gpuJobs, traffic), BGPRoute.route(speaker),
            ProtectionRoute.route(control.protector, speaker),
            ProtectionRoute.applicationRoute(control.protector, speaker, prefix: prefix),
        ]
        return metrics.routes + exports.routes + analyzer.routes + others
    }

    private var fabricRoutes: [Route] {
        let monitor: FabricMonitor = control.model.fabric
        let health = FabricRoutes(
            monitor: monitor, fabric: fabricResolver, traffic: traffic, labels: labels, alerts: control.alerts,
            indent: indent)
        let discovery = DiscoveryRoutes(
            monitor: monitor, traffic: traffic, definitions: definitions, indent: indent)
        let flows = FabricTrafficRoutes(
            monitor: monitor, fabric: fabricResolver, resolver: resolver, flowResolver: flowResolver,
            trafficService: traffic, hosts: control.model.hosts, indent: indent)
        let hosts = HostRoutes(
            monitor: monitor, fabric: fabricResolver, flowResolver: flowResolver,
            trafficService: traffic, hosts: hostNames, labels: labels, indent: indent)
        let metrics: Route = FabricMetricsRoute.route(monitor, control.alerts)
        return health.routes + discovery.routes + flows.routes + hosts.routes + [metrics]
    }
}
