import Bytes
import FloodSampling
import Packets
import Testing
import Wire

@testable import Protection

struct TunnelTests {
    private static let scrubber = IPAddress(v4: 0xC633_6401), endpoint = IPAddress(v4: 0xC000_0202)
    private static let pass = "ddos_pass_198.51.100.1_192.0.2.2"

    /// Puts samples into GRE to 192.0.2.2.
    private func gre(key: UInt32? = nil, from source: @escaping (Int) -> IPAddress = { _ in scrubber })
        -> (inout FloodSample, Int) -> Void
    {
        { sample, number in
            sample.payload = TunnelPayload(sample.packet, greKey: key)
            sample.packet = FloodPacket(
                source: source(number), destination: Self.endpoint, kind: .gre, bytes: sample.packet.bytes + 24)
        }
    }

    private func declared(key: UInt32? = nil) throws -> Simulation {
        let tunnel = Tunnel(
            source: AddressPrefix(host: Self.scrubber), destination: AddressPrefix(host: Self.endpoint), greKey: key,
            state: .declared)
        return Simulation(try automatic { $0.tunnels = [tunnel] })
    }

    /// Has carried 4 Gbit/s of TCP since the detector started.
    private func learned(seconds: Double = 62) throws -> Simulation {
        var network = Simulation(try automatic())
        network.set(try key("192.0.2.128/25", "tcp"), packets: 5e5, change: gre())
        network.run(seconds: seconds)
        return network
    }

    private func refusal(_ network: Simulation) throws -> Refusal? {
        if case .failure(let refusal) = network.detector.proposal(against: try key("192.0.2.2", "protocol-47")) {
            return refusal
        }
        return nil
    }

    @Test func aFloodInALearnedTunnelIsMitigatedOnlyWithApproval() throws {
        var network = try learned()
        let flood = try key("192.0.2.7", "ntp")
        #expect(network.events == [] && network.detector.tunnels.map(\.state) == [.established])
        network.set(flood, packets: 4e5, change: gre())
        network.run(seconds: 3)
        let attack = try #require(network.attack(flood))
        #expect(network.detector.attacks.count == 1 && abs(attack.load.packets / 4e5 - 1) < 0.05)
        #expect(network.mitigations == [] && network.detector.needsApproval(attack))
        #expect(attack.tunnelWarning?.contains("from 198.51.100.1 to 192.0.2.2") == true)
        _ = network.detector.decide(.mitigate, about: flood)
        #expect(network.mitigations == ["ddos_discard_ntp_192.0.2.7"])
    }

    @Test func decapsulatedSamplesVerifyAFloodAndDoNotDoubleIt() throws {
        var network = try learned()
        let flood = try key("192.0.2.7", "ntp")
        let wrap = gre()
        network.set(flood, packets: 8e5) { sample, number in if number % 2 == 0 { wrap(&sample, number) } }
        network.run(seconds: 5)
        #expect(network.mitigations == ["ddos_discard_ntp_192.0.2.7"])
        #expect(abs(try #require(network.attack(flood)).load.packets / 4e5 - 1) < 0.05)
    }

    @Test func aForgedCarpetDoesNotHideARealAttack() throws {
        var network = try learned()
        network.set(try key("192.0.2.0/24", "ntp"), packets: 4e5, change: gre())
        network.run(seconds: 3)
        network.set(try key("192.0.2.7", "ntp"), packets: 8e4)
        network.run(seconds: 3)
        #expect(network.mitigations == ["ddos_discard_ntp_192.0.2.7"])
    }

    @Test func onlyTheDeclaredKeyIsTrusted() throws {
        var network = try declared(key: 7)
        network.set(try key("192.0.2.7", "ntp"), packets: 4e5, change: gre(key: 7))
        network.set(try key("192.0.2.8", "ntp"), packets: 6e5, change: gre(key: 8))
        network.run(seconds: 3)
        #expect(network.detector.attacks.map(\.key.name).sorted() == ["ntp_192.0.2.7", "protocol-47_192.0.2.2"])
        #expect(network.mitigations == ["ddos_discard_ntp_192.0.2.7"])
        #expect(try refusal(network) == .tunnel(network.detector.tunnels[0]))
    }

