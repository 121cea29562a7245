// A cluster around the real `Membership`, on a simulated network. The leader's part follows `ClusterLeader`.
//
// A lost message breaks its stream in that direction, as with TCP: the member notices after a while and joins again,
// and messages still in transit on the old stream arrive late.

import Membership
import SeededRandom

struct Simulation {
    static let second: Int64 = 1_000_000_000
    /// Interval between the leader's checks. Unit: nanoseconds.
    static let tick: Int64 = 500_000_000
    static let shardCount = 8
    /// The leader's number as the end of a link. The members have their indices.
    static let leaderEnd = -1

    enum Message {
        case join(Join)
        case heartbeat(Heartbeat, ConnectedIngestNodes)
        case disconnected
        case map(ShardMap)
        case settled(UInt64)
        case refused
    }

    struct Link: Hashable {
        let from: Int, to: Int
    }

    private struct Direction: Hashable {
        let stream: UInt64, isUp: Bool
    }

    var random: SeededGenerator
    let losesMessages: Bool
    private(set) var now: Int64 = 0
    var nodes: [SimulatedMember] = []
    let workers: Range<Int>, ingests: Range<Int>
    let configuration: Membership.Configuration
    private(set) var leader: Membership
    private(set) var leaderStart: Int64 = 0
    var stored: ShardMap?, backup: ShardMap?
    /// The times at which cut links heal.
    var cuts: [Link: Int64] = [:]
    /// The earliest time of the next fault.
    var nextFault: Int64 = 0
    var isCalm = false
    var evidence = Evidence()
    /// The first violated invariant.
    var violation: String?

    /// The newest epochs that the present leader has sent, by stream.
    private var sessions: [UInt64: (map: UInt64, settled: UInt64)] = [:]
    private var lastStream: UInt64 = 0
    private var broken: Set<Direction> = []
    private var underWay: [(due: Int64, node: Int, direction: Direction, message: Message)] = []

    init(seed: UInt64, losesMessages: Bool) {
        random = SeededGenerator(seed: seed)
        self.losesMessages = losesMessages
        workers = 0..<Int.random(in: 2...6, using: &random)
        ingests = workers.count..<workers.count + Int.random(in: 1...2, using: &random)
        configuration = .init(shardCount: Self.shardCount, replicas: seed % 4 == 0 ? 1 : 2, minWorkers: 2)
        leader = Membership(configuration, map: nil, now: 0)
        let machineCount = Int.random(in: 1...4, using: &random)
        let hasZones = Bool.random(using: &random)
        for index in 0..<ingests.upperBound {
            let machine = Int.random(in: 0..<machineCount, using: &random)
            let location = Location(machine: "machine-\(machine)", zone: hasZones ? "zone-\(machine % 2)" : nil)
            nodes.append(
                SimulatedMember(
                    name: "node-\(index)", role: workers.contains(index) ? .worker : .ingest, location: location))
        }
        // The cluster grows after the first backups.
        for index in [0, 1] + ingests { start(index) }
    }

    mutating func run() {
        while now < 100 * Self.second, violation == nil {
            injectFaults()
            step()
        }
        endFaults()
        let deadline = now + 120 * Self.second
        while unsettled != nil, now < deadline, violation == nil { step() }
        violation = violation ?? unsettled
    }

    private mutating func step() {
        now += Self.tick
        if !cuts.isEmpty { cuts = cuts.filter { $0.value > now } }
        for ingest in ingests where nodes[ingest].isRunning { forwardDatagrams(from: ingest) }
        for worker in workers where nodes[worker].isRunning { fetchShards(for: worker) }
        for index in nodes.indices where nodes[index].isRunning { report(index) }
        deliver()
        review()
        deliver()
        checkPrimaries()
    }

    mutating func chance(_ oneIn: Int) -> Bool { Int.random(in: 0..<oneIn, using: &random) == 0 }

    /// Whether a connection works, which takes both directions.
    func connects(_ one: Int, _ other: Int) -> Bool {
        cuts.isEmpty || cuts[Link(from: one, to: other)] == nil && cuts[Link(from: other, to: one)] == nil
    }

    // MARK: Processes

    mutating func start(_ index: Int) {
        nodes[index] = SimulatedMember(
            name: nodes[index].name, role: nodes[index].role, location: nodes[index].location)
        nodes[index].incarnation = .random(in: 1...UInt64.max, using: &random)
        nodes[index].isRunning = true
        nodes[index].nextAttempt = now + rejoinDelay()
    }

    mutating func kill(_ index: Int) {
        nodes[index].isRunning = false
        if let stream = nodes[index].stream, chance(2) { send(.disconnected, index, stream, up: true) }
        nodes[index].stream = nil
    }

    mutating func changeLeader() {
        leader = Membership(configuration, map: stored, now: now)
        (leaderStart, sessions) = (now, [:])
        underWay = []
        for index in nodes.indices { (nodes[index].stream, nodes[index].nextAttempt) = (nil, now + rejoinDelay()) }
    }

