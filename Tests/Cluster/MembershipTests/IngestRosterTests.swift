// When a worker lacks the datagrams of an ingest node, and when it stops expecting one.

import Membership
import Testing

@Suite struct IngestRosterTests {
    private struct Worker {
        var roster = IngestRoster()
        var now: Int64 = 0

        init() { list([1: "a", 2: "b"]) }

        mutating func list(_ names: [UInt64: String], state: LinkState = .current, areConnected: Bool = true) {
            let links = names.mapValues { IngestLink(name: $0, state: state) }
            roster.follow(links, connected: areConnected ? Set(names.keys) : [], now: now)
        }

        /// - Returns: the number of missing nodes afterwards.
        mutating func hear(_ nodes: UInt64..., seconds: Int = 5) -> Int {
            for _ in 0..<seconds {
                now += 1_000_000_000
                for node in nodes { roster.heard(node, now: now) }
                roster.expire(now: now)
            }
            return roster.missingCount(now: now)
        }
    }

    @Test func aSilentNodeIsMissingUntilItHasCaughtUp() {
        var worker = Worker()
        let counts = [
            worker.hear(1, 2), worker.hear(1, seconds: 2), worker.hear(1), worker.hear(1, 2, seconds: 1),
            worker.hear(1, 2),
        ]
        #expect(counts == [0, 0, 1, 1, 0])
    }

    @Test func aBacklogThatTheNodeReportsIsMissing() {
        var worker = Worker()
        worker.list([1: "a", 2: "b"], state: .slow)
        #expect(worker.hear(1, 2) == 2)
    }

    @Test(arguments: [(isRunning: true, missing: 1), (false, 0)])
    func onlyARunningNodeIsExpectedForEver(isRunning: Bool, missing: Int) {
        var worker = Worker()
        if !isRunning { worker.list([1: "a"]) }
        #expect(worker.hear(1, seconds: 590) == 1)
        #expect(worker.hear(1, seconds: 20) == missing)
    }

    @Test func anOrderlyStopLeavesNoMark() {
        var worker = Worker()
        worker.roster.stopped(2)
        worker.list([1: "a", 2: "b"])
        #expect(worker.hear(1) == 0, "the leader does not know yet")
        worker.list([1: "a"])
        #expect(worker.hear(1) == 0)
    }

    @Test(arguments: [("b", 1), ("c", 60)]) func aDeadNodeIsReplaced(by name: String, afterSeconds seconds: Int) {
        var worker = Worker()
        worker.list([1: "a"])
        #expect(worker.hear(1) == 1)
        worker.list([1: "a", 3: name])
        #expect(worker.hear(1, 3, seconds: seconds) == 0)
    }

    @Test func aRollingUpdateOfOneNodeReplacesNoOther() {
        var worker = Worker()
        worker.list([1: "a"])
        #expect(worker.hear(1) == 1)
        worker.list([1: "a", 3: "c"])
        #expect(worker.hear(1, 3, seconds: 30) == 1)
        worker.roster.stopped(1)
        worker.list([3: "c"])
        #expect(worker.hear(3, seconds: 120) == 1)
    }

    @Test func aNodeIsMissingWhileItsMapIsOutdated() {
        var worker = Worker()
        let counts: [Int] = [true, true, true, true, false].map { isOutdated in
            worker.roster.noteMap(of: 2, isOutdated: isOutdated, now: worker.now)
            return worker.hear(1, 2, seconds: 1)
        }
        #expect(counts == [0, 0, 1, 1, 0], "a new map takes a moment to reach it")
    }

    @Test func aNodeThatRestartsOrReturnsReplacesNoOther() {
        var worker = Worker()
        #expect(worker.hear(2) == 1)
        worker.list([1: "a"])
        #expect(worker.hear(1) == 1)
        worker.roster.stopped(1)
        worker.list([3: "a"])
        #expect(worker.hear(3, seconds: 120) == 1)
    }

    @Test func aNodeThatIsLostInItsFirstSecondIsMissing() {
        var worker = Worker()
        worker.list([1: "a", 2: "b", 3: "c"], areConnected: false)
        worker.roster.heard(3, now: worker.now)
        worker.list([1: "a", 2: "b", 3: "c", 4: "d"])
        worker.list([1: "a", 2: "b", 4: "d"])
        #expect(worker.hear(1, 2, 4, seconds: 120) == 1)
    }

    @Test func aNodeThatNeverConnectedIsExpectedWhileItIsListed() {
        var worker = Worker()
        worker.list([1: "a", 2: "b", 3: "c"], areConnected: false)
        #expect(worker.hear(1, 2) == 1)
        worker.list([1: "a", 2: "b"])
        #expect(worker.hear(1, 2) == 0)
    }
}
