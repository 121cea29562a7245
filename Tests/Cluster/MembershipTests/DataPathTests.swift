// What the leader does when datagrams do not reach a worker that is up.

import Membership
import Testing

@Suite struct DataPathTests {
    /// The workers `a`, `b` and so on, with incarnations from 1, and the ingest node `i`.
    private struct Cluster {
        static let ingest: UInt64 = 9

        var members = Membership(.init(shardCount: 16, replicas: 2, minWorkers: 2), map: nil, now: 0)
        var now: Int64 = 0
        /// The workers that the ingest node does not reach.
        var cut: Set<UInt64> = []
        /// The members that do not reach the leader.
        var silent: Set<String> = []
        var isIngestExpected = true, isMapWritable = true
        /// What the ingest node reports.
        var short = ShortReport()
        private let workers: [(name: String, incarnation: UInt64)]

        init(workerCount: Int = 2) throws {
            workers = Array(zip(["a", "b", "c"].prefix(workerCount), 1...))
            try join()
            run(seconds: 2)
        }

        mutating func join() throws {
            for (name, incarnation) in workers + [("i", Self.ingest)] {
                let join = Join(
                    role: name == "i" ? .ingest : .worker, name: name, incarnation: incarnation, port: 1, epoch: 0,
                    version: "")
                try members.join(join, host: "h", connection: 1, now: now)
            }
        }

        mutating func run(seconds: Int) {
            for _ in 0..<seconds {
                now += 1_000_000_000
                for (name, member) in members.members where !silent.contains(name) { report(name, member.join) }
                members.reviewDataPaths(now: now)
                if isMapWritable, let map = members.nextMap(now: now) { members.adopt(map) }
            }
        }

        private mutating func report(_ name: String, _ join: Join) {
            var heartbeat = Heartbeat()
            heartbeat.epoch = members.map.epoch
            if join.role == .ingest {
                for worker in workers { heartbeat.workerLinks[worker.incarnation] = state(worker.incarnation) }
                heartbeat.short = short
            } else if isIngestExpected {
                heartbeat.ingestLinks = [Self.ingest: IngestLink(name: "i", state: state(join.incarnation))]
                members.heard(
                    name, connection: 1, ingestNodes: cut.contains(join.incarnation) ? [:] : [Self.ingest: "i"])
            }
            _ = members.heard(name, connection: 1, heartbeat, now: now)
        }

        private func state(_ worker: UInt64) -> LinkState { cut.contains(worker) ? .cut : .current }

        var status: DataPathStatus { members.dataPathStatus(now: now) }
        var faults: [String] { status.faults.filter(\.isConfirmed).map { "\($0.ingestNode)-\($0.worker ?? "leader")" } }
    }

    @Test(arguments: [[], ["i"]] as [Set<String>]) func aLaggingPrimaryLosesItsShardsUntilItHasRecovered(
        silent: Set<String>
    ) throws {
        var cluster = try Cluster()
        let before = cluster.members.map.owners
        cluster.silent = silent
        cluster.run(seconds: 5)
        cluster.cut = [1]
        cluster.run(seconds: 3)
        #expect(cluster.members.map.owners == before)
        cluster.run(seconds: 1)
        #expect(cluster.status.primaries == ["b"] && cluster.status.missingNodes.isEmpty)
        #expect(cluster.faults == (silent.isEmpty ? ["i-a"] : ["i-leader", "i-a"]))
        #expect(cluster.members.mayReport("a"), "its last events may be on their way")
        cluster.cut = []
        cluster.run(seconds: 5)
        #expect(cluster.status.primaries == ["b"])
        cluster.run(seconds: 6)
        #expect(cluster.members.map.owners == before)
    }

    @Test func nothingMovesIfNoReplicaIsBetter() throws {
        var cluster = try Cluster()
        let before = cluster.members.map
        cluster.cut = [1]
        cluster.run(seconds: 1)
        cluster.cut = [1, 2]
        cluster.run(seconds: 10)
        #expect(cluster.members.map == before)
        #expect(cluster.faults == ["i-a", "i-b"] && cluster.status.missingNodes == ["i"])
    }

    @Test func aDeadIngestNodeIsMissingButNoFaultyLink() throws {
        var cluster = try Cluster()
        let before = cluster.members.map
        (cluster.cut, cluster.silent) = ([1, 2], ["i"])
        cluster.run(seconds: 10)
        #expect(cluster.faults.isEmpty && cluster.status.missingNodes == ["i"])
        #expect(cluster.members.map == before)
    }

    @Test func aNewLeaderDoesNotReturnTheShards() throws {
        var cluster = try Cluster()
        cluster.cut = [1]
        cluster.run(seconds: 5)
        cluster.members = Membership(cluster.members.configuration, map: cluster.members.map, now: cluster.now)
        try cluster.join()
        #expect(cluster.members.nextMap(now: cluster.now) == nil)
        cluster.run(seconds: 1)
        #expect(cluster.status.primaries == ["b"])
    }

    @Test func aReplicaReportsEventsWhileTheMapCannotChange() throws {
        var cluster = try Cluster()
        (cluster.cut, cluster.isMapWritable) = ([1], false)
        cluster.run(seconds: 5)
        let map = cluster.members.map
        let orders = cluster.members.dataPathOrders(now: cluster.now)
        #expect(orders["b"]?.reportedShards == map.shards(of: map.workers[0]).primary)
        #expect(orders["a"]?.ingestNodes[Cluster.ingest]?.state == .cut)
    }

    @Test func aReplicaReportsEventsForAPrimaryThatIsGone() throws {
        var cluster = try Cluster()
        let map = cluster.members.map
        (cluster.silent, cluster.cut, cluster.isMapWritable) = (["a"], [1], false)
        cluster.run(seconds: 3)
        let orders = cluster.members.dataPathOrders(now: cluster.now)
        #expect(orders["b"]?.reportedShards == map.shards(of: map.workers[0]).primary)
        (cluster.silent, cluster.cut) = ([], [])
        cluster.run(seconds: 1)
        #expect(cluster.members.dataPathOrders(now: cluster.now)["b"]?.reportedShards.isEmpty == true)
    }

    @Test func anIncompleteReplicaStaysUntilItCanBeRebuilt() throws {
        var cluster = try Cluster(workerCount: 3)
        let shard = try #require(cluster.members.map.owners.firstIndex { $0.primary == 0 && $0.replica == 1 })
        cluster.cut = [3]
        cluster.run(seconds: 5)
        cluster.short.lacking = [2: ShardSet([shard])]
        cluster.run(seconds: 5)
        #expect(cluster.members.map.owners[shard].replica == 1)
        cluster.cut = []
        cluster.run(seconds: 1)
        #expect(cluster.members.map.owners[shard].incoming == 1)
    }

    @Test func aBacklogThatIsLostWithItsIngestNodeIsRebuilt() throws {
        var cluster = try Cluster()
        cluster.cut = [1]
        cluster.run(seconds: 5)
        (cluster.cut, cluster.silent) = ([1, 2], ["i"])
        cluster.run(seconds: 60)
        #expect(cluster.status.primaries == ["b"] && cluster.members.copiesMended == 0, "it may only be cut off")
        cluster.isIngestExpected = false
        cluster.run(seconds: 10)
        let map = cluster.members.map
        #expect(map.owners.allSatisfy { $0.primary == 1 && $0.incoming == 0 })
    }
}
