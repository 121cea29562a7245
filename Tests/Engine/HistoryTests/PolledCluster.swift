// Workers between which shards move at random, beside one server that records the same polls.

import AgentCoverage
import AgentRecords
import Bytes
import SeededRandom
import Synchronization

@testable import History

struct PolledCluster {
    enum Loss {
        case none
        /// A worker is killed, and its shard has no other replica.
        case ofShard
        /// The same at a few moves, and the server gets the polls that no worker has.
        case ofPolls
        /// All workers and the server miss some minutes, after which the shards may have other workers.
        case outage
    }

    private struct Ownership {
        let worker: Int, shard: Int
        let start: Int64
        var end: Int64 = .max
    }

    private enum Event {
        case begin(Ownership)
        case end(Ownership)
        case serverStops, serverStarts
        case poll(agent: IPAddress, PolledSwitch.Poll)
    }

    static let origin: Int64 = PortHour.interval(at: start).upperBound
    static let agents: [IPAddress] = (1...6).map { IPAddress(v4: $0) }
    private static let shardCount: Int = 3
    /// A worker that gives up a shard misses the datagrams of this last time.
    private static let inFlight: Int64 = second

    let server = RecordedHistory()
    let workers: [RecordedHistory] = (0..<4).map { _ in RecordedHistory() }
    let now: Int64
    private var random: SeededGenerator
    private var ownerships: [Ownership] = []
    private var switches: [IPAddress: PolledSwitch] = [:]
    private let loss: Loss

    /// - Parameters:
    ///   - changes: each switch has up to two of them, near a move or the end of an hour.
    ///   - workersWithoutPolls: so many store their hours as release 0.6 did, without polls.
    init(
        seed: UInt64, replicas: Int, loss: Loss = .none, changes: [PolledSwitch.Change] = [],
        workersWithoutPolls: Int = 0
    ) {
        self.loss = loss
        random = SeededGenerator(seed: seed)
        // The third hour is either incomplete, or complete and not stored yet.
        now = Self.origin + 2 * PortHour.length + Int64.random(in: 600..<3_900, using: &random) * second
        server.store.beginOwnershipOfAllShards()
        for (index, worker) in workers.enumerated() {
            if index < workersWithoutPolls { worker.store.beginOwnershipOfAllShards() }
            worker.store.setShardCount(Self.shardCount)
        }
        for shard in 0..<Self.shardCount { move(shard, replicas: replicas) }
        let outage: Range<Int64> = loss == .outage ? stopAllWorkers() : 0..<0
        var events: [(time: Int64, event: Event)] = ownerships.flatMap { [($0.start, .begin($0)), ($0.end, .end($0))] }
        if !outage.isEmpty {
            events += [(outage.lowerBound + Self.inFlight, .serverStops), (outage.upperBound, .serverStarts)]
        }
        for agent in Self.agents {
            let dated: [(time: Int64, change: PolledSwitch.Change)] = schedule(changes, for: agent)
            let polled = PolledSwitch(during: Self.origin..<now, changes: dated, outage: outage, using: &random)
            events += polled.polls.map { ($0.time, .poll(agent: agent, $0)) }
            switches[agent] = polled
        }
        for (time, event) in events.filter({ $0.time < now }).sorted(by: { $0.time < $1.time }) {
            apply(event, at: time)
        }
        for node in workers + [server] {
            node.pass(to: now)
            let maintenance = HistoryMaintenance(node.store)
            for _ in 0..<4 { maintenance.run() }
            node.store.compact()
        }
    }

    var facts: KnownPortNames { KnownPortNames(byAgent: switches.mapValues(\.names)) }

    func coordinator(of nodes: [RecordedHistory]) -> HistoryCoordinator {
        let identities = IdentityHistory(switches.mapValues(\.past).filter { !$0.value.isEmpty })
        return RecordedHistory.coordinator(nodes, now: now, identities: identities)
    }

    /// Afterwards only the usage layer has the first two hours.
    func evictPolls() {
        for node in workers + [server] {
            node.store.state.withLock { state in
                for layer in Layer.ports { while state.layers[layer].oldest != nil { state.evict(from: layer) } }
            }
        }
    }

    /// Moves come in bursts, as in a rolling restart, and often near the end of an hour.
    private mutating func move(_ shard: Int, replicas: Int) {
        var owners: [Ownership] = (0..<replicas).map {
            Ownership(worker: (shard + $0) % workers.count, shard: shard, start: Self.origin)
        }
        for hour in Int64(1)...3 {
            let lead: Int64 = Bool.random(using: &random) ? 150 : Int64.random(in: 0..<3_000, using: &random)
            var time: Int64 = Self.origin + hour * PortHour.length - lead * second
            for _ in 0..<Int.random(in: 1...4, using: &random) {
                time += Int64.random(in: 40 * second..<150 * second, using: &random)
                let free: [Int] = workers.indices.filter { !owners.map(\.worker).contains($0) }
                let isLost: Bool = loss == .ofShard || loss == .ofPolls && Int.random(in: 0..<8, using: &random) == 0
                let isKilled: Bool = isLost || replicas > 1 && Bool.random(using: &random)
                let overlap: Int64 = Int64.random(in: 2 * second..<15 * second, using: &random)
                var leaving: Ownership = owners.removeFirst()
                leaving.end = isKilled ? time - overlap : time + overlap
                ownerships.append(leaving)
                owners.append(
                    Ownership(worker: free[Int.random(in: free.indices, using: &random)], shard: shard, start: time))
            }
        }
        ownerships += owners
    }

