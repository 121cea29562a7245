// The control plane of one process: the real monitor, alerts, record stores and delivery under a supervisor.

import Alerts
import AlertService
import Bytes
import Clocks
import EventLogs
import FabricHealth
import GPUJobs
import GPUMonitoring
import History
import JSON
import Logging
import MetricCatalogue
import Monitors
import Notifications
import QueryDistribution
import RecordStorage
import Supervision
import TrafficQueries
import Workloads

final class Coordinator: @unchecked Sendable {
    let events = EventLog(eventsMax: 1_000, flowsMax: 1)
    private let dataClock = StateClock(.capture)
    private let timers = Timers()
    private var supervisor: Supervisor?
    private var monitor: FabricMonitor?
    private var gpuJobs: GPUJobMonitor?
    private var isAlive = true
    private let isStepped: Bool
    /// nil unless it leads.
    var term: Int?

    init(in collector: Collector, isStepped: Bool) {
        self.isStepped = isStepped
        let logger = Logger(label: "bench") { _ in SwiftLogNoOpLogHandler() }
        let leader = LeaderStatus { self.term }
        let clock = JobClock(
            now: { collector.now }, elapsed: { .seconds(Int(collector.time)) },
            sleep: { [timers] in await timers.sleep(until: collector.time + Double($0.nanoseconds) / 1e9) }
        ).following(dataClock)
        dataClock.advance(to: collector.now)
        let reversed = collector.scenario.isPFCReversed ? [AddressPrefix("10.0.0.0/16")].compactMap(\.self) : []
        let records = collector.store.backend { self.isAlive && self.term != nil }
        let identities = KnownIdentities(in: records, logger: logger)
        let history = HistoryCoordinator(
            nodes: { collector.scenario.hasHistory ? collector.workers : [DisabledHistory()] }, now: { collector.now },
            identities: identities, context: QueryContext(.job))
        let queries = QueryCoordinator(
            hosts: { collector.hosts }, clock: dataClock, catalogue: .standard, definitions: { collector.definitions },
            history: history)
        let monitor = FabricMonitor(
            queries: queries, identities: identities, records: records, leader: leader, collector: { collector.status },
            logger: logger,
            pfcReversed: reversed)
        let model = NetworkMonitors(
            queries: queries, fabric: monitor, workloads: CurrentWorkloads(), records: records, leader: leader,
            clock: clock,
            logger: logger, isReplay: { false }, deliverLabels: { _ in })
        let thresholds = FabricThresholds(
            traffic: TrafficService(queries, model: model), events: events, leader: leader
        ) { _ in }
        let sources = AlertSources(
            queries: queries, events: events, fabricThresholds: thresholds, fabricMonitor: monitor
        ) { ([], true) }
        let transport: Notifier.Transport = { [self] message, _ in
            guard isAlive else { return DeliveryError(description: "the process has ended") }
            let reply = collector.receiver.receive(message.text, at: collector.time)
            if reply.delay > 0 { await timers.sleep(until: collector.time + reply.delay) }
            return reply.error
        }
        let alerts = AlertService(
            sources, records: records, notifier: Notifier(transport, clock: clock, logger: logger), leader: leader,
            clock: clock,
            logger: logger)
        self.monitor = monitor
        if collector.scenario.hasGPUJobs {
            gpuJobs = GPUJobMonitor(
                queries: queries, fabric: monitor, directory: model.hosts, workloads: model.workloads)
        }
        supervisor = Supervisor(clock: clock, leader: leader, isStepping: isStepped, logger: logger)
        let historyJob = collector.scenario.hasHistory ? gpuJobs?.job ?? monitor.dropReasonsJob : nil
        supervisor?.start([monitor.job, monitor.trafficJob, historyJob, alerts.job].compactMap(\.self))
    }

    /// Runs the jobs that are due.
    func run(at time: Double, now: Int64) {
        dataClock.advance(to: now)
        if isStepped, let supervisor { Task { await supervisor.step(to: now) } }
        timers.wake(at: time)
    }

    /// A killed process is stopped too, to free its memory, but cannot reach the store or the receiver any more.
    func stop(isOrderly: Bool) {
        guard let supervisor else { return }
        isAlive = isOrderly
        Task {
            await supervisor.stop()
            self.supervisor = nil
        }
        RunQueue.drain()
        isAlive = false
        for _ in 0..<1_000 where self.supervisor != nil { timers.wake(at: .infinity) }
        precondition(self.supervisor == nil, "BUG: the supervisor does not stop")
        timers.wake(at: .infinity)
        monitor = nil
        gpuJobs = nil
    }

    /// The response of `/jobs/json`; nil if the request fails.
    var jobReport: JSONValue? {
        nonisolated(unsafe) var report: JSONValue?
        Task { report = try? await gpuJobs?.current(reportingTo: nil).json(JobSelection()) }
        RunQueue.drain()
        return report
    }

    var problems: [FabricProblem] {
        guard let monitor else { return [] }
        nonisolated(unsafe) var found: [FabricProblem] = []
        Task { found = await monitor.report.problems + monitor.report.symptoms }
        RunQueue.drain()
        return found
    }
}

/// The data directory or the cluster store.
final class Store: @unchecked Sendable {
    private var values: [String: [UInt8]] = [:]
    var isAvailable = true
    private(set) var bytesWritten = 0

    func backend(mayAccess: @escaping @Sendable () -> Bool) -> RecordBackend {
        @Sendable func check() throws { if !isAvailable || !mayAccess() { throw JobError("the store is unavailable") } }
        return RecordBackend { prefix in
            try check()
            return self.values.keys.filter { $0.hasPrefix(prefix) }
        } read: { key in
            try check()
            return self.values[key]
        } write: { key, bytes in
            try check()
            self.values[key] = bytes
            self.bytesWritten += bytes.count
        } delete: { key in
            try check()
            self.values[key] = nil
        }
    }
}
