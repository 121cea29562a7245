// Switches and ports keep their links through a change of address, name or ifIndex, and different ones stay apart.

import Bytes
import SeededRandom
import Testing

@testable import AgentCoverage
@testable import AgentRecords
@testable import FabricHealth
@testable import NetworkModel

@Suite struct IdentityTests {
    /// What the second agent has in common with the first.
    enum Attribute { case name, addresses, neighbors, counters }

    /// The agent `old` has an idle link to `s`, and ends at 100 s.
    private func handover(_ shared: Set<Attribute>, to successors: [String] = ["new"], at start: UInt64 = 105)
        -> Network
    {
        var network = Network()
        func add(_ agent: String, _ times: ClosedRange<UInt64>, _ same: Set<Attribute>) {
            for time in stride(from: times.lowerBound, through: times.upperBound, by: 20) {
                network.describe(Double(time), agent, name: same.contains(.name) ? "leaf" : "sonic")
                let packets = (same.contains(.counters) ? 1_000_000 : 0) + 100 * time
                for port: UInt32 in 1...2 { network.poll(Double(time), agent, port, .init(received: packets)) }
            }
            let frame = routedFrame(same.contains(.neighbors) ? 1 : 3, same.contains(.addresses) ? 2 : 4, ttl: 64)
            network.receive(agent, 1, frame, times: [Double(times.lowerBound + 9)])
        }
        add("old", 0...100, [.name, .addresses, .neighbors, .counters])
        for time in stride(from: 0.0, through: 240, by: 20) { network.switches("s", at: time) }
        network.receive("old", 2, lldpFrame("s", "swp5"))
        for agent in successors { add(agent, start...240, shared) }
        return network
    }

    @Test(
        arguments: [[.addresses, .neighbors], [.name, .neighbors], [.counters, .addresses]] as [Set<Attribute>],
        [false, true])
    func twoAttributesIdentifyASwitch(shared: Set<Attribute>, onlyChanges: Bool) throws {
        var network = handover(shared)
        network.readsOnlyChanges = onlyChanges
        let old = try #require(network.agents["old"])
        let new = try #require(network.agents["new"])
        for restart: Int64? in [nil, 110, 200] {
            let report = network.report(restartingAt: restart)
            #expect(report.problems == [])
            #expect(report.liveness.inventory.currentAddresses == [old: new])
            #expect(report.survey.neighbor(of: new, 2) == network.agents["s"])
        }
    }

    @Test(arguments: [[.name], [.addresses], [.neighbors], [.counters], [.name, .counters]] as [Set<Attribute>])
    func oneAttributeOrOtherCablesDoNot(shared: Set<Attribute>) {
        let report = handover(shared).report()
        #expect(report.problems.map(\.kind) == [.switchSilent])
        #expect(report.liveness.inventory.currentAddresses.isEmpty)
    }

    /// Neither agent has sampled frames that would show its neighbors.
    @Test(arguments: [false, true]) func aNamesakeReplacesASwitchOnlyWithItsCables(isPluggedIn: Bool) {
        var network = Network()
        for time in stride(from: 0.0, through: 400, by: 20) {
            network.describe(time, "s", name: "s")
            network.poll(time, "s", 5, .init(status: time <= 100 || isPluggedIn && time >= 300 ? .up : .down))
            guard time <= 100 || time >= 300 else { continue }
            let agent = time <= 100 ? "old" : "new"
            network.describe(time, agent, name: "leaf")
            for port: UInt32 in 1...2 { network.poll(time, agent, port) }
        }
        network.receive("old", 2, lldpFrame("s", "swp5"))
        #expect(network.report().problems.map(\.kind) == (isPluggedIn ? [] : [.switchSilent]))
        #expect(network.report().problems.allSatisfy { $0.summary.hasPrefix("leaf (") })
    }

