// Which heartbeats the leader need not act on at once.

import Membership
import Testing

@Suite struct RoutineHeartbeatTests {
    private static let second: Int64 = 1_000_000_000

    @Test func onlyRepeatedHeartbeatsOfAWorkerThatIsUpAreRoutine() throws {
        var members = Membership(.init(shardCount: 64, replicas: 1, minWorkers: 1), map: nil, now: 0)
        let join = Join(role: .worker, name: "a", incarnation: 1, port: 7000, epoch: 0, version: "1")
        try members.join(join, host: "10.0.0.1", connection: 1, now: 0)
        var heartbeat = Heartbeat()
        heartbeat.number = 1
        #expect(!members.isRoutine(heartbeat, of: "a", now: 0))

        let isHeard = members.heard("a", connection: 1, heartbeat, now: 0)
        (heartbeat.number, heartbeat.load.datagrams) = (2, 500)
        #expect(isHeard && members.isRoutine(heartbeat, of: "a", now: Self.second))
        let late = members.configuration.silenceMaximum / 2
        #expect(!members.isRoutine(heartbeat, of: "a", now: late))

        let changes: [(inout Heartbeat) -> Void] = [
            { $0.definitionsVersion = 1 }, { $0.epoch = 1 }, { $0.isDraining = true }, { $0.error = "disk full" },
            { $0.filled.insert(1) },
        ]
        for change in changes {
            var changed = heartbeat
            change(&changed)
            #expect(!members.isRoutine(changed, of: "a", now: Self.second))
        }
    }
}