    private mutating func rejoinDelay() -> Int64 { .random(in: 0...configuration.rejoinTime, using: &random) }

    // MARK: Members

    private mutating func report(_ index: Int) {
        if let stream = nodes[index].stream,
            !broken.isDisjoint(with: [true, false].map { Direction(stream: stream, isUp: $0) }), chance(4)
        {
            nodes[index].stream = nil
            send(.disconnected, index, stream, up: true)
        }
        if nodes[index].stream == nil, now >= nodes[index].nextAttempt, connects(index, Self.leaderEnd) {
            lastStream += 1
            (nodes[index].stream, nodes[index].nextBeat) = (lastStream, now)
            send(.join(nodes[index].join), index, lastStream, up: true)
        }
        guard let stream = nodes[index].stream, now >= nodes[index].nextBeat else { return }
        nodes[index].nextBeat = now + Self.second
        send(
            .heartbeat(nodes[index].heartbeat(now: now), nodes[index].connectedIngestNodes(now: now)), index, stream,
            up: true)
    }

    private mutating func memberHears(_ message: Message, _ index: Int) {
        switch message {
        case .map(let map):
            guard map.epoch > nodes[index].epoch else { return }
            checkAdoption(of: map, by: index)
            nodes[index].adopt(map, now: now)
        case .settled(let epoch): nodes[index].settledEpoch = max(epoch, nodes[index].settledEpoch)
        default: (nodes[index].stream, nodes[index].nextAttempt) = (nil, now + Self.second)
        }
    }

    // MARK: The network

    private var isLossy: Bool { losesMessages && !isCalm }

    private mutating func send(_ message: Message, _ index: Int, _ stream: UInt64, up isUp: Bool) {
        for _ in 0..<(isLossy && chance(15) ? 2 : 1) {
            let delay: Int64 = isLossy ? .random(in: 0...Self.second, using: &random) : 0
            underWay.append((now + delay, index, Direction(stream: stream, isUp: isUp), message))
        }
    }

    private mutating func deliver() {
        var due = underWay.filter { $0.due <= now }
        underWay.removeAll { $0.due <= now }
        if isLossy { due.shuffle(using: &random) }
        for (_, index, direction, message) in due {
            let link = direction.isUp ? Link(from: index, to: Self.leaderEnd) : Link(from: Self.leaderEnd, to: index)
            if cuts[link] != nil || isLossy && chance(60) { broken.insert(direction) }
            if case .disconnected = message, cuts[link] == nil {} else if broken.contains(direction) { continue }
            if direction.isUp {
                leaderHears(message, index, direction.stream)
            } else if nodes[index].stream == direction.stream {
                memberHears(message, index)
            }
        }
    }

    // MARK: The leader

    private mutating func leaderHears(_ message: Message, _ index: Int, _ stream: UInt64) {
        let name = nodes[index].name
        switch message {
        case .join(let join):
            // A duplicate join.
            guard sessions[stream] == nil, leader.members[name].map({ $0.connection < stream }) ?? true else { return }
            do {
                try leader.join(join, host: "h", connection: stream, now: now)
                sessions[stream] = (0, 0)
                if join.role == .worker { sendMap(to: index) }
            } catch {
                send(.refused, index, stream, up: false)
            }
        case .heartbeat(let heartbeat, let ingestNodes):
            leader.heard(name, connection: stream, ingestNodes: ingestNodes)
            // A heartbeat that overtook its join, or that belongs to a stream which the leader has given up.
            if !leader.heard(name, connection: stream, heartbeat, now: now), sessions[stream] != nil {
                sessions[stream] = nil
                send(.refused, index, stream, up: false)
            }
        default:
            leader.disconnected(name, connection: stream)
            sessions[stream] = nil
        }
    }

    private mutating func review() {
        leader.forgetGone(now: now)
        leader.reviewDataPaths(now: now)
        // The store may be unavailable.
        if let next = leader.nextMap(now: now), !isLossy || !chance(10) {
            checkPublication(of: next)
            stored = next
            leader.adopt(next)
        }
        let settled = leader.settledEpoch(now: now)
        for worker in workers {
            sendMap(to: worker)
            guard let stream = leader.members[nodes[worker].name]?.connection,
                settled > sessions[stream]?.settled ?? .max
            else { continue }
            sessions[stream]?.settled = settled
            send(.settled(settled), worker, stream, up: false)
        }
        guard !leader.map.workers.isEmpty else { return }
        guard leader.alive(.worker, now: now).allSatisfy({ $0.heartbeat.epoch >= leader.map.epoch }) else { return }
        for ingest in ingests { sendMap(to: ingest) }
    }

    private mutating func sendMap(to index: Int) {
        guard let stream = leader.members[nodes[index].name]?.connection,
            leader.map.epoch > sessions[stream]?.map ?? .max
        else { return }
        sessions[stream]?.map = leader.map.epoch
        send(.map(leader.map), index, stream, up: false)
    }
}