    /// - Returns: the time of the outage.
    private mutating func stopAllWorkers() -> Range<Int64> {
        let start: Int64 = Int64.random(in: Self.origin + 600 * second..<now - 1_200 * second, using: &random)
        let outage: Range<Int64> = start..<start + Int64.random(in: 130..<900, using: &random) * second
        let shift: Int = Int.random(in: 0..<2, using: &random)
        ownerships = ownerships.flatMap { owned in
            let before = Ownership(
                worker: owned.worker, shard: owned.shard, start: owned.start,
                end: min(owned.end, outage.lowerBound + Self.inFlight))
            let after = Ownership(
                worker: (owned.worker + shift) % workers.count, shard: owned.shard,
                start: max(owned.start, outage.upperBound), end: owned.end)
            return [before, after].filter { $0.start < $0.end }
        }
        return outage
    }

    private mutating func schedule(_ changes: [PolledSwitch.Change], for agent: IPAddress)
        -> [(time: Int64, change: PolledSwitch.Change)]
    {
        guard !changes.isEmpty else { return [] }
        let moves: [Int64] = ownerships.filter { $0.shard == Self.shard(of: agent) }.map(\.start)
        let occasions: [Int64] = moves.filter { $0 > Self.origin } + [1, 2].map { Self.origin + $0 * PortHour.length }
        var time: Int64 = occasions[Int.random(in: occasions.indices, using: &random)]
        time += Int64.random(in: -90..<60, using: &random) * second
        return (0..<Int.random(in: 1...2, using: &random)).map { _ in
            // A shard takes closer changes of names for one.
            defer { time += Int64.random(in: 300..<3_000, using: &random) * second }
            return (time, changes[Int.random(in: changes.indices, using: &random)])
        }
    }

    private static func shard(of agent: IPAddress) -> Int { Selection.shard(of: agent, count: shardCount) }

    private func apply(_ event: Event, at time: Int64) {
        for node in workers + [server] { node.wait(until: time) }
        switch event {
        case .begin(let ownership):
            workers[ownership.worker].store.beginOwnership(
                [ownership.shard], time == Self.origin ? .original : .at(time))
            restoreSnapshot(for: ownership)
        case .end(let ownership): workers[ownership.worker].store.endOwnership([ownership.shard])
        case .serverStops: server.store.endOwnership([0])
        case .serverStarts: server.store.beginOwnership([0], .at(time))
        case .poll(let agent, let poll):
            let receivers: [Ownership] = receivers(of: agent, at: time)
            let hasServer: Bool = !receivers.isEmpty || loss == .ofPolls
            for node in receivers.map({ workers[$0.worker] }) + (hasServer ? [server] : []) {
                node.store.update(poll.profile, of: agent, since: poll.namesSince)
            }
            guard let previous = poll.points.first?.interval.lowerBound else { return }
            if hasServer { server.record(poll.points, of: agent, at: time) }
            let hasEarlierCounters: Bool = loss != .ofPolls || !self.receivers(of: agent, at: previous).isEmpty
            for receiver in receivers where hasEarlierCounters {
                workers[receiver.worker].record(poll.points, of: agent, at: time)
            }
        }
    }

    private func receivers(of agent: IPAddress, at time: Int64) -> [Ownership] {
        let shard: Int = Self.shard(of: agent)
        return ownerships.filter { $0.shard == shard && $0.start <= time && time < $0.end - Self.inFlight }
    }

    private func restoreSnapshot(for ownership: Ownership) {
        for (agent, polled) in switches where Self.shard(of: agent) == ownership.shard {
            guard let last = polled.polls.last(where: { $0.time < ownership.start }) else { continue }
            workers[ownership.worker].store.update(last.profile, of: agent, since: last.namesSince)
        }
    }
}

extension RecordedHistory {
    func pass(to time: Int64) {
        recorder.clock.note(arrival: time)
        recorder.clock.note(processed: time)
    }

    /// A longer jump would be a step of the clock.
    func wait(until time: Int64) {
        for tick in stride(from: store.seen?.upperBound ?? time, to: time, by: Int(60 * second)).dropFirst() {
            pass(to: tick)
        }
        pass(to: time)
    }

    func record(_ points: [PortPoint], of agent: IPAddress, at arrival: Int64) {
        let bytes: Int = points.reduce(0) { $0 + $1.byteCount(isRollup: false) }
        recorder.append(Entry(arrival: arrival, agent: agent, payloadBytes: bytes), to: Layer.ports.lowerBound) {
            output in
            for point in points { point.write(to: &output, arrival: arrival, isRollup: false) }
        }
    }
}
