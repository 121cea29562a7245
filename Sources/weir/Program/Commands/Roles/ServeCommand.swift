// `weir serve`: everything in one process. `run` follows the life of the server: it starts the parts from the inside out,
// waits, and stops them from the outside in.

internal import ActiveDefinitions
internal import AgentRecords
internal import AlertService
internal import BGPSpeaker
internal import Bytes
internal import Clocks
internal import ClusterLeadership
internal import DataFiles
internal import DatagramForwarding
internal import Datagrams
internal import Definitions
internal import EventLogs
internal import FlowExport
internal import FlowLanguage
internal import GPUMonitoring
internal import History
internal import HistoryStorage
internal import Ingest
internal import Logging
internal import MetricCatalogue
internal import Monitors
internal import NetworkTopology
internal import RecordStorage
internal import ServerAPI
internal import Settings
internal import ShardEngine
internal import Supervision
internal import Worker
internal import WorkloadService

struct ServeCommand {
    private let settings: Settings
    private let logger: Logger

    init(_ settings: Settings) {
        self.settings = settings
        logger = makeLogger(settings)
    }

    func run() async throws {
        ProcessMemory.retainFreed()
        let ends = EndOfService()
        let clock = StateClock(settings.replay != nil && settings.replayPace == .fast ? .capture : .machine)
        let exports = flowExports(logger)
        let events = EventLog(events: settings.eventRetention, flows: settings.flowRetention, exports: exports)
        let order = settings.replay == nil ? nil : ReplayOrder(events)
        let outbound: OutboundGate = try await serverOutboundGate(settings)
        let history = try historyService(settings, clock: clock, outbound: outbound, logger: logger)
        history?.store.beginOwnershipOfAllShards()
        let pool = makePool(order ?? events, history)
        let counters = IngestCounters(allowLists: allowLists(settings))
        let speaker = bgpSpeaker(settings, logger, deliver: { await pool.setRoutes($0) })
        let access = try accessPolicy(settings, store: nil, logger: logger)
        let collectors = DatagramForwarder(isLive: settings.replay == nil && settings.demo == .no)
        let definitions = try await startDefinitions(
            pool: pool, exports: exports, speaker: speaker, collectors: collectors, outbound: outbound)
        let demo = try DemoScenario(settings, hasHistory: history != nil)
        try await demo?.define(in: definitions)
        let demoHistory = demo.flatMap { DemoHistory($0, before: pool.history, logger: logger) }
        pool.history?.setEnvironment { await definitions.flowEnvironment }

        let supervisor = Supervisor(clock: .machine.following(clock), isStepping: settings.replay != nil, logger: logger)
        var node = ControlPlane.Node(
            hosts: { pool.hosts }, historyNodes: { [pool.history ?? DisabledHistory()] + (demoHistory?.nodes ?? []) },
            clock: clock, events: events,
            definitions: definitions, ingest: { counters.snapshot }, forwarding: { collectors.statistics },
            records: dataDirectory(settings).map(RecordBackend.directory) ?? .none, speaker: speaker,
            logEvents: { if !$0.isEmpty { events.accept(Outbox(events: $0), of: 0) } }, publishTenantPorts: { collectors.set($0) },
            publishDeviceNames: { names, _ in if settings.snmpIfname { await pool.setDeviceNames(names) } }, outbound: outbound,
            workloads: pool.workloads)
        node.listener = { counters.listener }
        node.deliverLabels = { await pool.setLabels($0) }
        let control = try ControlPlane(settings, node, supervisor: supervisor, logger: logger)
        // The first samples need the stored workloads and labels. The jobs report errors.
        _ = try? await control.workloads.table()
        _ = await control.model.labels.current()
        try await demo?.assignWorkloads(in: control.workloads)
        let http = try PublicServer(settings, control, access: access, logger: logger) { statistics, indent in
            [ClusterRoutes.single(statistics, shards: pool.shardCount, indent: indent) { await definitions.current.version }]
        }
        let sources = DatagramSources(settings, demo: demo, logger: logger)
        func openSource() throws -> (source: any DatagramSource, sflow: String) {
            try sources.open(clock: clock, counters: counters, collectors: collectors) { time in
                let settling = settling(pool, definitions.active)
                if settling == .unneeded, supervisor.skipStep(to: time) { return }
                // The replay has its own thread, and continues when the jobs have run.
                let hasStepped = Semaphore()
                Task(executorPreference: ReservedExecutor.replay) {
                    await settle(pool, at: time, order, settling)
                    await ReservedExecutor.$ofStep.withValue(.replay) { await supervisor.step(to: time) }
                    hasStepped.signal()
                }
                hasStepped.wait()
                history?.maintain()
            } onReplayed: { report in
                Task { await finishReplay(report, pool: pool, order: order, supervisor: supervisor, ends: ends) }
            }
        }
        // The demo's past comes first: scripts would otherwise get events for it.
        let early = demo != nil ? try openSource() : nil
        if let demo, let source = early?.source as? DemoSource {
            await demo.simulateRecentPast(of: source, into: pool, control, logger: logger)
        }
        await pool.drain()
        let port = try await http.start(), bgpPort = try await speaker?.start()
        supervisor.start(pool.jobs(memoryMax: memoryMax(settings), logger: logger) + control.jobs + [http.auditJob] + http.jobs)
        if let demoHistory { supervisor.start([demoHistory.job]) }
        let (source, sflow) = try early ?? openSource()
        say("ready role=serve http=\(port) sflow=\(sflow)\(bgpPort.map { " bgp=\($0)" } ?? "")\n")
        tellServiceManagerReady()
        source.start(into: collectors.start(before: pool, listener: source.listener))
        supervisor.start(sources.idleTimeJobs(of: source) { await pool.advance(to: $0) })

        let reason = await ends.wait()
        logger.notice("Stopping", metadata: ["reason": "\(reason)"])
        StopWatchdog(history: history, logger: logger).start()
        await http.stop {
            // A capture may wait for work that needs this thread.
            await onFileThread { () throws(Never) in
                source.stop()
                collectors.stop()
            }
            await pool.drain()
            order?.release(isLast: true)
            await supervisor.stop()
            await pool.history?.updateNames()
            await onFileThread { () throws(Never) in history?.stop() }
            events.close()
            exports.stop()
        }
        await speaker?.stop()
        pool.stop()
        logger.notice("Stopped", metadata: ["datagrams": "\(counters.snapshot.datagramsReceived)"])
        if let error = reason.error { throw error }
    }

