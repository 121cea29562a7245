// Builds the services that watch the fabric and act on it, and lists their jobs. A single server and a coordinator have
// the same ones.

internal import ActiveDefinitions
internal import AlertService
internal import APISupport
internal import BGPSpeaker
internal import Bytes
internal import Clocks
internal import ClusterLeadership
internal import Definitions
internal import EventLogs
internal import FabricHealth
internal import GPUMonitoring
internal import History
internal import HostLocation
internal import Ingest
internal import Labels
internal import Logging
internal import Membership
internal import MetricCatalogue
internal import Monitors
internal import NetBox
internal import NetworkModel
internal import Notifications
internal import ProtectionService
internal import Queries
internal import QueryDistribution
internal import RecordStorage
internal import Settings
internal import ShardEngine
internal import SNMPPolling
internal import Supervision
internal import TrafficQueries
internal import Workloads
internal import WorkloadService

struct ControlPlane: Sendable {
    /// What differs between a single server and a coordinator.
    struct Node: Sendable {
        var hosts: @Sendable () -> HostSet
        var historyNodes: @Sendable () -> [any HistoryNode]
        var clock: StateClock
        var events: EventLog
        var definitions: DefinitionService
        var ingest: @Sendable () -> IngestCounters.Snapshot
        var forwarding: @Sendable () -> [ForwardingStatistics]
        var records: RecordBackend
        /// The same records, with access to half of the cluster store's reserve. nil in a single server.
        var priorityRecords: RecordBackend?
        /// nil in a single server.
        var cluster: ClusterView?
        /// nil when BGP is disabled.
        var speaker: Speaker?
        /// The outputs of the leader's jobs. They do nothing while another coordinator leads.
        var logEvents: @Sendable ([ThresholdEvent]) async -> Void
        var publishTenantPorts: @Sendable ([TenantPort]) async -> Void
        var publishDeviceNames: SNMPPoller.Publisher
        var outbound: OutboundGate
        /// nil in a single server.
        var store: ReservingStore?
        /// The sFlow socket of a single server.
        var listener: @Sendable () -> SFlowListener? = { nil }
        /// How often other coordinators have stopped responding to this one as their leader.
        var followerLosses: @Sendable () async -> Int = { 0 }
        /// In a single server, the table that its executors use.
        var workloads = CurrentWorkloads()
        /// Passes labels to the executors of a single server.
        var deliverLabels: @Sendable (LabelTable) async -> Void = { _ in }
    }

    let node: Node
    let recordWrites: WritePause
    let supervisor: Supervisor
    let traffic: TrafficService
    let scrapedFlows: TemporaryFlows, consoleFlows: TemporaryFlows
    let poller: SNMPPoller
    let model: NetworkMonitors
    let gpuJobs: GPUJobMonitor
    let fabricThresholds: FabricThresholds
    let protector: Protector
    let netBox: NetBoxSource?
    let alerts: AlertService
    let workloads: WorkloadService, workloadHosts: HostResolver, pods: PodWatcher
    /// Each comes after the jobs whose results it reads, so that one step of a replay takes a cause to its
    /// notification.
    let jobs: [Job]

