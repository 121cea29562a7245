import BGP
import Bytes
import PacketBuilding
import SFlow
import Testing

@testable import FlowLanguage

/// Keys of samples that do not say how their packets are routed.
struct LearnedRouteTests {
    private func routes() throws -> AgentRoutes {
        var table = RouteTable()
        for (prefix, path) in [("192.0.2.0/24", []), ("198.51.100.0/24", [65010, 65020])] as [(String, [UInt32])] {
            var change = RouteChange()
            change.announced = [RoutedPrefix(try #require(AddressPrefix(prefix)))]
            change.route.path = path
            change.route.communities = path.isEmpty ? [] : [65000 << 16 | 7, 5]
            change.route.localPreference = path.isEmpty ? nil : 150
            change.route.nextHop = IPAddress(v4: 0xC000_0201)
            table.apply(change)
        }
        let view = table.makeView()
        return AgentRoutes(
            [IPAddress(v4: 0x0A00_0001): AgentRoutes.Source(system: 65000, ipv4: view, ipv6: nil)], others: nil)
    }

    private func text(_ key: String, of sample: Sample, _ routes: AgentRoutes?) throws -> String? {
        let flow = try CompiledFlow(FlowDefinition(keys: [key], value: "frames"), environment: FlowEnvironment(seed: 1))
        let facts = SampleFacts()
        let match = FlowMatch()
        facts.setRoutes(routes)
        let bytes = sample.fill(facts)
        return flow.evaluate(facts, in: bytes.span.bytes, into: match) ? flow.keyText(match) : nil
    }

    @Test func keys() throws {
        let sample = Sample(packet: ethernet(0x0800, ipv4(6, tcp(1, 2))))
        let routes = try routes()
        let source = try #require(try text("ipsource", of: sample, routes))
        let destination = try #require(try text("ipdestination", of: sample, routes))
        #expect(source.hasPrefix("192.0.2.") && destination.hasPrefix("198.51.100."), "\(source) \(destination)")
        let expected = [
            "bgpas": "65000", "bgpsourceas": "65000", "bgpsourcepeeras": nil, "bgpdestinationas": "65020",
            "bgpdestinationpeeras": "65010",
            "bgpdestinationaspath": "65010-65020", "bgpnexthop": "192.0.2.1", "bgpcommunities": "65000:7-0:5",
            "bgplocalpref": "150",
            "ipsourceprefix": "192.0.2.0/24", "ipdestinationprefix": "198.51.100.0/24",
        ]
        for (key, text) in expected {
            #expect(try self.text(key, of: sample, routes) == text, "\(key)")
            #expect(try self.text(key, of: sample, nil) == nil, "\(key)")
            var other = sample
            other.agent = IPAddress(v4: 0x0A00_0002)
            #expect(try self.text(key, of: other, routes) == nil, "\(key)")
        }
    }

    @Test func whatTheSampleSaysCounts() throws {
        let gateway = be32(1) + [192, 0, 2, 9] + be32(1) + be32(2) + be32(3) + be32(0) + be32(0) + be32(7)
        let sample = Sample(packet: ethernet(0x0800, ipv4(6, tcp(1, 2))), (Tag(0, 1003), gateway))
        let routes = try routes()
        #expect(try text("bgpsourceas", of: sample, routes) == "2")
        #expect(try text("bgplocalpref", of: sample, routes) == "7")
        #expect(try text("bgpcommunities", of: sample, routes) == "65000:7-0:5")
    }
}