    private func makePool(_ events: any EventSink, _ history: HistoryService?) -> ExecutorPool {
        let executors = executorCount(settings)
        return ExecutorPool(
            executors: executors, shards: settings.shards > 0 ? settings.shards : executors, expiry: expiry(settings),
            catalogue: standardCatalogue(settings), room: AgentQuota(agentsMax: settings.agentsMax), events: events, history: history)
    }

    /// Starts the definitions, which are in force when this returns.
    private func startDefinitions(
        pool: ExecutorPool, exports: FlowExports, speaker: Speaker?, collectors: DatagramForwarder, outbound: OutboundGate
    ) async throws -> DefinitionService {
        var targets = pool.definitionTargets(catalogue: standardCatalogue(settings))
        targets.maySend = { outbound.isOpen }
        targets.setExports = { exports.set($0) }
        targets.setForwarding = { collectors.set($0) }
        targets.setRouting = { await speaker?.follow($0) }
        targets.mitigationRefusal = { [settings] in mitigationRefusal(settings) }
        let service = DefinitionService(
            targets: targets, store: try dataDirectory(settings).map { try DefinitionStore(directory: $0) },
            files: addressFiles(settings), reverseNames: reverseNames(settings),
            reservedMetricNames: Set(Catalogue.standard.names), catalogue: standardCatalogue(settings),
            definitionsMax: settings.definitionsMax, report: reporter(logger))
        try await service.start(define: settings.define.map(defineFile))
        return service
    }

    /// What a step of a replay must wait for. Waiting for the shards slows a fast replay.
    private enum Settling { case reports, history, unneeded }

    private func settling(_ pool: ExecutorPool, _ set: DefinitionSet) -> Settling {
        if !set.thresholds.isEmpty || !set.flows.isEmpty && set.flows.contains(where: { $0.value.log }) { return .reports }
        // Otherwise the shards may process a backlog faster than the history is written, and evict it first.
        return pool.history?.service.isPersistent == true ? .history : .unneeded
    }

    /// Brings all shards to a moment of the capture, and logs what they have reported until then.
    private func settle(_ pool: ExecutorPool, at time: Int64, _ order: ReplayOrder?, _ settling: Settling) async {
        switch settling {
        case .reports: await pool.advance(to: settings.replayPace == .fast ? time : time - arrivalDelayNanoseconds)
        case .history: await pool.drain()
        case .unneeded: break
        }
        order?.release()
    }

    /// Reports the end of a replay after all of it has been processed.
    private func finishReplay(
        _ report: ReplaySource.Report, pool: ExecutorPool, order: ReplayOrder?, supervisor: Supervisor, ends: EndOfService
    ) async {
        await pool.drain()
        // No more datagrams follow: advancing the time reports the flows that have ended by now.
        if report.end == .hold { await pool.advance(to: report.time) }
        order?.release(isLast: true)
        supervisor.endStepping()
        ends.replayed(report)
    }
}

/// Why a single server may not enable automatic mitigation; nil if it may.
func mitigationRefusal(_ settings: Settings) -> String? {
    MitigationObstacle(cluster: nil, admission: allowLists(settings).admission)?.description
}

func expiry(_ settings: Settings) -> Expiry {
    Expiry(minimum: Int64(settings.metricsTimeoutMin * 1e9), maximum: Int64(settings.metricsTimeoutMax * 1e9))
}

/// The sender of flow records to IPFIX collectors.
func flowExports(_ logger: Logger) -> FlowExports {
    FlowExports(now: { StateClock(.machine).now }) { message in
        logger.warning("Failed to export flow records", metadata: ["error": "\(message)"])
    }
}

/// The file that `--define` names, checked against the names of the existing metrics.
func defineFile(_ path: String) throws -> DefineFile {
    try DefineFile(path: path, reservedMetricNames: Set(Catalogue.standard.names))
}

/// Logs what cannot be used in the configuration.
func reporter(_ logger: Logger) -> @Sendable (String) -> Void {
    { logger.warning("Configuration warning", metadata: ["detail": "\($0)"]) }
}
