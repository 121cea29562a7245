// Evidence that is late, weak or in transition must neither page nor hide a fault.

import AgentRecords
import NetworkTopology
import ShardEngine
import Testing

@testable import FabricHealth

@Suite struct EvidenceTests {
    @Test(arguments: [[0], [1], [0, 1]]) func aLinkRetainsItsEndsWhileItIsRenamed(renamed: [Int]) throws {
        var network = Network()
        network.cable(("a", 1), ("b", 1), macs: (1, 2))
        for time in stride(from: 0.0, through: 120, by: 20) {
            for device in ["a", "b"] {
                network.describe(time, device)
                network.poll(time, device, 1, .init(status: time < 60 ? .up : .down))
            }
        }
        var last: (monitor: Monitor, now: Int64)?
        network.observe = { last = ($0, $1 + 10 * second) }
        let old = try Topology(links: ["old": "a:swp1 b:swp1"])
        _ = network.report(topology: old)
        let (monitor, now) = try #require(last)
        var devices = monitor.devices(allPorts: true, at: now)
        var new = try Topology(links: ["new": "a:swp1 b:swp1"])
        new.version = 2
        monitor.shard.setTopology(new)
        for index in renamed { devices[index] = monitor.devices(allPorts: true, at: now)[index] }
        try #require(devices[renamed[0]].ports[0].link == "new")
        for topology in [old, new] {
            monitor.tracker.survey(devices, isComplete: true, topology: topology, at: now)
            monitor.tracker.update(devices, at: now)
            #expect(monitor.tracker.report.problems.map(\.summary) == ["The link between a swp1 and b swp1 is down"])
        }
    }

    @Test(arguments: [([0, 1], false), ([1, 1], false), ([0, 2], true), ([1, 2], true)] as [([UInt64], Bool)])
    func oneDamagedFrameIsNoProblem(totals: [UInt64], isProblem: Bool) {
        var network = Network()
        for (poll, errors) in ([0, 0, 0, 0, 0] + totals).enumerated() {
            network.poll(Double(5 * poll), "a", 1, .init(received: UInt64(1000 * poll), errors: errors))
        }
        #expect(network.report().problems.map(\.kind) == (isProblem ? [.errors] : []))
    }

    @Test(arguments: [(1, 200, false), (1, 260, true), (0, 140, true), (1000, 140, true)])
    func anIdleSwitchMayPollLessOften(packetsPerSecond: Int, end: Int, pages: Bool) throws {
        var network = Network()
        for time in stride(from: 0, through: end, by: 10) {
            let packets = UInt64(packetsPerSecond * time)
            for device in time <= 100 ? ["a", "b"] : ["a"] {
                network.describe(Double(time), device)
                network.poll(Double(time), device, 1, .init(received: packets, sent: packets))
            }
        }
        let problems = network.report(topology: try Topology(links: ["ab": "a:swp1 b:swp1"])).problems
        #expect(problems.map(\.severity) == [pages ? .critical : .info])
    }

    @Test func failedQueriesDoNotTurnAnAccessListIntoAFault() throws {
        var network = Network()
        for time in stride(from: 0, through: 800, by: 20) {
            network.poll(Double(time), "a", 1, .init(received: UInt64(1000 * time), inputDiscards: UInt64(500 * time)))
        }
        func firstPage(readAt read: Int64?, isFiltering: Bool) -> Int64? {
            var first: Int64?
            network.observe = { monitor, now in
                let time = (now - epoch) / second
                if monitor.tracker.report.problems.contains(where: { $0.severity > .info }) { first = first ?? time }
                let ports = time == read ? monitor.tracker.report.portsWithSustainedInputDiscards : nil
                monitor.tracker.note(filtering: isFiltering ? ports ?? [] : [], examined: ports, latestDrops: [:])
            }
            _ = network.report()
            return first
        }
        #expect(firstPage(readAt: 40, isFiltering: false) == 50)
        #expect(firstPage(readAt: nil, isFiltering: false) == 100)
        #expect(firstPage(readAt: 80, isFiltering: true) == 680)
    }

    @Test(arguments: [200, 207, 213, 218], [5, 20]) func aLossHasItsOwnTimes(start: Int, interval: Int) throws {
        var network = Network()
        for (device, phase) in [("a", 0), ("b", 3)] {
            for time in stride(from: phase, to: 700, by: interval) {
                let lost = device == "b" ? 5000 * min(max(time - start, 0), 120) : 0
                network.describe(Double(time), device)
                network.poll(
                    Double(time), device, 1, .init(received: UInt64(10_000 * time - lost), sent: UInt64(10_000 * time)))
            }
        }
        var first: FabricProblem?
        network.observe = { monitor, _ in first = first ?? monitor.tracker.report.problems.first }
        let report = network.report(topology: try Topology(links: ["ab": "a:swp1 b:swp1"]))
        let problem = try #require(first)
        let end = try #require(report.endpoint(problem.location).flatMap(report.survey.lastLoss))
        #expect(abs(Int((problem.start - epoch) / second) - start) <= 5)
        #expect(abs(Int((end - epoch) / second) - start - 120) <= 5)
    }
}
