// E-mail to a destination at which some mailboxes are full.

import AlertService
import Alerts
import Definitions
import Testing

@testable import Notifications

struct SimulatedMailServer {
    var full: Set<String> = []
    var unknown: Set<String> = []
    var attempts = 0
    /// The statuses of the delivered messages, by address.
    var inboxes: [String: [AlertStatus]] = [:]

    mutating func receive(_ message: AlertMessage, for destination: MailDestination) -> DeliveryError? {
        attempts += 1
        let recipients = Set(message.mailboxes ?? destination.recipients)
        let accepted = recipients.subtracting(full).subtracting(unknown)
        let status: AlertStatus = message.text.contains("X-Weir-Status: firing") ? .firing : .resolved
        for address in accepted { inboxes[address, default: []].append(status) }
        guard accepted != recipients else { return nil }
        var error = DeliveryError(description: "refused")
        error.isPartial = !accepted.isEmpty
        error.deferredMailboxes = recipients.intersection(full)
        error.refusedMailboxes = recipients.intersection(unknown)
        return error
    }
}

@Suite struct DeferredMailTests {
    private let environment = Environment()

    private var mail: SimulatedMailServer { environment.with { $0.mail } }

    /// Runs `body` after an alert has reached only the first of three mailboxes.
    private func afterPartialDelivery(_ body: (SimulatedServer) async throws -> Void) async throws {
        environment.with { $0.mail.full = ["b@x", "c@x"] }
        try await SimulatedServer.run(in: environment) { server in
            try await server.define(
                .notification, "noc", "{url:'smtp://127.0.0.1',from:'w@x',to:'a@x,b@x,c@x',problems:false}")
            try await load(60, on: server)
            #expect(mail.inboxes == ["a@x": [.firing]])
            try await body(server)
        }
    }

    private func load(_ percent: UInt64, on server: SimulatedServer) async throws {
        environment.with { $0.utilization = percent }
        try await server.pass(seconds: 400, step: 20)
    }

    @Test func aNewLeaderRetriesOnlyTheDeferredMailboxes() async throws {
        try await afterPartialDelivery { server in
            environment.with { $0.term = nil }
            try await server.pass(seconds: 20, step: 5)
            environment.with { state in
                state.term = 2
                state.mail.full = []
                state.mail.unknown = ["c@x"]
            }
            try await load(60, on: server)
            #expect(mail.inboxes == ["a@x": [.firing], "b@x": [.firing]])
            let statistics = try #require(server.alerts.notifier.statistics["noc"])
            #expect(statistics.queued == 0 && statistics.failed == 1)
        }
    }

    @Test func aFullMailboxDelaysNobodyAndCostsOneAttemptPerMinute() async throws {
        try await afterPartialDelivery { server in
            for percent: UInt64 in [10, 60, 10] { try await load(percent, on: server) }
            #expect(mail.inboxes == ["a@x": [.firing, .resolved, .firing, .resolved]])
            let before = mail.attempts
            try await server.pass(seconds: 600, step: 20)
            #expect(mail.attempts - before == 10)
            environment.with { $0.mail.full = ["c@x"] }
            try await server.pass(seconds: 60, step: 20)
            #expect(mail.inboxes["b@x"] == [.resolved, .resolved])
            #expect(server.alerts.notifier.statistics["noc"]?.queued == 2)
        }
    }
}
