// Alerts from their cause to the receiver, while time, leadership, the store and the receiver change.

import AlertService
import Alerts
import Bytes
import Clocks
import Definitions
import Notifications
import SimulatedTime
import Supervision
import Testing

@Suite struct AlertServiceTests {
    private let environment = Environment()

    private func load(_ percent: UInt64) { environment.with { $0.utilization = percent } }

    @Test func aDayWithThreeFaultsNotifiesOfEachOnce() async throws {
        try await SimulatedServer.run(in: environment) { server in
            for hour in 0..<24 {
                load(hour == 3 || hour == 15 ? 60 : 10)
                try await server.pass(seconds: 3600, step: 20, isAgentUp: hour != 9)
            }
        }
        let expected = ["busy", "switch_silent", "busy"].flatMap { ["firing \($0)", "resolved \($0)"] }
        #expect(environment.received == expected)
        // Each change is stored before and after its delivery. Otherwise only the switch's recovery is.
        #expect(environment.with { $0.writes } <= 2 * expected.count + 1)
    }

    @Test func aDurationDoesNotRunOutWhilePollsAreMissing() async throws {
        environment.with { $0.duration = 60 }
        try await SimulatedServer.run(in: environment) { server in
            try await server.pass(seconds: 100, step: 5)
            load(60)
            try await server.pass(seconds: 20, step: 5)
            load(10)
            try await server.pass(seconds: 80, step: 5, isAgentUp: false)
            try await server.pass(seconds: 100, step: 5)
            #expect(!environment.received.contains("firing busy"))
            load(60)
            try await server.pass(seconds: 100, step: 5)
            #expect(environment.received.contains("firing busy"))
        }
    }

    @Test func aRestartNeitherRepeatsNorResolvesAnAlert() async throws {
        load(60)
        try await SimulatedServer.run(in: environment) { try await $0.pass(seconds: 60) }
        #expect(environment.received == ["firing busy"])
        try await SimulatedServer.run(in: environment) { server in
            try await server.pass(seconds: 200)
            #expect(environment.received == ["firing busy"])
            load(10)
            try await server.pass(seconds: 40)
        }
        #expect(environment.received == ["firing busy", "resolved busy"])
        #expect(environment.with { Set($0.received.map(\.id)).count } == 1)
    }

    @Test func onlyTheLeaderNotifiesAndItsSuccessorSendsWhatIsLeft() async throws {
        load(60)
        environment.with { $0.receiverError = DeliveryError(description: "HTTP status 429", retryAfterSeconds: 60) }
        try await SimulatedServer.run(in: environment) { server in
            try await server.pass(seconds: 60)
            #expect(server.alerts.notifier.statistics["noc"]?.retries == 1)
            environment.with { state in
                state.term = nil
                state.receiverError = nil
            }
            try await server.pass(seconds: 120)
            #expect(environment.received.isEmpty && server.alertJob.state == .standby)
            environment.with { $0.term = 2 }
            try await server.pass(seconds: 120)
        }
        #expect(environment.received == ["firing busy"])
    }

    @Test func aFailedDeliveryIsRetriedWithBackoff() async throws {
        environment.with { state in
            state.receiverError = DeliveryError(description: "connection refused")
            state.attacks = ([AlertCondition(id: "flood", scope: "192.0.2.1", severity: .critical, labels: [:])], true)
        }
        try await SimulatedServer.run(in: environment) { server in
            try await server.pass(seconds: 6)
            #expect(server.alerts.notifier.statistics["noc"]?.retries == 3)
            environment.with { $0.receiverError = nil }
            try await server.pass(seconds: 1)
            #expect(environment.received.isEmpty)
            try await server.pass(seconds: 1)
            #expect(environment.received == ["firing ddos_attack"])
        }
    }

    @Test func aReceiverThatWasAwayForAnHourGetsBothEndsOfAnIncident() async throws {
        environment.with { $0.receiverError = DeliveryError(description: "connection refused") }
        try await SimulatedServer.run(in: environment) { server in
            load(60)
            try await server.pass(seconds: 100, step: 5)
            load(10)
            try await server.pass(seconds: 3600, step: 20)
            environment.with {
                $0.attacks = ([AlertCondition(id: "flood", scope: "192.0.2.1", severity: .critical, labels: [:])], true)
            }
            try await server.pass(seconds: 1)
            #expect(server.alerts.notifier.statistics["noc"]?.queued == 2)
            environment.with { $0.receiverError = nil }
            try await server.pass(seconds: 30)
        }
        #expect(environment.received.sorted() == ["firing busy", "firing ddos_attack", "resolved busy"])
        #expect(environment.received.last == "resolved busy")
    }

