import Bytes
import Testing

@testable import MitigationBench
@testable import Protection

/// The simulated router is the judge of all scenarios, so it has a test of its own.
struct FilterTests {
    private func drops(_ mitigations: [Mitigation], from source: String, port: UInt16 = 123) throws -> Bool {
        let packet = Packet(
            source: try #require(IPAddress(source)), destination: try #require(IPAddress("192.0.2.7")),
            protocolNumber: 17,
            sourcePort: port,
            bytes: 486)
        return Filter(mitigations, appliesRules: true).drops(packet)
    }

    @Test("rules apply in the order of RFC 8955")
    func order() throws {
        func discard(_ match: RuleMember...) throws -> Mitigation {
            let match =
                [RuleMember("destination", "192.0.2.7")] + match + [
                    .init("protocol", "=17"), .init("source-port", ">=100&<=200"),
                ]
            return Mitigation(
                .discard, against: try key("192.0.2.7", "ntp"), qualifier: "",
                .rule(match: match, then: [.init("traffic-rate", "0")]),
                neighbors: [])
        }
        let pass = Mitigation(passing: try prefix("203.0.113.192/26"), to: try prefix("192.0.2.7"), neighbors: [])
        #expect(try drops([discard(), pass], from: "203.0.113.1"))
        #expect(try !drops([discard(), pass], from: "203.0.113.1", port: 201))
        #expect(try !drops([discard(), pass], from: "203.0.113.200"))
        #expect(
            try drops([pass, discard(.init("source", "203.0.113.200"))], from: "203.0.113.200"),
            "the longer source comes first")
    }
}
