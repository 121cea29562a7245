import Bytes
import FloodSampling
import Packets
import SeededRandom
import Testing

@testable import Protection

struct SafetyTests {
    @Test("exceptions, short prefixes and partners are safe")
    func examples() throws {
        let policy = try automatic {
            $0.exceptions = [AddressPrefix("192.0.2.53")].compactMap(\.self)
            $0.partners = [AddressPrefix("198.51.100.0/24")].compactMap(\.self)
            $0.lengthMin = 28
            $0.actions = [.blackhole, .discard]
            $0.blackhole.nextHop = IPAddress("198.51.100.66")
        }
        var network = Simulation(policy)
        for (target, packets) in [("192.0.2.53", 1e7), ("192.0.2.7", 1e7), ("192.0.2.0/24", 2e6)] {
            network.set(try key(target, "udp"), packets: packets, bytes: 100)
            network.run(seconds: 2)
        }
        #expect(
            network.detector.attacks.map(\.key.name).prefix(3) == [
                "udp_192.0.2.53", "udp_192.0.2.7", "udp_192.0.2.0_24",
            ])
        #expect(network.mitigations == ["ddos_pass_198.51.100.0_24_192.0.2.7", "ddos_discard_udp_192.0.2.7"])
    }

    /// Whatever comes, in any order, with any policy.
    @Test(arguments: 0..<20)
    func always(_ seed: Int) throws {
        var random = SeededGenerator(seed: seed)
        let hosts =
            (0..<12).map { "192.0.2.\($0)" } + (0..<4).map { "2001:db8::\($0)" } + [
                "192.0.2.0/24", "2001:db8::/48", "203.0.113.1",
            ]
        let kinds = FloodKind.names.filter { $0 != "total" } + ["protocol-47"]
        func some(_ random: inout SeededGenerator) -> Policy {
            var policy = (try? automatic()) ?? Policy()
            policy.mode = Policy.Mode.allCases.randomElement(using: &random) ?? .watch
            policy.rulesMax = Int.random(in: 0...6, using: &random)
            policy.lengthMin = Int.random(in: 24...32, using: &random)
            policy.lengthMin6 = Int.random(in: 40...128, using: &random)
            policy.hold = Double.random(in: 1...20, using: &random)
            policy.patience = Double.random(in: 1...5, using: &random)
            policy.actions = Policy.Action.allCases.shuffled(using: &random).prefix(
                Int.random(in: 0...5, using: &random)
            ).map(\.self)
            if random.chance(2) { policy.blackhole.nextHop = IPAddress("198.51.100.66") }
            if random.chance(2) { policy.divert.nextHop = IPAddress("198.51.100.77") }
            if random.chance(2) { policy.redirect = .init("redirect-as", "65000:100") }
            policy.exceptions = (0..<3).compactMap { _ in AddressPrefix(hosts.randomElement(using: &random) ?? "") }
            if random.chance(2) {
                policy.partners = ["198.51.100.0/24", "2001:db8:1::/48"].compactMap { AddressPrefix($0) }
            }
            return policy
        }
        var network = Simulation(some(&random))
        for step in 0..<120 {
            if random.chance(40) { network.detector.policy = some(&random) }
            if random.chance(3) {
                let flow = try key(hosts.randomElement(using: &random) ?? "", kinds.randomElement(using: &random) ?? "")
                network.set(flow, packets: random.chance(3) ? 0 : pow10(random.next() % 9))
            }
            if let attacked = network.detector.attacks.map(\.key).randomElement(using: &random), random.chance(5) {
                _ = network.detector.decide(random.chance(2) ? .mitigate : .ignore, about: attacked)
            }
            network.run(seconds: random.chance(20) ? 3 : 0.2, isComplete: !random.chance(8))
            check(network.detector, "seed \(seed), step \(step)")
        }
    }

    @Test("routes have the next hop and the communities of each upstream; diversion announces the covering /24")
    func upstreams() throws {
        var network = Simulation(
            try automatic {
                var transit = Policy.Upstream(neighbor: "transit")
                (transit.divert.nextHop, transit.divert.largeCommunities) = (IPAddress("198.51.100.9"), "64500:1:2")
                ($0.actions, $0.upstreams, $0.allNeighbors) = ([.divert], [transit], ["edge", "transit"])
                ($0.divert.nextHop, $0.divert.communities) = (IPAddress("198.51.100.8"), "64500:7")
            })
        network.set(try key("192.0.2.7", "ntp"), packets: 1e6)
        network.run(seconds: 1)
        let common = [RuleMember("prefix", "192.0.2.0/24")]
        let communities = RuleMember("communities", "64500:7")
        #expect(network.detector.mitigations.map(\.neighbors) == [["transit"], ["edge"]])
        #expect(
            network.detector.mitigations.map(\.content) == [
                .route(
                    common + [.init("nexthop", "198.51.100.9"), communities, .init("largecommunities", "64500:1:2")]),
                .route(common + [.init("nexthop", "198.51.100.8"), communities]),
            ])
        network.detector.policy.groups[0].prefixes = [try prefix("192.0.2.0/25")]
        #expect(network.mitigations == [], "half of the /24 is not ours to announce")
    }

    private func check(_ detector: Detector, _ context: String) {
        let policy = detector.policy
        let all = detector.mitigations
        let passes = all.filter(\.isPass).compactMap(\.match)
        #expect(all.count - passes.count <= policy.rulesMax, "\(context)")
        #expect(Set(all.map(\.name)).count == all.count, "\(context)")
        #expect(policy.mode != .watch || all.isEmpty, "\(context)")
        for mitigation in all where !mitigation.isPass {
            let members: [RuleMember]
            let comment: Comment = "\(context): \(mitigation.name)"
            switch mitigation.content {
            case .rule(let match, _): members = match
            case .route(let route): members = route
            }
            guard
                let target = members.first(where: { $0.name == "destination" || $0.name == "prefix" }).flatMap({
                    AddressPrefix($0.text)
                })
            else {
                Issue.record(comment)
                continue
            }
            let isRule = mitigation.match != nil
            let isDiversion = mitigation.name.hasPrefix("ddos_divert")
            for exception in policy.exceptions where exception.overlaps(target) {
                #expect(
                    isRule && !exception.contains(target) && passes.contains([.init("destination", "\(exception)")]),
                    comment)
            }
            #expect(policy.group(of: target) != nil, comment)
            guard !isDiversion else { continue }
            #expect(target.length >= (target.address.isIPv6 ? policy.lengthMin6 : policy.lengthMin), comment)
            #expect(detector.attacks.contains { $0.key.target == target }, comment)
            for partner in policy.partners where partner.address.isIPv6 == target.address.isIPv6 {
                #expect(
                    isRule && passes.contains([.init("destination", "\(target)"), .init("source", "\(partner)")]),
                    comment)
            }
        }
    }

    private func pow10(_ exponent: UInt64) -> Double { (0..<exponent).reduce(1.0) { power, _ in 10 * power } }
}
