import Alerts
import Definitions
import JSON
import SeededRandom
import Testing

let second: Int64 = 1_000_000_000

func condition(_ agent: Int, _ port: Int, _ severity: AlertSeverity = .warning) -> AlertCondition {
    var condition = AlertCondition(
        id: "\(agent) \(port)", scope: "\(agent)", severity: severity, labels: ["agent": "\(agent)", "dataSource": "\(port)"])
    condition.summary = "port \(port) of \(agent)"
    return condition
}

/// A tracker with one rule, whose notifications are delivered at once.
struct Bench {
    var tracker = AlertTracker()
    var rule = AlertRule(.threshold, name: "busy", destinations: ["noc": .info])
    var now = 1_700_000_000 * second
    var sent: [(alert: Alert, delivery: Alert.Delivery)] = []

    var log: [String] { sent.map { "\($0.delivery.status) \($0.alert.count)" } }

    mutating func run(_ conditions: [AlertCondition], seconds: Int = 1, delivers: Bool = true) {
        rule.conditions = conditions
        for _ in 0..<seconds {
            now += second
            _ = tracker.update([rule], at: now)
            guard delivers else { continue }
            sent += tracker.alerts.flatMap { alert in alert.unsent.map { (alert, $0) } }
            tracker.finish { _ in true }
        }
    }

    mutating func failOver() throws { tracker = AlertTracker(resuming: try #require(Alert.restore(Alert.document(tracker.alerts)))) }
}

@Suite struct AlertTracking {
    @Test func aSpikeFiresAndResolvesOnce() {
        var bench = Bench()
        bench.run([condition(1, 1)])
        bench.run([], seconds: 10)
        #expect(bench.log == ["firing 1", "resolved 1"] && bench.tracker.alerts.isEmpty)
    }

    @Test func portsThatArePolledOneAfterAnotherAreOneAlert() {
        var bench = Bench()
        for second in 1...20 { bench.run((0..<25 * second).map { condition(1, $0) }) }
        bench.run((0..<500).map { condition(1, $0) }, seconds: 100)
        bench.run([condition(1, 7)], seconds: 100)
        #expect(bench.log == ["firing 500"] && bench.sent[0].alert.labels == ["agent": "1"])
        bench.run([condition(1, 7), condition(1, 8)], seconds: 5)
        bench.run([], seconds: 1)
        #expect(bench.log == ["firing 500", "firing 1", "resolved 500", "resolved 1"])
    }

    @Test(arguments: [(3, 3), (4, 1), (1000, 1)])
    func manyAgentsAreOneAlert(agents: Int, alerts: Int) {
        var bench = Bench()
        bench.run((0..<agents).map { condition($0, 1) }, seconds: 5)
        #expect(bench.sent.count == alerts)
    }

    @Test func anEndlessStormIsStillSent() {
        var bench = Bench()
        for port in 0..<62 { bench.run([condition(1, port)]) }
        #expect(bench.log.filter { $0.hasPrefix("firing") } == ["firing 31", "firing 31"])
    }

    @Test func theDurationMustBeUninterrupted() {
        var bench = Bench(), expiring = condition(1, 1)
        (bench.rule.duration, expiring.isExpiring) = (10 * second, true)
        for pause in [[], [expiring]] {
            bench.run([condition(1, 1)], seconds: 9)
            bench.run(pause, seconds: 5)
        }
        #expect(bench.log.isEmpty)
        bench.run([condition(1, 1)], seconds: 13)
        bench.run([expiring], seconds: 5)
        #expect(bench.log == ["firing 1"])
    }

    @Test func missingDataResolvesNothing() throws {
        var bench = Bench()
        bench.run([condition(1, 1)], seconds: 5)
        bench.rule.isComplete = false
        bench.run([], seconds: 100)
        try bench.failOver()
        (bench.rule.isComplete, bench.rule.stateSince) = (true, bench.now)
        bench.run([], seconds: 100)
        #expect(bench.log == ["firing 1"])
        bench.run([condition(1, 1)])
        bench.run([])
        #expect(bench.log == ["firing 1", "resolved 1"])
    }

    @Test func aRisingSeverityReachesFurtherDestinations() {
        var bench = Bench()
        bench.rule = AlertRule(.problem, name: "errors", destinations: ["chat": .warning, "pager": .critical])
        bench.run([condition(1, 1)], seconds: 5)
        bench.run([condition(1, 1, .critical)])
        #expect(bench.sent.map(\.delivery.destination) == ["chat", "pager"])
        #expect(bench.tracker.alerts[0].recipients == ["chat": .warning, "pager": .critical])
        bench.run([])
        #expect(bench.log == ["firing 1", "firing 1", "resolved 1", "resolved 1"])
    }

    @Test func conditionsBeyondTheLimitAreCounted() {
        var bench = Bench()
        bench.run((0..<AlertTracker.conditionsMax + 7).map { condition(1, $0) }, seconds: 4)
        #expect(bench.log == ["firing \(AlertTracker.conditionsMax)"] && bench.tracker.suppressedCount == 7)
    }

    @Test(arguments: 1...20)
    func everyAlertIsSentOnceWithEachStatus(seed: Int) throws {
        var random = SeededGenerator(seed: UInt64(seed)), bench = Bench(), wrong: Set<Int> = []
        for _ in 0..<150 {
            if Int.random(in: 0..<3, using: &random) == 0 { wrong.formSymmetricDifference([Int.random(in: 0..<12, using: &random)]) }
            bench.run(wrong.map { condition($0 / 2, $0) }, delivers: Bool.random(using: &random))
            if Int.random(in: 0..<10, using: &random) == 0 { try bench.failOver() }
        }
        bench.run([], seconds: 5)
        let statuses = Dictionary(grouping: bench.sent, by: \.alert.id).values.map { $0.map(\.delivery.status) }
        #expect(statuses.count > 5 && statuses.allSatisfy { $0 == [.firing, .resolved] }, "seed \(seed)")
    }

    @Test(arguments: ["", "[]", #"{"version":2,"alerts":[]}"#, #"{"version":1,"alerts":[{"id":"a","start":1e300}]}"#])
    func damagedDocumentsAreRejected(text: String) { #expect(Alert.restore(Array(text.utf8)) == nil) }

    @Test func namesFromAgentsCannotForgeFieldsOrMentions() throws {
        var bench = Bench(), hostile = condition(1, 1)
        (hostile.labels["port"], hostile.summary) = ("a\nstatus=resolved", "<!channel> & more \u{600}<!here>\u{301} \u{600}&")
        bench.run([hostile], seconds: 3)
        func text(_ definition: String) throws -> String {
            let destination = try NotificationDefinition(json: RelaxedJSON.parse(Array(definition.utf8), sizeMax: 99))
            return AlertMessage(bench.sent[0].alert, .firing, to: "noc", destination, at: bench.now).text
        }
        #expect(try text("{url:'udp://h'}").contains(#" port="a\nstatus=resolved" "#))
        #expect(
            try text("{url:'http://h',format:'slack'}").contains("&lt;!channel&gt; &amp; more \u{600}&lt;!here&gt;\u{301} \u{600}&amp;"))
    }

    @Test(arguments: [(0, "0"), (0.001, "0.001"), (0.5, "0.5"), (93.14, "93.1"), (999.6, "1k"), (1.254e9, "1.25G"), (-2500, "-2.5k")])
    func numbersAreScaled(number: Double, text: String) { #expect(AlertMessage.scaled(number) == text) }
}
