// Workers between which shards move at random, beside one server that records the same polls.

import Bytes
import SeededRandom
import Synchronization

@testable import History

struct PolledCluster {
    enum Loss {
        case none
        /// A worker is killed, and its shard has no other replica.
        case ofShard
    }

    private struct Ownership {
        let worker: Int, shard: Int
        let start: Int64
        var end: Int64 = .max
    }

    private enum Event {
        case begin(Ownership)
        case end(Ownership)
        case poll(agent: IPAddress, [PortPoint])
    }

    static let origin: Int64 = PortHour.interval(at: start).upperBound
    static let agents: [IPAddress] = (1...6).map { IPAddress(v4: $0) }
    /// Ports 1 and 2 are the members of LAG 3.
    static let ifIndexes: ClosedRange<UInt32> = 1...4
    private static let shardCount: Int = 3
    /// A worker that gives up a shard misses the datagrams of this last time.
    private static let inFlight: Int64 = second

    let server = RecordedHistory()
    let workers: [RecordedHistory] = (0..<4).map { _ in RecordedHistory() }
    let now: Int64
    private var random: SeededGenerator
    private var ownerships: [Ownership] = []

    /// The server gets only the polls that some worker has received.
    /// - Parameter workersWithoutPolls: so many store their hours as release 0.6 did, without polls.
    init(seed: UInt64, replicas: Int, loss: Loss = .none, workersWithoutPolls: Int = 0) {
        random = SeededGenerator(seed: seed)
        // The third hour is either incomplete, or complete and not stored yet.
        now = Self.origin + 2 * PortHour.length + Int64.random(in: 600..<3_900, using: &random) * second
        server.store.beginOwnershipOfAllShards()
        for (index, worker) in workers.enumerated() {
            if index < workersWithoutPolls { worker.store.beginOwnershipOfAllShards() }
            worker.store.setShardCount(Self.shardCount)
        }
        for shard in 0..<Self.shardCount { move(shard, replicas: replicas, loss: loss) }
        var events: [(time: Int64, event: Event)] = ownerships.flatMap { [($0.start, .begin($0)), ($0.end, .end($0))] }
        for agent in Self.agents { events += polls(of: agent) }
        for (time, event) in events.filter({ $0.time < now }).sorted(by: { $0.time < $1.time }) {
            apply(event, at: time)
        }
        for host in workers + [server] {
            host.pass(to: now)
            let maintenance = HistoryMaintenance(host.store)
            for _ in 0..<4 { maintenance.run() }
            host.store.compact()
        }
    }

    /// Afterwards only the usage layer has the first two hours.
    func evictPolls() {
        for host in workers + [server] {
            host.store.state.withLock { state in
                for layer in Layer.ports { while state.layers[layer].oldest != nil { state.evict(from: layer) } }
            }
        }
    }

    /// Moves come in bursts, as in a rolling restart, and often near the end of an hour.
    private mutating func move(_ shard: Int, replicas: Int, loss: Loss) {
        var owners: [Ownership] = (0..<replicas).map {
            Ownership(worker: (shard + $0) % workers.count, shard: shard, start: Self.origin)
        }
        for hour in Int64(1)...3 {
            let lead: Int64 = Bool.random(using: &random) ? 150 : Int64.random(in: 0..<3_000, using: &random)
            var time: Int64 = Self.origin + hour * PortHour.length - lead * second
            for _ in 0..<Int.random(in: 1...4, using: &random) {
                time += Int64.random(in: 40 * second..<150 * second, using: &random)
                let free: [Int] = workers.indices.filter { !owners.map(\.worker).contains($0) }
                let isKilled: Bool = loss == .ofShard || replicas > 1 && Bool.random(using: &random)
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

    /// Some polls are missing, and some show a jump of the counter.
    private mutating func polls(of agent: IPAddress) -> [(time: Int64, event: Event)] {
        let period: Int64 = [20, 30, 30, 120][Int.random(in: 0..<4, using: &random)] * second
        var polls: [(time: Int64, event: Event)] = []
        var time: Int64 = Self.origin + Int64.random(in: 0..<period, using: &random)
        while time < now {
            let end: Int64 = time + period + Int64.random(in: -200..<200, using: &random) * PortPoint.millisecond
            var rates: [Float] = (0..<3).map { _ in Float.random(in: 1e6..<1e8, using: &random) }
            rates.insert(rates[0] + rates[1], at: 2)
            if Int.random(in: 0..<100, using: &random) == 0 { rates[3] = 1e11 }
            let points: [PortPoint] = zip(Self.ifIndexes, rates).map { Self.point($0, rate: $1, during: time..<end) }
            let isLost: Bool = Int.random(in: 0..<50, using: &random) == 0
            if !isLost { polls.append((end, .poll(agent: agent, points))) }
            time = end
        }
        return polls
    }

    /// The port has 10 Gbit/s.
    private static func point(_ ifIndex: UInt32, rate: Float, during interval: Range<Int64>) -> PortPoint {
        var values = PortPoint.Values.zero
        values[0] = rate
        values[1] = rate / 3
        values[4] = values[0] / 1.25e7
        values[5] = values[1] / 1.25e7
        return PortPoint(ifIndex: ifIndex, interval: interval, means: values, maxima: values)
    }

    private func apply(_ event: Event, at time: Int64) {
        for host in workers + [server] { host.pass(to: time) }
        switch event {
        case .begin(let ownership):
            workers[ownership.worker].store.beginOwnership(
                [ownership.shard], time == Self.origin ? .original : .at(time))
        case .end(let ownership): workers[ownership.worker].store.endOwnership([ownership.shard])
        case .poll(let agent, let points):
            let shard: Int = Selection.shard(of: agent, count: Self.shardCount)
            let owners: [Ownership] = ownerships.filter { $0.shard == shard && $0.start <= time }
            let receivers: [Ownership] = owners.filter { time < $0.end - Self.inFlight }
            for receiver in receivers { workers[receiver.worker].record(points, of: agent, at: time) }
            if !receivers.isEmpty { server.record(points, of: agent, at: time) }
        }
    }
}

extension RecordedHistory {
    func pass(to time: Int64) {
        recorder.clock.note(arrival: time)
        recorder.clock.note(processed: time)
    }

    func record(_ points: [PortPoint], of agent: IPAddress, at arrival: Int64) {
        let bytes: Int = points.reduce(0) { $0 + $1.byteCount(isRollup: false) }
        recorder.append(Entry(arrival: arrival, agent: agent, payloadBytes: bytes), to: Layer.ports.lowerBound) {
            output in
            for point in points { point.write(to: &output, arrival: arrival, isRollup: false) }
        }
    }
}
