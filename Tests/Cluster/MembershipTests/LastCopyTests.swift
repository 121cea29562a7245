// The leader does not give up the only holder of a shard while there are signs that it is running.

import Membership
import Testing

@Suite struct LastCopyTests {
    private static let second: Int64 = 1_000_000_000
    private static let incarnations: [String: UInt64] = ["a": 1, "b": 2, "c": 3, "ingest": 4]
    private var members = Membership(.init(shardCount: 32, replicas: 1, minWorkers: 3), map: nil, now: 0)
    private var now: Int64 = 0

    init() throws {
        for (name, incarnation) in Self.incarnations {
            let join = Join(
                role: name == "ingest" ? .ingest : .worker, name: name, incarnation: incarnation, port: 1, epoch: 0,
                version: "")
            try members.join(join, host: "h", connection: 1, now: 0)
        }
        _ = pass(seconds: 1, hearing: ["a", "b", "c", "ingest"])
    }

    /// - Parameter fed: the workers that acknowledge the ingest node's datagrams.
    /// - Returns: the number of shards that have restarted.
    private mutating func pass(seconds: Int, hearing names: [String], fed: [String] = []) -> Int {
        for _ in 0..<seconds {
            now += Self.second
            var heartbeat = Heartbeat()
            heartbeat.epoch = members.map.epoch
            for name in fed { heartbeat.workerLinks[Self.incarnations[name] ?? 0] = .current }
            for name in names { _ = members.heard(name, connection: 1, heartbeat, now: now) }
            if let map = members.nextMap(now: now) { members.adopt(map) }
        }
        return members.map.owners.count { $0.lostIn > 0 }
    }

    @Test mutating func theFirstWorkerToReturnDoesNotGetAllShards() {
        #expect(pass(seconds: 3_600, hearing: ["ingest"]) == 0)
        #expect(pass(seconds: 20, hearing: ["ingest", "a"]) == 0)
        #expect(pass(seconds: 5, hearing: ["ingest", "a", "b"]) == 0)
        #expect(pass(seconds: 5, hearing: ["ingest", "a", "b", "c"]) == 0)
        #expect(!members.isFrozen)
    }

    @Test mutating func aWorkerThatReceivesDatagramsIsAwaitedUpToALimit() {
        #expect(pass(seconds: 300, hearing: ["ingest", "a", "b"], fed: ["c"]) == 0)
        #expect(members.freeze?.awaited == ["c"])
        #expect(pass(seconds: 5, hearing: ["ingest", "a", "b"], fed: ["c"]) > 0)
    }

    /// An ingest node takes a moment longer than the leader to notice a failure.
    @Test mutating func aDeadWorkerIsGivenUpOnceTheIngestNodesAgree() {
        #expect(pass(seconds: 4, hearing: ["ingest", "a", "b"], fed: ["c"]) == 0)
        #expect(pass(seconds: 1, hearing: ["ingest", "a", "b"]) > 0)
    }
}
