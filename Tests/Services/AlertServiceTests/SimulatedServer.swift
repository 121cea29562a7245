// Real shards, monitors, alerts and delivery under a supervisor in simulated time. Only the network and the store are
// fakes.

import ActiveDefinitions
import AgentRecords
import Alerts
import AlertService
import Bytes
import Clocks
import DatagramBuilding
import Definitions
import EventLogs
import FabricHealth
import FairWaiting
import Ingest
import JSON
import Logging
import MetricCatalogue
import Monitors
import Notifications
import QueryDistribution
import RecordStorage
import SFlow
import SimulatedTime
import Supervision
import Synchronization
import Testing
import TrafficQueries
import Worker
import Workloads

/// What outlives a process.
final class Environment: Sendable {
    struct State {
        var term: Int? = 1
        var stored: [String: [UInt8]] = [:]
        /// Of incidents.
        var writes = 0
        var isStoreDown = false
        var receiverError: DeliveryError?
        /// "firing NAME" or "resolved NAME", with the alert's ID.
        var received: [(text: String, id: String)] = []
        var mail = SimulatedMailServer()
        var attacks: AlertSources.Attacks = ([], true)
        /// Of the only port, in percent.
        var utilization: UInt64 = 10
        /// Of the threshold, in seconds.
        var duration = 0
        /// The definitions that a server starts without.
        var lostKinds: Set<DefinitionKind> = []
        var octets: UInt64 = 0, polls: UInt32 = 0
    }

    let time: SimulatedTime
    private let state = Mutex(State())

    init(start: Int64 = 1_700_000_000_000_000_000) { time = SimulatedTime(start: start) }

    var received: [String] { with { $0.received.map(\.text) } }

    @discardableResult func with<Value: Sendable>(_ body: (inout State) throws -> Value) rethrows -> Value {
        try state.withLock { try body(&$0) }
    }

    var records: RecordBackend {
        RecordBackend { prefix in
            try self.withStore { $0.stored.keys.filter { $0.hasPrefix(prefix) } }
        } read: { key in
            try self.withStore { $0.stored[key] }
        } write: { key, bytes in
            try self.withStore { state in
                state.stored[key] = bytes
                if key.hasPrefix("incidents") { state.writes += 1 }
            }
        } delete: { key in
            try self.withStore { $0.stored[key] = nil }
        }
    }

    private func withStore<Value: Sendable>(_ body: (inout State) -> Value) throws -> Value {
        try with { if $0.isStoreDown { throw JobError("no route to host") } else { body(&$0) } }
    }

    @Sendable func receive(_ message: AlertMessage, at address: NotificationAddress) async -> DeliveryError? {
        if case .mail(let destination) = address { return with { $0.mail.receive(message, for: destination) } }
        let body = try? RelaxedJSON.parse(Array(message.text.utf8), sizeMax: 1 << 20).object
        func text(_ name: String) -> String { if case .string(let text)? = body?[name] { text } else { "?" } }
        return with { state in
            if state.receiverError == nil { state.received.append(("\(text("status")) \(text("name"))", text("id"))) }
            return state.receiverError
        }
    }
}

struct SimulatedServer {
    let supervisor: Supervisor
    let alerts: AlertService
    let definitions: DefinitionService
    let queries: QueryCoordinator
    let monitor: FabricMonitor
    let dataClock = StateClock(.capture)
    private let environment: Environment
    private let pool: ExecutorPool

    private static let agent = IPAddress(v4: 0x0A00_0001), pollingSeconds = 20

    /// Runs a server with a threshold at 50 % utilization, and one destination for it, for problems and for attacks.
    /// - Parameter hasDataTime: false for a replay before its first datagram.
    static func run(
        in environment: Environment, hasDataTime: Bool = true, _ body: (SimulatedServer) async throws -> Void
    ) async throws {
        let server = try await SimulatedServer(environment, hasDataTime: hasDataTime)
        defer { server.pool.stop() }
        try await body(server)
        await server.supervisor.stop()
    }

