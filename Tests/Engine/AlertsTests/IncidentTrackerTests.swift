import Alerts
import Bytes
import Definitions
import JSON
import SeededRandom
import Testing

let second: Int64 = 1_000_000_000

/// The switches are 10.0.0.1, 10.0.0.2 and so on.
func location(_ agent: Int, _ port: Int) -> AlertLocation {
    AlertLocation(agent: IPAddress(v4: 0x0A00_0000 + UInt32(agent)), dataSource: AlertDataSource(ifIndex: UInt32(port)))
}

func condition(_ agent: Int, _ port: Int, _ severity: AlertSeverity = .warning) -> AlertCondition {
    let location = location(agent, port)
    var condition = AlertCondition(
        id: "\(agent) \(port)", scope: "\(agent)", severity: severity,
        origin: AlertOrigin(agent: location.agent, dataSource: location.dataSource), labels: [:])
    condition.summary = "port \(port) of \(agent)"
    return condition
}

/// A tracker with one rule, whose notifications are delivered at once.
struct Bench {
    var tracker = IncidentTracker()
    var rule = AlertRule(.threshold, name: "busy", destinations: ["noc": .info])
    var otherRules: [AlertRule] = []
    var mutes: [MuteDefinition] = []
    var now = 1_700_000_000 * second
    /// Whether the absence of a condition is evidence of its recovery.
    var hasEvidence = true
    var hold: Int64 = 0
    var sent: [(alert: Incident, destination: String, status: AlertStatus)] = []
    var records: [String: JSONValue] = [:]

    var log: [String] { sent.map { "\($0.status) \($0.alert.count)" } }
    var incidents: [Incident] { tracker.incidents(in: 0..<Int64.max) }

    mutating func run(_ conditions: [AlertCondition], seconds: Int = 1, step: Int64 = 1, delivers: Bool = true) {
        rule.conditions = conditions
        for _ in 0..<seconds / Int(step) {
            now += step * second
            _ = tracker.update([rule] + otherRules, mutes: mutes, at: now)
            let recoveries = tracker.unknownSymptoms.map { ($0.key, Recovery(at: $0.lastFailing, hold: hold)) }
            tracker.conclude(hasEvidence ? Dictionary(recoveries, uniquingKeysWith: { $1 }) : [:], at: now)
            while delivers, let (alert, destination, status) = due {
                sent.append((alert, destination, status))
                tracker.confirm(status, of: alert.id, severity: alert.severity, to: destination, at: now)
            }
        }
    }

    private var due: (Incident, String, AlertStatus)? {
        for alert in tracker.active {
            for name in alert.recipients.keys.sorted() {
                if let status = alert.due(to: name, acceptsAcknowledgement: true) { return (alert, name, status) }
            }
        }
        return nil
    }

    mutating func failOver() throws {
        for (id, record) in tracker.takeChanges() { records[id] = record }
        tracker = IncidentTracker()
        tracker.restore(try records.values.map { try #require(Incident(record: $0)) }, at: now)
    }
}

func json(_ text: String) throws -> JSONValue { try RelaxedJSON.parse(Array(text.utf8), sizeMax: 1 << 20) }

@Suite struct IncidentTrackerTests {
    @Test func aSpikeFiresAndResolvesOnce() {
        var bench = Bench()
        bench.run([condition(1, 1)])
        bench.run([], seconds: 10)
        #expect(
            bench.log == ["firing 1", "resolved 1"] && bench.tracker.active.isEmpty
                && bench.incidents.map(\.state) == [.resolved])
    }

    @Test func portsThatArePolledOneAfterAnotherAreOneAlert() {
        var bench = Bench()
        for second in 1...20 { bench.run((0..<25 * second).map { condition(1, $0) }) }
        bench.run((0..<500).map { condition(1, $0) }, seconds: 100)
        bench.run([condition(1, 7)], seconds: 100)
        #expect(bench.log == ["firing 500"] && bench.sent[0].alert.labels == ["agent": "10.0.0.1"])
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
        var bench = Bench()
        var expiring = condition(1, 1)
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

    @Test func missingDataResolvesNothingForThirtyDays() throws {
        var bench = Bench()
        bench.run([condition(1, 1)], seconds: 5)
        bench.hasEvidence = false
        bench.run([], seconds: 100)
        try bench.failOver()
        bench.run([], seconds: 29 * 86_400, step: 86_400)
        #expect(bench.log == ["firing 1"] && bench.incidents.map(\.state) == [.unknown])
        bench.run([], seconds: 2 * 86_400, step: 86_400)
        #expect(
            bench.log == ["firing 1", "resolved 1"] && bench.incidents[0].reason == "its state was unknown for 30 days")
    }

    @Test func aClockThatStartsIn1970AndIsCorrectedResolvesNothing() throws {
        var bench = Bench()
        bench.run([condition(1, 1)], seconds: 5)
        bench.hasEvidence = false
        let today = bench.now
        bench.now = 0
        try bench.failOver()
        bench.run([], seconds: 5)
        bench.now = today
        bench.run([], seconds: 2 * 86_400, step: 3600)
        #expect(bench.incidents.map(\.state) == [.unknown])
    }

    @Test func aRiseOfSeverityIsSentAtOnceAndAFallAfterFiveMinutes() {
        var bench = Bench()
        bench.rule = AlertRule(.problem, name: "errors", destinations: ["chat": .warning, "pager": .critical])
        bench.run([condition(1, 1)], seconds: 5)
        #expect(bench.tracker.acknowledge(bench.incidents[0].id, by: "ada", at: bench.now) == .done)
        bench.run([condition(1, 1)])
        bench.run([condition(1, 1, .critical)])
        #expect(bench.incidents[0].acknowledgement == nil)
        bench.run([condition(1, 1)], seconds: 300)
        let expected = [
            "chat firing warning", "chat acknowledged warning", "chat firing critical", "pager firing critical",
        ]
        #expect(bench.sent.map { "\($0.destination) \($0.status) \($0.alert.severity)" } == expected)
        bench.run([condition(1, 1)])
        #expect(
            bench.sent.dropFirst(4).map(\.alert.severity) == [.warning, .warning]
                && bench.incidents[0].severities.count == 3)
    }

