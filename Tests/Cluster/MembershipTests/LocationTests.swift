// Replicas are as far from their primaries as the workers' locations allow.

import Membership
import Testing

@Suite struct LocationTests {
    private func owners(_ locations: [String: Location], override: String? = nil) -> Set<Set<String>> {
        var placement = Placement()
        placement.arrange(locations.keys.sorted(), at: locations, shardCount: 256, copies: 2)
        return Set((0..<256).map { Set(placement.names(for: $0, override: override)) })
    }

    @Test func zonesComeBeforeMachines() {
        var locations = [
            "a": Location(machine: "1"), "b": Location(machine: "1"), "c": Location(machine: "2"),
            "d": Location(machine: "3"),
        ]
        #expect(owners(locations) == [["a", "c"], ["a", "d"], ["b", "c"], ["b", "d"], ["c", "d"]])
        #expect(owners(locations, override: "a") == [["a", "c"], ["a", "d"]])
        for name in locations.keys { locations[name]?.zone = name == "d" ? "west" : "east" }
        #expect(owners(locations) == [["a", "d"], ["b", "d"], ["c", "d"]])
    }

    @Test(arguments: ["one", "other"]) func aSharedMachineIsLostRedundancyUnlessItIsTheOnlyOne(leaderMachine: String)
        throws
    {
        var configuration = Membership.Configuration(shardCount: 16, replicas: 2, minWorkers: 2)
        configuration.machine = leaderMachine
        var members = Membership(configuration, map: nil, now: 0)
        for name in ["a", "b"] {
            var join = Join(role: .worker, name: name, incarnation: 1, port: 1, epoch: 0, version: "")
            join.location = Location(machine: "one")
            try members.join(join, host: "h", connection: 1, now: 0)
        }
        let map = members.nextMap(now: 0)
        members.adopt(try #require(map))
        #expect(members.colocation.shardCount == 16)
        #expect(members.colocation.exposedShardCount == (leaderMachine == "one" ? 0 : 16))
    }
}
