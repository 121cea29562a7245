import Bytes
import FloodSampling
import Packets
import SeededRandom
import Testing

@testable import Protection

@Suite struct RateTests {
    private static let flood = 2e6, start = 1000.0

    /// Five switches in series. Each sends a datagram when it is full, after a second, and with its counters.
    private func samples(perSecond: Double, seconds: Double, seed: UInt64) throws -> [FloodSample] {
        var random = SeededGenerator(seed: seed)
        let ntp = try key("192.0.2.7", "ntp")
        let packet = FloodPacket(source: IPAddress(v4: 9), destination: ntp.target.address, kind: ntp.kind, bytes: 1000)
        let tick = 0.1 / perSecond
        let begin = Self.start + .random(in: 0..<1, using: &random)
        var held = [[Double]](repeating: [], count: 5)
        var sent: [FloodSample] = []
        for time in stride(from: begin, to: Self.start + seconds, by: tick) {
            for agent in held.indices {
                let draw = Double.random(in: 0..<1, using: &random)
                if draw < perSecond * tick { held[agent].append(time) }
                let hasCounters = draw > 1 - tick
                guard let oldest = held[agent].first else { continue }
                guard held[agent].count == 7 || time - oldest > 1 || hasCounters else { continue }
                let sample = FloodSample(
                    packet, packets: Self.flood / perSecond, time: Int64(time * 1e9),
                    agent: IPAddress(v4: UInt32(agent)), datagram: UInt32(sent.count))
                sent += held[agent].map { _ in sample }
                held[agent] = []
            }
        }
        return sent
    }

    /// The first rate and the final peak of each of many floods, relative to the truth and in ascending order.
    private func rates(perSecond: Double, seconds: Double, count: UInt64) throws -> (first: [Double], peak: [Double]) {
        var first: [Double] = []
        var peak: [Double] = []
        for seed in 0..<count {
            let detector = Detector(try automatic())
            var pending = try samples(perSecond: perSecond, seconds: seconds, seed: seed)[...]
            for now in stride(from: Self.start, to: Self.start + seconds, by: 0.2) {
                let due = pending.prefix { Double($0.time) <= now * 1e9 }
                pending.removeFirst(due.count)
                for case .began(let attack) in detector.observe(Array(due), at: now) where attack.key.target.isHost {
                    let bound = attack.peak.packets * (1.5 + (attack.peakError ?? 0))
                    #expect(attack.isRateMinimum || bound > Self.flood, "a rate that is much too low must say so")
                    first.append(attack.peak.packets / Self.flood)
                }
            }
            let attack = try #require(detector.attacks.first)
            #expect(attack.peak.packets >= attack.load.packets)
            peak.append(attack.peak.packets / Self.flood)
        }
        return (first.sorted(), peak.sorted())
    }

    @Test func fewSamplesDoNotMultiplyTheFirstRate() throws {
        let first = try rates(perSecond: 12, seconds: 3, count: 300).first
        #expect(first.allSatisfy { (0.3...2).contains($0) })
        #expect((0.7...1.2).contains(first[first.count / 2]))
    }

    @Test func datagramsThatAreSentTogetherAreNoBurst() throws {
        let ntp = try key("192.0.2.7", "ntp")
        let packet = FloodPacket(source: IPAddress(v4: 9), destination: ntp.target.address, kind: ntp.kind, bytes: 1000)
        let oneSecond = (0..<UInt32(12)).map {
            FloodSample(
                packet, packets: Self.flood / 12, time: Int64(Self.start * 1e9), agent: IPAddress(v4: 1),
                datagram: $0 / 7)
        }
        let detector = Detector(try automatic())
        _ = detector.observe(oneSecond, at: Self.start)
        let attack = try #require(detector.attacks.first)
        #expect(abs(attack.peak.packets / Self.flood - 1) < 0.05)
    }

    @Test func peakIsNotTheLargestSamplingError() throws {
        #expect(try rates(perSecond: 12, seconds: 30, count: 20).peak.allSatisfy { (0.9...1.4).contains($0) })
    }

    @Test(arguments: 0..<UInt64(12))
    func peakIsNotBelowTheMean(seed: UInt64) throws {
        let seconds = 40.0
        let detector = Detector(try automatic())
        var pending = try samples(perSecond: 130, seconds: seconds, seed: seed)[...]
        for now in stride(from: Self.start, to: Self.start + seconds, by: 1) {
            let due = pending.prefix { Double($0.time) <= now * 1e9 }
            pending.removeFirst(due.count)
            _ = detector.observe(Array(due), at: now)
        }
        let attack = try #require(detector.attacks.first)
        let rates = attack.moments.filter { $0.time > attack.began }.map(\.packets)
        #expect(attack.peak.packets >= rates.reduce(0, +) / Double(rates.count))
        // The peak of a few seconds can be a fifth too high by chance, and then states that margin.
        let error = try #require(attack.peakError)
        #expect(attack.peak.packets * (1 - error) < 1.1 * Self.flood)
    }

    @Test func manySamplesGiveTheRateWithinASecond() throws {
        let (first, peak) = try rates(perSecond: 1000, seconds: 2, count: 10)
        #expect((0.7...1.2).contains(first[first.count / 2]))
        #expect(peak.allSatisfy { (0.9...1.1).contains($0) })
    }

    @Test func samplingOnOneSideOfTheFilterIsReported() throws {
        let ntp = try key("192.0.2.7", "ntp")
        var network = Simulation(try automatic { $0.actions = [.limit, .discard] })
        network.set(ntp, packets: 500_000)
        network.run(seconds: 5)
        #expect(network.attack(ntp)?.mitigationWarning == nil)
        network.run(seconds: 10)
        #expect(network.attack(ntp)?.mitigationWarning?.contains("in front of the filter") == true)
        network.set(ntp, packets: 0)
        network.run(seconds: 5)
        #expect(network.attack(ntp)?.mitigationWarning?.contains("behind the filter") == true)
        network.set(ntp, packets: 500_000) { sample, _ in sample.isDiscarded = true }
        network.run(seconds: 2)
        #expect(network.attack(ntp)?.mitigationWarning == nil)
    }
}
