// An ingest node that reaches the workers but not the leader sends under an older map. Shards must not move meanwhile,
// because workers reject such datagrams once a move has begun.

import Membership
import Testing

@Suite struct IsolatedIngestTests {
    private static let second: Int64 = 1_000_000_000
    private static let configuration = Membership.Configuration(shardCount: 64, replicas: 2, minWorkers: 3)
    private static let ingest = Join(role: .ingest, name: "ingest", incarnation: 9, port: 0, epoch: 1, version: "1")

    private var members: Membership
    private var now: Int64 = 0

    /// A new leader after 20 seconds: worker c has failed with the former leader, and a and b are about to replace its
    /// replicas.
    init() throws {
        members = Membership(Self.configuration, map: nil, now: 0)
        for name in ["a", "b", "c"] { try join(name) }
        let first = members.nextMap(now: 0)
        members = Membership(Self.configuration, map: first, now: 0)
        for name in ["a", "b"] {
            try join(name)
            members.heard(name, connection: 1, ingestNodes: [9: "ingest"])
        }
        advance(seconds: 20)
        let next = members.nextMap(now: now)
        members.adopt(try #require(next))
    }

    private mutating func join(_ name: String, connection: UInt64 = 1) throws {
        let join = Join(role: .worker, name: name, incarnation: 1, port: 7000, epoch: 0, version: "1")
        try members.join(join, host: "10.0.0.1", connection: connection, now: now)
    }

    private mutating func advance(seconds: Int64, workers: [String] = ["a", "b"], isDraining: Bool = false) {
        now += seconds * Self.second
        var heartbeat = Heartbeat()
        heartbeat.isDraining = isDraining
        for name in workers { _ = members.heard(name, connection: 1, heartbeat, now: now) }
        members.forgetGone(now: now)
    }

    private mutating func joinIngest(settledEpoch: UInt64) throws {
        try members.join(Self.ingest, host: "10.0.0.7", connection: 1, now: now)
        var heartbeat = Heartbeat()
        heartbeat.settledEpoch = settledEpoch
        _ = members.heard("ingest", connection: 1, heartbeat, now: now)
    }

    private var mayMove: Bool { members.settledEpoch(now: now) >= members.map.epoch }

    @Test mutating func movesWaitUntilItJoinsTheNewLeader() throws {
        #expect(!mayMove)
        advance(seconds: 3_600)
        #expect(!mayMove)
        #expect(members.ingestNodesBlockingMoves(now: now) == ["ingest"])
        try joinIngest(settledEpoch: members.map.epoch)
        #expect(mayMove)
        #expect(members.ingestNodesBlockingMoves(now: now).isEmpty)
    }

    @Test mutating func movesWaitAfterItHasLostTheLeader() throws {
        try joinIngest(settledEpoch: 1)
        advance(seconds: 11)
        #expect(members.members["ingest"] == nil)
        #expect(!mayMove)
    }

    @Test mutating func movesBeginWhenNoLiveWorkerReportsIt() {
        members.heard("a", connection: 1, ingestNodes: [:])
        #expect(!mayMove)
        advance(seconds: 3, workers: ["a"])
        #expect(mayMove)
    }

    @Test mutating func aReportOutlastsTheWorkersConnection() throws {
        for name in ["a", "b"] {
            try join(name, connection: 2)
            members.heard(name, connection: 1, ingestNodes: [:])
        }
        #expect(!mayMove)
        for name in ["a", "b"] { members.heard(name, connection: 2, ingestNodes: [:]) }
        #expect(mayMove)
    }

    @Test mutating func aReplacedProcessIsNotAwaited() throws {
        try joinIngest(settledEpoch: members.map.epoch)
        members.heard("a", connection: 1, ingestNodes: [8: "ingest"])
        #expect(mayMove)
    }

    @Test mutating func aDrainingWorkerDoesNotWait() {
        advance(seconds: 1, workers: ["a"], isDraining: true)
        #expect(mayMove)
    }
}
