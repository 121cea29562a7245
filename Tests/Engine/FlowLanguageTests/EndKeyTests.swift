// The keys of tunnels, hosts and guests, and what follows from the keys of a definition.

import Bytes
import FlowLanguage
import PacketBuilding
import SFlow
import Testing

struct EndKeyTests {
    /// From 10.0.0.`number` to 10.0.1.`number`. The switches have 1, the hosts 2, and the guests 3.
    private static func ip(_ number: UInt8, _ protocolNumber: UInt8, _ payload: Octets) -> Octets {
        var packet = ipv4(protocolNumber, payload)
        packet.replaceSubrange(12..<20, with: [10, 0, 0, number, 10, 0, 1, number])
        return packet
    }

    private static func inVXLAN(_ number: UInt8, _ packet: Octets) -> Octets {
        ip(number, 17, udp(50000, 4789, vxlan(7, ethernet(0x0800, packet))))
    }

    private static let ofHost = ip(2, 6, tcp(40000, 443)), ofGuest = ip(3, 6, tcp(40000, 80))

    private func text(_ keys: String, of packet: Octets, type: Int = 0x0800) throws -> String? {
        var definition = FlowDefinition(keys: [keys], value: "frames")
        definition.traits = TrafficTraits(switchEndpoints: [IPAddress(v4: 0x0A00_0001)], servicePorts: [27500, 45678])
        return try Sample(packet: ethernet(type, packet)).evaluate(definition)?.key
    }

    @Test func eachLevelIsTheSameAlongThePath() throws {
        let inGeneve = Self.ip(2, 17, udp(50000, 6081, geneve(9, 0x6558, ethernet(0x0800, Self.ofGuest))))
        for packet in [Self.inVXLAN(2, Self.ofGuest), inGeneve, Self.ip(2, 4, Self.ofGuest)] {
            for sampled in [packet, Self.inVXLAN(1, packet)] {
                #expect(try text("hostsource,hostdestination", of: sampled) == "10.0.0.2,10.0.1.2")
                #expect(try text("guestsource,guesttransport,guestservice", of: sampled) == "10.0.0.3,6,80")
            }
            #expect(try text("tunnelsource", of: packet) == nil)
            #expect(try text("tunnelsource,tunnelservice", of: Self.inVXLAN(1, packet)) == "10.0.0.1,4789")
        }
        for sampled in [Self.ofHost, Self.inVXLAN(1, Self.ofHost)] {
            #expect(try text("hostsource,hostservice", of: sampled) == "10.0.0.2,443")
            for key in ["guestsource", "guesttransport", "guestservice", "guestsourceport"] {
                #expect(try text(key, of: sampled) == nil, "\(key)")
            }
        }
        #expect(try text("tunnelservice", of: Self.ofHost) == nil)
        #expect(try text("guesttransport,guestservice", of: Self.inVXLAN(2, Self.ip(3, 1, zeros(8)))) == "1,-")
    }

    @Test func theOuterHeaderIsOneHeader() throws {
        let tunneled = Self.inVXLAN(1, Self.ofHost)
        #expect(try text("source,transport,sourceport,service", of: tunneled) == "10.0.0.1,17,50000,4789")
        #expect(try text("source.inner,service.inner", of: tunneled) == "10.0.0.2,443")
        #expect(try text("source,guestsource", of: ipv6(4, Self.ofGuest), type: 0x86DD) == "2001:DB8::1,10.0.0.3")
        #expect(try text("source,service", of: arp(1), type: 0x0806) == "02005E005302,-")
    }

    @Test func aShortHeaderShowsNoSwitchAsAHost() throws {
        #expect(try text("hostsource", of: Array(Self.inVXLAN(1, Self.ofHost).prefix(50))) == "-")
        #expect(try text("hostsource", of: Self.ip(1, 6, tcp(40000, 179))) == "10.0.0.1")
    }

    @Test(arguments: [443, 8080, 27500, 45678, 50051]) func bothDirectionsHaveOneService(_ port: Int) throws {
        for client in [1024, 20000, 33000, 60999] {
            #expect(try text("service", of: Self.ip(2, 6, tcp(client, port))) == "\(port)")
            #expect(try text("service", of: Self.ip(2, 6, tcp(port, client))) == "\(port)")
        }
        #expect(try text("service", of: Self.ip(2, 6, tcp(22, 50051))) == "22")
    }

    @Test(arguments: [
        (443, 3306), (2049, 700), (700, 9999), (9999, 20000), (9999, 50000), (50000, 40000), (67, 68), (4789, 50051),
    ])
    func theLikelierPortIsTheService(service: Int, client: Int) throws {
        #expect(try text("service", of: Self.ip(2, 6, tcp(client, service))) == "\(service)")
        #expect(try text("service", of: Self.ip(2, 6, tcp(service, client))) == "\(service)")
    }

