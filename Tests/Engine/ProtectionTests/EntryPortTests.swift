import Bytes
import FloodSampling
import Testing

@testable import Protection

/// The threshold of NTP is 20,000 packets/s.
struct EntryPortTests {
    private let routers: Detector.Ports = Dictionary(uniqueKeysWithValues: (1...4).map { (IPAddress(v4: $0), [1]) })

    /// Each of four routers samples a quarter at its port 1.
    private func spread(_ packets: Double, to target: String = "192.0.2.7", in network: inout Simulation) throws {
        network.set(try key(target, "ntp"), packets: packets) { sample, number in
            sample.agent = IPAddress(v4: UInt32(1 + number % 4))
            sample.inputPort = 1
        }
    }

    @Test("the total is detected, measured, mitigated and withdrawn as that of one router")
    func sameAsOneRouter() throws {
        var (one, four) = (Simulation(try automatic()), Simulation(try automatic()))
        let victim: AttackKey = try key("192.0.2.7", "ntp")
        one.set(victim, packets: 60_000)
        try spread(60_000, in: &four)
        for poll in 0..<200 {
            if poll == 100 {
                one.set(victim, packets: 0)
                four.set(victim, packets: 0)
            }
            one.run(seconds: 0.2)
            four.run(seconds: 0.2)
            if four.detector.takeEntryPortRequest() { four.detector.use(entryPorts: routers, parallel: [routers]) }
            #expect(four.mitigations == one.mitigations, "poll \(poll)")
            if poll == 99 { #expect(abs(try #require(four.attack(victim)).load.packets - 60_000) < 600) }
        }
        #expect(four.events == ["began ntp_192.0.2.7", "ended ntp_192.0.2.7"])
    }

    @Test("samples count once at entry ports that become known later")
    func recount() throws {
        var network = Simulation(try automatic())
        try spread(60_000, in: &network)
        network.run(seconds: 8)
        #expect(network.events.isEmpty)
        network.detector.use(entryPorts: routers, parallel: [])
        network.run(seconds: 0.2)
        #expect(network.events == ["began ntp_192.0.2.7"])
        network.detector.use(entryPorts: routers, parallel: [routers])
        network.run(seconds: 5)
        #expect(abs(try #require(network.detector.attacks.first).peak.packets - 60_000) < 3_000)
    }

    @Test("hops in series are not added, and cause few requests")
    func series() throws {
        var network = Simulation(try automatic())
        try spread(60_000, in: &network)
        var requests: Int = 0
        for _ in 0..<600 {
            network.run(seconds: 0.2)
            guard network.detector.takeEntryPortRequest() else { continue }
            requests += 1
            network.detector.use(entryPorts: [IPAddress(v4: 1): [1]], parallel: [])
        }
        #expect(network.events.isEmpty)
        #expect((5...25).contains(requests))
    }

    @Test("ordinary traffic and single agents need no inference")
    func noRequest() throws {
        var network = Simulation(try automatic())
        try spread(10_000, in: &network)
        network.set(try key("192.0.2.8", "ntp"), packets: 60_000)
        network.run(seconds: 20)
        #expect(!network.detector.takeEntryPortRequest())
    }

    @Test("an inferred total does not prolong an automatic mitigation")
    func noProlongation() throws {
        var network = Simulation(try automatic())
        network.run(seconds: 0.2)
        network.detector.use(entryPorts: routers, parallel: [])
        try spread(400_000, in: &network)
        network.run(seconds: 5)
        #expect(network.mitigations.count == 1)
        try spread(40_000, in: &network)
        network.run(seconds: 30)
        #expect(network.mitigations.isEmpty)
        #expect(network.detector.needsApproval(try #require(network.detector.attacks.first)))
    }

    @Test("an inferred total needs approval until it is certain")
    func approval() throws {
        var network = Simulation(try automatic())
        try spread(60_000, in: &network)
        network.run(seconds: 0.2)
        network.detector.use(entryPorts: routers, parallel: [])
        network.run(seconds: 5)
        let attack: Attack = try #require(network.detector.attacks.first)
        #expect(network.detector.needsApproval(attack) && network.mitigations.isEmpty)
        #expect(attack.warning?.contains("needs approval") == true)
        network.detector.use(entryPorts: routers, parallel: [routers])
        network.run(seconds: 3)
        #expect(network.mitigations.count == 1 && network.detector.attacks.first?.warning == nil)
    }
}
