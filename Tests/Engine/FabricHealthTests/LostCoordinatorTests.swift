// When a failed coordinator is lost redundancy, and what ends that.

import Testing

@testable import FabricHealth

@Suite struct LostCoordinatorTests {
    private typealias States = [String: CollectorStatus.CoordinatorState]

    private struct Leader {
        var coordinators = LostCoordinators()
        var now: Int64 = 0

        /// - Returns: `failing`, `unknown` or `healthy`, after polling for a while.
        @discardableResult mutating func sees(_ states: States, seconds: Int = 60) -> String {
            for _ in 0..<seconds {
                now += second
                coordinators.update(states, at: now)
            }
            switch coordinators.result {
            case .failing: return "failing"
            case .unknown: return "unknown"
            case .healthy: return "healthy"
            }
        }

        var successor: Leader {
            var next = Leader(now: now)
            next.coordinators.restore(coordinators.record, at: now)
            return next
        }
    }

    @Test func aFailureLastsUntilThereIsAStandby() {
        var leader = Leader()
        #expect(leader.sees(["a": .up, "b": .up]) == "healthy")
        #expect(leader.sees(["a": .up, "b": .gone], seconds: 29) == "unknown")
        #expect(leader.sees(["a": .up, "b": .gone], seconds: 2) == "failing")
        let problem = leader.coordinators.result.problem
        #expect(problem?.summary == "The coordinator b is down; the leader has no standby")
        #expect(problem?.isOfCoordinators == true && problem?.magnitude == nil)
        #expect(leader.sees(["a": .up]) == "failing", "its registration has expired")
        #expect(leader.sees(["a": .up, "c": .up], seconds: 1) == "healthy")
    }

    @Test func orderlyStopsAndSpareCoordinatorsAreNoProblem() {
        var leader = Leader()
        #expect(leader.sees(["a": .up, "b": .up, "c": .gone]) == "healthy")
        #expect(leader.sees(["a": .up, "b": .up]) == "healthy")
        leader.sees(["a": .up, "b": .gone], seconds: 3)
        #expect(leader.sees(["a": .up]) != "failing", "it has deregistered late")
    }

    @Test func aNewLeaderResolvesNothingThatItDoesNotKnow() {
        var leader = Leader()
        leader.sees(["a": .up, "b": .gone])
        leader = leader.successor
        #expect(leader.sees([:]) == "unknown")
        #expect(leader.sees(["a": .up, "b": .unknown]) == "unknown")
        #expect(leader.sees(["a": .up], seconds: 1) == "failing")
    }

    @Test func closingAcceptsOnlyThatFailure() {
        var leader = Leader()
        leader.sees(["a": .up, "b": .gone])
        leader.coordinators.retire()
        leader = leader.successor
        leader.sees(["a": .up, "b": .unknown])
        #expect(leader.sees(["a": .up, "b": .gone]) != "failing")
        leader.sees(["a": .up, "b": .up])
        #expect(leader.sees(["a": .up, "b": .gone]) == "failing")
    }
}
