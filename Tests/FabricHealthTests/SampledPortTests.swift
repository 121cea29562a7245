// Agents that name LAGs, report headers as they arrived, or cut them short.

import AgentRecords
import Bytes
import DatagramBuilding
import NetworkModel
import PacketBuilding
import Testing

@testable import FabricHealth

@Suite struct SampledPortTests {
    /// swp1 is the member of the LAG 6, and swp2 an ordinary port. All are busy.
    @Test(arguments: [(1, [2]), (6, [2]), (2, [1])] as [(UInt32, [UInt32])])
    func aLAGAndItsMemberAreSampledTogether(sampled: UInt32, unsampled: [UInt32]) throws {
        var network = Network()
        let all: [UInt32] = [1, 2, 6]
        for port in all {
            network.poll(0, "a", port, records: port == 2 ? [] : [lagRecord(actor: 1, partner: 2, aggregate: 6)])
        }
        network.receive("a", sampled, routedFrame(2, 1, ttl: 64))
        var device = try #require(network.report().survey.inventory.devices.first)
        device.facts?.unsampledPorts = all.filter { $0 != sampled }
        #expect(device.unsampledPorts == unsampled)
    }

    /// a and b have the addresses 1 and 2, a link at swp2, and the hosts 11 and 12 at swp1.
    @Test func egressSamplesWithTheReceivedHeaderDoNotHideALink() {
        var network = Network()
        for time in [0.0, 10, 20] { network.switches("ab", at: time) }
        let earlier = Network.usualTimes.map { $0 - 0.5 }
        for (name, own, other) in [("a", 1, 2), ("b", 2, 1)] {
            let fromHost = routedFrame(10 + own, own, ttl: 64)
            network.receive(name, 1, fromHost, output: 2)
            network.receive(name, 2, routedFrame(other, own), output: 1)
            network.sample(name, at: 2, fromHost, input: 1, output: 2, times: earlier)
            network.sample(name, at: 1, routedFrame(other, own), input: 2, output: 1, times: earlier)
        }
        #expect(Array(network.discovered.keys) == ["a:swp2-b:swp2"])
    }

    private func chain(atB frame: Octets? = nil, times: [Double] = Network.usualTimes) -> Network {
        var network = Network()
        for time in [0.0, 10, 20] { network.switches("abc", at: time) }
        network.cable(("a", 2), ("b", 1), macs: (1, 2))
        network.cable(("b", 2), ("c", 1), macs: (3, 4))
        if let frame { network.receive("b", 3, frame, times: times) }
        return network
    }

    /// VXLAN, cut off after 64 bytes.
    private var shortFrame: Octets {
        let headers = Array(routedFrame(5, 6).prefix(34)) + udp(4000, 4789, length: 980)
        return headers + vxlan(1, ethernet(0x0800))
    }

    @Test func shortHeadersAreReportedAndSuggestNoLoss() throws {
        let network = chain(atB: shortFrame)
        let survey = network.report().survey
        #expect(survey.inventory.devices.map { $0.facts?.headerDefect } == [nil, .short(bytes: 64), nil])
        let first = PathSamples(
            agent: try #require(network.agents["a"]), input: 1, output: 2, isIngress: true, ttl: 64,
            bitsPerSecond: 1e9, samples: 3)
        var verdict = PathVerdict(FlowPath([first], drops: [], survey), source: [], destination: [])
        verdict.checkCounters(during: 100..<200) { _ in (packets: 1e6, discards: 0, errors: 0, utilization: 10) }
        #expect(verdict.status == .unknown)
        #expect(verdict.summary.hasPrefix("The sampled headers of b are too short"))
    }

    @Test func oneOddPacketIsNoDefect() {
        #expect(chain(atB: shortFrame, times: [5]).report().survey.headerDefectsJSON == nil)
    }

    /// A tunnel that inherits the TTL seems to have passed a router more.
    @Test(arguments: [0, 2, 7_000_000] as [UInt32]) func linksNumberTheHops(output: UInt32) throws {
        let network = chain()
        let samples = try zip(["a", "b", "c"], [64, 62, 61]).map { name, ttl in
            PathSamples(
                agent: try #require(network.agents[name]), input: 1, output: output, isIngress: true, ttl: ttl,
                bitsPerSecond: 1e9, samples: 100)
        }
        #expect(FlowPath(samples, drops: [], network.report().survey).steps.map(\.hop) == [1, 2, 3])
    }
}
