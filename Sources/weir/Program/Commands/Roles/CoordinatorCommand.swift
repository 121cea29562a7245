// `weir coordinator`: answers queries with the data of all workers of a cluster, and assigns shards to workers while it leads.

internal import ActiveDefinitions
internal import AgentRecords
internal import Applications
internal import BGPSpeaker
internal import Clocks
internal import ClusterLeadership
internal import ClusterRPC
internal import ClusterStore
internal import DataFiles
internal import Datagrams
internal import Definitions
internal import EventLogs
internal import FlowExport
internal import Glibc
internal import HTTPRouter
internal import Ingest
internal import Labels
internal import Logging
internal import Membership
internal import MetricCatalogue
internal import Monitors
internal import Prometheus
internal import RecordStorage
internal import ServerAPI
internal import Settings
internal import Simulator
internal import Supervision
internal import Synchronization
internal import Transport
internal import Wire
internal import WorkloadService

struct CoordinatorCommand {
    private let settings: Settings
    private let logger: Logger

    init(_ settings: Settings) {
        self.settings = settings
        logger = makeLogger(settings)
    }

    func run() async throws {
        if settings.exportDefinitions { return try await exportDefinitions() }
        ProcessMemory.retainFreed()
        ProcessMemory.shareHeaps()
        let define = try settings.define.map(defineFile)
        let ends = EndOfService()
        let secretJobs = try await ClusterSecretMirror.start(settings, logger: logger)
        let peers = try peerDialer(settings, role: .coordinator, logger: logger)
        let store = ReservingStore(try clusterStore(settings), logger: logger)
        try await store.usingReserve.checkFormatIfAvailable()
        // Without the reserve, no operator could sign in to mitigate an attack.
        let access = try accessPolicy(settings, store: store.usingReserve, logger: logger)
        let exports = flowExports(logger)
        let events = EventLog(events: settings.eventRetention, flows: settings.flowRetention, exports: exports)
        let view = ClusterView(clock: StateClock(.machine), peers: peers)
        view.election.use(try storeAddress(settings))
        let late = LateNode()
        let speaker = bgpSpeaker(settings, logger)
        let keptDefinitions = ClusterDefinitions(store: store, mandate: view.mandate, logger: logger)
        let outbound: OutboundGate = OutboundGate(isOpen: nil)
        var targets = DefinitionService.Targets(
            setExports: { exports.set($0) }, setRouting: { await speaker?.follow($0) }, spread: { await late.node?.spread($0) })
        targets.maySend = { outbound.isOpen }
        targets.mitigationRefusal = { view.mitigationRefusal }
        targets.leadsWithoutStore = { view.mandate.isActing }
        targets.provisionalRefusal = { view.provisionalRefusal }
        targets.missingPromises = { view.missingPromises }
        targets.mitigationFence = { view.mandate.fence.reason }
        let definitions = DefinitionService(
            targets: targets, store: keptDefinitions, files: addressFiles(settings),
            reservedMetricNames: Set(Catalogue.standard.names), catalogue: standardCatalogue(settings),
            definitionsMax: settings.definitionsMax, report: reporter(logger))

        let supervisor = Supervisor(
            clock: .machine.following(view.clock), leader: LeaderStatus { await late.node?.leaderTerm }, logger: logger)
        let control = try ControlPlane(
            settings,
            ControlPlane.Node(
                hosts: { view.hosts }, historyNodes: { view.historyNodes }, clock: view.clock, events: events, definitions: definitions,
                ingest: { view.snapshot?.received ?? IngestCounters(allowLists: AllowLists(isListening: false)).snapshot },
                forwarding: { view.snapshot?.members.flatMap(\.forwarding) ?? [] },
                records: .cluster(store) { await late.node?.isLeading ?? false },
                priorityRecords: .cluster(store.usingHalfOfReserve) { await late.node?.isLeading ?? false }, cluster: view,
                speaker: speaker, logEvents: { await late.node?.log($0) }, publishTenantPorts: { await late.node?.publish($0) },
                publishDeviceNames: { await late.node?.publish($0, isComplete: $1) }, outbound: outbound, store: store,
                followerLosses: { await late.node?.followerLosses ?? 0 }),
            supervisor: supervisor, logger: logger)
        let http = try PublicServer(
            settings, control, access: access, logger: logger,
            forwarding: LeaderForwarding(
                node: { late.node }, election: view.election,
                leaderlessResponse: { ClusterRoutes.leaderless(view, route: $0, $1) }),
            scriptStore: SharedScriptStore(store, forDeletions: store.usingHalfOfReserve)
        ) { _, _ in [ClusterRoutes.federated(view, indent: settings.httpJsonIndent), ClusterRoute.route(view)] }
        var leaderStreams = ClusterStreams(node: { late.node }, respond: http.respondToForwarded)
        leaderStreams.replicateWorkloads = { try await control.workloads.replicate(on: $0) }
        leaderStreams.replicateLabels = { try await control.model.labels.replicate(on: $0) }
        let streams = RouteStreams(speaker, beside: leaderStreams)
        let cluster = try ClusterPort(
            settings, role: "coordinator", streams: streams, peers: peers, logger: logger,
            isRegistered: { await late.node?.isRegistered($0) ?? false }, isReady: { view.map != nil })
        let clusterPort = try await cluster.start()
        let httpPort = try await http.start(), bgpPort = try await speaker?.start()

        let name = nodeName(settings, port: clusterPort)
        view.name = name
        peers.identity.setName(name)
        let address = PeerAddress(host: advertisedClusterAddress(settings), port: clusterPort)
        let node = CoordinatorNode(
            configuration(name: name, address, define, outbound), store: store, definitions: definitions,
            keptDefinitions: keptDefinitions, events: events, view: view, peers: peers, logger: logger)
        late.node = node
        // The election stops as soon as everything is stored, so that another coordinator can take over at once.
        supervisor.start(control.jobs.filter { !control.writesAtStop($0) } + http.jobs + secretJobs + [heapTrimmingJob()])
        supervisor.start([electionJob(node, ends: ends)])
        supervisor.start(control.jobs.filter(control.writesAtStop) + [http.auditJob])
        say("ready role=coordinator name=\(name) http=\(httpPort) cluster=\(clusterPort)\(bgpPort.map { " bgp=\($0)" } ?? "")\n")

        let reason = await ends.wait()
        logger.notice("Stopping", metadata: ["reason": "\(reason)"])
        await ends.waitForShutdownDelay(seconds: settings.shutdownDelay)
        StopWatchdog(history: nil, logger: logger).start()
        await http.stop {
            await supervisor.stop()
            events.close()
            exports.stop()
        }
        await speaker?.stop()
        await cluster.stop()
        await view.close()
        await store.close()
        logger.notice("Stopped")
        if let error = reason.error { throw error }
    }

