// A ring of switches whose samples and counters follow from a list of streams, and the incidents that they cause.
// Shards, the history, the monitor and the alerts are real. Times are seconds of simulated time.

import AgentRecords
import Alerts
import AlertService
import Bytes
import Clocks
import DatagramBuilding
import Definitions
import EventLogs
import FabricHealth
import FlowLanguage
import History
import JSON
import Logging
import MetricCatalogue
import Monitors
import NetworkTopology
import Notifications
import PacketBuilding
import Queries
import QueryDistribution
import QueryScope
import SeededRandom
import SFlow
import ShardEngine
import SimulatedTime
import Supervision
import TrafficQueries
import Wire
import Workloads

/// Packets that arrive at one port.
struct Stream {
    enum Fate: Sendable {
        case forwarded(UInt32)
        case flooded, discarded
        /// Only the port's counter shows the discards.
        case counted
        /// The packet counter includes them, and their samples name no output.
        case countedTwice
    }

    let device: String, input: UInt32, fate: Fate
    let perSecond: Double
    let times: Range<Int>
    /// Each sample is one of these.
    let frames: [Octets]

    init(_ device: String, _ input: UInt32, _ fate: Fate, _ perSecond: Double, _ times: Range<Int>, _ frames: [Octets])
    {
        (self.device, self.input, self.fate) = (device, input, fate)
        (self.perSecond, self.times, self.frames) = (perSecond, times, frames)
    }
}

/// A ring, by default a triangle: port 1 of each switch leads to port 2 of the next. Ports 3 and 4 have no known link.
struct SampledFabric {
    var streams: [Stream] = []
    /// When ports are up, such as "a 4", if not always.
    var upTimes: [String: Range<Int>] = [:]
    /// When the leader is replaced by one that has only the stored records.
    var failover: Int?
    /// When the workers are replaced too, which loses the shards and the history.
    var restart: Int?
    /// When the worker of switch b does not respond.
    var workerOutage: Range<Int> = 0..<0
    var devices: [String] = ["a", "b", "c"]
    /// The polling intervals that differ from `polling`.
    var pollingIntervals: [String: Int] = [:]
    /// Of all ports. Unit: bits per second.
    var speed: UInt64 = 10_000_000
    var hasTopology: Bool = true

    static let polling: Int = 5, samplingRate: UInt32 = 32

    private var links: String {
        guard hasTopology else { return "{links:{}}" }
        let all: [String] = devices.indices.map { index in
            let (name, next) = (devices[index], devices[(index + 1) % devices.count])
            return "\(name)\(next):{node1:'\(name)',port1:'swp1',node2:'\(next)',port2:'swp2'}"
        }
        return "{links:{\(all.joined(separator: ","))}}"
    }

    struct Page {
        let incident: Incident
        /// The start that it states, when it was opened, and when it was last failing.
        let start: Int, opened: Int
        var lastFailing: Int

        var kind: String { incident.rule.name }
        var symptomKinds: Set<String> { Set(incident.symptoms.map(\.rule.name)) }
    }

    /// The incidents above `info`, as they are at the end.
    func pages(until end: Int) async throws -> [Page] {
        let environment = Environment()
        let json: JSONValue = try RelaxedJSON.parse(Array(links.utf8), sizeMax: 1 << 16)
        var warnings: [DefinitionWarning] = []
        let topology = try Topology(json: json, &warnings)
        var workers: [RecordingWorker] = (0..<2).map { RecordingWorker($0, topology) }
        let definitions = try DefinitionSet.empty.applying(
            .put(name: "", Definition(.topology, json: json)), reservedMetricNames: [])
        var leader = Leader(environment, workers, definitions)
        var agents: [Agent] = devices.indices.map { Agent(number: $0, among: devices) }
        var pages: [Page] = []
        for time in 1...end {
            environment.time.advance(seconds: 1)
            let now: Int64 = environment.time.now
            if time == restart { workers = (0..<2).map { RecordingWorker($0, topology) } }
            for index in agents.indices {
                let datagram: Datagram = agents[index].datagram(at: time, in: self)
                workers[index % 2].ingest(datagram.bytes, from: datagram.agent, at: now - 1_000_000)
            }
            for worker in workers { worker.advance(to: now) }
            workers[1].isResponding = !workerOutage.contains(time)
            if time == failover || time == restart {
                await leader.supervisor.stop()
                leader = Leader(environment, workers, definitions)
            }
            leader.dataClock.advance(to: now)
            await leader.supervisor.step(to: now)
            for incident in await leader.alerts.incidents(in: 0..<Int64.max).incidents where incident.severity > .info {
                guard incident.rule.name != "collector_down" else { continue }
                let known: Page? = pages.first { $0.incident.id == incident.id }
                let lastFailing: Int = incident.state == .failing ? time : known?.lastFailing ?? time
                pages.removeAll { $0.incident.id == incident.id }
                let start: Int = time - Int((now - incident.start) / 1_000_000_000)
                let opened: Int = known?.opened ?? time
                pages.append(Page(incident: incident, start: start, opened: opened, lastFailing: lastFailing))
            }
        }
        await leader.supervisor.stop()
        return pages.sorted { $0.opened < $1.opened }
    }
}

