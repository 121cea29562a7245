// A draining worker may be the first to find a new leader.

import Membership
import Testing

@Suite struct DrainAfterFailoverTests {
    private let configuration = Membership.Configuration(shardCount: 16, replicas: 1, minWorkers: 2)

    private func join(_ name: String, _ members: inout Membership) throws {
        let join = Join(role: .worker, name: name, incarnation: 1, port: 7000, epoch: 0, version: "1")
        try members.join(join, host: "10.0.0.1", connection: 1, now: 0)
    }

    @Test func itIsNotReleasedWhileOthersMayStillJoin() throws {
        var former = Membership(configuration, map: nil, now: 0)
        for name in ["a", "b"] { try join(name, &former) }
        let map: ShardMap? = former.nextMap(now: 0)
        try #require(map?.workers.count == 2)

        var members = Membership(configuration, map: map, now: 0)
        try join("a", &members)
        var heartbeat = Heartbeat()
        heartbeat.isDraining = true
        _ = members.heard("a", connection: 1, heartbeat, now: 0)
        let leaving = try #require(members.members["a"])
        #expect(!members.isReleased(leaving, now: 0))
        #expect(members.isReleased(leaving, now: configuration.takeoverGrace))
    }
}