    /// Their names have changed by 110 s, but their MAC addresses are sampled only later.
    @Test(arguments: [nil, 110, 130] as [Int64?]) func aSwapIsRecognizedAcrossARestart(restart: Int64?) throws {
        var network = Network()
        for time in stride(from: 5.0, through: 305, by: 20) {
            for (number, agent) in ["x", "y"].enumerated() {
                let device = time < 100 ? number : 1 - number
                network.describe(time, agent, name: "leaf\(device)")
                for port: UInt32 in 1...2 { network.poll(time, agent, port) }
                guard time < 100 || time > 140 else { continue }
                network.receive(agent, 1, routedFrame(10 + device, 20 + device, ttl: 64), times: [time + 1])
            }
        }
        let switches = network.report(restartingAt: restart).liveness.inventory.switches
        let former = try ["x", "y"].map { switches[try #require(network.agents[$0])]?.past.addresses.map(\.address) }
        #expect(former == ["y", "x"].map { network.agents[$0].map { [$0] } })
    }

    @Test func aSuccessorIsUniqueAndBeginsAfterwards() {
        let shared: Set<Attribute> = [.addresses, .neighbors, .counters]
        for network in [handover(shared, to: ["x", "y"]), handover(shared, at: 50)] {
            #expect(network.report().problems.map(\.kind) == [.switchSilent])
        }
    }

    @Test func aReusedAddressNoLongerStandsForTheSwitch() throws {
        var network = handover([.addresses, .neighbors])
        network.describe(200, "old", name: "other")
        let stored = network.report().liveness.inventory
        let former = try #require(stored.identities.uses.first { $0.address == network.agents["old"] })
        #expect(stored.currentAddresses.isEmpty)
        #expect(former.interval.contains(epoch + 50 * second))
        #expect(!former.interval.contains(epoch + 200 * second))
    }

    /// A reboot gives the ports random ifIndexes, which are polled in a random order. swp1 and swp2 have links, swp3
    /// has a host and stays down afterwards, and the others are unused.
    @Test(arguments: 0..<40 as Range<UInt64>) func portsFollowTheirNames(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var network = Network()
        let ifIndexes = Array((1...9 as ClosedRange<UInt32>).shuffled(using: &random).prefix(6))
        let boot = seed % 4 < 2 ? 110.0 : 200
        network.readsOnlyChanges = seed.isMultiple(of: 2)
        network.uptime = { device, time in device == "a" && time >= boot ? time - boot + 1 : 1000 + time }
        for time in stride(from: 0.0, through: 100, by: 20) {
            for port: UInt32 in 1...6 {
                network.poll(time, "a", port, .init(received: 9, sent: 9, status: port <= 3 ? .up : .down))
            }
        }
        for (index, ifIndex) in ifIndexes.enumerated() {
            for time in stride(from: boot + Double.random(in: 0..<20, using: &random), to: 400, by: 20) {
                network.poll(time, "a", ifIndex, .init(status: index < 2 ? .up : .down), name: "swp\(index + 1)")
            }
        }
        for time in stride(from: 0.0, through: 400, by: 20) { network.switches("s", at: time) }
        network.receive("a", 1, lldpFrame("s", "swp1"))
        network.cable(("a", 2), ("s", 2), macs: (1, 2))
        network.cable(("a", ifIndexes[1]), ("s", 2), macs: (1, 2), times: Array(stride(from: boot, to: 400, by: 9)))
        var reported: Set<String> = []
        network.observe = { monitor, _ in
            reported.formUnion(monitor.tracker.report.problems.compactMap(\.location.port))
        }
        let report = network.report(evaluatingEvery: 4)
        #expect(reported == ["swp3"])
        #expect(report.problems.map(\.location.ifIndex) == [ifIndexes[2]])
        let record = try #require(network.agents["a"].flatMap { report.liveness.inventory.switches[$0] })
        #expect(record.links.mapValues(\.peerIfIndex) == [ifIndexes[0]: 1, ifIndexes[1]: 2])
        #expect(record.links.values.map(\.since) == [epoch + 20 * second, epoch + 20 * second])
    }

    @Test func portsThatShareANameStayApart() throws {
        var network = Network()
        for time in stride(from: 0.0, through: 300, by: 20) {
            network.poll(time, "a", 1, .init(status: time < 200 ? .up : .down))
            if time > 80 { network.poll(time + 9, "a", 2, name: "swp1") }
        }
        let report = network.report(evaluatingEvery: 4)
        #expect(report.problems.map(\.id) == ["link_down:10.9.0.1:1"])
        #expect(report.liveness.inventory.switches.values.map(\.renumbering) == [nil])
    }

    @Test func portsThatOnlySwapNamesKeepTheirLinks() {
        var network = Network()
        for time in stride(from: 0.0, through: 200, by: 20) {
            network.switches("s", at: time)
            network.describe(time, "a", name: time < 100 ? "a" : "b")
            for port: UInt32 in 1...2 { network.poll(time, "a", port, name: "swp\(time < 100 ? port : 3 - port)") }
        }
        network.receive("a", 1, lldpFrame("s", "swp1"))
        #expect(network.report().survey.links.map(\.name) == ["s:swp1-b:swp2"])
    }
}
