// The leader suspects its own connection if many workers become silent at the same time although their heartbeats were due at
// different times.

import Membership
import Testing

@Suite struct FreezeTests {
    private static let millisecond: Int64 = 1_000_000

    private static func worker(_ number: Int, isRestarted: Bool = false, epoch: UInt64 = 0) -> Join {
        Join(role: .worker, name: "w\(number)", incarnation: UInt64(number + (isRestarted ? 200 : 100)), port: 1, epoch: epoch, version: "")
    }

    /// Workers with one heartbeat per second, each at its own offset.
    private static func cluster(_ count: Int) throws -> Membership {
        var members = Membership(.init(shardCount: 64, replicas: 2, minWorkers: count), map: nil, now: 0)
        for number in 0..<count {
            try members.join(worker(number), host: "h", connection: 1, now: 0)
        }
        let map = members.nextMap(now: 0)
        members.adopt(try #require(map))
        return members
    }

    /// Advances the leader's clock in steps; heartbeats of the workers in `silent` are omitted.
    /// - Returns: the number of maps that were made.
    private static func pass(_ members: inout Membership, from start: Int64, seconds: Int64, silent: Set<Int> = []) -> Int {
        var maps = 0
        let count = members.members.count
        for step in 0..<(seconds * 5) {
            let now = start + step * 200 * millisecond
            for number in 0..<count where !silent.contains(number) && step % 5 == Int64(number % 5) {
                _ = members.heard("w\(number)", connection: 1, Heartbeat(), now: now)
            }
            if let map = members.nextMap(now: now) {
                members.adopt(map)
                maps += 1
            }
        }
        return maps
    }

    @Test(arguments: [(3, [0, 1]), (4, [1, 2]), (5, [0, 2]), (5, [0, 1, 2, 3, 4])])
    func aThirdThatFallsSilentFreezes(count: Int, silent: [Int]) throws {
        var members = try Self.cluster(count)
        let second = 1_000 * Self.millisecond
        #expect(Self.pass(&members, from: 0, seconds: 3) == 0)
        #expect(Self.pass(&members, from: 3 * second, seconds: 20, silent: Set(silent)) == 0)
        #expect(members.isFrozen)
        #expect(Self.pass(&members, from: 23 * second, seconds: 3) == 0)
        #expect(!members.isFrozen)
    }

    /// An attempt to connect can take more than three seconds, so workers do not find the leader at the same time.
    @Test func workersThatReturnAMomentApartRetainTheirShards() throws {
        var members = try Self.cluster(4)
        let second = 1_000 * Self.millisecond
        #expect(Self.pass(&members, from: 0, seconds: 10, silent: [1, 2]) == 0)
        #expect(Self.pass(&members, from: 10 * second, seconds: 6, silent: [2]) == 0)
        #expect(Self.pass(&members, from: 16 * second, seconds: 3) == 0)
        #expect(!members.isFrozen)
    }

    /// Who stays away for longer than the limit is replaced by those who live.
    @Test(arguments: [(4, [1, 2]), (5, [0, 2]), (3, [0, 1])]) func thoseWhoStayAwayAreReplaced(count: Int, silent: [Int]) throws {
        var members = try Self.cluster(count)
        let second = 1_000 * Self.millisecond
        #expect(Self.pass(&members, from: 0, seconds: 3) == 0)
        #expect(Self.pass(&members, from: 3 * second, seconds: 20, silent: Set(silent)) == 0)
        #expect(members.freeze?.awaited == silent.map { "w\($0)" })
        #expect(members.absentWorkers(now: 23 * second).count == silent.count)
        #expect(Self.pass(&members, from: 23 * second, seconds: 20, silent: Set(silent)) > 0)
        #expect(!members.isFrozen && members.map.orphans.isEmpty)
        #expect(Set(members.map.workers.map(\.name)) == Set((0..<count).filter { !silent.contains($0) }.map { "w\($0)" }))
    }

    /// A new leader finds a map whose workers are dead: it says so, and waits no longer than an old one.
    @Test func aNewLeaderDoesNotWaitForEver() throws {
        let map = try Self.cluster(5).map
        let second = 1_000 * Self.millisecond
        var members = Membership(.init(shardCount: 64, replicas: 2, minWorkers: 5), map: map, now: 0)
        for number in 0..<3 {
            try members.join(Self.worker(number, epoch: map.epoch), host: "h", connection: 1, now: 0)
        }
        #expect(members.absentWorkers(now: second).isEmpty, "they may still join")
        #expect(Self.pass(&members, from: 0, seconds: 20) == 0)
        #expect(members.freeze?.awaited == ["w3", "w4"] && members.absentWorkers(now: 20 * second).count == 2)
        #expect(Self.pass(&members, from: 20 * second, seconds: 30) > 0)
        #expect(members.map.workers.map(\.name) == ["w0", "w1", "w2"])
    }

    /// One worker has failed with the former leader, and another is slow to find the new one.
    @Test(arguments: [false, true]) func aNewLeaderWaitsForTheLastCopyOfAShard(isFailedOneRestarted: Bool) throws {
        let map = try Self.cluster(7).map, second = 1_000 * Self.millisecond
        #expect(map.owners.contains { Set([$0.primary, $0.replica]) == [5, 6] })
        var members = Membership(.init(shardCount: 64, replicas: 2, minWorkers: 7), map: map, now: 0)
        func join(_ number: Int, isRestarted: Bool = false, at now: Int64) throws {
            try members.join(Self.worker(number, isRestarted: isRestarted, epoch: map.epoch), host: "h", connection: 1, now: now)
        }
        for number in 0..<5 { try join(number, at: 0) }
        if isFailedOneRestarted { try join(5, isRestarted: true, at: 0) }
        _ = Self.pass(&members, from: 0, seconds: 12)
        try join(isFailedOneRestarted ? 6 : 5, at: 12 * second)
        _ = Self.pass(&members, from: 12 * second, seconds: 10)
        #expect(!members.isFrozen && members.map.workers.count == (isFailedOneRestarted ? 7 : 6))
        #expect(members.map.owners.map(\.lostIn) == map.owners.map(\.lostIn))
    }

    /// The leader is cut off with one of two workers, but still reaches the store. Or only the other worker has failed.
    @Test(arguments: [true, false]) func aLeaderThatLosesAllIngestNodesWithAWorkerFreezes(isCutOff: Bool) throws {
        var members = try Self.cluster(2)
        let second = 1_000 * Self.millisecond
        try members.join(Join(role: .ingest, name: "i", incarnation: 1, port: 0, epoch: 0, version: ""), host: "h", connection: 1, now: 0)
        var maps = 0
        for time: Int64 in 0..<15 {
            if time < 3 || !isCutOff { _ = members.heard("i", connection: 1, Heartbeat(), now: time * second) }
            maps += Self.pass(&members, from: time * second, seconds: 1, silent: time < 3 ? [] : [0])
        }
        #expect(members.isFrozen == isCutOff && maps == (isCutOff ? 0 : 1))
    }

    @Test(arguments: [(2, 0), (3, 1), (8, 5)]) func oneThatFallsSilentDoesNot(count: Int, silent: Int) throws {
        var members = try Self.cluster(count)
        let maps = Self.pass(&members, from: 0, seconds: 8, silent: [silent])
        #expect(maps == 1)
        #expect(!members.map.workers.contains { $0.name == "w\(silent)" })
        #expect(!members.isFrozen)
    }

    /// After a power failure, all workers are new processes: the cluster starts again instead of waiting for the old ones.
    @Test func thoseWhoAreStartedAgainAreNotWaitedFor() throws {
        var members = try Self.cluster(4)
        let now = 10_000 * Self.millisecond
        for number in 0..<4 {
            members.disconnected("w\(number)", connection: 1)
            try members.join(Self.worker(number, isRestarted: true), host: "h", connection: 2, now: now)
        }
        let next = members.nextMap(now: now)
        let map = try #require(next)
        #expect(map.workers.allSatisfy { $0.incarnation >= 200 })
        #expect(map.orphans.isEmpty && map.owners.allSatisfy { $0.lostIn == map.epoch })
    }

    /// Workers that disappear one after the other do not cause a freeze.
    @Test func thoseWhoGoOneByOneDoNot() throws {
        var members = try Self.cluster(4)
        let second = 1_000 * Self.millisecond
        #expect(Self.pass(&members, from: 0, seconds: 6, silent: [0]) == 1)
        #expect(Self.pass(&members, from: 6 * second, seconds: 6, silent: [0, 1]) == 1)
        #expect(!members.isFrozen)
    }
}