    @Test func onlyKeysGroupTheAddressesOfAHost() throws {
        let environment = FlowEnvironment(seed: 1)
        let alias = IPAddress(v4: 0x0A00_0002)
        #expect(environment.primaryAddresses.apply([alias: IPAddress(v4: 0x0A00_0009)], to: nil, giving: 1))
        let sample = Sample(packet: ethernet(0x0800, Self.ofHost))
        #expect(try sample.text("source,sourceaddress", environment) == "10.0.0.9,10.0.0.2")
        #expect(try sample.passes("source=10.0.0.2", environment))
    }

    @Test func aCustomFlowRetainsItsField() throws {
        var sample = Sample()
        sample.named = NamedFlow(
            dataSource: "x", samplingRate: 1, samplePool: 0, fields: [.init(name: "service", value: .text("cart"))],
            fault: nil)
        #expect(try sample.text("service") == "cart")
    }

    @Test(arguments: ["service", "source", "hostservice"]) func aCustomFieldCountsNoPackets(_ name: String) throws {
        var definition = FlowDefinition(keys: [name], value: "count:agent")
        definition.customFields = [name]
        #expect(try Sample(packet: ethernet(0x0800, Self.ofHost)).evaluate(definition) == nil)
        for (field, key) in [(name, "cart"), ("other", nil)] {
            var sample = Sample()
            sample.named = NamedFlow(
                dataSource: "x", samplingRate: 1, samplePool: 0, fields: [.init(name: field, value: .text("cart"))],
                fault: nil)
            #expect(try sample.evaluate(definition)?.key == key)
        }
    }

    @Test func aLiveFlowHasTheOutermostTunnel() throws {
        var definition = FlowDefinition(keys: ["tunnelsource,tunneldestination"], value: "frames")
        let tunneled = Sample(packet: ethernet(0x0800, Self.inVXLAN(1, Self.inVXLAN(2, Self.ofGuest))))
        #expect(try tunneled.evaluate(definition)?.key == "10.0.0.1,10.0.1.1")
        #expect(try Sample(packet: ethernet(0x0800, Self.ofHost)).evaluate(definition) == nil)
        definition.traits = TrafficTraits()
        definition.traits?.knowsSwitchEndpoints = true
        #expect(try tunneled.evaluate(definition) == nil)
    }

    @Test func expansionsCompileWithoutWarnings() throws {
        for (expansion, name) in EndKey.namesByExpansion {
            let definition = FlowDefinition(keys: [expansion], value: "bytes")
            #expect(try CompiledFlow(definition, environment: testEnvironment).warnings.isEmpty, "\(name)")
        }
    }

    @Test func onlyTheSubjectsOfComparisonsAreExpanded() {
        #expect(FlowDefinition.expandingShortKeys(of: "source=10.0.0.1") == "or:ipsource:ip6source:macsource=10.0.0.1")
        for filter in ["label:agent:service=source", "null:source:x!=x", "hostsource=10.0.0.1"] {
            #expect(FlowDefinition.expandingShortKeys(of: filter) == filter)
        }
    }

    @Test func expansionsRetainTheirNames() {
        let names: [String: String] = EndKey.namesByExpansion
        #expect(names.count == 16)
        #expect(names["or:ipsource:ip6source:macsource"] == "source")
        #expect(names["null:[or:ipprotocol.inner:ip6nexthdr.inner]:-"] == "transport.inner")
        #expect(names["null:[or:[workload:ipsource]:[workload:ip6source]]:-"] == "sourceworkload")
    }

    @Test func summariesHaveAllButPorts() throws {
        func isSummarized(_ key: String, _ filter: String? = nil) throws -> Bool {
            let definition = FlowDefinition(keys: [key], value: "bytes", filter: filter)
            return SummaryInputs(try CompiledFlow(definition, environment: testEnvironment)) != nil
        }
        #expect(try isSummarized("hostsource,guestdestination,service,sourceworkload", "destinationport=443"))
        #expect(try !isSummarized("sourceport"))
        #expect(try !isSummarized("source", "destinationport=50051"))
    }

    @Test func whatMayMatchOnlyAtLaterPorts() {
        func dependence(_ keys: String, _ filter: String? = nil) -> PathDependence {
            FlowDefinition(keys: [keys], value: "bytes", filter: filter).pathDependence
        }
        for key in ["vxlanvni", "bgpsourceas", "tunnelsource", "ipsource.1", "or:ipsource.tunnel:ip6source.tunnel"] {
            #expect(dependence(key) == .addedOnPath, "\(key)")
        }
        #expect(dependence("source", "agent=10.0.0.1") == .perHop)
        #expect(dependence("source", "label:inputifindex:tenant=a") == .endToEnd)
        #expect(dependence("agent,inputifindex,null:vxlanvni:-,guestsource,service,ipsource") == .endToEnd)
        #expect(dependence("hostsource", "ipsource=10.0.0.1|ipsource.1=10.0.0.1") == .endToEnd)
    }
}