    init(_ settings: Settings, _ node: Node, supervisor: Supervisor, logger: Logger) throws {
        recordWrites = WritePause()
        let node: Node = node.observing(recordWrites)
        self.node = node
        self.supervisor = supervisor
        let clock = supervisor.clock
        let leader = supervisor.leader
        let definitions = node.definitions
        let priorityRecords = node.priorityRecords ?? node.records
        let identities = KnownIdentities(in: priorityRecords, logger: logger)
        // Those of the jobs. Requests get their readers from `traffic`.
        let queries = QueryCoordinator(
            hosts: node.hosts, clock: node.clock, catalogue: standardCatalogue(settings),
            definitions: { definitions.active }, hostChanges: node.cluster?.mapChanges ?? ChangeSignal(),
            history: HistoryCoordinator(
                nodes: node.historyNodes, now: { node.clock.now }, identities: identities, context: QueryContext(.job)))

        scrapedFlows = TemporaryFlows(
            definitions, namePrefix: "prometheus_", countMax: DefinitionLimits.scrapedFlows, clock: clock)
        consoleFlows = TemporaryFlows(
            definitions, namePrefix: "web-", countMax: DefinitionLimits.consoleFlows, clock: clock)
        workloads = WorkloadService(
            node.workloads, records: node.records, forShrinking: priorityRecords, bytesMax: settings.workloadsMemory,
            leader: leader, clock: clock, logger: logger)
        pods = PodWatcher(
            try podClient(settings), service: workloads, records: node.records,
            copiedLabels: settings.workloadsKubernetesLabels)
        let snmp = snmpConfiguration(settings) {
            node.cluster?.hasReplayedAgents ?? (settings.replay != nil || settings.demo != .no)
        }
        poller = SNMPPoller(snmp, queries: queries, clock: clock, logger: logger, publish: node.publishDeviceNames)
        let fabricMonitor = FabricMonitor(
            queries: queries, identities: identities, records: priorityRecords, leader: leader,
            collector: { node.collectorStatus },
            logger: logger, pfcReversed: settings.pfcReversed, gradesLinksByImpact: settings.topologyGradeByImpact,
            reportedNeighbors: { [poller] in await poller.devices })
        model = NetworkMonitors(
            queries: queries, fabric: fabricMonitor, workloads: node.workloads, records: node.records, leader: leader,
            clock: clock, logger: logger, isReplay: { node.clock.isCapture }, awaitsImport: settings.netbox != nil,
            polledNames: { [poller] in await poller.names }, deliverLabels: node.deliverLabels)
        let (hosts, labels): (HostMonitor, LabelMonitor) = (model.hosts, model.labels)
        workloadHosts = HostResolver(workloads, directory: hosts, queries: queries)
        gpuJobs = GPUJobMonitor(queries: queries, fabric: fabricMonitor, directory: hosts, workloads: node.workloads)
        traffic = TrafficService(
            queries, model: model, neighborStatus: { await node.speaker?.status(of: $0) },
            hasForwardingLoop: {
                definitions.active.forwardingStatistics(in: node.forwarding()).contains { $0.looped > 0 }
            })
        fabricThresholds = FabricThresholds(
            traffic: traffic, events: node.events, leader: leader, records: node.cluster == nil ? nil : node.records,
            logEvents: node.logEvents)
        let schedule = NetBoxSource.Schedule(
            pause: .seconds(settings.netboxInterval), includesCables: settings.netboxCables)
        netBox = try netBoxClient(settings).map { client in
            NetBoxSource(client, schedule, fabric: fabricMonitor, definitions: definitions, labels: labels)
        }

        let notifications = try NotificationSettings(settings)
        let notifier = Notifier(notifications.transport.send, clock: clock, logger: logger) { node.outbound.isOpen }
        let attacks = AttackNotifier(notifier, receivers: notifications.receivers, template: notifications.template)
        protector = Protector(
            Protector.Dependencies(
                queries: queries, definitions: definitions, counting: model.counting, events: node.events,
                logEvents: node.logEvents,
                datagrams: { node.ingest().datagramsReceived }, prefixes: settings.protect.map(\.description),
                notifier: attacks,
                speaker: node.speaker,
                followerLosses: node.followerLosses,
                mitigationObstacle: {
                    MitigationObstacle(cluster: node.cluster, admission: node.ingest().admission)?.description
                }),
            clock: clock, logger: logger)
        var sources = AlertSources(
            queries: queries, events: node.events, fabricThresholds: fabricThresholds, fabricMonitor: fabricMonitor
        ) { attacks.conditions }
        sources.labels = { await labels.current() }
        sources.hostName = { address in await hosts.read { $0[address]?.name } }
        let storage = HistoryStorageMonitor(queries.history) { labels.facts.capacity }
        sources.dependencies = { [pods, netBox, hostJob = workloadHosts.job.name] in
            var all = [Dependency(.workloadSource, "hosts", job: supervisor.statuses.first { $0.name == hostJob })]
            if pods.isEnabled { all.append(Dependency(.workloadSource, "kubernetes", outcome: await pods.outcome)) }
            if let netBox { all.append(Dependency(.netBox, netBox.origin, outcome: await netBox.outcome)) }
            return all + storage.dependencies
        }
        alerts = AlertService(
            sources, records: priorityRecords, notifier: notifier, leader: leader, clock: clock, logger: logger)

        let adoption = settings.topologyAdopt ? TopologyAdoption(fabricMonitor, definitions, logger: logger) : nil
        jobs = [
            definitions.addressDatabaseJob, definitions.expiryJob { await node.speaker?.connected ?? [] },
            TemporaryFlows.expiryJob(of: [scrapedFlows, consoleFlows]),
            workloads.job, workloadRetentionJob(settings, workloads, history: queries.history), workloadHosts.job,
            pods.job, queries.history.openCharts.expiryJob, storage.job, storage.provenanceJob, netBox?.job,
            node.cluster.map { _ in UsageStartRecord(queries.history, records: priorityRecords).job },
            TenantPortResolver(queries: queries, publish: node.publishTenantPorts).job,
            poller.job { labels.definiteTable }.running(whileOpen: node.outbound),
            Job(continuous: "promotion") { _ in await node.outbound.follow { _ in await definitions.updateOutputs() } },
            fabricMonitor.job(adaptingWarmingOf: node.cluster, logger: logger),
            adoption?.job, hosts.job, labels.facts.job, labels.job, labels.facts.gapsJob, model.counting.job,
            model.traits.job, fabricMonitor.dropReasonsJob, fabricMonitor.trafficJob,
            fabricMonitor.samplingJob, fabricMonitor.samplingRatesJob, fabricMonitor.coverageJob,
            gpuJobs.job, fabricThresholds.job, protector.job,
            fabricThresholds.aggregatesJob, fabricThresholds.rearmingJob, alerts.job,
            EventPins(events: node.events, queries: queries).job, IncidentPins(alerts, history: queries.history).job,
        ].compactMap(\.self)
    }
}