    @Test("forged GRE never becomes a tunnel", arguments: [1, 50, 1 << 20], [1e5, 1e6])
    func forged(sources: Int, packets: Double) throws {
        var network = Simulation(try automatic())
        network.set(
            try key("192.0.2.7", "ntp"), packets: packets, bytes: 486,
            change: gre { IPAddress(v4: 0x6440_0000 + UInt32($0 % sources)) })
        network.run(seconds: 70)
        #expect(network.detector.tunnels == [])
        #expect(network.detector.attacks.map(\.key.name) == (packets > 3e5 ? ["protocol-47_192.0.2.2"] : []))
        #expect(network.mitigations.count == (sources > 1 ? network.detector.attacks.count : 0))
        #expect(network.detector.attacks.allSatisfy { network.detector.needsApproval($0) == (sources == 1) })
    }

    @Test("TCP to unprotected addresses in an undeclared tunnel counts for the endpoint", arguments: [15.0, 62])
    func floodToUnprotectedAddresses(age: Double) throws {
        var network = try learned(seconds: age)
        let wrap = gre()
        network.set(try key("192.0.2.7", "tcp"), packets: 1e6) { sample, number in
            sample.packet.destination = IPAddress(v4: 0x0808_0808)
            wrap(&sample, number)
        }
        network.run(seconds: 3)
        #expect(network.detector.attacks.map(\.key.name) == ["protocol-47_192.0.2.2"])
        #expect(try refusal(network) != nil && network.mitigations == [])
    }

    @Test("a tunnel that cannot be learned is filtered only with approval", arguments: [47, 4, 41])
    func unlearnable(protocolNumber: Int) throws {
        var network = Simulation(try automatic())
        let flood = try key("192.0.2.2", "protocol-\(protocolNumber)")
        network.set(flood, packets: 1e6) { sample, number in
            if number % 20 != 0 { sample.packet.source = IPAddress(v4: 0xC633_6401 + UInt32(number % 2)) }
        }
        network.run(seconds: 10)
        let attack = try #require(network.attack(flood))
        #expect(attack.steps == [] && network.mitigations == [] && network.detector.needsApproval(attack))
        #expect(attack.tunnelWarning?.contains("undeclared tunnel") == true)
        _ = network.detector.decide(.mitigate, about: flood)
        #expect(network.mitigations != [])
    }

    @Test("a route over a learned endpoint needs approval", arguments: [Policy.Action.blackhole, .divert])
    func routeOverLearnedEndpoint(action: Policy.Action) throws {
        var network = try learned()
        network.detector.policy.actions = [action]
        network.detector.policy.divert.nextHop = IPAddress("198.51.100.77")
        network.detector.policy.blackhole.nextHop = IPAddress("198.51.100.66")
        let flood = try key("192.0.2.2", "ntp")
        network.set(flood, packets: 1e5)
        network.run(seconds: 3)
        let attack = try #require(network.attack(flood))
        #expect(network.mitigations == [] && network.detector.needsApproval(attack))
        #expect(attack.tunnelWarning?.contains("cut off a learned tunnel") == true)
        _ = network.detector.decide(.mitigate, about: flood)
        #expect(network.mitigations == ["ddos_\(action.rawValue)_ntp_192.0.2.2"])
    }

    @Test func oneForgedSourceBesideADeclaredTunnelIsFiltered() throws {
        var network = try declared()
        network.set(try key("192.0.2.7", "ntp"), packets: 1e6, change: gre { _ in IPAddress(v4: 0x6440_0001) })
        network.run(seconds: 2)
        #expect(network.mitigations == [Self.pass, "ddos_discard_protocol-47_192.0.2.2"])
    }