    private func electionJob(_ node: CoordinatorNode, ends: EndOfService) -> Job {
        Job(continuous: "leader-election") { _ in
            do throws(RegistrationRefusal) {
                try await node.run()
            } catch {
                ends.end(EndReason(description: error.description, error: error))
            }
        }
    }

    private func exportDefinitions() async throws {
        let store = ReservingStore(try clusterStore(settings), logger: logger)
        // Reading a newer document could fail with a misleading error.
        try await store.usingReserve.checkFormatIfAvailable()
        let document = try await ClusterDefinitions(store: store, logger: logger).read()
        await store.close()
        guard let document else { throw StoreFault(.rejected, "the cluster store has no definitions; check --store") }
        let text: [UInt8] = DefinitionDocument.exported(stored: document)
        // Unlike `say`, this fails when the backup is incomplete.
        do throws(SystemError) {
            try Descriptor(dup(STDOUT_FILENO)).writeAll(text + [UInt8(ascii: "\n")])
        } catch {
            throw StoreError(cannot: "write to standard output", error)
        }
    }

    private func configuration(name: String, _ address: PeerAddress, _ define: DefineFile?, _ outbound: OutboundGate)
        -> CoordinatorNode.Configuration
    {
        let (shards, replicas) = (ClusterLayout.standardShardCount, ClusterLayout.standardReplicas)
        let expiry = expiry(settings)
        var terms = ClusterTerms(
            shardCount: shards, replicas: replicas, expiryMinimum: expiry.minimum, expiryMaximum: expiry.maximum)
        terms.aliases = settings.metricsAlias
        var configuration = CoordinatorNode.Configuration(
            candidate: Candidate(name: name, address: "\(address)"),
            membership: Membership.Configuration(
                shardCount: shards, replicas: replicas, minWorkers: settings.minWorkers,
                freezeMaximum: Int64(settings.freezeMax * 1e9)),
            terms: terms, define: define,
            demoTopology: { try Definition.topology(of: [FabricSimulator(FabricConfiguration())]) })
        configuration.layout = ClusterLayout(shardCount: settings.shards > 0 ? settings.shards : nil, replicas: settings.replicas)
        configuration.membership.machine = nodeLocation(settings).machine
        configuration.version = Weir.version
        configuration.outbound = outbound
        configuration.adoptedID = adoptedClusterID(settings)
        return configuration
    }
}

/// Reads the store's credentials and certificates. etcd and Kubernetes are not contacted before the first request.
func clusterStore(_ settings: Settings) throws -> any ClusterStore {
    let certificate = peerTLS(settings).map { CertificateFiles(path: $0.certificatePath, keyPath: $0.keyPath) }
    return try storeAddress(settings).open(
        cluster: clusterName(settings), environment: Weir.environment(), nodeCertificate: certificate)
}

extension ClusterSnapshot {
    /// Sums of the counters of all ingest nodes.
    fileprivate var received: IngestCounters.Snapshot {
        let loads = members.filter { $0.join.role == .ingest }.map(\.heartbeat.load)
        return IngestCounters.Snapshot(
            datagramsReceived: loads.reduce(0) { $0 &+ $1.datagrams }, bytesReceived: loads.reduce(0) { $0 &+ $1.bytes },
            datagramsTruncated: 0, droppedByKernel: loads.reduce(0) { $0 &+ $1.droppedByKernel }, receiveErrors: 0,
            admission: members.compactMap(\.admission).reduce(into: Admission(isOpen: false)) { $0.add($1) })
    }
}

/// Access to the node for closures that are created before it.
private final class LateNode: Sendable {
    private let state = Mutex<CoordinatorNode?>(nil)

    var node: CoordinatorNode? {
        get { state.withLock { $0 } }
        set { state.withLock { $0 = newValue } }
    }
}

extension LabelMonitor {
    fileprivate nonisolated func replicate(on stream: MessageStream) async throws {
        stream.accept()
        try await replicate(to: ObjectIdentifier(stream)) { updates in
            for update in updates { try await stream.send(update, compress: true) }
            return try await stream.receive(Bool.self) != nil
        }
    }
}
