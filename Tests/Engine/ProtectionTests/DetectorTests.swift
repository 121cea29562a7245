import Bytes
import FloodSampling
import Packets
import SeededRandom
import Testing

@testable import Protection

struct DetectorTests {
    @Test("an attack begins, is acted on, and ends with what was done")
    func life() throws {
        var network = Simulation(try automatic())
        let ntp = try key("192.0.2.1", "ntp")
        network.set(ntp, packets: 50)
        network.run(seconds: 12)
        #expect(network.events == [])
        network.set(ntp, packets: 900_000)
        network.run(seconds: 0.2)
        #expect(network.events == ["began ntp_192.0.2.1"])
        #expect(network.mitigations == ["ddos_discard_ntp_192.0.2.1"])
        let usual = try #require(network.attack(ntp)?.usual)
        #expect((40...60).contains(usual.packets))
        network.run(seconds: 5)
        network.set(ntp, packets: 0)
        network.run(seconds: 9)
        #expect(network.mitigations.count == 1)
        network.run(seconds: 12)
        #expect(network.events == ["began ntp_192.0.2.1", "ended ntp_192.0.2.1"])
        #expect(network.mitigations == [])
        #expect(network.detector.past.map(\.key) == [ntp])
    }

    @Test("an attack over a prefix is one even if no address is above its limit")
    func carpet() throws {
        var network = Simulation(try automatic())
        network.set(try key("192.0.2.0/24", "dns"), packets: 800_000, bytes: 100)
        network.run(seconds: 2)
        #expect(network.events == ["began dns_192.0.2.0_24"])
        #expect(network.mitigations == ["ddos_discard_dns_192.0.2.0_24"])
    }

    @Test("an attack on one address is none on its prefix, nor on everything to the address")
    func explained() throws {
        var network = Simulation(try automatic())
        network.set(try key("192.0.2.7", "dns"), packets: 5e6)
        network.set(try key("192.0.2.0/24", "dns"), packets: 5e4)
        network.run(seconds: 3)
        #expect(network.events == ["began dns_192.0.2.7"])
    }

    @Test("a host that is still attacked does not prolong the mitigation of its prefix, and keeps a rule without a gap")
    func remainingHost() throws {
        var network = Simulation(try automatic())
        network.set(try key("192.0.2.0/24", "dns"), packets: 800_000, bytes: 100)
        network.run(seconds: 5)
        network.set(try key("192.0.2.7", "dns"), packets: 1e6)
        network.run(seconds: 5)
        network.set(try key("192.0.2.0/24", "dns"), packets: 0)
        for _ in 0..<100 {
            network.run(seconds: 0.2)
            #expect(network.mitigations.count == 1)
        }
        #expect(network.mitigations == ["ddos_discard_dns_192.0.2.7"])
    }

    @Test(
        "samples of unknown direction add up over ports, but never to more than the real rate",
        arguments: [(2, 36_000.0), (8, 112_000)])
    func undirected(_ ports: Int, _ sampled: Double) throws {
        var network = Simulation(try automatic())
        network.set(try key("192.0.2.7", "ntp"), packets: sampled, bytes: 486) {
            $0.viewpoint = .undirectedPort(UInt16($1 % ports))
        }
        network.run(seconds: 30)
        #expect(network.mitigations == (ports == 8 ? ["ddos_discard_ntp_192.0.2.7"] : []))
    }

    @Test("an attack is detected among the samples of thousands of agents and addresses, in bounded memory")
    func crowd() throws {
        let detector = Detector(try automatic())
        var random = SeededGenerator(seed: 1)
        var names: [String] = []
        for poll in 0..<25 {
            let now = 1000 + 0.2 * Double(poll)
            let samples = (0..<4000).map { index in
                // A carpet attack of four times the threshold, through one agent.
                let isAttack = poll >= 15 && index % 50 == 0
                let target = IPAddress(v6High: 0x2001_0DB8 << 32, low: random.next())
                return FloodSample(
                    FloodPacket(
                        source: IPAddress(v6High: 0x3FFF << 48, low: 1), destination: target, kind: .syn, bytes: 64),
                    packets: 1000,
                    time: Int64((now + Double(index) * 0.00005) * 1e9),
                    agent: IPAddress(v4: isAttack ? 1 : .random(in: 2...3000, using: &random)),
                    datagram: UInt32(poll * 4000 + index))
            }
            for case .began(let attack) in detector.observe(samples, at: now + 0.2) { names.append(attack.key.name) }
            #expect(detector.tracks.count < 100_000)
        }
        #expect(names == ["syn_2001-db8--_48"])
    }

