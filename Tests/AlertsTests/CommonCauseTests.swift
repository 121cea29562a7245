// One incident for each object and event, without hiding what happens later.

import Alerts
import Definitions
import Testing

private func cable(_ agent: Int, _ port: Int) -> AlertCondition {
    var cable = condition(agent, port, .critical)
    cable.subjects = ["cable \(agent) \(port)"]
    cable.pollingCycle = 30 * second
    return cable
}

extension Bench {
    fileprivate init(kind: String) {
        self.init()
        rule = AlertRule(.problem, name: kind, destinations: ["noc": .warning])
        rule.groupSizeMin = 4
        hold = 100 * second
    }
}

@Suite struct CommonCauseTests {
    @Test func aRecurrenceIsNoPageEvenAfterAFailover() throws {
        var bench = Bench(kind: "errors")
        for _ in 0..<30 {
            bench.run([cable(1, 1)], seconds: 10)
            bench.run([], seconds: 40)
            try bench.failOver()
            bench.run([], seconds: 40)
        }
        bench.run([], seconds: 30)
        #expect(bench.sent.map(\.status) == [.firing, .resolved])
    }

    @Test func aSlowRecurrencePagesTwice() {
        var bench = Bench(kind: "errors")
        for _ in 0..<8 {
            bench.run([cable(1, 1)], seconds: 10)
            bench.run([], seconds: 600, step: 10)
        }
        #expect(bench.sent.map(\.status) == [.firing, .resolved, .firing])
    }

    @Test func anOutageThatStaysPagesAgain() {
        var bench = Bench(kind: "link_down")
        bench.run([cable(1, 1)], seconds: 20)
        bench.run([], seconds: 60)
        bench.run([cable(1, 1)], seconds: 300)
        #expect(bench.incidents.count == 1)
        bench.run([cable(1, 1)], seconds: 60)
        #expect(bench.incidents.map(\.state) == [.failing, .resolved])
    }

    @Test func anAcknowledgedDegradationDoesNotHideAnOutage() {
        var bench = Bench(kind: "errors")
        bench.run([cable(1, 1)], seconds: 5)
        _ = bench.tracker.acknowledge(bench.incidents[0].id, by: "alice", at: bench.now)
        bench.otherRules = [AlertRule(.problem, name: "link_down", destinations: ["noc": .warning])]
        bench.otherRules[0].conditions = [cable(1, 1)]
        bench.run([cable(1, 1)], seconds: 5)
        #expect(bench.incidents.count == 2)
    }

    @Test func faultsJoinOnlyAtOneSwitchAndInOneCycle() {
        var bench = Bench(kind: "link_down")
        bench.run([cable(1, 1)], seconds: 15)
        bench.run([cable(1, 1), cable(1, 2), cable(2, 1)], seconds: 30)
        bench.run([cable(1, 1), cable(1, 2), cable(2, 1), cable(1, 3)], seconds: 5)
        #expect(bench.log == ["firing 1", "firing 2", "firing 1", "firing 1"] && bench.incidents.count == 3)
    }

    @Test func aGroupDoesNotHideTheNextFaultOfARepairedMember() {
        var bench = Bench(kind: "link_down")
        bench.run([cable(1, 1), cable(1, 2)], seconds: 5)
        bench.run([cable(1, 1)], seconds: 200)
        bench.run([cable(1, 1), cable(1, 2)], seconds: 5)
        #expect(bench.log == ["firing 2", "firing 1"])
    }

    @Test func theFailureOfADegradedCableIsAnUpdate() throws {
        var bench = Bench(kind: "errors")
        bench.run([cable(1, 1)], seconds: 5)
        var down = AlertRule(.problem, name: "link_down", destinations: ["noc": .warning])
        down.conditions = [cable(1, 1)]
        down.conditions[0].summary = "down"
        bench.otherRules = [down]
        bench.run([cable(1, 1)], seconds: 5, delivers: false)
        try bench.failOver()
        bench.run([cable(1, 1)], seconds: 5)
        #expect(bench.sent.map(\.alert.summary) == ["port 1 of 1", "down"] && bench.incidents.count == 1)
    }
}
