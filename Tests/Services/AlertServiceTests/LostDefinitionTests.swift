// Incidents whose definitions are absent after a restart, as when their file was damaged.

import ActiveDefinitions
import Alerts
import Definitions
import Notifications
import QueryDistribution
import Testing

@testable import AlertService

@Suite struct LostDefinitionTests {
    private let environment = Environment()

    private func restart(without lost: Set<DefinitionKind> = [], seconds: Int = 200) async throws {
        environment.with { $0.lostKinds = lost }
        try await SimulatedServer.run(in: environment) { try await $0.pass(seconds: seconds, step: 5) }
    }

    private func fire() async throws {
        environment.with { $0.utilization = 60 }
        try await restart()
        #expect(environment.received == ["firing busy"])
    }

    @Test func aLostThresholdResolvesNothingUntilItIsBackAndHasRecovered() async throws {
        try await fire()
        try await restart(without: [.threshold])
        try await SimulatedServer.run(in: environment) { server in
            try await server.pass(seconds: 1000, step: 5)
            #expect(await server.alerts.open.map(\.state) == [.unknown])
            try await server.define(.threshold, "busy", #"{"metric":"ifinutilization","value":50,"notify":["noc"]}"#)
            try await server.pass(seconds: 40)
            #expect(await server.alerts.open.map(\.state) == [.failing])
            #expect(environment.received == ["firing busy"])
            environment.with { $0.utilization = 10 }
            try await server.pass(seconds: 40)
        }
        #expect(environment.received == ["firing busy", "resolved busy"])
    }

    @Test func aThresholdThatHasLostItsDestinationsResolvesNothing() async throws {
        try await fire()
        environment.with { $0.lostKinds = [.threshold] }
        try await SimulatedServer.run(in: environment) { server in
            try await server.define(.threshold, "busy", #"{"metric":"ifinutilization","value":50}"#)
            try await server.pass(seconds: 1000, step: 5)
            #expect(await server.alerts.open.map(\.state) == [.unknown])
        }
        #expect(environment.received == ["firing busy"])
    }

    @Test func aDeletionAfterARestartResolves() async throws {
        try await fire()
        try await SimulatedServer.run(in: environment) { server in
            try await server.pass(seconds: 1, isAgentUp: false)
            try await server.definitions.apply(.delete(.threshold, name: "busy"))
            try await server.pass(seconds: 2, isAgentUp: false)
        }
        #expect(environment.received == ["firing busy", "resolved busy"])
    }

    @Test func aLostDestinationGetsTheResolutionWhenItIsBack() async throws {
        try await fire()
        environment.with { $0.utilization = 10 }
        try await restart(without: [.notification])
        try await restart()
        #expect(environment.received == ["firing busy", "resolved busy"])
    }

    @Test func aLostDestinationHasABacklogUntilItIsGivenUp() async throws {
        try await fire()
        environment.with { $0.utilization = 10 }
        environment.with { $0.lostKinds = [.notification] }
        try await SimulatedServer.run(in: environment) { server in
            try await server.pass(seconds: 200, step: 5)
            #expect(server.alerts.notifier.statistics["noc"]?.queued == 1)
            await server.alerts.giveUpUndelivered(at: .max)
            #expect(server.alerts.notifier.statistics["noc"]?.queued == 0)
            #expect(server.alerts.notifier.statistics["noc"]?.failed == 1)
        }
    }

    @Test func retiringTheAgentResolvesWithoutTheDefinition() async throws {
        try await fire()
        environment.with { $0.lostKinds = [.threshold] }
        try await SimulatedServer.run(in: environment) { server in
            try await server.pass(seconds: 200, step: 5, isAgentUp: false)
            #expect(!environment.received.contains("resolved busy"))
            #expect(try await server.retireAgent())
            try await server.pass(seconds: 100, step: 5, isAgentUp: false)
        }
        #expect(environment.received.contains("resolved busy"))
    }

    @Test func lostProtectionSettingsEndNoAttack() async throws {
        let attack = AlertCondition(id: "flood", scope: "192.0.2.1", severity: .critical, labels: ["group": "web"])
        environment.with { $0.attacks = ([attack], true) }
        try await restart()
        environment.with { $0.attacks = ([], true) }
        try await SimulatedServer.run(in: environment) { server in
            try await server.pass(seconds: 600, step: 5)
            #expect(environment.received == ["firing ddos_attack"])
            try await server.define(.protection, "", #"{"groups":{"web":{"prefixes":["192.0.2.0/24"]}}}"#)
            try await server.pass(seconds: 100, step: 5)
        }
        #expect(environment.received == ["firing ddos_attack", "resolved ddos_attack"])
    }

    @Test(
        arguments: [
            (nil, "flow or custom metric f"),
            (#"{"value":"bytes","filter":"group:ipsource:sites=a"}"#, "group sites"),
            (#"{"value":"bytes","keys":"map:vlan:names"}"#, "map names"),
            (#"{"value":"bytes","aggMode":"edge"}"#, "topology"),
            (#"{"value":"bytes","keys":"group:ipsource:known:sites"}"#, nil),
            (#"{"value":"bytes","keys":"group:ipsource:known,group:ipdestination:sites"}"#, "group sites"),
            (#"{"value":"bytes","keys":"node:agent"}"#, "topology"),
            (#"{"value":"bytes","keys":"link:inputifindex"}"#, "topology"),
            (#"{"value":"bytes","keys":"ifname:inputifindex"}"#, nil),
            (#"{"value":"bytes"}"#, nil),
        ] as [(String?, String?)])
    func aThresholdDependsOnItsFlow(flow: String?, missing: String?) async throws {
        environment.with { $0.utilization = 60 }
        try await SimulatedServer.run(in: environment) { server in
            try await server.pass(seconds: 60, step: 5)
            let symptom = try #require(await server.alerts.open.first?.symptoms.first)
            try await server.define(.group, "known", #"{"a":["10.0.0.0/8"]}"#)
            if let flow { try await server.define(.flow, "f", flow) }
            try await server.define(.threshold, "busy", #"{"metric":"f","value":50,"notify":["noc"]}"#)
            let queries = server.queries
            let search = MissingDefinitions(queries: queries, set: queries.definitions(), instant: queries.now)
            #expect(await search.find(for: [symptom])[symptom.key] == missing)
        }
    }
}