private struct Agent {
    let name: String, number: Int
    private let address: IPAddress
    private let next: String, previous: String
    private var random: SeededGenerator
    private var sequences: [UInt32] = Array(repeating: 0, count: 5)
    private var received: [Double] = Array(repeating: 0, count: 5), sent: [Double] = Array(repeating: 0, count: 5)
    private var discards: [Double] = Array(repeating: 0, count: 5)

    private static let frameBytes: Double = 500

    init(number: Int, among devices: [String]) {
        self.number = number
        // The history reads an agent only from the worker that owns the shard of its hash.
        let addresses: [IPAddress] = (1..<64).map { IPAddress(v4: 0x0A09_0000 + UInt32(64 * number + $0)) }
        address = addresses.first { Int($0.stableHash % 2) == number % 2 } ?? addresses[0]
        name = devices[number]
        next = devices[(number + 1) % devices.count]
        previous = devices[(number + devices.count - 1) % devices.count]
        random = SeededGenerator(seed: number + 1)
    }

    mutating func datagram(at time: Int, in fabric: SampledFabric) -> Datagram {
        var sampled: [Stream] = []
        for stream in fabric.streams where stream.times.contains(time) {
            count(stream)
            guard stream.device == name else { continue }
            let expected: Double = stream.perSecond / Double(SampledFabric.samplingRate)
            sampled += Array(repeating: stream, count: Int(expected + Double.random(in: 0..<1, using: &random)))
        }
        // A shard inspects only the first sample of a port.
        sampled.shuffle(using: &random)
        var samples: [Framed] = []
        for stream in sampled { samples += sample(of: stream) }
        let polling: Int = fabric.pollingIntervals[name] ?? SampledFabric.polling
        if time % polling == 1 {
            let poll = UInt32(time / polling + 1)
            samples.append(.counters(poll, DataSource(classNumber: 2, index: 1), [.hostDescription(name)]))
            for port in 1...4 {
                let isUp: Bool = fabric.upTimes["\(name) \(port)"]?.contains(time) ?? true
                let source = DataSource(classNumber: 0, index: UInt32(port))
                samples.append(.counters(poll, source, records(port, isUp, speed: fabric.speed)))
            }
        }
        return Datagram(agent: address, sequence: UInt32(time), uptime: UInt32(1_000 + time) * 1_000, samples)
    }

    /// A link's sender counts what arrives at its other end.
    private mutating func count(_ stream: Stream) {
        let port = Int(stream.input)
        if port == 2, stream.device == next { sent[1] += stream.perSecond }
        if port == 1, stream.device == previous { sent[2] += stream.perSecond }
        guard stream.device == name else { return }
        switch stream.fate {
        case .counted: discards[port] += stream.perSecond
        case .countedTwice:
            discards[port] += stream.perSecond
            received[port] += stream.perSecond
        case .forwarded(let output) where output > 2:
            sent[Int(output)] += stream.perSecond
            fallthrough
        default: received[port] += stream.perSecond
        }
    }

    /// Like Open vSwitch, it has no counters of broadcasts.
    private func records(_ port: Int, _ isUp: Bool, speed: UInt64) -> [Framed] {
        let unknown = UInt64(UInt32.max)
        let interface = Framed.record(
            "if_counters",
            [
                "ifIndex": UInt64(port), "ifType": 6, "ifDirection": 1, "ifStatus": isUp ? 3 : 1,
                "ifSpeed": speed,
                "ifInOctets": UInt64(Self.frameBytes * received[port]), "ifInUcastPkts": UInt64(received[port]),
                "ifInBroadcastPkts": unknown, "ifInDiscards": UInt64(discards[port]),
                "ifOutOctets": UInt64(Self.frameBytes * sent[port]), "ifOutUcastPkts": UInt64(sent[port]),
            ])
        return [interface, .portName("swp\(port)")]
    }

    private mutating func sample(of stream: Stream) -> [Framed] {
        let output: UInt32
        switch stream.fate {
        case .forwarded(let port): output = port
        case .flooded: output = 0x8000_0003
        case .discarded: output = 0x4000_0100
        case .countedTwice: output = 0
        case .counted: return []
        }
        guard let frame = stream.frames.randomElement(using: &random) else { return [] }
        let header = Framed(1) { header in
            for word in [1, UInt32(Self.frameBytes), 4, UInt32(frame.count)] { header.u32(word) }
            header.fixed(frame)
        }
        sequences[Int(stream.input)] += 1
        let (sequence, rate) = (sequences[Int(stream.input)], SampledFabric.samplingRate)
        return [
            Framed(1) { sample in
                for word in [sequence, stream.input, rate, sequence * rate, 0, stream.input, output, 1] {
                    sample.u32(word)
                }
                sample.framed(header.tag, header.body)
            }
        ]
    }
}

