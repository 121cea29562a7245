// The graph follows changes without repeating its work, and knows what its ports lead to.

import Bytes
import DatagramBuilding
import JSON
import NetworkTopology
import SeededRandom
import Testing

@testable import AgentRecords
@testable import FabricHealth
@testable import NetworkModel

@Suite struct GraphTests {
    private static let names = "abcdefghijklmnopqrst"

    /// Each switch's swp1 leads to the next one's swp2.
    private func chain(until end: Double) -> Network {
        var network = Network()
        let names = Self.names.map(String.init)
        for time in stride(from: 0, through: end, by: 20) { network.switches(Self.names, at: time) }
        for index in names.indices.dropLast() {
            network.cable(
                (names[index], 1), (names[index + 1], 2), macs: (100 + index, 200 + index),
                times: [1, 2, 3, 4, end - 25])
        }
        return network
    }

    @Test func linksAreNotRediscoveredWhileNothingChanges() {
        var network = chain(until: 140)
        network.observe = { monitor, now in
            if now > epoch + 70 * second { #expect(monitor.tracker.builder.examinedPorts == 0) }
        }
        let seen = network.report().survey.discovered.map { $0.evidence[0].seen }
        #expect(seen == Array(repeating: epoch + 115 * second, count: 19))
    }

    @Test func aNewCableCostsOnlyItsNeighborhood() {
        var network = chain(until: 140)
        network.readsOnlyChanges = true
        network.cable(("a", 3), ("c", 3), macs: (1, 2), times: [101, 102, 103, 104])
        var read: [IPAddress?] = []
        var portCount = 0
        network.observe = { monitor, now in
            if now > epoch + 70 * second { read += monitor.changed }
            if now > epoch + 70 * second { portCount += monitor.readPortCount }
        }
        #expect(network.discovered["a:swp3-c:swp3"] == ["mac"])
        #expect(read == [network.agents["a"], network.agents["c"]])
        #expect(portCount == 2)

        network.readsOnlyChanges = false
        var examined = 0
        network.observe = { monitor, now in
            if now > epoch + 70 * second { examined += monitor.tracker.builder.examinedPorts }
        }
        #expect(network.discovered.count == 20)
        #expect(examined == 2)
    }

    @Test func linksOfNewSwitchesDoNotWaitForTheirOtherChanges() {
        var network = Network()
        network.readsOnlyChanges = true
        for name in ["a", "b"] { network.poll(0, name, 2) }
        for time in stride(from: 15.0, through: 115, by: 20) { network.switches("ab", at: time) }
        network.cable(("a", 1), ("b", 3), macs: (1, 2), times: [31, 32, 33, 34])
        var early: [[UInt32]] = []
        network.observe = { monitor, now in
            monitor.readsFramesFirst = now < epoch + 60 * second
            guard now == epoch + 40 * second else { return }
            early = monitor.tracker.report.survey.discovered.map { $0.ends.map(\.ifIndex) }
            #expect(monitor.tracker.report.liveness.inventory.switches.isEmpty && monitor.changed.count == 2)
            #expect(monitor.tracker.report.survey.hasPartlyReadDevices)
        }
        let report = network.report()
        #expect(early == [[1, 3]] && !report.survey.hasPartlyReadDevices)
        #expect(report.survey.discovered.map(\.name) == ["a:swp1-b:swp3"] && report.problems == [])
        #expect(report.liveness.inventory.switches.values.flatMap(\.links.values).map(\.peerPortName) == ["swp3"])
    }

    /// Cables, shared addresses and LLDP neighbors appear at random, and contradict each other.
    @Test(arguments: 0..<24 as Range<UInt64>) func incrementalDiscoveryEqualsACompleteOne(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        var network = chain(until: 300)
        let names = Self.names.map(String.init)
        var free = names.flatMap { name in (1...4 as ClosedRange<UInt32>).map { (name, $0) } }.shuffled(using: &random)
        var used: [(String, UInt32)] = [("a", 1)]
        for time in stride(from: 71.0, to: 270, by: 10) {
            let near = free.removeLast()
            if Bool.random(using: &random), let far = used.randomElement(using: &random) {
                network.receive(near.0, near.1, lldpFrame(far.0, "swp\(far.1)"), times: [time])
            } else if near.1 > 2, let index = free.lastIndex(where: { $0.1 > 2 }) {
                let macs = (Int.random(in: 95...103, using: &random), Int.random(in: 195...203, using: &random))
                // The evidence grows over several evaluations.
                let spacing = Double(Int.random(in: 1...9, using: &random))
                let times = (0..<4).map { time + spacing * Double($0) }
                network.cable(near, free.remove(at: index), macs: macs, times: times)
            }
            used.append(near)
        }
        network.readsOnlyChanges = seed.isMultiple(of: 2)
        network.observe = { monitor, now in
            var fresh = FabricTracker()
            fresh.survey(monitor.devices(allPorts: true, at: now), isComplete: true, topology: .empty, at: now)
            let links = [fresh, monitor.tracker].map { tracker in
                Dictionary(
                    uniqueKeysWithValues: tracker.report.survey.graph.confirmed.map {
                        ($0.ends, $0.evidence.map(\.kind))
                    })
            }
            #expect(monitor.tracker.report.survey.graph.known.isConsistent)
            // What idle counters show depends on the links that were known before.
            #expect(links[0] == links[1].filter { $0.value != [.counters] })
        }
        _ = network.report()
    }

    @Test func aReplacedLinkRetainsItsTimes() throws {
        var network = Network()
        for time in stride(from: 0.0, through: 120, by: 20) { network.switches("abc", at: time) }
        network.receive("a", 1, lldpFrame("b", "swp1"), times: [35])
        network.receive("a", 1, lldpFrame("c", "swp1"), times: [75])
        let stored = network.report(restartingAt: 100).liveness.inventory
        let record = try #require(network.agents["a"].flatMap { stored.switches[$0] })
        #expect(record.formerLinks.map(\.link.since) == [epoch + 40 * second])
        #expect(record.formerLinks.map(\.until) == [epoch + 80 * second])
        #expect(record.links[1]?.since == epoch + 80 * second)
    }

    @Test(arguments: [false, true]) func thePastHasTheLinksOfItsTime(onlyChanges: Bool) {
        var network = Network()
        network.readsOnlyChanges = onlyChanges
        for time in stride(from: 0.0, through: 160, by: 20) { network.switches("abcd", at: time) }
        for (peer, time) in [("b", 35.0), ("c", 75), ("d", 115)] {
            network.receive("a", 1, lldpFrame(peer, "swp1"), times: [time])
        }
        let report = network.report(restartingAt: 130)
        let names = [10, 60, 100, 150].map { report.survey(during: 0..<epoch + $0 * second).links.map(\.name) }
        #expect(names == ["b", "b", "c", "d"].map { ["a:swp1-\($0):swp1"] })
        let longBefore = report.survey(during: 0..<epoch - hour).links.map(\.name)
        #expect(!longBefore.contains("a:swp1-b:swp1"))
    }

    @Test func linksRemainWhileDevicesComeAndGo() {
        var network = Network()
        network.readsOnlyChanges = true
        // The lowest address begins late, and is forgotten because it never polls.
        network.describe(50, "a")
        for time in stride(from: 0.0, through: 4_000, by: 20) { network.switches("bc", at: time) }
        network.cable(("b", 1), ("c", 2), macs: (1, 2))
        var deviceCounts = [2]
        network.observe = { monitor, _ in
            let graph = monitor.tracker.report.survey.graph
            if graph.inventory.devices.count != deviceCounts.last { deviceCounts.append(graph.inventory.devices.count) }
            #expect(graph.confirmed.map { FabricLink.name($0.ends.map(graph.inventory.location)) } == ["b:swp1-c:swp2"])
            #expect(graph.known.isConsistent)
        }
        _ = network.report(evaluatingEvery: 20)
        #expect(deviceCounts == [2, 3, 2])
    }

    @Test func countersAreComparedAlsoWhenAgentsTakeTurns() {
        var network = Network()
        network.takesTurns = true
        for time in stride(from: 0.0, through: 400, by: 20) {
            let packets = UInt64(1_000 * time) + 2
            for name in ["a", "b", "c"] { network.describe(time, name) }
            network.poll(time, "a", 1, .init(received: packets, sent: packets))
            network.poll(time, "b", 1, .init(received: packets / 2, sent: packets))
            network.poll(time, "b", 2, .init(sent: 3 * packets))
            network.poll(time, "c", 1, .init(received: 3 * packets))
        }
        network.cable(("a", 1), ("b", 1), macs: (1, 2))
        network.receive("c", 1, routedFrame(2, 3))
        #expect(network.discovered == ["a:swp1-b:swp1": ["mac"], "b:swp2-c:swp1": ["counters"]])
        #expect(network.report().problems.map { "\($0.kind.rawValue) \($0.location)" } == ["silent_loss b swp1"])
    }

    /// Each of three switches has a turn every 30 seconds, and is settled after 90.
    private func takingTurns(until end: Double) -> Network {
        var network = Network()
        network.takesTurns = true
        for time in stride(from: 0, through: end, by: 20) { network.switches("abc", at: time) }
        network.cable(("a", 1), ("b", 1), macs: (1, 2))
        return network
    }

    @Test func unchangedSwitchesAreReviewedOnlyAfterFiveMinutes() {
        var network = takingTurns(until: 500)
        let times: [Int64] = [150, 350, 480]
        var revisions: [Int] = []
        network.observe = { monitor, now in
            guard times.contains((now - epoch) / second) else { return }
            let survey = monitor.tracker.report.survey
            revisions.append(survey.revision(of: 0).ports)
            #expect(survey.discovered.map(\.name) == ["a:swp1-b:swp1"])
        }
        _ = network.report()
        let reviews = revisions.map { $0 - revisions[0] }
        #expect(reviews == [0, 0, 1])
    }

    @Test func anUnchangedSwitchFollowsAMovedCableBeforeItsReview() {
        var network = takingTurns(until: 240)
        network.receive("c", 2, lldpFrame("a", "swp2"), times: [35])
        network.receive("c", 2, lldpFrame("a", "swp3"), times: [205])
        let report = network.report()
        #expect(report.survey.discovered.map(\.name) == ["a:swp1-b:swp1", "a:swp3-c:swp2"])
        let storedPorts = report.liveness.inventory.switches.values.flatMap(\.links.keys).sorted()
        #expect(storedPorts == [1, 3])
    }

    @Test(arguments: [false, true]) func adoptedPortsFollowARenumbering(onlyChanges: Bool) throws {
        var network = Network()
        network.readsOnlyChanges = onlyChanges
        for time in stride(from: 0.0, through: 100, by: 20) {
            network.describe(time, "a")
            network.switches("s", at: time)
            for port: UInt32 in 1...2 { network.poll(time, "a", port, .init(received: 9, sent: 9)) }
        }
        for port: UInt32 in 1...2 { network.cable(("a", port), ("s", port), macs: (Int(port), 10 + Int(port))) }
        let adopted = try Topology(document: try #require(network.report().survey.adoptedTopology))
        for time in stride(from: 120.0, through: 300, by: 20) {
            network.describe(time, "a")
            network.switches("s", at: time)
            for port: UInt32 in 1...2 { network.poll(time, "a", port + 1, name: "swp\(port)") }
        }
        let report = network.report(topology: adopted)
        #expect(report.survey.links.map { "\($0.name) \($0.first.ifIndex)" } == ["a:swp1-s:swp1 2", "a:swp2-s:swp2 3"])
        #expect(report.problems == [])
    }

    @Test func kindsOfPorts() throws {
        var network = Network()
        network.switches("ab")
        network.cable(("a", 1), ("b", 1), macs: (1, 2))
        network.receive("a", 2, routedFrame(3, 4, ttl: 64))
        network.receive("a", 3, routedFrame(5, 6))
        network.poll(1, "a", 4, records: [lagRecord(actor: 7, partner: 8, aggregate: 5)])
        network.poll(1, "a", 6, records: [lagRecord(actor: 7, partner: 9, aggregate: 7)])
        network.poll(1, "a", 8, name: "veth1")
        network.poll(1, "a", 9, .init(status: .down))
        let text = "{nodes:{a:{ports:{transit:{ifindex:'7',kind:'external'},swp3:{kind:'sfp'}}}}}"
        let topology = try Topology(document: RelaxedJSON.parse(Array(text.utf8), sizeMax: 1 << 20))
        let survey = network.report(topology: topology).survey
        let agent = try #require(network.agents["a"])
        let kinds = (1...9).map { survey.graph.kind(of: Endpoint(device: 0, ifIndex: $0)) }
        #expect(kinds == [.fabric, .host, .unknown, .unknown, .lag, .external, .external, .virtual, .unused])
        #expect(survey.statedKinds == [agent: [6: .external, 7: .external]])
        #expect([1, 2].map { survey.neighbor(of: agent, $0) } == [network.agents["b"], nil])
        #expect(Topology.Port.kinds == PortKind.allCases.map(\.rawValue))
    }

    @Test(arguments: [("eth", 5, false), ("veth", 40, false), ("swp", 5, true), ("port", 24, true)])
    func onlyASwitchCanBeSilent(prefix: String, count: Int, isSwitch: Bool) {
        var network = Network()
        let cpu = Framed(2003) { record in for _ in 0..<17 { record.u32(0) } }
        for time in stride(from: 0.0, through: 160, by: 20) { network.switches("a", at: time) }
        for time in [0.0, 20, 40] {
            network.describe(time, "linux", records: [cpu])
            for port in 1...UInt32(count) { network.poll(time, "linux", port, name: "\(prefix)\(port)") }
        }
        #expect(network.report().problems.map(\.kind) == (isSwitch ? [.switchSilent] : []))
    }
}
