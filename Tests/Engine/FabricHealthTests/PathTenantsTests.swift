// Two tenants send from one address at switch a to one address at switch b. The blue one has the ports 3, the VLANs 10
// and 20 and the VNI 1, and the red one the ports 4, the VLANs 30 and 40 and the VNI 2.

import Bytes
import FlowLanguage
import HostLocation
import Labels
import Testing

@testable import FabricHealth

@Suite struct PathTenantsTests {
    private let survey: FabricSurvey
    private let a: IPAddress, b: IPAddress

    init() throws {
        var network = Network()
        network.switches("ab")
        survey = network.report().survey
        a = try #require(network.agents["a"])
        b = try #require(network.agents["b"])
    }

    private func hosts(_ vlans: [UInt16], at agent: IPAddress) -> [HostAttachment] {
        let observations = zip([UInt32(3), 4], vlans).map { port, vlan in
            var key = HostObservation.Key(mac: MACAddress(UInt64(vlan)), agent: agent, source: port)
            key.address = agent
            key.evidence = .initialTTL
            key.vlan = vlan
            return HostObservation(key, at: 0)
        }
        return survey.locator(of: .address(agent)).nearest(observations)
    }

    private func samples(
        at agent: IPAddress, mac: UInt64 = 99, output: UInt32 = 2, vni: Int? = nil, from sender: PacketEnd = .source,
        ttl: Int = 64
    ) -> TenantSamples {
        var samples = TenantSamples(sender: sender, agent: agent)
        samples.output = output
        samples.mac = MACAddress(mac)
        samples.vni = vni.flatMap { NetworkSegment(.vni, $0) }
        samples.innerMAC = vni == nil ? nil : MACAddress(mac)
        samples.ttl = ttl
        return samples
    }

    private func tenants(_ transit: [TenantSamples], sources: [UInt16] = [10, 30]) -> PathTenants {
        let entering = sources.map { samples(at: a, mac: UInt64($0)) }
        let deliveries = [1, 2].map { samples(at: a, output: UInt32($0) + 2, vni: $0, from: .destination) }
        let locations: [PacketEnd: [HostAttachment]] = [
            .source: hosts(sources, at: a), .destination: hosts([20, 40], at: b),
        ]
        return PathTenants(locations, samples: entering + transit, deliveries: deliveries, survey)
    }

    private func names(_ tenants: PathTenants) -> [[String]] {
        tenants.choices.map { choice in PacketEnd.allCases.compactMap { choice[$0]?.description } }
    }

    @Test func tunnelsConnectTheHostsOfATenant() throws {
        let found = tenants([samples(at: b, output: 3, vni: 1), samples(at: b, output: 4, vni: 2)])
        #expect(names(found) == [["vlan10", "vlan20"], ["vlan30", "vlan40"]])
        #expect(found.selection([:]) == nil)
        let vlan = try #require(NetworkSegment("vlan10"))
        let blue = try #require(found.selection([.source: vlan]))
        #expect(blue.locations.values.joined().map(\.port.ifIndex) == [3, 3])
        #expect(blue.filter?.text.contains("genevevni=2") == true)
        #expect(blue.inseparableSenders.isEmpty)
        let unused = try #require(NetworkSegment("vlan11"))
        #expect(found.selection([.source: unused]) == nil)
    }

    @Test func routedPacketsWithoutATagCannotBeToldApart() throws {
        let blue = tenants([samples(at: b, output: 1)]).selection([.source: try #require(NetworkSegment("vlan10"))])
        #expect(blue?.inseparableSenders == [.source])
    }

    @Test func aHostWithItsOwnAddressNeedsNoChoice() {
        let found = tenants([samples(at: b, output: 3, vni: 1)], sources: [10])
        #expect(found.choices.isEmpty)
        #expect(found.selection([:])?.locations[.destination]?.map(\.port.ifIndex) == [3])
    }

    @Test func guestsDifferByTheirVNIUnlessAGatewayJoinsThem() {
        func guests(mac: UInt64, ttl: Int) -> [[String]] {
            let both = [samples(at: a, mac: 1, vni: 1), samples(at: b, mac: mac, vni: 2, ttl: ttl)]
            return names(PathTenants([:], samples: both, deliveries: [], survey))
        }
        #expect(guests(mac: 2, ttl: 64) == [["vni1"], ["vni2"]])
        #expect(guests(mac: 1, ttl: 64).isEmpty, "bridged")
        #expect(guests(mac: 2, ttl: 63).isEmpty, "routed")
    }
}