    @Test("partial data proves an attack but never its end, and neither does silence")
    func partial() throws {
        var network = Simulation(try automatic())
        let udp = try key("2001:db8::7", "udp")
        network.set(udp, packets: 1e6)
        network.run(seconds: 5, isComplete: false)
        #expect(network.mitigations == ["ddos_discard_udp_2001-db8--7"])
        network.set(udp, packets: 0)
        network.run(seconds: 100, isComplete: false)
        network.run(seconds: 100, hasDatagrams: false)
        #expect(network.events == ["began udp_2001-db8--7"])
        #expect(network.mitigations.count == 1)
    }

    @Test("pulses are one attack; one that returns is held for longer")
    func pulses() throws {
        var network = Simulation(try automatic())
        let ssdp = try key("192.0.2.1", "ssdp")
        for _ in 0..<5 {
            network.set(ssdp, packets: 1e6)
            network.run(seconds: 3)
            network.set(ssdp, packets: 0)
            network.run(seconds: 6)
        }
        #expect(network.events == ["began ssdp_192.0.2.1"])
        network.run(seconds: 12)
        #expect(network.events.last == "ended ssdp_192.0.2.1")
        network.set(ssdp, packets: 1e6)
        network.run(seconds: 1)
        network.set(ssdp, packets: 0)
        network.run(seconds: 15)
        #expect(network.mitigations.count == 1)
        network.run(seconds: 12)
        #expect(network.mitigations == [])
    }

    @Test("a person decides in the mode ask, and nothing is done in the mode watch")
    func modes() throws {
        var network = Simulation(try automatic { $0.mode = .ask })
        let icmp = try key("192.0.2.1", "icmp")
        network.set(icmp, packets: 1e6)
        network.run(seconds: 2)
        #expect(network.mitigations == [])
        let isKnown = network.detector.decide(.mitigate, about: icmp)
        #expect(isKnown)
        #expect(network.mitigations == ["ddos_discard_icmp_192.0.2.1"])
        network.detector.policy.mode = .watch
        #expect(network.mitigations == [])
        let isOtherKnown = network.detector.decide(.mitigate, about: try key("192.0.2.2", "icmp"))
        #expect(!isOtherKnown)
    }

    @Test("another process goes on from the names of what is in force")
    func takeOver() throws {
        var first = Simulation(try automatic())
        let flood = try key("2001:db8::7", "memcached")
        first.set(flood, packets: 1e6)
        first.run(seconds: 1)
        var second = Simulation(try automatic())
        second.now = first.now
        second.detector.resume(mitigations: first.defined, at: second.now)
        #expect(second.detector.mitigations == first.detector.mitigations)
        second.set(flood, packets: 1e6)
        second.run(seconds: 3)
        #expect(second.events.filter { $0.hasPrefix("began") } == [])
        #expect(second.detector.mitigations == first.detector.mitigations)
        second.set(flood, packets: 0)
        second.run(seconds: 20)
        #expect(second.mitigations == [])
    }

    @Test("an event in the log starts no mitigation until traffic confirms it")
    func forgedEvent() throws {
        var network = Simulation(try automatic())
        let flood = try key("192.0.2.7", "ntp")
        network.detector.resume(reported: flood, load: Load(packets: 1e6), began: network.now, at: network.now)
        network.run(seconds: 3)
        #expect(network.mitigations == [])
        network.set(flood, packets: 1e6)
        network.run(seconds: 1)
        #expect(network.mitigations == ["ddos_discard_ntp_192.0.2.7"])
    }