    @Test func limitsHoldBackNothingMoreSevere() {
        var bench = Bench()
        let storm = (0..<IncidentTracker.conditionsMax + 7).map { condition(1, $0, .info) }
        bench.run(storm, seconds: 4)
        #expect(bench.log == ["firing \(IncidentTracker.conditionsMax)"] && bench.tracker.suppressedCount == 7)
        bench.run(storm + [condition(2, 1, .critical)], seconds: 4)
        #expect(bench.sent.map(\.alert.severity) == [.info, .critical])
    }

    @Test func aStormIsStoredCompactlyAndRecognizedAfterARestart() throws {
        var bench = Bench()
        let storm = (0..<1000).map { condition(1, $0) }
        bench.run(storm, seconds: 4)
        try bench.failOver()
        bench.run(storm, seconds: 4)
        bench.run(Array(storm.prefix(500)), seconds: 4)
        #expect(bench.log == ["firing 1000"] && bench.tracker.takeChanges().isEmpty)
        #expect(bench.records.values.map { $0.text(indent: 0).utf8.count < 40_000 } == [true])
    }

    @Test func theOldestStormsLoseTheirCondensedSymptoms() throws {
        var bench = Bench()
        for agent in 1...11 {
            bench.run((0..<2000).map { condition(agent, $0) }, seconds: 4)
            bench.run([], seconds: 4)
        }
        try bench.failOver()
        #expect(bench.incidents.filter(\.lacksSymptoms).map(\.start) == [bench.incidents.map(\.start).min()])
        #expect(bench.incidents.count { $0.allSymptoms.count == 2000 } == 10)
    }

