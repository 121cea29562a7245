// Weir as a single server, or as a cluster of two ingest nodes, two workers and two coordinators, with the faults of
// its processes.

import Bytes
import Clocks
import Definitions
import EventLogs
import FabricHealth
import History
import JSON
import Queries
import ShardEngine

/// How a scenario sets Weir up, and what happens to it.
protocol CollectorScenario {
    var seed: Int { get }
    var isCluster: Bool { get }
    var collectorEvents: [CollectorEvent] { get }
    var receiverEvents: [ReceiverEvent] { get }
    var jobInterval: Double { get }
    /// nil if links must be discovered.
    var topology: String? { get }
    var hasHistory: Bool { get }
    /// Whether the history is read for GPU jobs. Otherwise it is read for the reasons of drops.
    var hasGPUJobs: Bool { get }
    var isPFCReversed: Bool { get }
    /// Whether the destination also subscribes to two counter thresholds.
    var hasThresholds: Bool { get }
}

final class Collector: @unchecked Sendable {
    let definitions: DefinitionSet
    let store = Store()
    let receiver: Receiver
    /// Simulated seconds, and Weir's clock in nanoseconds since the Unix epoch.
    private(set) var time = 0.0, now: Int64 = 0
    private(set) var leader: Coordinator?

    let scenario: any CollectorScenario
    private let isStepped: Bool
    private var standby: Coordinator?
    private(set) var workers: [Worker] = []
    private var term = 0, termStart = 0.0
    private var clock = SteadyTime(), clockError = 0.0
    /// The planted event that is in progress. They do not overlap.
    private var event: CollectorEvent?
    private var nextEvent = 0
    /// Datagrams that wait for a paused process, with the kernel's time stamps.
    private var queued: [(node: Int, bytes: [UInt8], arrival: Int64)] = []
    private var received: UInt64 = 0, dropped: UInt64 = 0
    private var warmingUntil = 0.0
    /// To save CPU time, jobs run at their own intervals only during and after a fault of Weir, and after a new
    /// problem.
    private var nextRun = 0.0, attentiveUntil = 0.0
    private var knownProblems: Set<String> = []

    /// A paused server's socket buffer overflows after this time. A cluster without its store loses its leader after
    /// this time.
    static let bufferSeconds = 2.0, leaseSeconds = 10.0

    /// - Parameter isStepped: whether each job runs once per step, however long that is.
    init(_ scenario: any CollectorScenario, isStepped: Bool) throws {
        self.scenario = scenario
        self.isStepped = isStepped
        receiver = Receiver(scenario.receiverEvents)
        var texts: [(kind: DefinitionKind, name: String, json: String)] = [
            (.notification, "noc", "{url:'http://127.0.0.1/',problems:'warning'}"),
            (.threshold, "busy", "{metric:'ifoututilization',value:70,filter:{ifname:['host*']},notify:['noc']}"),
            (.threshold, "storm", "{metric:'ifinbroadcastpkts',value:1000,severity:'critical',notify:['noc']}"),
        ]
        if !scenario.hasThresholds { texts.removeAll { $0.kind == .threshold } }
        if let topology = scenario.topology { texts.append((.topology, "", topology)) }
        definitions = try texts.reduce(DefinitionSet.empty) { set, text in
            let definition = try Definition(text.kind, json: RelaxedJSON.parse(Array(text.json.utf8), sizeMax: 1 << 20))
            return try set.applying(.put(name: text.name, definition), reservedMetricNames: [])
        }
        readClock()
        startAll()
    }

    var hosts: HostSet {
        var hosts = HostSet(hosts: workers, shardCount: workers.count)
        hosts.warmingCount = time < warmingUntil ? 1 : 0
        return hosts
    }

    var status: CollectorStatus {
        var status = CollectorStatus()
        status.received = received
        status.dropped = dropped
        guard scenario.isCluster else { return status }
        // Ingest nodes take a moment to find a new leader, and the leader takes 3 to 5 seconds to miss one.
        status.ingestNodes = (0..<2).filter { time >= termStart + Double(1 + $0) }.map { node in
            let isMissed = event.map {
                $0.kind == .ingestDown && $0.node == node && time >= $0.start + Double(3 + scenario.seed % 3)
            }
            return CollectorStatus.IngestNode(name: "ingest-\(node)", isReceiving: isMissed != true)
        }
        return status
    }

