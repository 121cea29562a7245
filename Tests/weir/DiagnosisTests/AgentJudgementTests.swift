// The findings about agents, for answers of the REST API written as text.

import Diagnosis
import JSON
import Testing

@Suite struct AgentJudgementTests {
    @Test func anAgentThatIsHeardAndLosesNothingIsWell() throws {
        let look = try serverLook(agents: [agent("10.0.0.1")])
        #expect(AgentJudgement(before: look, now: look).findings() == [])
        #expect(AgentJudgement(before: look, now: look).findings(of: "10.0.0.1") == [])
    }

    @Test func silenceIsTold() throws {
        let look = try serverLook(agents: [agent("10.0.0.1"), agent("10.0.0.2", "\"hostName\": \"leaf2\", \"lastSeen\": 95000")])
        let findings = AgentJudgement(before: look, now: look).findings()
        #expect(findings.map(\.what) == ["10.0.0.2 (leaf2) is not reporting: last datagram 95 s ago."])
        #expect(findings[0].weight == .fault && findings[0].advice.contains("Other agents are reporting (1)"))
        #expect(AgentJudgement(before: look, now: look).findings(of: "leaf2").map(\.what) == findings.map(\.what))
        #expect(AgentJudgement(before: look, now: look).findings(of: "10.0.0.1") == [])
    }

    @Test func unlistedAgentsCount() throws {
        let before = try serverLook(agents: [agent("10.0.0.1", "\"sFlowDatagramsLost\": 60, \"sFlowDatagramsReceived\": 400")])
        var now = before
        (now.unlisted.withLoss, now.unlisted.lost, now.unlisted.received) = (20, 40, 500)
        #expect(
            AgentJudgement(before: before, now: now).findings().map(\.what) == [
                "100 datagrams from 10.0.0.1 and 20 more never arrived, 10.0 % of those sent; the loss is ongoing."
            ])
        let listed = try serverLook(agents: [1, 2].map { agent("10.0.0.\($0)", "\"sFlowDatagramsLost\": 50") })
        #expect(AgentJudgement(before: now, now: listed).findings()[0].what.hasSuffix("none in the last few seconds."))
    }

    @Test func whenAllAreSilentTheyAreNamedTogether() throws {
        let look = try serverLook(agents: (1...8).map { agent("10.0.0.\($0)", "\"lastSeen\": \($0 * 100_000)") })
        let findings = AgentJudgement(before: look, now: look).findings()
        #expect(findings.count == 1 && findings[0].advice.hasPrefix("No agent is reporting"))
        #expect(
            findings[0].what == "8 agents are not reporting: last datagram 13 min ago: "
                + "10.0.0.8, 10.0.0.7, 10.0.0.6, 10.0.0.5, 10.0.0.4 and 3 more.")
    }

    @Test(arguments: [
        (lost: 0, lostNow: 1, received: 1_000_000, weight: Finding.Weight.fault),
        (lost: 5, lostNow: 5, received: 1_000_000, weight: .hint),
        (lost: 50, lostNow: 50, received: 1000, weight: .fault),
    ])
    func lossIsAFaultWhileItGrowsOrWhenItIsMuch(lost: Int, lostNow: Int, received: Int, weight: Finding.Weight) throws {
        func look(_ lost: Int) throws -> ServerLook {
            try serverLook(agents: [agent("10.0.0.1", "\"sFlowDatagramsLost\": \(lost), \"sFlowDatagramsReceived\": \(received)")])
        }
        let findings = AgentJudgement(before: try look(lost), now: try look(lostNow)).findings()
        #expect(findings.map(\.weight) == [weight])
        #expect(findings[0].what.contains(lostNow > lost ? "the loss is ongoing" : "none in the last few seconds"))
        #expect(findings[0].advice.hasPrefix("The server has dropped none"))
    }

    @Test func lossIsBlamedOnTheKernelWhereThatDrops() throws {
        let look = try serverLook(
            agents: [agent("10.0.0.1", "\"sFlowDatagramsLost\": 100, \"sFlowDatagramsReceived\": 1000")],
            analyzer: "\"sFlowDatagramsDiscarded\": 100")
        #expect(AgentJudgement(before: look, now: look).findings()[0].advice.contains("kernel has dropped 100 datagrams"))
    }

    @Test func anAgentThatIsAskedForByTheAddressItSendsFromIsExplained() throws {
        let look = try serverLook(agents: [agent("10.0.0.1", "\"sFlowDatagramSource\": [\"192.0.2.9\"]")])
        let judgement = AgentJudgement(before: look, now: look)
        let finding = try #require(judgement.findings(of: "192.0.2.9").first)
        #expect(finding.weight == .fault && finding.what.contains("10.0.0.1"))
        let unknown = try #require(judgement.findings(of: "192.0.2.10").first)
        #expect(unknown.what.hasPrefix("No datagram has been received from 192.0.2.10"))
    }

    @Test func twoDevicesWithOneAddressAreSuspected() throws {
        let look = try serverLook(
            agents: [agent("10.0.0.1", "\"sFlowRestarts\": 40, \"sFlowDatagramSource\": [\"192.0.2.9\", \"192.0.2.10\"]")])
        let finding = try #require(AgentJudgement(before: look, now: look).findings().first)
        #expect(finding.advice.contains("two devices") && finding.advice.contains("192.0.2.9, 192.0.2.10"))
    }

    @Test func devicesWithOneAddressAreToldFirst() throws {
        let books = "\"sFlowRestarts\": 40, \"sFlowDatagramsLost\": 9, \"sFlowAgentSharedBy\": [\"192.0.2.9\", \"192.0.2.10\"]"
        let look = try serverLook(agents: [agent("10.0.0.1", books), agent("10.0.0.2", "\"lastSeen\": 95000")])
        let findings = AgentJudgement(before: look, now: look).findings()
        #expect(
            findings.first?.what
                == "Multiple devices share an agent address: 10.0.0.1 (source addresses 192.0.2.9, 192.0.2.10).")
        #expect(!findings.contains { $0.what.contains("reset its sequence numbers") })
    }

    @Test(arguments: [
        ("\"sFlowFlowDrops\": 10, \"sFlowFlowSamples\": 100", "10 packets for lack of resources"),
        ("\"faults\": {\"record_truncated\": 3}", "malformed records (record_truncated)"),
        ("\"sFlowDatagramsDuplicates\": 3", "arrive twice"),
    ])
    func otherTroubleIsTold(books: String, words: String) throws {
        let look = try serverLook(agents: [agent("10.0.0.1", books)])
        #expect(AgentJudgement(before: look, now: look).findings().map(\.what).contains { $0.contains(words) })
    }

    @Test func whatAnAgentDoesNotSendIsOnlyAHint() throws {
        let look = try serverLook(agents: [
            agent("10.0.0.1", "\"sFlowCounterSamples\": 0, \"sFlowFlowSamples\": 0, \"sFlowDatagramsOutOfOrder\": 2")
        ])
        let findings = AgentJudgement(before: look, now: look).findings(of: "10.0.0.1")
        #expect(findings.count == 3 && findings.allSatisfy { $0.weight == .hint })
    }

    @Test func namesOfAgentsDoNoHarmToATerminal() throws {
        let look = try serverLook(agents: [agent("10.0.0.1", "\"hostName\": \"a\\u001b[2Jb\\u202e\", \"lastSeen\": 61000")])
        let what = try #require(AgentJudgement(before: look, now: look).findings().first?.what)
        #expect(what.hasPrefix("10.0.0.1 (a?[2Jb?) is not reporting"))
    }
}