    @Test func aHookIsToldWhichTunnelToSpare() throws {
        var network = try declared()
        network.detector.policy.actions = [.hook]
        let flood = try key("192.0.2.2", "protocol-47")
        network.set(flood, packets: 1e6)
        network.run(seconds: 3)
        let attack = try #require(network.attack(flood))
        #expect(attack.action == .hook)
        #expect(attack.tunnelWarning == "a filter must spare the tunnel from 198.51.100.1 to 192.0.2.2")
    }

    @Test func aBotnetWithTCPInsideIsFiltered() throws {
        var network = try learned()
        network.set(
            try key("192.0.2.7", "tcp"), packets: 1e6, change: gre { IPAddress(v4: 0x6440_0000 + UInt32($0 % 50)) })
        network.run(seconds: 70)
        #expect(network.mitigations == [Self.pass, "ddos_discard_protocol-47_192.0.2.2"])
    }

    @Test func aSuddenNewTunnelIsReportedAndNotFiltered() throws {
        var network = Simulation(try automatic())
        network.set(try key("192.0.2.9", "tcp"), packets: 1000)
        network.run(seconds: 20)
        network.set(try key("192.0.2.128/25", "tcp"), packets: 6e5, change: gre())
        network.run(seconds: 70)
        #expect(network.events == ["began protocol-47_192.0.2.2"])
        #expect(network.detector.tunnels.map(\.state) == [.provisional] && network.mitigations == [])
        network.detector.policy.learnsTunnels = false
        network.run(seconds: 2)
        #expect(network.mitigations.count == 1 && network.detector.tunnels == [])
    }

    @Test func aFloodDuringTheProbationDoesNotCutOffTheTunnel() throws {
        var network = try learned(seconds: 15)
        network.set(try key("192.0.2.7", "ntp"), packets: 5e6, change: gre())
        network.run(seconds: 30)
        #expect(try refusal(network) != nil && network.mitigations == [])
    }

    @Test func theNextLeaderKnowsTheTunnel() throws {
        var network = Simulation(try automatic())
        network.detector.restore(tunnels: try learned().detector.establishedTunnels)
        network.set(try key("192.0.2.7", "ntp"), packets: 1e6, change: gre())
        network.run(seconds: 2)
        #expect(network.detector.attacks.map(\.key.name) == ["ntp_192.0.2.7"])
        network.set(try key("192.0.2.7", "ntp"), packets: 0)
        network.now += 32 * 86_400
        network.run(seconds: 1)
        #expect(network.detector.establishedTunnels.isEmpty)
    }

    @Test("without inner headers, as in short sampled headers, a known tunnel is not filtered")
    func withoutPayload() throws {
        var network = try declared()
        network.set(try key("192.0.2.2", "protocol-47"), packets: 1e6) { sample, _ in
            sample.packet.source = Self.scrubber
        }
        network.run(seconds: 3)
        #expect(try refusal(network) != nil && network.mitigations == [])
    }

    @Test func fragmentsOfATunnelAreNoFloodAndPassARuleAgainstOne() throws {
        var network = try declared()
        network.set(try key("192.0.2.2", "fragment"), packets: 1e5, bytes: 80) { sample, _ in
            sample.packet.source = Self.scrubber
        }
        network.run(seconds: 3)
        #expect(network.events == [])
        network.set(try key("192.0.2.2", "fragment"), packets: 1e5)
        network.run(seconds: 3)
        #expect(network.mitigations == [Self.pass, "ddos_discard_fragment_192.0.2.2"])
    }

