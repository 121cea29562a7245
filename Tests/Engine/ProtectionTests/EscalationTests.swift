import Bytes
import SeededRandom
import Testing

@testable import Protection

struct EscalationTests {
    private func escalating(_ steps: [Policy.Action] = [.limit, .discard, .blackhole]) throws -> Policy {
        try automatic {
            $0.actions = steps
            $0.blackhole.nextHop = IPAddress("198.51.100.66")
        }
    }

    @Test("one action after the other while the attack arrives, and back when it has ended")
    func upAndDown() throws {
        var network = Simulation(try escalating())
        let syn = try key("192.0.2.1", "syn")
        network.set(syn, packets: 1e6, bytes: 60)
        network.run(seconds: 1)
        #expect(network.mitigations == ["ddos_limit_syn_192.0.2.1"])
        network.run(seconds: 10)
        #expect(network.mitigations == ["ddos_discard_syn_192.0.2.1"])
        network.run(seconds: 10)
        #expect(network.mitigations == ["ddos_blackhole_syn_192.0.2.1"])
        let content = try #require(network.detector.mitigations.first?.content)
        #expect(
            content
                == .route([
                    .init("prefix", "192.0.2.1"), .init("nexthop", "198.51.100.66"), .init("communities", "blackhole"),
                ]))
        network.set(syn, packets: 0)
        network.run(seconds: 60)
        #expect(
            network.events == [
                "began syn_192.0.2.1", "discard syn_192.0.2.1", "blackhole syn_192.0.2.1", "discard syn_192.0.2.1",
                "limit syn_192.0.2.1",
                "ended syn_192.0.2.1",
            ])
        let steps = try #require(network.detector.past.first?.steps)
        #expect(steps.map(\.action) == [.limit, .discard, .blackhole, .discard, .limit, nil])
        #expect(network.mitigations == [])
    }

    @Test("what has become smaller is tried with less; what has not become smaller since is not")
    func eased() throws {
        var network = Simulation(try escalating([.discard, .blackhole]))
        let udp = try key("192.0.2.1", "udp")
        network.set(udp, packets: 9e6)
        network.run(seconds: 30)
        #expect(network.mitigations == ["ddos_blackhole_udp_192.0.2.1"])
        network.set(udp, packets: 1e6)
        // The rate is a mean over up to three seconds.
        network.run(seconds: network.detector.policy.hold + 3)
        #expect(network.mitigations == ["ddos_discard_udp_192.0.2.1"])
        network.run(seconds: 600)
        #expect(network.events.filter { $0.hasPrefix("discard") }.count == 1)
        #expect(network.mitigations == ["ddos_blackhole_udp_192.0.2.1"])
    }

    /// Behind the router that discards, nobody sees the attack; but it still fills the link before it.
    @Test("a link that stays full has the next action follow", arguments: [true, false])
    func link(_ wasFullBefore: Bool) throws {
        var network = Simulation(try escalating([.discard, .blackhole]))
        network.detector.policy.hold = 30
        let dns = try key("192.0.2.1", "dns")
        network.set(dns, packets: 1e6)
        network.run(seconds: 1)
        func count(_ share: Double, from begin: Double, to end: Double) {
            network.detector.record(LinkUse(begin: begin, end: end, share: share, speed: 10e9), of: dns)
        }
        count(wasFullBefore ? 0.95 : 0.3, from: network.now - 30, to: network.now - 5)
        network.set(dns, packets: 0)
        let before = network.now
        network.run(seconds: 5)
        // Most of this time was before the action: the link may have been empty since.
        count(0.8, from: before - 10, to: network.now)
        #expect(network.mitigations == ["ddos_discard_dns_192.0.2.1"])
        count(1, from: before, to: network.now)
        network.run(seconds: 6)
        #expect(network.mitigations == [wasFullBefore ? "ddos_discard_dns_192.0.2.1" : "ddos_blackhole_dns_192.0.2.1"])
    }

    /// An attack of hours behind filters of which only the later ones are enough: each attempt with less takes twice as
    /// long to come.
    @Test("actions do not alternate", arguments: 0..<6)
    func calm(_ seed: Int) throws {
        var random = SeededGenerator(seed: seed)
        let policy = try escalating()
        let needed = seed % 3
        let seconds = 1800
        var network = Simulation(policy)
        var steps: [(time: Double, step: Int)] = []
        let udp = try key("192.0.2.1", "udp")
        for second in 0..<seconds {
            let place = network.attack(udp).flatMap { $0.action.flatMap { policy.actions.firstIndex(of: $0) } } ?? -1
            // It comes in waves, too.
            let isThere = second % 40 < (seed < 3 ? 40 : 20)
            network.set(udp, packets: isThere && place < needed ? Double.random(in: 2e5...2e6, using: &random) : 0)
            network.run(seconds: 1)
            if place != steps.last?.step ?? -1 { steps.append((network.now, place)) }
        }
        let places = steps.map(\.step)
        let times = zip(steps, steps.dropFirst()).filter { $0.0.step >= 0 }.map { $1.time - $0.time }
        #expect(zip(places, places.dropFirst()).allSatisfy { abs($0 - $1) == 1 }, "\(places)")
        #expect(times.allSatisfy { $0 >= policy.patience - 1 }, "\(times)")
        // Ten seconds of calm, twenty, forty: after eight attempts the time is over.
        #expect(places.count { $0 == needed } <= 9, "\(places)")
    }
}
