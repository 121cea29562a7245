// The pretests of an endpoint's filter change neither the samples that pass nor how they are counted.

import Bytes
import DatagramBuilding
import Definitions
import FlowLanguage
import Labels
import SeededRandom
import SFlow
import ShardEngine
import Testing

@Suite struct EndpointPretestTests {
    private static func table(at agent: IPAddress, _ random: inout SeededGenerator) throws -> LabelTable {
        func labels() -> LabelSet {
            ["tenant", "site"].reduce(into: [:]) { $0[$1] = ["a", "b", nil, nil].shuffled(using: &random)[0] }
        }
        var table = LabelTable()
        var ports: [UInt32: LabelSet] = [:]
        for port in 1...4 as ClosedRange<UInt32> {
            ports[port] = labels().merging(["kind": port < 4 ? "host" : "fabric"]) { $1 }
            table.hosts[IPAddress(v4: port)] = LabelTable.AccessPort(agent: agent, ifIndex: port)
        }
        table.devices[agent] = DeviceLabels(name: "leaf1", labels: labels(), ports: ports)
        table.prefixes = PrefixLabels([try #require(AddressPrefix("0.0.0.4/31")): ["tenant": "a", "site": "a"]])
        table.segments[try #require(NetworkSegment("vlan10"))] = labels()
        return table
    }

    @Test(arguments: seeds(12), EndpointFilter.Endpoint.allCases)
    func theSameSamplesPass(seed: UInt64, endpoint: EndpointFilter.Endpoint) throws {
        var random = SeededGenerator(seed: seed)
        let sender = Sender()
        let table: LabelTable = try Self.table(at: sender.agent, &random)
        sender.shard.memory.labels = table
        let names: [String] = random.chance(3) ? ["label.tenant", "label.site"] : ["label.tenant"]
        // A condition with a wildcard has no pretest, and this one matches nothing.
        let definitions: [FlowDefinition] = try [["a"], ["a", "z*"]].map { values in
            let selector = try LabelSelector(names.flatMap { name in values.map { (name: name, value: $0) } })
            let filter: String = EndpointFilter(selector, in: table).filter(for: endpoint).text
            return FlowDefinition(keys: ["bytes"], value: "last:bytes", filter: filter, n: 1_000)
        }
        let (fast, slow) = (definitions[0], definitions[1])
        #expect(fast.hasChangingFilter == slow.hasChangingFilter && fast.pathDependence == slow.pathDependence)
        #expect(fast.filterInputs == slow.filterInputs && fast.keyWithAcceptedDefault == slow.keyWithAcceptedDefault)

        sender.shard.setFlows([try .named("fast", fast), try .named("slow", slow)])
        sender.shard.setThresholds(
            ["fast", "slow"].map { ActiveThreshold(name: $0, metric: $0, level: 0, byFlow: true) })
        var passedCount = 0
        for number in 1...150 as ClosedRange<UInt32> {
            let port: DataSource = .port(.random(in: 1...5, using: &random))
            let (from, to) = (UInt32.random(in: 1...7, using: &random), UInt32.random(in: 1...7, using: &random))
            // Each sample is a flow of its own, and so has an event if it passes.
            sender.send(
                after: 0.01,
                .packet(number, port, from: from, to: to, frameBytes: 100 + number, isEgress: random.chance(2)))
            let passed: [String] = sender.shard.takeOutbox().events.map(\.threshold)
            #expect(passed.isEmpty || passed.sorted() == ["fast", "slow"], "seed \(seed), sample \(number)")
            passedCount += passed.count
        }
        #expect(passedCount > 0)
    }
}
