import Bytes
import Packets
import SeededRandom
import Testing

@testable import Protection

struct BaselineTests {
    private static let hour = 3600.0

    /// Everything that was ever seen, looked through for each question.
    private struct Reference {
        var seen: [(hour: Int, series: Baseline.Series, load: Load)] = []
        var watched: [(hour: Int, group: String)] = []

        private func isAlike(_ past: Int, _ hour: Int) -> Bool {
            (1...7).contains { day in abs(hour - 24 * day - past) <= 1 }
        }

        func groups(at hour: Int) -> Set<String> { Set(watched.filter { isAlike($0.hour, hour) }.map(\.group)) }

        func expectation(of series: Baseline.Series, at hour: Int) -> Baseline.Expectation {
            var expectation = Baseline.Expectation()
            for one in seen where one.series == series && one.hour < hour && one.hour >= hour - 169 {
                expectation.ever = expectation.ever.joined(with: one.load)
                if isAlike(one.hour, hour) { expectation.now = expectation.now.joined(with: one.load) }
            }
            return expectation
        }
    }

    @Test("the most of each hour and of the week", arguments: 0..<10)
    func reference(_ seed: Int) {
        var random = SeededGenerator(seed: seed)
        var baseline = Baseline()
        var reference = Reference()
        var now = 1.7e9
        let all = ["web", "games"].flatMap { group in
            [FloodKind.udp, .syn].flatMap { kind in
                [true, false].map { Baseline.Series(group: group, kind: kind, isOfHosts: $0) }
            }
        }
        for step in 0..<1500 {
            // Now and then nobody watches, for up to some days.
            let isAway = random.chance(100)
            now +=
                isAway
                ? Double.random(in: 0...90, using: &random) * BaselineTests.hour : .random(in: 0...2000, using: &random)
            let hour = Baseline.hour(at: now)
            let series = all.randomElement(using: &random) ?? all[0]
            baseline.note(group: series.group, at: now)
            reference.watched.append((hour, series.group))
            if random.chance(2) {
                let load = Load(
                    packets: .random(in: 0...1000, using: &random).rounded(),
                    bits: .random(in: 0...1e6, using: &random).rounded(),
                    sources: 7)
                baseline.note(load, of: series, at: now)
                reference.seen.append((hour, series, load))
            }
            guard step % 20 == 0 else { continue }
            let (groups, loads) = baseline.expectations(at: hour)
            #expect(groups == reference.groups(at: hour), "seed \(seed), step \(step)")
            for series in all {
                #expect(
                    loads[series] ?? .init() == reference.expectation(of: series, at: hour),
                    "seed \(seed), step \(step)")
            }
            #expect(baseline.hours.count <= 170)
        }
    }

    /// Half a minute of each hour.
    private func pass(hours: Int, _ network: inout Simulation, packets: (Int) -> Double) throws {
        for _ in 0..<hours {
            network.now = (network.now / BaselineTests.hour).rounded(.down) * BaselineTests.hour + BaselineTests.hour
            network.set(try key("192.0.2.1", "ntp"), packets: packets(Baseline.hour(at: network.now) % 24))
            network.run(seconds: 30)
        }
    }

    @Test("limits follow the time of the day, and are not below the floor")
    func limits() throws {
        let policy = try automatic {
            $0.learn = 4
            $0.floor = 0.2
        }
        var network = Simulation(policy)
        let site = policy.groups[0]
        func limit(_ kind: FloodKind, isOfHosts: Bool = true) -> Double? {
            network.detector.thresholds(of: kind, isOfHosts: isOfHosts, in: site).packets
        }
        let usual = { (hour: Int) in hour == 12 ? 3000.0 : 500 }
        try pass(hours: 20, &network, packets: usual)
        #expect(limit(.amplification(port: 123)) == 20_000, "a day has to pass first")
        while Baseline.hour(at: network.now) % 24 != 12 || limit(.amplification(port: 123)) == 20_000 {
            try pass(hours: 1, &network, packets: usual)
        }
        #expect((12_000...12_004).contains(limit(.amplification(port: 123)) ?? 0))
        #expect(limit(.syn) == 4000, "the floor")
        #expect(limit(.syn, isOfHosts: false) == 20_000, "the floor of prefixes")
        #expect(limit(.tcp) == nil)
        try pass(hours: 6, &network, packets: usual)
        #expect(limit(.amplification(port: 123)) == 4000, "more than there ever was, and the floor")
        #expect(network.events == [])
        // Another process goes on with it.
        var second = Simulation(policy)
        second.now = network.now
        second.detector.restore(network.detector.baseline)
        for one in ["ntp", "syn"] { second.set(try key("192.0.2.9", one), packets: 7000) }
        second.run(seconds: 5)
        #expect(second.events == ["began ntp_192.0.2.9", "began syn_192.0.2.9"])
    }

    @Test("attacks are not learned, unless a person says that they are none")
    func attacks() throws {
        let ntp = try key("192.0.2.1", "ntp")
        let series = Baseline.Series(group: "site", kind: ntp.kind, isOfHosts: true)
        for isAttack in [true, false] {
            var network = Simulation(try automatic { $0.learn = 4 })
            network.set(ntp, packets: 1000)
            network.run(seconds: 30)
            network.set(ntp, packets: 1e6)
            network.run(seconds: 1)
            _ = network.detector.decide(isAttack ? .none : .ignore, about: ntp)
            network.run(seconds: 30)
            let learned = try #require(network.detector.baseline.hours.values.first?.loads[series]?.packets)
            #expect(isAttack ? abs(learned - 1000) <= 1 : learned > 9e5)
        }
    }
}
