// The port, direction and sampling rate of flow samples that do not state them.

import AgentRecords
import Bytes
import DatagramBuilding
import Definitions
import JSON
import NetworkTopology
import SFlow
import ShardEngine
import Testing

@Suite struct SamplePorts {
    private let sender = Sender()
    private static let bridge = DataSource(classNumber: 2, index: 1_000)
    /// Output values of a sample that takes the fast path, and of one that does not: flooded to several ports.
    private static let outputs: [UInt32] = [4, 0x8000_0000]

    /// Each flow as "data source: key".
    private var flows: [String] {
        guard let view = sender.view() else { return [] }
        return view.agent.sortedSources.flatMap { source in
            (view.topKeys(ofFlow: "f", source: source) ?? []).map { "\(view.agent.sources[source]): \($0.key)" }
        }
    }

    private func setTopology(linkAt port: String) throws {
        let text = "{nodes:{a:{agent:'10.0.0.1'}},links:{l:{node1:'a',port1:'\(port)',node2:'b',port2:'p'}}}"
        sender.shard.setTopology(try Topology(json: try RelaxedJSON.parse(Array(text.utf8), sizeMax: 1 << 20)))
    }

    /// swp1 and swp2 are the members of bond0 (10); swp3 has the subinterface 30.
    private func sendInterfaces() {
        for (index, name) in [(1, "swp1"), (2, "swp2"), (3, "swp3"), (10, "bond0"), (11, "bond0.7"), (30, "swp3.100")]
            as [(UInt32, String)]
        {
            sender.counters(
                after: 0, of: .port(index), .portName(name),
                .record("lag_port_stats", ["attachedAggID": index < 3 ? 10 : 0]))
        }
    }

    @Test(arguments: [bridge, .port(0), DataSource(classNumber: 1, index: 100)], outputs)
    func samplesOfBridgesBelongToTheInputPort(source: DataSource, output: UInt32) throws {
        sender.shard.setFlows([try ActiveFlow("f", keys: ["null:direction", "datasource"])])
        try setTopology(linkAt: "up")
        sender.send(.sampled(1, source, input: 3, output: output), .sampled(2, source, input: 0, output: output))
        #expect(Set(flows) == ["3: ingress,\(source)", "\(source): null,\(source)"])
        #expect(sender.view()?.hosts().map(\.ifIndex) == [3])
        #expect(sender.view()?.agent.instances.map(\.lost) == [0], "the sequence numbers stay with the data source")
    }

    @Test(
        arguments: [
            (3, 500, 600, "ingress"), (3, 30, 1, "ingress"), (3, 0, 0, "ingress"), (1, 10, 3, "ingress"),
            (10, 2, 3, "ingress"),
            (1, 11, 10, "ingress"), (3, 1, 30, "egress"), (1, 3, 10, "egress"), (10, 3, 2, "egress"),
            (2, 3, 11, "egress"),
            (3, 0x3FFF_FFFF, 600, "egress"),
        ] as [(UInt32, UInt32, UInt32, String)])
    func samplesThatNameASubinterfaceOrLAG(port: UInt32, input: UInt32, output: UInt32, direction: String) throws {
        sender.shard.setFlows([try ActiveFlow("f", keys: ["direction"])])
        sendInterfaces()
        sender.send(after: 1, .sampled(1, .port(port), input: input, output: output))
        #expect(flows == ["\(port): \(direction)"])
    }

    @Test func anInputWithItsOwnSamplesIsAnotherPort() throws {
        sender.shard.setFlows([try ActiveFlow("f", keys: ["direction"])])
        sender.send(.sampled(1, .port(1), input: 1, output: 600), .sampled(1, .port(2), input: 1, output: 600))
        #expect(flows == ["1: ingress", "2: egress"])
    }

    @Test(arguments: ["bond0", "swp1", "swp2"]) func aLAGIsOneLink(named: String) throws {
        sender.shard.setFlows([try ActiveFlow("f", keys: ["null:[link:inputifindex]"])])
        try setTopology(linkAt: named)
        sendInterfaces()
        for port: UInt32 in [1, 2, 3, 10] { sender.send(after: 0, .sampled(1, .port(port), input: port, output: 4)) }
        #expect(flows == ["1: l", "2: l", "3: null", "10: l"])
        let view = try #require(sender.view())
        #expect(view.hosts().map(\.ifIndex) == [3])
        #expect(
            view.agent.sortedSources.filter { view.portClass($0) == .core }.map { view.ifIndex(ofSource: $0) } == [
                1, 2, 10,
            ])
    }

    /// Open vSwitch reports an LACP key instead of an ifIndex, and two bridges may use the same.
    @Test func theLAGsOfOpenVSwitchHaveNoInterface() throws {
        try setTopology(linkAt: "p1")
        for (index, bridge, key) in [(1, 1, 3), (2, 1, 3), (3, 1, 0), (4, 2, 3)] as [(UInt32, UInt64, UInt64)] {
            sender.counters(
                after: 0, of: .port(index), .interface(index), .portName("p\(index)"),
                .record("of_port", ["datapath_id": bridge]),
                .record("lag_port_stats", ["attachedAggID": key]))
        }
        let view = try #require(sender.view())
        #expect(view.agent.sortedSources.map(view.portClass) == [.core, .core, .edge, .edge])
    }

    /// The pool wraps, a sample is lost, and the pool is reset: none of that changes the rate.
    @Test(arguments: outputs) func aSamplingRateOfZeroIsDerivedFromThePool(output: UInt32) throws {
        sender.shard.setFlows([
            try ActiveFlow("f", value: "last:samplingrate"), try ActiveFlow("frames", value: "frames", t: 1),
        ])
        for number: UInt32 in 1...20 where number != 9 {
            let pool = (number < 15 ? UInt32.max - 20_000 : 1 << 31) &+ 4_000 * number
            sender.send(after: 30, .sampled(number, .port(3), input: 3, output: output, rate: 0, pool: pool))
            #expect(sender.number("f", at: .port(3)) == (number == 1 ? 1 : 4_000), "sample \(number)")
        }
        #expect(sender.number("frames", at: .port(3)).map { isNear($0, 4_000) } == true)
        #expect(sender.view()?.agent.instances.map(\.declaredSamplingRate) == [0])
    }

    @Test func singleSamplesWithoutARateAndAgentsWithoutAPool() throws {
        sender.shard.setFlows([try ActiveFlow("f", value: "last:samplingrate")])
        for number: UInt32 in 1...9 {
            sender.send(
                .sampled(number, .port(3), input: 3, output: 4, rate: number % 3 == 0 ? 0 : 500, pool: 500 * number),
                .sampled(number, .port(4), input: 4, output: 3, rate: 0, pool: 0))
            #expect(sender.number("f", at: .port(3)) == 500)
            #expect(sender.number("f", at: .port(4)) == 1)
        }
    }
}