    @Test func aSwitchThatDiesResolvesNothingEvenAfterARestart() async throws {
        load(60)
        try await SimulatedServer.run(in: environment) { server in
            try await server.pass(seconds: 100, step: 5)
            try await server.pass(seconds: 1200, step: 5, isAgentUp: false)
        }
        try await SimulatedServer.run(in: environment) { server in
            try await server.pass(seconds: 1200, step: 5, isAgentUp: false)
            #expect(environment.received == ["firing busy", "firing switch_silent"])
            #expect(await server.alerts.open.map(\.state) == [.unknown, .failing])
            load(10)
            try await server.pass(seconds: 60, step: 5)
            #expect(environment.received.dropFirst(2) == ["resolved busy"], "the switch might still reboot again")
            try await server.pass(seconds: 120, step: 5)
        }
        #expect(environment.received.dropFirst(3) == ["resolved switch_silent"])
    }

    @Test func aReplayResolvesNothingBeforeItsFirstDatagram() async throws {
        try await SimulatedServer.run(in: environment) { server in
            try await server.pass(seconds: 100, step: 5)
            try await server.pass(seconds: 1200, step: 5, isAgentUp: false)
            try await server.pass(seconds: 60, step: 5)
        }
        try await SimulatedServer.run(in: environment, hasDataTime: false) { server in
            try await server.pass(seconds: 5, isAgentUp: false, dataTimeMoves: false)
            #expect(environment.received == ["firing switch_silent"], "the switch might still reboot again")
            try await server.pass(seconds: 600, step: 5)
        }
        #expect(environment.received == ["firing switch_silent", "resolved switch_silent"])
    }

    @Test func aStartWithTheClockAYearAheadResolvesNothing() async throws {
        load(60)
        try await SimulatedServer.run(in: environment) { server in
            try await server.pass(seconds: 100, step: 5)
            try await server.pass(seconds: 200, step: 5, isAgentUp: false)
        }
        environment.time.advance(seconds: 365 * 86_400)
        try await SimulatedServer.run(in: environment) { try await $0.pass(seconds: 600, step: 5, isAgentUp: false) }
        #expect(environment.received == ["firing busy", "firing switch_silent"])
    }

    @Test func anAttackIsNotResolvedWhileItsAgentIsSilent() async throws {
        try await SimulatedServer.run(in: environment) { server in
            try await server.pass(seconds: 100, step: 5)
            let attack = AlertCondition(
                id: "flood", scope: "192.0.2.1", severity: .critical, origin: AlertOrigin(agent: IPAddress("10.0.0.1")),
                labels: [:])
            environment.with { $0.attacks = ([attack], true) }
            try await server.pass(seconds: 60, step: 5, isAgentUp: false)
            environment.with { $0.attacks = ([], true) }
            try await server.pass(seconds: 600, step: 5, isAgentUp: false)
            #expect(environment.received == ["firing ddos_attack", "firing switch_silent"])
            try await server.pass(seconds: 120, step: 5)
        }
        #expect(environment.received.last == "resolved ddos_attack")
    }

    @Test func aFailingStoreIsReportedAndHoldsNothingBack() async throws {
        try await SimulatedServer.run(in: environment) { server in
            try await server.pass(seconds: 40)
            environment.with { $0.isStoreDown = true }
            load(60)
            try await server.pass(seconds: 40)
            #expect(environment.received == ["firing busy"])
            #expect(server.alertJob.error?.hasSuffix("no route to host") == true)
            environment.with { $0.isStoreDown = false }
            try await server.pass(seconds: 1)
            #expect(server.alertJob.error == nil && environment.with { $0.stored["incidents-0"] } != nil)
        }
    }

    /// In 2023, in 2210, and at the end of the range of nanoseconds.
    @Test(arguments: [1_700_100_000_000_000_000, 7_600_000_000_000_000_000, Int64.max - 1_000_000_000])
    func alertsContinueAfterTheEndOfACapture(at end: Int64) async throws {
        try await SimulatedServer.run(in: environment) { server in
            server.dataClock.advance(to: end)
            try await server.pass(seconds: 5, isAgentUp: false, dataTimeMoves: false)
            environment.with {
                $0.attacks = ([AlertCondition(id: "flood", scope: "192.0.2.1", severity: .critical, labels: [:])], true)
            }
            try await server.pass(seconds: 5, isAgentUp: false, dataTimeMoves: false)
            #expect(await server.alerts.firing.map(\.start) == [end + min(5_000_000_000, .max - end)])
        }
        #expect(environment.received == ["firing ddos_attack"])
    }
}
