// Ports that are idle or dark by design, and similar ones that are not.

import AgentRecords
import Bytes
import DatagramBuilding
import NetworkTopology
import Testing

@testable import FabricHealth

private let polls = stride(from: 0 as UInt64, through: 100, by: 20)

@Suite struct StandbyTests {
    /// The first member is 70 % utilized, and the second sends nothing.
    @Test(
        arguments: [(0x3D, 0x3D, true), (0x3D, 0x05, false), (0xBC, 0xA0, false), (0x02, 0x02, false)]
            as [(UInt8, UInt8, Bool)])
    func anIdleLAGMemberCountsIfItIsDistributing(first: UInt8, second: UInt8, isImbalanced: Bool) {
        var network = Network()
        for time in polls {
            network.poll(
                Double(time), "a", 1, .init(sent: 8_750_000 * time),
                records: [lagRecord(actor: 1, partner: 2, aggregate: 6, state: first)])
            network.poll(Double(time), "a", 2, records: [lagRecord(actor: 1, partner: 2, aggregate: 6, state: second)])
        }
        #expect(network.report().problems.map(\.kind) == (isImbalanced ? [.lagImbalance] : []))
    }

    /// Packets per second on the second of two parallel links, and the port at which routed packets were sampled: idle,
    /// flooding towards a blocked port, lightly used, a backup route, and a next hop to which no flow is hashed now.
    @Test(
        arguments: [
            (1, 1, nil, false), (5_000, 0, nil, false), (5_000, 5_000, nil, true), (0, 0, 1, false), (0, 0, 2, true),
        ]
            as [(Int, Int, UInt32?, Bool)])
    func anIdleLinkCountsIfPacketsWereRoutedOverIt(sent: Int, received: Int, routed: UInt32?, isImbalanced: Bool) throws
    {
        var network = Network()
        for time in polls {
            for device in ["a", "b"] { network.describe(Double(time), device) }
            network.poll(Double(time), "a", 1, .init(received: 100_000 * time, sent: 8_750_000 * time))
            network.poll(Double(time), "a", 2, .init(received: UInt64(received) * time, sent: UInt64(sent) * time))
            for port: UInt32 in 1...2 { network.poll(Double(time), "b", port) }
        }
        if let routed { network.receive("b", routed, routedFrame(1, 2)) }
        let report = network.report(topology: try Topology(links: ["one": "a:swp1 b:swp1", "two": "a:swp2 b:swp2"]))
        #expect(report.problems.map(\.kind) == (isImbalanced ? [.ecmpImbalance] : []))
    }

    /// The TTLs of the hosts at the leaves a and b, for five seconds and afterwards. The spines have a little external
    /// traffic.
    @Test(
        arguments: [([63, 64], [64, 64]), ([63, 64], [63, 64]), ([63, 63], [64, 64]), ([63, 63], [63, 63])]
            as [([UInt8], [UInt8])])
    func leavesWhoseHostsRoute(a: [UInt8], b: [UInt8]) throws {
        var network = Network()
        for time in polls {
            for device in ["a", "b", "c", "d"] {
                network.describe(Double(time), device)
                for port: UInt32 in 1...3 {
                    let packets = (port == 3 && device > "b" ? 1_000 : 100_000) * time
                    network.poll(Double(time), device, port, .init(received: packets, sent: packets))
                }
            }
        }
        for (leaf, ttls) in [("a", a), ("b", b)] {
            network.receive(leaf, 3, routedFrame(1, 2, ttl: ttls[0]), times: [1, 3, 5])
            network.receive(leaf, 3, routedFrame(1, 2, ttl: ttls[1]), times: Array(stride(from: 10, to: 90, by: 10)))
        }
        let links = ["ac": "a:swp1 c:swp1", "ad": "a:swp2 d:swp1", "bc": "b:swp1 c:swp2", "bd": "b:swp2 d:swp2"]
        #expect(
            network.report(topology: try Topology(links: links)).survey.groups(of: nil, ListPage()).listed.map(
                \.members[0].location.node) == [
                    "a", "b",
                ])
    }
}

@Suite struct OpticsTests {
    /// A port of 100 Gb/s whose module has a minimum of 40 µW. With eight lanes, it is a leg of a breakout.
    @Test(
        arguments: [
            ([600, 580, 610, 590], nil), ([600, 100, 610, 590], .warning), ([600, 45, 610, 590], .warning),
            ([600, 0, 610, 590], .warning), ([30, 30, 30, 30], .warning), ([150, 35, 150, 150], .warning),
            ([35], .warning),
            ([600, 580, 0, 0, 0, 1, 0, 0], nil), ([600, 580, 60, 70, 600, 600, 0, 0], nil),
            ([600, 20, 0, 0, 0, 0, 0, 0], .warning),
        ] as [([UInt32], FabricProblem.Severity?)])
    func receivePower(microwatts: [UInt32], severity: FabricProblem.Severity?) {
        let module = Framed(10) { record in
            for word in [1, UInt32(microwatts.count), 3_300, 35_000, UInt32(microwatts.count)] { record.u32(word) }
            for (lane, power) in zip(1..., microwatts) {
                for word in [UInt32(lane), 7_000, 600, 100, 2_000, 850, power, 40, 2_000, 850] { record.u32(word) }
            }
        }
        var network = Network()
        for time in polls { network.poll(Double(time), "a", 1, records: [module]) }
        #expect(network.report().problems.map(\.severity) == [severity].compactMap(\.self))
    }
}
