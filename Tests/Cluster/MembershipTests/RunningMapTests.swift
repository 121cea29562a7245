// A leader whose store has an older map than the members, or none, continues from theirs.

import Membership
import Testing

@Suite struct RunningMapTests {
    private static let second: Int64 = 1_000_000_000
    private let configuration = Membership.Configuration(shardCount: 32, replicas: 1, minWorkers: 1)
    /// The map of worker a alone, and that after b and c have taken their shares.
    private let backup: ShardMap, running: ShardMap

    init() throws {
        var members = Membership(configuration, map: nil, now: 0)
        try members.join(Self.join("a"), host: "h", connection: 1, now: 0)
        let first = members.nextMap(now: 0)
        backup = try #require(first)
        members.adopt(backup)
        for name in ["b", "c"] { try members.join(Self.join(name), host: "h", connection: 1, now: 0) }
        while let map = members.nextMap(now: 0) {
            members.adopt(map)
            for worker in map.workers {
                var heartbeat = Heartbeat()
                (heartbeat.epoch, heartbeat.filled) = (map.epoch, map.shards(of: worker).incoming)
                _ = members.heard(worker.name, connection: 1, heartbeat, now: 0)
            }
        }
        running = members.map
    }

    private static func join(_ name: String, with map: ShardMap? = nil) -> Join {
        var join = Join(role: .worker, name: name, incarnation: 1, port: 1, epoch: map?.epoch ?? 0, version: "")
        join.map = map
        return join
    }

    private func expectRunningOwners(_ members: inout Membership) throws {
        let next = members.nextMap(now: 0)
        let map = try #require(next)
        #expect(map.epoch > running.epoch)
        #expect((0..<32).allSatisfy { map.primary(of: $0) == running.primary(of: $0) && map.owners[$0].lostIn == 0 })
    }

    @Test(arguments: [false, true]) func shardsStayWithTheirHolders(isStoreEmpty: Bool) throws {
        var members = Membership(configuration, map: isStoreEmpty ? nil : backup, now: 0)
        for name in ["a", "b", "c"] {
            let early = members.nextMap(now: 0)
            #expect(early == nil)
            try members.join(Self.join(name, with: running), host: "h", connection: 1, now: 0)
        }
        try expectRunningOwners(&members)
    }

    /// The running members join while the leader writes a first map for a worker that has just started.
    @Test func aMapThatWasPlannedWithoutThemIsNotPublished() throws {
        var members = Membership(configuration, map: nil, now: 0)
        try members.join(Self.join("new"), host: "h", connection: 1, now: 0)
        let planned = members.nextMap(now: 0)
        for name in ["a", "b", "c"] {
            try members.join(Self.join(name, with: running), host: "h", connection: 1, now: 0)
        }
        let isAdopted = members.adopt(try #require(planned))
        #expect(!isAdopted)
        try expectRunningOwners(&members)
    }

    /// The leader starts with an empty map then. The new replicas must be copied, not declared complete.
    @Test func anotherNumberOfReplicasRetainsThePrimaries() throws {
        let empty = ShardMap(epoch: running.epoch, shardCount: 32, replicas: 2)
        var members = Membership(.init(shardCount: 32, replicas: 2, minWorkers: 1), map: empty, now: 0)
        for name in ["a", "b", "c"] {
            try members.join(Self.join(name, with: running), host: "h", connection: 1, now: 0)
        }
        try expectRunningOwners(&members)
        let map = members.nextMap(now: 0)
        #expect(map?.replicas == 2 && map?.owners.allSatisfy { $0.replica == nil && $0.incoming != nil } == true)
    }
}
