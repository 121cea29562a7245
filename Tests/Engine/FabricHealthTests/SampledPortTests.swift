// Agents that name LAGs, report headers as they arrived, or cut them short.

import AgentRecords
import Bytes
import CountingAnalysis
import DatagramBuilding
import JSON
import PacketBuilding
import Testing

@testable import FabricHealth
@testable import NetworkModel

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
        #expect(Inventory([device]).unsampledPorts(of: 0) == unsampled)
    }

    /// Release 0.5 listed each port that samples did not name.
    @Test(arguments: [([6], []), ([1, 2], [2]), ([1, 6], [1])] as [([UInt32], [UInt32])])
    func aReleasedRecordHasOnePortForALAG(listed: [UInt32], unsampled: [UInt32]) throws {
        let ports = listed.map { "'\($0)':{since:1000}" }.joined(separator: ",")
        let text = """
            {pollingInterval:20000,firstSeen:1000,lastSeen:2000,lagOfMember:{'1':6},usedPorts:[1,2,6],
            unsampledPorts:{\(ports)}}
            """
        let read = try #require(StoredInventory.Switch(record: try RelaxedJSON.parse(Array(text.utf8), sizeMax: .max)))
        #expect(read.unsampledPorts.keys.sorted() == unsampled)
        #expect(StoredInventory.Switch(record: read.record) == read)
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

    /// swp2 samples only on egress, swp3 leads to a host that also talks to others, and swp4 is a trunk.
    @Test func bridgedFramesAreAsSent() {
        var network = Network()
        network.switches("a")
        network.receive("a", 1, routedFrame(11, 12, ttl: 64), times: [1])
        network.sample("a", at: 2, routedFrame(11, 12, ttl: 64), input: 1, output: 2, times: [2, 3, 4, 5, 6])
        for time in stride(from: 10.0, to: 60, by: 10) {
            for (port, neighbor, vlan) in [(3, 13, nil), (4, 14, 10)] as [(UInt32, Int, UInt32?)] {
                let start = time + 4 * Double(port - 3)
                let frame = routedFrame(11, 13, ttl: 64)
                network.receive("a", 1, frame, times: [start])
                network.receive("a", port, routedFrame(neighbor, 19, ttl: 64), times: [start + 1])
                network.sample("a", at: port, frame, input: 1, output: port, vlan: vlan, times: [start + 2])
            }
        }
        #expect(network.report().survey.inventory.devices.first?.ports[1].frames.samples == 5)
    }

    @Test func egressSamplesAreUsedAgainAfterAnHour() {
        var network = Network()
        for time in stride(from: 0.0, through: 3_800, by: 100) { network.switches("a", at: time) }
        network.receive("a", 1, routedFrame(11, 1, ttl: 64), times: [1])
        network.receive("a", 2, routedFrame(2, 1), times: [1])
        network.sample("a", at: 2, routedFrame(11, 1, ttl: 64), input: 1, output: 2, times: [2, 3, 4, 5])
        network.sample("a", at: 3, routedFrame(1, 13), input: 1, output: 3, times: [10, 3_700])
        let ports = network.report(evaluatingEvery: 100).survey.inventory.devices.first?.ports
        #expect(ports?.prefix(3).map(\.frames.samples) == [1, 1, 1])
    }

    @Test func theHalvesOfAnMLAGArePairedAfterARestart() {
        var network = Network()
        for time in [0.0, 10, 20, 30] {
            for name in ["a", "b"] {
                network.describe(time, name)
                network.poll(time, name, 1, records: [lagRecord(actor: 1, partner: 11, aggregate: 101)])
                network.poll(time, name, 2, records: [lagRecord(actor: 1, partner: 12, aggregate: 102)])
                network.poll(time, name, 3)
                network.receive(name, 3, routedFrame(13, 1, ttl: 64), output: 1, times: [time])
            }
        }
        network.poll(45, "a", 3)
        let report = network.report(restartingAt: 40)
        var known = KnownPorts()
        known.addLinks(of: report.survey.graph, report.liveness.inventory) { _ in true }
        for agent in network.agents.values { #expect(known.unlinkedLAGs[agent] == [1: 1, 101: 1, 2: 2, 102: 2]) }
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
        var verdict = PathVerdict(FlowPath([first], drops: [], survey), source: [], destination: [], during: 0..<hour)
        verdict.checkCounters { _ in PortTimeline() }
        #expect(verdict.status == .unknown)
        #expect(verdict.summary.hasPrefix("The sampled headers of b are too short"))
    }

    @Test func aFewOddPacketsAreNoDefect() {
        #expect(chain(atB: shortFrame, times: [5, 6, 7, 8]).report().survey.headerDefectsJSON == nil)
    }

    @Test(arguments: [(1.0, true), (10, false)])
    func unreadableHeadersAreADefectOnlyAsALargeShare(interval: Double, isDefect: Bool) {
        var network = Network()
        network.switches("a")
        let malformed = ethernet(0x0800, zeros(40))
        network.receive("a", 1, routedFrame(1, 2), times: (1...100).map { 2 * Double($0) })
        network.receive("a", 2, malformed, times: Array(stride(from: 1, to: 200, by: 2 * interval)))
        let defects = network.report().survey.inventory.devices.map { $0.facts?.headerDefect }
        #expect(defects == [isDefect ? .unreadable : nil])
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
