// The storage model for clusters that share a bucket: replacements, idle neighbors, restarts, lost disks, outages and
// unreadable objects. Each datagram is counted once, and only an outage or the loss of its last replica is a gap.

import Bytes
import DatagramBuilding
import FlowLanguage
import QueryScope
import SeededRandom
import SFlow
import Synchronization
import Testing

@testable import History
@testable import HistoryStorage

/// Two workers. Times are seconds since the start.
final class SimulatedCluster {
    let replicas: Int, shardCount: Int
    private(set) var workers: [BucketProcess] = []
    private let objects: MemoryBucket

    init(_ objects: MemoryBucket, replicas: Int = 1, shardCount: Int = 4, at time: Int64) throws {
        self.objects = objects
        self.replicas = replicas
        self.shardCount = shardCount
        workers = try (0..<2).map { try worker($0, files: [:], .original) }
        idle(until: time)
    }

    func shards(of index: Int) -> [Int] { (0..<shardCount).filter { replicas == 2 || $0 % 2 == index } }

    func coordinator(at time: Int64) -> HistoryCoordinator {
        RecordedHistory.coordinator(workers.map(\.history), now: start + time * second)
    }

    func idle(until time: Int64) { for worker in workers { worker.idle(until: time) } }

    /// The destination of its one sample is the time.
    func receive(at time: Int64) {
        let number = UInt32(time)
        let agent = IPAddress(v4: 1 + number % 7)
        let sample = Framed.packet(number, DataSource(classNumber: 0, index: 1), from: 1, to: number)
        let bytes = Datagram(agent: agent, sequence: number, uptime: 1000 * number, [sample]).bytes
        for index in workers.indices where shards(of: index).contains(Selection.shard(of: agent, count: shardCount)) {
            workers[index].history.ingest(bytes, at: start + time * second)
        }
        idle(until: time)
    }

    func upload() { for worker in workers { worker.upload() } }

    func restart(_ index: Int, retainsDisk: Bool, at time: Int64) throws {
        workers[index].upload()
        let files = retainsDisk ? try workers[index].files() : [:]
        workers[index] = try worker(index, files: files, .at(start + time * second + 1))
    }

    private func worker(_ index: Int, files: [String: [UInt8]], _ first: RecordedIntervals.Start) throws
        -> BucketProcess
    {
        try BucketProcess(objects, files: files) { store in
            store.setShardCount(shardCount)
            store.beginOwnership(shards(of: index), first)
            store.setPrimaries((0..<shardCount).filter { $0 % 2 == index })
        }
    }
}

extension HistoryCoordinator {
    /// The samples of `SimulatedCluster` by their time.
    func samples(_ seconds: ClosedRange<Int64>) async throws -> (counts: [Int64: Int], gaps: [HistoryGap]) {
        let interval = start + seconds.lowerBound * second..<start + seconds.upperBound * second + 1
        var query = HistoryFlowsQuery(
            FlowDefinition(keys: ["ipdestination"], value: "frames"), agents: .all, interval: interval)
        query.mode = .sum
        query.count = 1000
        query.isExact = true
        let result = try await flows(query)
        let counts = result.flows.map { (Int64(IPAddress($0.key)?.low ?? 0), $0.samples) }
        return (Dictionary(uniqueKeysWithValues: counts), result.gaps)
    }
}

final class InstallationSimulation {
    private let objects = MemoryBucket()
    private var random: SeededGenerator
    private var active: SimulatedCluster
    /// Has never had traffic.
    private var standby: SimulatedCluster?
    private var replaced: SimulatedCluster?
    private var now: Int64 = 0
    private var outages = Intervals(), damaged = Intervals()
    private var log: [String] = []

    private var running: [SimulatedCluster] { [active, standby, replaced].compactMap(\.self) }

    init(seed: UInt64) throws {
        random = SeededGenerator(seed: seed)
        active = try SimulatedCluster(objects, replicas: 1 + Int(seed % 2), at: 0)
    }

    private func advance() async throws {
        for _ in 0..<7 {
            now += 1
            active.receive(at: now)
        }
        for cluster in running {
            cluster.idle(until: now)
            try await cluster.coordinator(at: now).distributeProvenance()
        }
    }

    func step() async throws {
        try await advance()
        let action = Int.random(in: 0..<8, using: &random)
        log.append("\(action) at \(now)")
        switch action {
        case 0, 1:
            standby?.upload()
            standby = try SimulatedCluster(objects, replicas: active.replicas, shardCount: action == 0 ? 4 : 2, at: now)
        case 2, 3:
            guard let next = standby else { return }
            replaced?.upload()
            (replaced, active, standby) = (active, next, nil)
        case 4, 5: try active.restart(random.chance(2) ? 0 : 1, retainsDisk: action == 4, at: now)
        case 6: try loseObjectsOfDepartedWorker()
        default:
            let outage = start + (now - 3) * second..<start + (now - 1) * second
            outages.insert(outage)
            let leader = active.coordinator(at: now)
            leader.outages.ofCollector = [outage]
            try await leader.distributeProvenance()
        }
    }

    /// Always of the first worker, so that a second replica has everything.
    private func loseObjectsOfDepartedWorker() throws {
        let archive = active.workers[0].bucket.ownArchive
        try active.restart(0, retainsDisk: false, at: now)
        let version = try #require(try objects.catalog()[archive]?.last?.version)
        if active.replicas == 1 { damaged.insert(version.interval) }
        for key in objects.keys.sorted() where key.hasPrefix(ArchiveObject.prefix(of: archive)) {
            switch Int.random(in: 0..<4, using: &random) {
            case 0: try objects.delete(key)
            case 1: objects.refuse([key])
            case 2: try objects.put(key, [1, 2, 3])
            default: break
            }
        }
    }

    func verify() async throws {
        try await advance()
        for cluster in running + running { cluster.upload() }
        let observer = try BucketProcess(objects)
        let fromBucket = RecordedHistory.coordinator([observer.history], now: start + now * second)
        for (reader, coordinator) in (running.map { $0.coordinator(at: now) } + [fromBucket]).enumerated() {
            let (counts, listed) = try await coordinator.samples(1...now)
            let gaps = Intervals(union: listed.map(\.interval))
            let context: Comment = "reader \(reader) after \(log)"
            try #require(outages.subtracting(gaps).isEmpty, context)
            try #require(gaps.subtracting(outages).subtracting(damaged).isEmpty, context)
            let lost = gaps.intersection(damaged)
            let wrong = (1...now).filter { time in counts[time].map { $0 != 1 } ?? !lost.contains(start + time * second)
            }
            try #require(wrong == [], context)
        }
        extendLifetime(observer)
    }
}