    @Test func conditionsOfOneCauseAreOneIncident() {
        var bench = Bench()
        var errors = condition(1, 1)
        var loss = condition(2, 1)
        var congestion = condition(1, 2, .critical)
        errors.subjects = [AlertSubject("cable")]
        loss.subjects = [AlertSubject("cable")]
        congestion.subjects = [AlertSubject("cable")]
        congestion.isSecondary = true
        bench.rule = AlertRule(.problem, name: "errors", destinations: ["noc": .info])
        bench.otherRules = [AlertRule(.problem, name: "silent_loss", destinations: ["noc": .info])]
        bench.run([errors], seconds: 5)
        bench.otherRules[0].conditions = [loss, congestion]
        bench.run([errors], seconds: 5)
        bench.run([], seconds: 5)
        #expect(
            bench.log == ["firing 1"] && bench.incidents.map(\.count) == [3] && bench.incidents[0].severity == .warning)
        // An effect keeps no incident open, and opens one only when it has outlasted its cause.
        bench.otherRules[0].conditions = [congestion]
        bench.run([], seconds: 5)
        #expect(bench.log == ["firing 1", "resolved 3"])
        bench.otherRules[0].conditions[0].isSecondary = false
        bench.run([], seconds: 5)
        #expect(bench.log == ["firing 1", "resolved 3", "firing 1"])
    }

    @Test func aMutedIncidentIsRecordedAndSentWhenTheMuteEnds() throws {
        var bench = Bench()
        var far = condition(3, 9)
        far.peer = location(1, 1)
        bench.mutes = [try MuteDefinition(json: json("{ports:['10.0.0.1:1'],end:\(bench.now / 1_000_000 + 60_000)}"))]
        bench.run([condition(1, 1), condition(1, 2), far], seconds: 5)
        try bench.failOver()
        bench.run([condition(1, 1), condition(1, 2)], seconds: 50)
        #expect(bench.sent.map(\.alert.summary) == ["port 2 of 1"] && bench.incidents.count(where: \.isMuted) == 2)
        bench.run([condition(1, 1), condition(1, 2)], seconds: 5)
        #expect(bench.sent.map(\.alert.summary) == ["port 2 of 1", "port 1 of 1"])
    }

    @Test func flappingDuringAMuteIsSentOnlyIfItContinues() throws {
        var bench = Bench()
        var settled = condition(1, 1)
        settled.isDormant = true
        bench.mutes = [try MuteDefinition(json: json("{ports:['10.0.0.1:1']}"))]
        bench.run([settled], seconds: 5)
        bench.mutes = []
        bench.run([settled], seconds: 60)
        #expect(bench.log == [] && bench.incidents.count == 1)
        bench.run([condition(1, 1)], seconds: 5)
        #expect(bench.log == ["firing 1"])
    }

    @Test func theEffectsOfMaintenanceElsewhereAreSent() throws {
        var bench = Bench()
        var cause = condition(1, 1)
        var near = condition(1, 2)
        var far = condition(2, 1)
        cause.subjects = [AlertSubject("switch")]
        near.subjects = [AlertSubject("switch")]
        far.subjects = [AlertSubject("switch")]
        near.isSecondary = true
        far.isSecondary = true
        bench.mutes = [try MuteDefinition(json: json("{switches:['10.0.0.1']}"))]
        bench.run([cause], seconds: 5)
        bench.run([cause, near, far], seconds: 10)
        #expect(bench.sent.map(\.alert.summary) == ["port 1 of 2"])
    }

    @Test func aResolutionWithAnOldEndIsStillSent() {
        var bench = Bench()
        bench.run([condition(1, 1)], seconds: 5)
        bench.hasEvidence = false
        bench.run([], seconds: 3 * 86_400, step: 86_400)
        bench.hasEvidence = true
        bench.run([], delivers: false)
        #expect(bench.tracker.giveUpUndelivered(at: bench.now) == [])
        #expect(bench.tracker.giveUpUndelivered(at: bench.now + 86_401 * second) == ["noc"])
    }

    @Test func incidentsInAnUnknownStateMakeRoomAtTheLimit() {
        var bench = Bench()
        bench.hasEvidence = false
        bench.rule.groupWait = 0
        bench.rule.groupSizeMin = .max
        bench.run((0..<IncidentTracker.openMax + 1).map { condition($0, 1) }, delivers: false)
        #expect(bench.tracker.suppressedCount == 1)
        bench.run([condition(9999, 1)], delivers: false)
        #expect(bench.tracker.suppressedCount == 0 && bench.incidents.count { $0.end != nil } == 1)
    }

    @Test func anotherReceiverGetsTheOpenIncidents() {
        var bench = Bench()
        bench.run([condition(1, 1)], seconds: 5)
        bench.tracker.repeatOpenIncidents(to: "noc")
        bench.run([condition(1, 1)], seconds: 5)
        #expect(bench.log == ["firing 1", "firing 1"] && bench.incidents.count == 1)
    }

    @Test func closingWhatStillFailsOpensAnotherIncident() {
        var bench = Bench()
        var lasting = condition(1, 1)
        lasting.since = bench.now
        bench.run([lasting], seconds: 5)
        let id = bench.incidents[0].id
        #expect(
            [id, id, "other"].map { bench.tracker.close($0, by: "ada", at: bench.now) } == [
                .done, .alreadyResolved, .notFound,
            ])
        bench.run([lasting], seconds: 5)
        #expect(bench.log == ["firing 1", "resolved 1", "firing 1"] && bench.sent[2].alert.id != id)
    }

    @Test func aFloodOfMinorIncidentsDoesNotDisplaceASevereOne() throws {
        var bench = Bench()
        bench.rule = AlertRule(.problem, name: "errors", destinations: [:])
        bench.rule.groupWait = 0
        bench.rule.groupSizeMin = .max
        bench.run([condition(0, 0, .critical)])
        for round in 1...102 { bench.run((0..<50).map { condition(round, $0, .info) }) }
        bench.run([])
        #expect(bench.incidents.count == 5000 && bench.incidents.last?.severity == .critical)
        #expect(bench.tracker.takeChanges().count { $0.value == nil } == 101)
    }

    @Test func theAlertsOfRelease02Continue() throws {
        let document = """
            {version:1,alerts:[{id:'weir-1',source:'problem',name:'discards',severity:'critical',start:1700000000000,count:2,
            conditions:[{summary:'over',labels:{agent:'10.0.1.9',dataSource:'2'}},
            {summary:'lasts',labels:{agent:'10.0.1.2',dataSource:'2',direction:'in'}}],
            open:'2e5rjj6e5rucb',recipients:{noc:'warning',late:'critical'},unsent:['firing late']}]}
            """
        var bench = Bench()
        bench.rule = AlertRule(.problem, name: "discards", destinations: ["noc": .info, "late": .info])
        bench.tracker.restore(
            try #require(Incident.migrate(alertDocument: Array(document.utf8))), needsStoring: true, at: bench.now)
        try bench.failOver()
        bench.hasEvidence = false
        bench.run([])
        #expect(bench.sent.map(\.destination) == ["late"])
        bench.hasEvidence = true
        bench.run(
            [AlertCondition(id: "discards:10.0.1.2:2:in", scope: "", severity: .critical, labels: [:])], seconds: 5)
        bench.run([])
        #expect(
            bench.sent.map { "\($0.destination) \($0.status)" } == [
                "late firing", "noc firing", "late resolved", "noc resolved",
            ])
        #expect(bench.incidents.map(\.id) == ["weir-1"])
    }

    @Test(arguments: 1...20)
    func everyAlertIsSentOnceWithEachStatus(seed: Int) throws {
        var random = SeededGenerator(seed: UInt64(seed))
        var bench = Bench()
        var wrong: Set<Int> = []
        for _ in 0..<150 {
            if Int.random(in: 0..<3, using: &random) == 0 {
                wrong.formSymmetricDifference([Int.random(in: 0..<12, using: &random)])
            }
            bench.run(wrong.map { condition($0 / 2, $0) }, delivers: Bool.random(using: &random))
            if Int.random(in: 0..<10, using: &random) == 0 { try bench.failOver() }
        }
        bench.run([], seconds: 5)
        let statuses = Dictionary(grouping: bench.sent, by: \.alert.id).values.map { $0.map(\.status) }
        #expect(statuses.count > 5 && statuses.allSatisfy { $0 == [.firing, .resolved] }, "seed \(seed)")
    }

    @Test(arguments: ["", "[]", #"{"version":2,"alerts":[]}"#, #"{"version":1,"alerts":[{"id":"a","start":1e300}]}"#])
    func damagedDocumentsAreRejected(text: String) { #expect(Incident.migrate(alertDocument: Array(text.utf8)) == nil) }

    @Test func namesFromAgentsCannotForgeFieldsOrMentions() throws {
        var bench = Bench()
        var hostile = condition(1, 1)
        (hostile.labels["port"], hostile.summary) = (
            "a\nstatus=resolved", "<!channel> & more \u{600}<!here>\u{301} \u{600}&"
        )
        bench.run([hostile], seconds: 3)
        func text(_ definition: String) throws -> String {
            let destination = try NotificationDefinition(json: RelaxedJSON.parse(Array(definition.utf8), sizeMax: 99))
            return AlertMessage(bench.sent[0].alert, .firing, to: "noc", destination, at: bench.now).text
        }
        #expect(try text("{url:'udp://h'}").contains(#" port="a\nstatus=resolved" "#))
        #expect(
            try text("{url:'smtp://h',from:'a@b',to:'c@d'}").contains(
                "Subject: [Weir] busy on 10.0.0.1 a status=resolved ("))
        #expect(
            try text("{url:'http://h',format:'slack'}").contains(
                "&lt;!channel&gt; &amp; more \u{600}&lt;!here&gt;\u{301} \u{600}&amp;"))
    }

    @Test func anOutageOfWeirDoesNotResolveAlertsInAlertmanager() throws {
        var bench = Bench()
        bench.run([condition(1, 1)], seconds: 3)
        let destination = try NotificationDefinition(json: json("{url:'http://h',format:'alertmanager'}"))
        // 2023-11-14T22:13:20Z
        let message = AlertMessage(bench.sent[0].alert, .firing, to: "noc", destination, at: 1_700_000_000 * second)
        #expect(message.text.contains(#""endsAt":"2023-11-15T22:13:20"#))
    }

    @Test(arguments: [
        (0, "0"), (0.001, "0.001"), (0.5, "0.5"), (93.14, "93.1"), (999.6, "1k"), (1.254e9, "1.25G"), (-2500, "-2.5k"),
    ])
    func numbersAreScaled(number: Double, text: String) { #expect(AlertMessage.scaled(number) == text) }
}
