// Link discovery: each kind of evidence, the networks that must give no false link, and differences from the configured
// topology.

import DatagramBuilding
import NetworkTopology
import Testing

@testable import FabricHealth

@Suite struct DiscoveryTests {
    @Test func eachKindOfEvidence() {
        var network = Network()
        network.switches("abcdefghij")
        network.cable(("a", 1), ("b", 2), macs: (1, 2))
        network.receive("a", 1, lldpFrame("b.example.net", "swp2"), times: [22])
        // Parallel links need one address per port, on one side at least.
        network.cable(("a", 3), ("c", 1), macs: (1, 31))
        network.cable(("a", 4), ("c", 2), macs: (1, 32))
        network.receive("d", 1, lldpFrame("E", "swp5"))
        network.receive("e", 2, lacpFrame(actor: (6, 3), partner: (5, 2)))
        network.receive("f", 3, lacpFrame(actor: (5, 2), partner: (6, 3)))
        for port: UInt32 in [1, 2] {
            network.poll(20, "g", port, records: [lagRecord(actor: 7, partner: 8, aggregate: 6)])
            network.poll(20, "h", port, records: [lagRecord(actor: 8, partner: 7, aggregate: 5)])
        }
        // Traffic in one direction only, through a Linux router.
        network.describe(1, "i", adapters: [91, 92])
        network.receive("i", 1, routedFrame(500, 91, ttl: 64), output: 2)
        network.receive("j", 4, routedFrame(92, 100))
        let expected = [
            "a:swp1-b:swp2": ["lldp", "mac"], "a:swp3-c:swp1": ["mac"], "a:swp4-c:swp2": ["mac"],
            "d:swp1-e:swp5": ["lldp"],
            "e:swp2-f:swp3": ["lacp"], "g:swp6-h:swp5": ["lag"], "i:swp2-j:swp4": ["adapter"],
        ]
        #expect(network.discovered == expected)
    }

    @Test func noFalseLinks() {
        var network = Network()
        network.switches("abcdefghijklmnopqrstuvw")
        // Parallel links with one address per switch.
        network.cable(("a", 1), ("b", 1), macs: (1, 2))
        network.cable(("a", 2), ("b", 2), macs: (1, 2))
        // The same, with each direction on another link.
        network.receive("c", 1, routedFrame(4, 3), output: 6)
        network.receive("c", 6, routedFrame(300, 3, ttl: 64), output: 2)
        network.receive("d", 2, routedFrame(3, 4), output: 6)
        network.receive("d", 6, routedFrame(400, 4, ttl: 64), output: 1)
        // Two spines share an address, and each direction uses another one.
        network.receive("e", 1, routedFrame(6, 5))
        network.receive("f", 1, routedFrame(5, 6))
        network.receive("g", 1, routedFrame(600, 6))
        // Two hosts in one VLAN, with only the edge ports sampled.
        network.receive("h", 1, routedFrame(8, 9, ttl: 64))
        network.receive("i", 1, routedFrame(9, 8, ttl: 64))
        // Two routers across a bridged network: with only the edge ports sampled, and with all ports.
        network.cable(("j", 1), ("k", 1), macs: (10, 11), vlan: 7)
        network.cable(("l", 1), ("m", 1), macs: (12, 13))
        network.cable(("m", 2), ("l", 2), macs: (12, 13))
        // Three routers on one segment, of which two exchange most of the traffic.
        network.cable(("n", 1), ("o", 1), macs: (14, 15))
        network.receive("n", 1, routedFrame(16, 14), times: [8])
        network.receive("p", 1, routedFrame(14, 16))
        // An MLAG pair.
        for port: UInt32 in [1, 2] {
            network.poll(20, "q", port, records: [lagRecord(actor: 17, partner: 18, aggregate: 6)])
        }
        for peer in ["r", "s"] { network.poll(20, peer, 1, records: [lagRecord(actor: 18, partner: 17, aggregate: 6)]) }
        // LLDP that a bridge has forwarded, that names an unknown port, and that is truncated.
        network.receive("t", 1, lldpFrame("u", "swp1", group: 0))
        network.receive("t", 2, lldpFrame("u", "swp9"))
        let complete = lldpFrame("u", "swp1")
        for length in 0..<complete.count - 2 {
            network.receive("t", 3, Array(complete.prefix(length)), times: [1 + Double(length)])
        }
        // A server that samples its own packets.
        network.receive("v", 1, routedFrame(23, 22), output: 2)
        network.receive("w", 1, routedFrame(22, 23), output: 0x3FFF_FFFF)
        #expect(network.report().survey.inventory.devices.count == 23)
        #expect(network.discovered == [:])
    }

    @Test func aMovedCableReplacesItsLink() {
        var network = Network()
        for time in stride(from: 0.0, to: 200, by: 20) { network.switches("abc", at: time) }
        network.cable(("a", 1), ("b", 1), macs: (1, 2))
        network.cable(("a", 1), ("c", 1), macs: (1, 3), times: Array(stride(from: 40, to: 180, by: 5)))
        #expect(network.discovered == ["a:swp1-c:swp1": ["mac"]])
    }

    @Test func aSilentSwitchDoesNotHideNewCabling() {
        var network = Network()
        for time in stride(from: 0.0, to: 200, by: 20) { network.switches(time < 50 ? "abc" : "ac", at: time) }
        network.receive("b", 1, lldpFrame("a", "swp1"))
        network.receive("c", 1, lldpFrame("a", "swp1"), times: [170])
        #expect(network.discovered == ["a:swp1-c:swp1": ["lldp"]])
    }

    @Test func evidenceExpiresAfterADay() {
        var network = Network()
        network.cable(("a", 1), ("b", 1), macs: (1, 2))
        func links(after polls: some Sequence<Double>) -> [String] {
            for time in polls { for device in ["a", "b"] { network.poll(time, device, 1) } }
            return network.report(evaluatingEvery: 3600).survey.discovered.map(\.name)
        }
        #expect(links(after: stride(from: 0, through: 86_400, by: 60)) == ["10.9.0.1:swp1-10.9.0.2:swp1"])
        #expect(links(after: [86_460]) == [])
    }

    @Test func adoptionReplacesOnlyContradictedLinks() throws {
        var network = Network()
        network.switches("abcd")
        for (index, device) in ["b", "c", "d"].enumerated() {
            network.cable(("a", UInt32(index + 1)), (device, 1), macs: (1, 11 + index))
        }
        let configured = try Topology(links: [
            "right": "a:swp1 b:swp1", "wrong": "a:swp2 d:swp2", "idle": "b:swp5 c:swp5",
        ])
        let report = network.report(topology: configured)
        #expect(report.problems.map(\.link) == ["wrong", nil])
        #expect(report.problems.map(\.severity) == [.warning, .info])

        let adopted = try Topology(document: try #require(report.survey.adoptedTopology))
        #expect(Set(adopted.links.map(\.name)) == ["right", "idle", "a:swp2-c:swp1", "a:swp3-d:swp1"])
        let later = network.report(topology: adopted)
        #expect(later.problems == [] && later.survey.adoptedTopology == nil)
    }
}