    @Test("rules narrow to a few sources and one port, and widen for good when the attack does")
    func focus() throws {
        var network = Simulation(try automatic())
        let udp = try key("192.0.2.1", "udp")
        func send(ports: Int) {
            network.set(udp, packets: 2e6) { sample, number in
                sample.packet.source = IPAddress(v4: 0xC633_6401 + UInt32(number % 2))
                sample.packet.destinationPort = 80 + UInt16(number / 2 % ports)
            }
        }
        send(ports: 1)
        network.run(seconds: 1)
        #expect(network.mitigations == ["ddos_discard_udp_192.0.2.1"])
        network.run(seconds: 4)
        #expect(
            network.mitigations == [
                "ddos_discard_udp_192.0.2.1_from_198.51.100.1", "ddos_discard_udp_192.0.2.1_from_198.51.100.2",
            ])
        let match = try #require(network.defined["ddos_discard_udp_192.0.2.1_from_198.51.100.1"])
        #expect(match.contains(.init("source", "198.51.100.1")) && match.contains(.init("destination-port", "=80")))
        let second = Simulation(try automatic())
        second.detector.resume(mitigations: network.defined, at: second.now)
        #expect(second.detector.mitigations == network.detector.mitigations)
        for ports in [2, 1] {
            send(ports: ports)
            network.run(seconds: ports == 2 ? 0.4 : 20)
            #expect(network.mitigations == ["ddos_discard_udp_192.0.2.1"])
        }
    }

    @Test("one datagram is no attack, whatever it claims and however often it comes")
    func oneDatagram() throws {
        var network = Simulation(try automatic())
        network.set(try key("192.0.2.1", "ntp"), packets: 14_000)
        network.set(try key("192.0.2.0/24", "ntp"), packets: 1e12) { sample, _ in sample.datagram = .max }
        network.run(seconds: 30)
        #expect(network.events == [])
    }

    @Test("a UDP flood from the source ports that the main rule omits gets a second rule")
    func omittedPorts() throws {
        var network = Simulation(try automatic())
        network.set(try key("192.0.2.1", "udp"), packets: 5e6) { sample, _ in sample.packet.sourcePort = 80 }
        network.run(seconds: 1)
        #expect(network.mitigations == ["ddos_discard_udp_192.0.2.1", "ddos_discard_udp_192.0.2.1_ports"])
    }

    @Test("the number of sources is estimated beyond those that were sampled")
    func sources() throws {
        var network = Simulation(try automatic())
        var random = SeededGenerator(seed: 1)
        let ntp = try key("192.0.2.1", "ntp")
        network.set(ntp, packets: 1e6) { sample, _ in
            sample.packet.source = IPAddress(v4: .random(in: 1...2000, using: &random))
        }
        network.run(seconds: 10)
        #expect((1400...2800).contains(try #require(network.attack(ntp)).load.sources))
    }

    @Test("the threshold for sources, and excluded sources")
    func sourceRules() throws {
        var network = Simulation(
            try automatic {
                $0.thresholds["syn"] = Thresholds(sources: 20)
                $0.excludedSources = [try prefix("203.0.113.0/24")]
            })
        network.set(try key("192.0.2.1", "syn"), packets: 1e6) { sample, number in
            sample.packet.source = IPAddress(v4: UInt32(number % 10))
        }
        network.set(try key("192.0.2.2", "syn"), packets: 100)
        network.set(try key("192.0.2.3", "ntp"), packets: 1e6) { sample, _ in
            sample.packet.source = IPAddress(v4: 0xCB00_7101)
        }
        network.run(seconds: 3)
        #expect(network.mitigations == ["ddos_discard_syn_192.0.2.2"])
    }

    @Test("a threshold for a group applies to all its prefixes together")
    func groupThreshold() throws {
        var network = Simulation(try automatic { $0.groups[0].groupThresholds["ntp"] = Thresholds(packets: 20_000) })
        network.set(try key("192.0.2.0/24", "ntp"), packets: 16_000)
        network.run(seconds: 10)
        #expect(network.events == [])
        network.set(try key("2001:db8::/48", "ntp"), packets: 16_000)
        network.run(seconds: 10)
        #expect(
            network.mitigations == [
                "ddos_discard_ntp_192.0.2.0_24_group", "ddos_discard_ntp_192.0.2.0_24_group_to_2001-db8--_48",
            ])
        let second = Simulation(network.detector.policy)
        second.detector.resume(mitigations: network.defined, at: second.now)
        #expect(second.detector.mitigations == network.detector.mitigations)
    }

    @Test("host attacks beyond maxRules become one on their prefix, and one that outlasts it keeps a rule")
    func mergeAndSplit() throws {
        var network = Simulation(try automatic { $0.rulesMax = 2 })
        for host in 1...3 {
            network.set(try key("192.0.2.\(host)", "ntp"), packets: host == 1 ? 60_000 : 1e6)
            network.run(seconds: 3)
        }
        #expect(network.mitigations == ["ddos_discard_ntp_192.0.2.0_24"])
        for host in 2...3 { network.set(try key("192.0.2.\(host)", "ntp"), packets: 0) }
        for _ in 0..<100 {
            network.run(seconds: 0.2)
            #expect(network.mitigations.count == 1)
        }
        #expect(network.mitigations == ["ddos_discard_ntp_192.0.2.1"])
    }

    @Test("an ignored attack stays ignored after a failover, also inside a mitigated prefix")
    func ignored() throws {
        var network = Simulation(try automatic())
        let host = try key("192.0.2.1", "ntp")
        network.detector.resume(.ignore, about: host, at: network.now)
        network.set(host, packets: 1e6)
        network.run(seconds: 20)
        #expect(network.mitigations == [])
        network.set(try key("192.0.2.0/24", "ntp"), packets: 1e6)
        network.run(seconds: 2)
        #expect(network.mitigations == ["ddos_pass_any_192.0.2.1", "ddos_discard_ntp_192.0.2.0_24"])
    }
}
