// Many thresholds on one metric: each says what it would say alone, and a sample looks at the value once for all.

import DatagramBuilding
import FlowLanguage
import SeededRandom
import ShardEngine
import Testing

@Suite struct ManyThresholds {
    private static func threshold(_ number: Int, _ random: inout SeededGenerator) -> ActiveThreshold {
        let metric = ["rate", "last", "ifspeed"][number % 3]
        let level =
            metric == "ifspeed"
            ? Double.random(in: 0...10_000, using: &random) : Double.random(in: 10...3_000, using: &random)
        return ActiveThreshold(
            name: "t\(number)", metric: metric, level: level, byFlow: random.chance(2),
            timeoutSeconds: [0, 0.5, 4][number / 3 % 3])
    }

    @Test(arguments: seeds(6)) func eachSaysWhatItWouldSayAlone(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let thresholds = (10..<40).map { ManyThresholds.threshold($0, &random) }
        let flows = try [("rate", "bytes"), ("last", "last:bytes")].map {
            try ActiveFlow.named($0.0, FlowDefinition(keys: ["ipsource"], value: $0.1, t: 0.3))
        }
        let together = Sender()
        let alone = thresholds.map { _ in Sender() }
        for sender in [together] + alone { sender.shard.setFlows(flows) }
        together.shard.setThresholds(thresholds)
        for (sender, threshold) in zip(alone, thresholds) { sender.shard.setThresholds([threshold]) }
        var events = 0
        for number in 1...150 as ClosedRange<UInt32> {
            let pause = Double.random(in: 0.01...(random.chance(10) ? 3 : 0.2), using: &random)
            let key = UInt32.random(in: 1...3, using: &random)
            let bytes = UInt32.random(in: 1...20, using: &random) * 50
            let speed = UInt64.random(in: 1...10, using: &random) * 1_000
            let isCounter = random.chance(4)
            if number == 75 {
                // States move with their thresholds.
                together.shard.setThresholds(
                    [ActiveThreshold(name: "a", metric: "rate", level: 1e12)] + thresholds.dropFirst(3))
            }
            for sender in [together] + alone {
                if isCounter {
                    sender.counters(after: pause, .interface(4, speed: speed))
                } else {
                    sender.send(after: pause, .packet(number, from: key, bytes: bytes))
                }
            }
            let told = together.shard.takeOutbox().events
            let expected = alone.dropFirst(number < 75 ? 0 : 3).flatMap { $0.shard.takeOutbox().events }
            #expect(told.sorted { $0.threshold < $1.threshold } == expected, "seed \(seed), sample \(number)")
            for metric in ["rate", "last", "ifspeed"] {
                let names = told.filter { $0.metric == metric }.map(\.threshold)
                #expect(names == names.sorted(), "of one value in the order of the thresholds")
            }
            events += told.count
        }
        #expect(events > 30)
    }

    /// Of 1,000 datagrams. Unit: seconds of this thread's processor time.
    private func cost(thresholds count: Int, byFlow: Bool) throws -> Double {
        let sender = Sender()
        sender.shard.setFlows([try .named("f", FlowDefinition(keys: ["ipsource"], value: "bytes"))])
        sender.shard.setThresholds(
            (0..<count).map { ActiveThreshold(name: "t\($0)", metric: "f", level: 1e9 + Double($0), byFlow: byFlow) })
        let datagrams = (1...1_000 as ClosedRange<UInt32>).map { number in
            Datagram(agent: sender.agent, sequence: number, uptime: number, [.packet(number, from: number % 10)]).bytes
        }
        let start = processorSeconds
        for datagram in datagrams {
            sender.shard.ingest(datagram.span.bytes, udpSource: sender.agent, arrival: sender.now)
        }
        return processorSeconds - start
    }

    @Test(arguments: [true, false]) func oneLookDoesForAll(byFlow: Bool) throws {
        let one = try (0..<3).map { _ in try cost(thresholds: 1, byFlow: byFlow) }.min() ?? 0
        let many = try (0..<3).map { _ in try cost(thresholds: 1_000, byFlow: byFlow) }.min() ?? 0
        #expect(many < 4 * one, "\(one) s with one, \(many) s with a thousand")
    }
}