    private init(_ environment: Environment, hasDataTime: Bool) async throws {
        self.environment = environment
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let events = EventLog(eventsMax: 100, flowsMax: 1)
        let pool = ExecutorPool(
            executors: 1, shards: 1, expiry: Expiry(minimum: 60_000_000_000, maximum: 600_000_000_000),
            catalogue: .standard, events: events
        )
        self.pool = pool
        let thresholds = ActiveThresholds(catalogue: .standard)
        let definitions = DefinitionService(
            targets: .init(setThresholds: { await pool.setThresholds(thresholds.update(to: $0)) }),
            reservedMetricNames: []
        ) { _ in }
        let duration = environment.with { $0.duration }
        for (kind, name, text) in [
            (DefinitionKind.notification, "noc", #"{"url":"http://127.0.0.1/","problems":true,"attacks":true}"#),
            (.threshold, "busy", #"{"metric":"ifinutilization","value":50,"notify":["noc"],"duration":\#(duration)}"#),
        ] where !environment.with({ $0.lostKinds.contains(kind) }) {
            try await definitions.apply(
                .put(name: name, Definition(kind, json: RelaxedJSON.parse(Array(text.utf8), sizeMax: 1 << 10))))
        }
        if hasDataTime { dataClock.advance(to: environment.time.now) }
        let clock = environment.time.clock.following(dataClock)
        let leader = LeaderStatus { environment.with { $0.term } }
        let queries = QueryCoordinator(
            hosts: { pool.hosts }, clock: dataClock, catalogue: .standard, definitions: { definitions.active })
        self.definitions = definitions
        self.queries = queries
        let monitor = FabricMonitor(
            queries: queries, identities: KnownIdentities(in: environment.records, logger: logger),
            records: environment.records, leader: leader, collector: { CollectorStatus() },
            logger: logger)
        self.monitor = monitor
        let model = NetworkMonitors(
            queries: queries, fabric: monitor, workloads: CurrentWorkloads(), records: environment.records,
            leader: leader, clock: clock,
            logger: logger, isReplay: { false }, deliverLabels: { _ in })
        let sources = AlertSources(
            queries: queries, events: events,
            fabricThresholds: FabricThresholds(
                traffic: TrafficService(queries, model: model), events: events, leader: leader
            ) { _ in
            },
            fabricMonitor: monitor
        ) { environment.with { $0.attacks } }
        alerts = AlertService(
            sources, records: environment.records,
            notifier: Notifier(environment.receive, clock: clock, logger: logger), leader: leader,
            clock: clock, logger: logger)
        supervisor = Supervisor(clock: clock, leader: leader, isStepping: true, logger: logger)
        supervisor.start([monitor.job, alerts.job])
    }

    func define(_ kind: DefinitionKind, _ name: String, _ text: String) async throws {
        let json = try RelaxedJSON.parse(Array(text.utf8), sizeMax: 1 << 10)
        try await definitions.apply(.put(name: name, Definition(kind, json: json)))
    }

    func retireAgent() async throws -> Bool { try await monitor.retire(switch: SimulatedServer.agent) }

    var alertJob: JobStatus { supervisor.statuses[1] }

    /// - Parameters:
    ///   - step: seconds between two steps of the supervisor; a divisor of the polling interval.
    ///   - isAgentUp: whether the agent sends its counters.
    ///   - dataTimeMoves: false for the end of a capture.
    func pass(seconds: Int, step: Int = 1, isAgentUp: Bool = true, dataTimeMoves: Bool = true) async throws {
        let time = environment.time
        for _ in 0..<seconds / step {
            time.advance(seconds: Double(step))
            if dataTimeMoves { dataClock.advance(to: time.now) }
            let uptime = Int(time.clock.elapsed().components.seconds)
            if isAgentUp, uptime % SimulatedServer.pollingSeconds < step { await sendCounters(uptime: uptime) }
            if dataTimeMoves { await supervisor.step(to: time.now) } else { try await alerts.job.run(supervisor.clock) }
            try #require(try await comesTrue { await alerts.activeSenderCount == 0 })
        }
    }

    private func sendCounters(uptime: Int) async {
        let (polls, octets) = environment.with { state in
            state.polls += 1
            state.octets += state.utilization * 1_250_000 * UInt64(SimulatedServer.pollingSeconds)
            return (state.polls, state.octets)
        }
        let counters = Framed.interface(1, speed: 1_000_000_000, inOctets: octets, outOctets: octets / 10)
        let datagram = Datagram(
            agent: SimulatedServer.agent, sequence: polls, uptime: UInt32(uptime) * 1000,
            [.counters(polls, DataSource(classNumber: 0, index: 1), [counters])])
        var filler = BatchFiller(sink: pool, counters: IngestCounters())
        filler.add(datagram.bytes.span.bytes, udpSource: datagram.agent, arrival: environment.time.now)
        filler.flush()
        await pool.drain()
    }
}
