// One incident for each object and event, without hiding what happens later.

import Alerts
import Bytes
import Definitions
import JSON
import Testing

private func cable(_ agent: Int, _ port: Int) -> AlertCondition {
    var cable = condition(agent, port, .critical)
    cable.subjects = [AlertSubject("cable \(agent) \(port)")]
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
    @Test func theTrafficOfAMembersLAGHasItsOwnFilter() throws {
        var member = condition(1, 2)
        member.labels["direction"] = "out"
        member.lags = [location(1, 100), location(2, 200)]
        var bench = Bench()
        bench.run([member], seconds: 5)
        let traffic = try #require(bench.incidents.first?.detailsJSON(listing: []).object?["traffic"]?.object)
        #expect(traffic["filter"] == .string("outputifindex=2,100"))
        #expect(traffic["lagFilter"] == .string("outputifindex=100"))
    }

    @Test(arguments: [
        ("silent_loss", "", "inputifindex=2"), ("silent_loss", "out", "outputifindex=2"),
        ("pfc_pause", "in", "outputifindex=2"), ("ecmp_imbalance", "", "outputifindex=2"),
        ("link_down", "", "inputifindex=2|outputifindex=2"),
    ])
    func theTrafficHasTheDirectionOfTheFault(kind: String, direction: String, filter: String) {
        var fault = condition(1, 2)
        fault.labels["direction"] = direction.isEmpty ? nil : direction
        var bench = Bench(kind: kind)
        bench.run([fault], seconds: 5)
        #expect(bench.incidents.first?.traffic?.filter == filter)
    }

    @Test(arguments: [("udp flood to", "ipdestination"), ("Outgoing udp flood from", "ipsource")])
    func theTrafficHasTheDirectionOfTheAttack(summary: String, key: String) {
        let entry = location(1, 2)
        let origin = AlertOrigin(agent: entry.agent, dataSource: entry.dataSource, target: AddressPrefix("192.0.2.7"))
        var attack = AlertCondition(id: "flood", scope: "192.0.2.7", severity: .warning, origin: origin, labels: [:])
        attack.summary = "\(summary) 192.0.2.7"
        var bench = Bench()
        bench.rule = AlertRule(.attack, name: "ddos_attack", destinations: ["noc": .warning])
        bench.run([attack], seconds: 5)
        #expect(bench.incidents.first?.traffic?.filter == "\(key)=192.0.2.7")
    }

    @Test func aRecurrenceIsNoPageEvenAfterAFailover() throws {
        var bench = Bench(kind: "errors")
        for _ in 0..<30 {
            bench.run([cable(1, 1)], seconds: 10)
            bench.run([], seconds: 40)
            try bench.failOver()
            bench.run([], seconds: 40)
        }
        bench.run([], seconds: 70)
        #expect(bench.sent.map(\.status) == [.firing], "it waits twice as long as the pause")
        bench.run([], seconds: 20)
        #expect(bench.sent.map(\.status) == [.firing, .resolved])
    }

    @Test(arguments: [3, 40]) func aReopenedIncidentRetainsItsFormerEffects(count: Int) throws {
        var bench = Bench(kind: "link_down")
        let effects = (1...count).map { number in
            var effect = condition(100 + number, 1)
            effect.subjects = cable(1, 1).subjects
            effect.isSecondary = true
            return effect
        }
        bench.run([cable(1, 1)], seconds: 5)
        bench.run([cable(1, 1)] + effects, seconds: 5)
        bench.run([], seconds: 600, step: 10)
        let states = bench.incidents[0].allSymptoms.filter(\.condition.isSecondary).map(\.state)
        for conditions in [[cable(1, 1)], []] {
            bench.run(conditions, seconds: conditions.isEmpty ? 3_000 : 10, step: 5)
            try bench.failOver()
            let former = bench.incidents[0].allSymptoms.filter(\.condition.isSecondary)
            #expect(bench.incidents.map(\.count) == [count + 2] && former.map(\.state) == states)
            #expect(former.count { $0.end != nil } == count && !bench.incidents[0].lacksSymptoms)
        }
    }

    @Test func aGrowingIncidentRemainsOneAlertInAlertmanager() throws {
        var bench = Bench(kind: "switch_silent")
        bench.run([cable(1, 1)], seconds: 5)
        bench.run([cable(1, 1), cable(2, 1)], seconds: 30)
        try bench.failOver()
        bench.run([], seconds: 300)
        #expect(bench.incidents.map(\.count) == [2])
        #expect(bench.sent.map(\.status) == [.firing, .firing, .resolved])
        let settings = JSONObject(["url": .string("http://h"), "format": .string("alertmanager")])
        let destination = try NotificationDefinition(json: .object(settings))
        let labels = bench.sent.map { sent in
            AlertMessage(sent.alert, sent.status, to: "noc", destination, at: 0).text.prefix { $0 != "}" }
        }
        #expect(Set(labels).count == 1)
    }

    @Test func aLaterIncidentDoesNotShareTheLabelsOfAGroup() {
        var bench = Bench(kind: "link_down")
        bench.run([cable(1, 1)], seconds: 5)
        bench.run([cable(1, 1), cable(1, 2)], seconds: 30)
        bench.run([cable(1, 2)], seconds: 900, step: 10)
        bench.run([cable(1, 1), cable(1, 2)], seconds: 30)
        #expect(bench.incidents.map(\.count) == [1, 2])
        #expect(Set(bench.incidents.map(\.labels)).count == 2)
    }

    @Test func aSlowlyRecurringOutageReopensItsIncidentOnce() throws {
        var bench = Bench(kind: "link_down")
        for _ in 0..<8 {
            bench.run([cable(1, 1)], seconds: 10)
            bench.run([], seconds: 600, step: 10)
            try bench.failOver()
        }
        let updates = Array(repeating: AlertStatus.firing, count: 6)
        #expect(bench.sent.map(\.status) == [.firing, .resolved, .firing] + updates)
        #expect(bench.incidents.count == 1 && Set(bench.sent.map(\.alert.id)).count == 1)
    }

    @Test(arguments: [200, 600, 1500]) func slowlyRecurringBurstsAreNoPageForAnHour(pause: Int) throws {
        var bench = Bench(kind: "errors")
        func repeatBursts(for seconds: Int) throws {
            for _ in 0...seconds / (pause + 40) {
                bench.run([cable(1, 1)], seconds: 20)
                try bench.failOver()
                bench.run([cable(1, 1)], seconds: 20)
                bench.run([], seconds: pause, step: 10)
            }
        }
        try repeatBursts(for: 3600)
        #expect(bench.sent.map(\.status) == [.firing, .resolved] && bench.incidents.map(\.end) == [nil])
        try repeatBursts(for: 3600)
        #expect(bench.sent.map(\.status) == [.firing, .resolved, .firing] && bench.incidents.count == 1)
    }

    @Test(arguments: [(AlertSeverity.warning, 5), (.critical, 95)])
    func aRecurrenceThatIsWorseOrLastsPages(formerSeverity: AlertSeverity, seconds: Int) {
        var bench = Bench(kind: "errors")
        var former = cable(1, 1)
        former.severity = formerSeverity
        bench.run([former], seconds: 10)
        bench.run([], seconds: 600, step: 10)
        bench.run([cable(1, 1)], seconds: seconds)
        #expect(bench.sent.map(\.status) == [.firing, .resolved, .firing] && bench.incidents.count == 1)
    }

    @Test(arguments: [(true, 60, 1), (false, 60, 2), (true, 700, 2)])
    func anEffectUpdatesItsCauseWhileThatIsOpen(merges: Bool, delay: Int, alertCount: Int) {
        var bench = Bench(kind: "errors")
        if merges { bench.tracker.mergingDestinations = ["noc"] }
        bench.run([cable(1, 1)], seconds: delay)
        var job = condition(9, 9)
        job.suspectedSubjects = cable(1, 1).subjects
        bench.otherRules = [AlertRule(.problem, name: "job_slowed", destinations: ["noc": .warning])]
        bench.otherRules[0].conditions = [job]
        bench.run([cable(1, 1)], seconds: 30)
        #expect(bench.sent.count == 2 && Set(bench.sent.map(\.alert.id)).count == alertCount)
        for incident in bench.incidents { _ = bench.tracker.acknowledge(incident.id, by: "noc", at: bench.now) }
        bench.run([cable(1, 1)], seconds: 5)
        #expect(Set(bench.sent.map(\.alert.id)).count == alertCount, "an acknowledgement pages nobody")
        bench.run([], seconds: 200)
        #expect(Set(bench.sent.map(\.alert.id)).count == 2)
    }

    @Test func anEffectUpdatesNoDestinationThatWouldNotGetIt() {
        var bench = Bench(kind: "errors")
        bench.tracker.mergingDestinations = ["noc"]
        bench.run([cable(1, 1)], seconds: 60)
        var job = condition(9, 9)
        job.severity = .warning
        job.suspectedSubjects = cable(1, 1).subjects
        bench.otherRules = [AlertRule(.problem, name: "job_slowed", destinations: ["noc": .critical])]
        bench.otherRules[0].conditions = [job]
        bench.run([cable(1, 1)], seconds: 30)
        #expect(bench.sent.count == 1)
    }

    @Test(arguments: [(9.0, 2), (11, 3)]) func aMuchLargerBurstPages(magnitude: Double, messageCount: Int) {
        var bench = Bench(kind: "errors")
        var burst = cable(1, 1)
        burst.magnitude = 1
        bench.run([burst], seconds: 10)
        bench.run([], seconds: 600, step: 10)
        burst.magnitude = magnitude
        burst.summary = "larger"
        bench.run([burst], seconds: 10)
        #expect(bench.sent.count == messageCount)
        bench.run([], seconds: 60, step: 10)
        #expect(bench.incidents.map(\.summary) == ["larger"])
    }

    @Test(arguments: [false, true]) func anOldOrClosedIncidentIsNotReopened(isClosed: Bool) {
        var bench = Bench(kind: "errors")
        bench.run([cable(1, 1)], seconds: 10)
        if isClosed { _ = bench.tracker.close(bench.incidents[0].id, by: "alice", at: bench.now) }
        bench.run([], seconds: isClosed ? 200 : 2000, step: 10)
        bench.run([cable(1, 1)], seconds: 10)
        #expect(bench.incidents.count == 2)
    }

    @Test(arguments: [(100, false, 1), (100, true, 2), (700, false, 2)])
    func theNextMemberOfALAGUpdatesAFreshIncident(delay: Int, isAcknowledged: Bool, count: Int) throws {
        var members = [cable(1, 1), cable(1, 2)]
        for index in members.indices { members[index].bundles = [IncidentObject(.lag, "a - b")] }
        var bench = Bench(kind: "link_down")
        bench.run([members[0]], seconds: delay)
        if isAcknowledged { _ = bench.tracker.acknowledge(bench.incidents[0].id, by: "alice", at: bench.now) }
        try bench.failOver()
        bench.run(members, seconds: 10)
        #expect(bench.incidents.count == count && bench.sent.count { $0.status == .firing } == 2)
        #expect(bench.incidents[0].summary.hasPrefix("2 occurrences on the LAG a - b") == (count == 1))
    }

    @Test(arguments: [("link_down", "rack"), ("switch_silent", "rack"), ("switch_silent", "pod")])
    func theSmallestCommonObjectIsNamed(kind: String, label: String) throws {
        var faults = [cable(1, 1), cable(2, 1)]
        for index in faults.indices {
            faults[index].areas = [
                IncidentObject(.rack, label == "rack" ? "7" : "\(index)"), IncidentObject(.pod, "7"),
            ]
        }
        var bench = Bench(kind: kind)
        bench.run([faults[0]], seconds: 10)
        bench.run(faults, seconds: 10)
        try bench.failOver()
        let ofPorts = "2 occurrences in \(label) 7, including: port 1 of 1"
        let ofSwitches = "In \(label) 7, 2 switches have stopped sending sFlow together: 10.0.0.1, 10.0.0.2"
        #expect(bench.incidents.map(\.summary) == [kind == "link_down" ? ofPorts : ofSwitches])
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
