// Many thresholds with filters are indexed. Each has the events that it has alone, without an index.

import Bytes
import DatagramBuilding
import FlowLanguage
import Labels
import MetricCatalogue
import QueryScope
import SeededRandom
import SFlow
import ShardEngine
import Testing

@Suite struct FilterIndexTests {
    private static let agents: [IPAddress] = ["10.0.0.1", "10.0.0.2", "2001:db8::1"].compactMap { IPAddress($0) }
    private static let patterns: [(name: String, patterns: [String])] = [
        ("agent", ["10.0.0.1", "10.0.0.2", "[2001:0db8::1]", "10.*"]),
        ("ifname", ["swp1", "swp2", "swp3", "uplink", "swp*"]),
        ("ifindex", ["1", "2.0", "3e0", "nan", "*3"]),
        ("label.rack", ["r1", "r2", "", "r*"]),
    ]

    private static func threshold(_ number: Int, _ random: inout SeededGenerator) -> ActiveThreshold {
        var pairs: [(name: String, pattern: String)] = []
        for (name, all) in patterns where random.chance(2) {
            pairs += all.shuffled(using: &random).prefix(.random(in: 1...2, using: &random)).map { (name, $0) }
        }
        return ActiveThreshold(
            name: "t\(number)", metric: random.chance(2) ? "last" : "ifspeed",
            level: .random(in: 0...1_000, using: &random), filter: RowFilter(grouping: pairs, in: .standard),
            timeoutSeconds: random.chance(2) ? 0 : 2)
    }

    private static func sender(_ thresholds: [ActiveThreshold]) throws -> Sender {
        let sender = Sender()
        sender.shard.setFlows([try .named("last", FlowDefinition(keys: ["ipsource"], value: "last:bytes", t: 0.3))])
        sender.shard.setThresholds(thresholds)
        var labels = LabelTable()
        labels.devices[agents[0]] = DeviceLabels(name: "leaf1", labels: ["rack": "r1"], ports: [2: ["rack": "r2"]])
        sender.shard.memory.labels = labels
        sender.shard.memory.assignedNames[agents[1]] = AssignedNames(ports: ["swp2": "uplink"])
        return sender
    }

    @Test(arguments: seeds(6)) func eachHasTheEventsThatItHasAlone(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let thresholds: [ActiveThreshold] = (10..<70).map { Self.threshold($0, &random) }
        let together: Sender = try Self.sender(thresholds)
        let alone: [Sender] = try thresholds.map { try Self.sender([$0]) }
        var eventCount = 0
        for number in 1...120 as ClosedRange<UInt32> {
            let agent: IPAddress = Self.agents.shuffled(using: &random)[0]
            let port = UInt32.random(in: 1...3, using: &random)
            let value = UInt32.random(in: 1...20, using: &random) * 50
            let isCounter: Bool = random.chance(2)
            for sender in [together] + alone {
                sender.agent = agent
                if isCounter {
                    sender.counters(
                        after: 0.2, of: .port(port), .interface(port, speed: UInt64(value)), .portName("swp\(port)"))
                } else {
                    sender.send(after: 0.2, .packet(number, at: .port(port), from: 1, bytes: value))
                }
            }
            let events = together.shard.takeOutbox().events
            #expect(events == alone.flatMap { $0.shard.takeOutbox().events }, "seed \(seed), sample \(number)")
            eventCount += events.count
        }
        #expect(eventCount > 50)
    }
}