    @Test func aLinkThatTheTunnelFillsDoesNotBlackholeTheVictim() throws {
        var network = try declared()
        network.detector.policy.actions = [.discard, .blackhole]
        network.detector.policy.blackhole.nextHop = IPAddress("198.51.100.66")
        let flood = try key("192.0.2.7", "ntp")
        let wrap = gre()
        // Every second sample is from behind the decapsulation, where the rule works.
        network.set(flood, packets: 2e6) { sample, number in
            if number % 2 == 0 { wrap(&sample, number) } else { sample.isDiscarded = true }
        }
        let start = network.now
        network.run(seconds: 1)
        network.detector.record(LinkUse(begin: start - 30, end: start - 5, share: 0.3, speed: 10e9), of: flood)
        network.run(seconds: 5)
        network.detector.record(LinkUse(begin: start, end: network.now, share: 1, speed: 10e9), of: flood)
        network.run(seconds: network.detector.policy.patience + 1)
        #expect(network.mitigations == ["ddos_discard_ntp_192.0.2.7"])
    }

    @Test func aTunnelWithFragmentsIsEstablished() throws {
        var network = Simulation(try automatic())
        network.set(try key("192.0.2.128/25", "tcp"), packets: 1e5, change: gre())
        network.set(try key("192.0.2.2", "fragment"), packets: 1e5, bytes: 80) { sample, _ in
            sample.packet.source = Self.scrubber
        }
        network.run(seconds: 62)
        #expect(network.events == [] && network.detector.tunnels.map(\.state) == [.established])
    }

    @Test func forgedAttacksOnHostsDoNotHideARealCarpet() throws {
        var network = try learned()
        network.set(try key("192.0.2.0/29", "ntp"), packets: 4e5, change: gre())
        network.run(seconds: 5)
        #expect(network.mitigations == [])
        // Below the thresholds of each host, and above those of their prefix.
        network.set(try key("192.0.2.0", "ntp"), packets: 1.4e5) { sample, number in
            sample.packet.destination = IPAddress(v4: 0xC000_0200 + UInt32(number % 8))
        }
        network.run(seconds: 15)
        #expect(network.attack(try key("192.0.2.0/24", "ntp"))?.action == .discard)
    }

    @Test func noRouteTakesAnEndpoint() throws {
        var network = try declared()
        network.detector.policy.actions = [.divert, .blackhole]
        network.detector.policy.divert.nextHop = IPAddress("198.51.100.77")
        network.detector.policy.blackhole.nextHop = IPAddress("198.51.100.66")
        for target in ["192.0.2.2", "192.0.2.7"] { network.set(try key(target, "ntp"), packets: 1e5) }
        network.run(seconds: 2)
        #expect(network.mitigations == ["ddos_blackhole_ntp_192.0.2.7"])
    }

    @Test func learnedTunnelsAreBounded() throws {
        var network = Simulation(try automatic { $0.groups[0].prefixes = [try prefix("192.0.0.0/16")] })
        for part in 0..<4 {
            network.set(try key("192.0.2.\(part)", "tcp"), packets: 100) { sample, number in
                let endpoint = IPAddress(v4: 0xC000_1000 + UInt32(100 * part + number % 100))
                sample.payload = TunnelPayload(sample.packet, greKey: nil)
                sample.packet = FloodPacket(source: Self.scrubber, destination: endpoint, kind: .gre, bytes: 1024)
            }
        }
        network.run(seconds: 70)
        #expect(network.detector.establishedTunnels.count == TunnelTable.establishedMax)
        #expect(network.detector.isTunnelTableFull)
    }

    @Test func payloadsAreAnOptionalFieldBetweenNodes() throws {
        var packet = FloodPacket(source: Self.scrubber, destination: Self.endpoint, kind: .udp, bytes: 100)
        packet.destinationPort = 9
        let native = FloodSample(packet, packets: 10, time: 1, agent: Self.endpoint, datagram: 1)
        var tunneled = native
        tunneled.time = 2
        gre(key: .max)(&tunneled, 0)
        let tap = SampleTap(SamplePoll(protected: AddressRanges([]), serial: 0, previous: 0))
        for sample in [native, tunneled] { tap.add(sample) }
        let batch = tap.take(SamplePoll(protected: AddressRanges([]), serial: 1, previous: 0), at: 3)
        #expect(try SampleBatch(wireBytes: batch.encoded(.tagged), .tagged).samples == [native, tunneled])
    }
}