    /// - Parameter arrival: within the step that ends at the next call of `advance`.
    func receive(_ bytes: [UInt8], from node: Int, at arrival: Double) {
        let stamp = now + Int64((arrival - time) * 1e9)
        if let event, event.includes(switch: node) {
            switch event.kind {
            case .kill, .restart, .pathOutage, .ingestDown, .workerKill: return
            case .pauseWithDrops where arrival > event.start + Collector.bufferSeconds:
                dropped += 1
                return
            case .pause, .pauseWithDrops, .workerPause: return queued.append((node, bytes, stamp))
            case .clockStep, .storeOutage, .leaderKill, .leaderChange: break
            }
        }
        if queued.isEmpty || event != nil {
            ingest(bytes, from: node, arrival: stamp)
        } else {
            queued.append((node, bytes, stamp))
        }
    }

    private func ingest(_ bytes: [UInt8], from node: Int, arrival: Int64) {
        let index = node / 2 % workers.count
        let shard = workers[index].shard
        received += 1
        workers[index].ingest(bytes, udpSource: IPAddress(v4: 0x0A00_0001 + UInt32(node)), arrival: arrival)
        if shard.hasReports, let leader { leader.events.accept(shard.takeOutbox(), of: index) }
    }

    var isPaused: Bool { event?.kind == .pause || event?.kind == .pauseWithDrops }

    /// When a planted event begins or ends next.
    var nextChange: Double { event?.end ?? scenario.collectorEvents.dropFirst(nextEvent).first?.start ?? .infinity }

    func advance(to time: Double) {
        self.time = time
        // After a pause, the jobs run once before the queue is empty.
        if event == nil {
            for datagram in queued { ingest(datagram.bytes, from: datagram.node, arrival: datagram.arrival) }
            queued = []
        }
        readClock()
        while nextChange <= time {
            if let ended = event.take() { end(ended) } else { begin(scenario.collectorEvents[nextEvent]) }
        }
        if let event, event.kind == .storeOutage, scenario.isCluster, time >= event.start + Collector.leaseSeconds {
            leader?.term = nil
        }
        guard !isPaused else { return }
        if queued.isEmpty { for worker in workers { worker.advance(to: now) } }
        guard isStepped || time >= nextRun || event.map({ time < $0.start + 30 }) == true || time < attentiveUntil
        else { return }
        nextRun = time + scenario.jobInterval
        standby?.run(at: time, now: now)
        leader?.run(at: time, now: now)
        guard scenario.jobInterval > 1,
            let problems = leader?.problems.filter({ !$0.isSymptom }).map({ $0.id + $0.severity.rawValue })
        else { return }
        if !Set(problems).isSubset(of: knownProblems) { attentiveUntil = max(attentiveUntil, time + 5) }
        knownProblems = Set(problems)
    }

    func stop(isOrderly: Bool = false) {
        leader.take()?.stop(isOrderly: isOrderly)
        standby.take()?.stop(isOrderly: isOrderly)
    }

    private func readClock() {
        now = clock.now(
            steady: Int64(time * 1e9), machine: 1_700_000_000_000_000_000 + Int64((time + clockError) * 1e9))
    }

    private func startAll() {
        workers = (0..<(scenario.isCluster ? 2 : 1)).map { Worker($0, of: scenario, definitions, history: .original) }
        received = 0
        dropped = 0
        elect(Coordinator(in: self, isStepped: isStepped))
    }

    private func elect(_ coordinator: Coordinator) {
        term += 1
        termStart = time
        coordinator.term = term
        leader = coordinator
    }

    private func begin(_ event: CollectorEvent) {
        self.event = event
        nextEvent += 1
        clockError += event.step
        switch event.kind {
        case .kill, .restart: stop(isOrderly: event.kind == .restart)
        case .storeOutage: store.isAvailable = false
        case .workerKill, .workerPause: workers[event.node].isResponding = false
        case .leaderKill: leader.take()?.stop(isOrderly: false)
        case .leaderChange: leader?.term = nil
        case .pause, .pauseWithDrops, .clockStep, .pathOutage, .ingestDown: break
        }
    }

    private func end(_ event: CollectorEvent) {
        attentiveUntil = time + 6
        switch event.kind {
        case .kill, .restart:
            clock = SteadyTime()
            readClock()
            startAll()
        case .storeOutage:
            store.isAvailable = true
            if let leader, leader.term == nil { elect(leader) }
        case .workerKill:
            workers[event.node] = Worker(event.node, of: scenario, definitions, history: .at(now))
            warmingUntil = time + 60
        case .workerPause: workers[event.node].isResponding = true
        case .leaderKill, .leaderChange:
            let next = standby ?? Coordinator(in: self, isStepped: isStepped)
            standby = leader
            elect(next)
        case .pause, .pauseWithDrops, .clockStep, .pathOutage, .ingestDown: break
        }
    }
}