private struct Leader {
    let supervisor: Supervisor
    let alerts: AlertService
    let dataClock = StateClock(.capture)

    init(_ environment: Environment, _ workers: [RecordingWorker], _ definitions: DefinitionSet) {
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let events = EventLog(eventsMax: 100, flowsMax: 1)
        dataClock.advance(to: environment.time.now)
        let clock = environment.time.clock.following(dataClock)
        let leader = LeaderStatus { 1 }
        let identities = KnownIdentities(in: environment.records, logger: logger)
        let queries = QueryCoordinator(
            hosts: { HostSet(hosts: workers, shardCount: workers.count) }, clock: dataClock, catalogue: .standard,
            definitions: { definitions },
            history: HistoryCoordinator(
                nodes: { workers }, now: { environment.time.now }, identities: identities, context: QueryContext(.job)))
        let monitor = FabricMonitor(
            queries: queries, identities: identities, records: environment.records, leader: leader,
            collector: { CollectorStatus() },
            logger: logger)
        let model = NetworkMonitors(
            queries: queries, fabric: monitor, workloads: CurrentWorkloads(), records: environment.records,
            leader: leader, clock: clock,
            logger: logger, isReplay: { false }, deliverLabels: { _ in })
        let thresholds = FabricThresholds(
            traffic: TrafficService(queries, model: model), events: events, leader: leader
        ) { _ in }
        let sources = AlertSources(
            queries: queries, events: events, fabricThresholds: thresholds, fabricMonitor: monitor
        ) {
            ([], true)
        }
        alerts = AlertService(
            sources, records: environment.records,
            notifier: Notifier(environment.receive, clock: clock, logger: logger),
            leader: leader, clock: clock, logger: logger)
        supervisor = Supervisor(clock: clock, leader: leader, isStepping: true, logger: logger)
        supervisor.start([monitor.job, monitor.trafficJob, monitor.dropReasonsJob, alerts.job])
    }
}

/// One shard and its history, whose responses pass through the encoding of the node protocol. Sendable because the
/// steps of a test do not overlap.
private final class RecordingWorker: ShardHost, HistoryNode, @unchecked Sendable {
    private struct Nothing: RowSource, TextSource {
        func next() async throws -> [Row]? { nil }
        func next() async throws -> TextPage? { nil }
    }

    let shardCount: Int = 1
    var isResponding: Bool = true
    private let topology: Topology
    private let store = HistoryStore(bytesMax: 64 << 20, writers: 1)
    private let recorder: Recorder
    private let shard: Shard

    private static let unavailable = HostUnavailable(host: "worker", why: "no response")

    init(_ index: Int, _ topology: Topology) {
        self.topology = topology
        store.setShardCount(2)
        store.beginOwnership([index], .original)
        recorder = Recorder(store)
        shard = Shard(memory: IngestMemory(recorder: recorder))
        shard.setTopology(topology)
    }

    func ingest(_ bytes: [UInt8], from agent: IPAddress, at arrival: Int64) {
        recorder.clock.note(arrival: arrival)
        shard.ingest(bytes.span.bytes, udpSource: agent, arrival: arrival)
    }

    func advance(to now: Int64) {
        recorder.clock.note(announced: now)
        recorder.clock.note(processed: now)
    }

    func answer<Query: GatheredQuery>(_ query: Query, at instant: Instant) async throws -> Query.Answer {
        guard isResponding else { throw Self.unavailable }
        return try Query.Answer(wireBytes: query.answer(of: [shard], at: instant).encoded(.tagged), .tagged)
    }

    func respond<Request: HistoryRequest>(to request: Request, as _: QueryClass) async throws -> Request.Response {
        guard isResponding else { throw Self.unavailable }
        let context = ScanContext(store: store, environment: FlowEnvironment(seed: 1), topology: topology, routes: nil)
        {
            false
        }
        return try Request.Response(wireBytes: request.respond(context).encoded(.tagged), .tagged)
    }

    func rows(_: RowQuery, at _: Instant) -> any RowSource { Nothing() }
    func text(_: TextQuery, at _: Instant) -> any TextSource { Nothing() }
    func measure(_: MetricQuery, at _: Instant) async throws -> any Measurement { throw Self.unavailable }
    func flows(_: ActiveFlowsQuery, at _: Instant) async throws -> (any FlowMeasurement)? { throw Self.unavailable }
}