extension FabricMonitor {
    /// The monitor's job, which also passes the longest polling interval of the inventory to a cluster.
    fileprivate nonisolated func job(adaptingWarmingOf cluster: ClusterView?, logger: Logger) -> Job {
        guard let cluster else { return job }
        var extended = job
        extended.run = { [run = job.run] clock in
            try await run(clock)
            guard let longest = await self.report.liveness.expectedIntervals.last else { return }
            guard let time = cluster.adaptWarming(toPollingInterval: .nanoseconds(longest)) else { return }
            logger.info("Changed the warming time of lost shards", metadata: ["seconds": "\(time.components.seconds)"])
        }
        return extended
    }
}

extension Job {
    fileprivate func running(whileOpen gate: OutboundGate) -> Job {
        var job: Job = self
        job.run = { [run] clock in if gate.isOpen { try await run(clock) } }
        return job
    }
}

extension OpenCharts {
    fileprivate var expiryJob: Job {
        Job("open-charts", every: .seconds(5)) { [self] clock in removeExpired(at: clock.elapsed()) }
    }
}

extension ControlPlane.Node {
    fileprivate func observing(_ pause: WritePause) -> ControlPlane.Node {
        var node: ControlPlane.Node = self
        node.records = records.observing(pause)
        node.priorityRecords = priorityRecords?.observing(pause)
        return node
    }

    fileprivate var collectorStatus: CollectorStatus {
        var status = CollectorStatus()
        let counters = ingest()
        status.received = counters.datagramsReceived
        status.dropped = counters.droppedByKernel
        status.lossEpoch = cluster?.map?.owners.map(\.lostIn).max() ?? 0
        // The time of a capture waits for its ingest node.
        guard let cluster, !clock.isCapture else { return status }
        for member in cluster.snapshot?.members ?? [] where member.join.role == .worker && !member.heartbeat.isDraining
        {
            status.workers[member.join.name] = member.state != .gone
        }
        // A restarted coordinator can have the name of its dead predecessor.
        for coordinator in cluster.coordinators where status.coordinators[coordinator.name] != .up {
            status.coordinators[coordinator.name] =
                switch coordinator.state {
                case .up: .up
                case .unknown: .unknown
                case .gone: .gone
                }
        }
        status.ingestNodes = cluster.snapshot?.ingestNodeStatuses ?? []
        status.colocatedShardCount = cluster.snapshot.flatMap {
            $0.colocation.isComplete ? $0.colocation.exposedShardCount : nil
        }
        status.faultyLinks = cluster.snapshot?.faultyLinks ?? []
        return status
    }
}

extension ControlPlane {
    /// Whether a job writes when it stops, which a coordinator can do only before it resigns.
    func writesAtStop(_ job: Job) -> Bool {
        [model.fabric.job, alerts.job, workloads.job, pods.job, model.labels.job, model.labels.facts.job].map(\.name)
            .contains(
                job.name)
    }
}

/// The names of metrics that queries may use.
func standardCatalogue(_ settings: Settings) -> Catalogue { Catalogue.standard.adding(aliases: settings.metricsAlias) }
