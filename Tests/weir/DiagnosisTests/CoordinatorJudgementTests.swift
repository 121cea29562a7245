// The findings about coordinators, a missing leader and refused nodes.

import Diagnosis
import Testing

@Suite struct CoordinatorJudgementTests {
    private func findings(_ members: String) throws -> [Finding] {
        let look = try serverLook(cluster: #"{"role": "coordinator", "leader": "c0", \#(members)}"#)
        return ServerJudgement(before: look, now: look).findings()
    }

    private func findings(coordinators states: String...) throws -> [Finding] {
        let listed = states.enumerated().map { #"{"name": "c\#($0)", "state": "\#($1)"}"# }
        return try findings(#""coordinators": [\#(listed.joined(separator: ","))]"#)
    }

    @Test func aFailedCoordinatorIsAFaultOnlyWithoutAStandby() throws {
        #expect(try findings(coordinators: "up") == [])
        #expect(try findings(coordinators: "up", "unknown") == [])
        #expect(try findings(coordinators: "up", "gone", "up").map(\.weight) == [.hint])
        #expect(try findings(coordinators: "up", "gone", "unknown").map(\.weight) == [.fault])
        #expect(try findings(coordinators: "up", "gone").first?.what.hasPrefix("The coordinator c1 is down") == true)
    }

    @Test func persistentRefusalsAreReportedWithTheirMessages() throws {
        let passing = #"{"name": "w0", "message": "restarted", "persistent": false}"#
        let lasting = #"{"name": "w1", "message": "foreign\u001b", "firstSeenMs": 12000, "persistent": true}"#
        #expect(
            try findings(#""refusedNodes": [\#(passing), \#(lasting)]"#)
                == [.fault("The node w1 has been refused for 12 s.", advice: "foreign?")])
        let many = try findings(#""refusedNodes": [\#(Array(repeating: lasting, count: 8).joined(separator: ","))]"#)
        #expect(many.count == 6 && many[5].what.contains("3 further nodes"))
    }

    @Test func theCauseOfAnUnavailableServerReplacesTheGuess() throws {
        let guess = Finding.notReady("weir", "/agents/json")
        let earlierRelease = try json(#"{"error": {"status": 503}}"#)
        #expect(CoordinatorJudgement(earlierRelease).findings(orElse: guess) == [guess])
        let body = try json(
            #"{"cluster": {"name": "c", "noLeader": {"message": "why", "advice": "how", "sinceMs": 7e3}}}"#)
        #expect(
            CoordinatorJudgement(body).findings(orElse: guess)
                == [.fault("c has had no leader for 7 s: why.", advice: "how")])
    }
}
