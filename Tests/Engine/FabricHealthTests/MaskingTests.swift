// One condition must not hide another that it does not explain.

import AgentRecords
import DatagramBuilding
import NetworkTopology
import Testing

@testable import FabricHealth

/// Parallel cables between the switches a and b, which are polled every 20 seconds.
private struct Cables {
    var count: UInt32 = 4
    var isDown: (_ port: UInt32, _ time: Int) -> Bool = { _, _ in false }
    var utilization: (_ time: Int) -> Double = { _ in 0.01 }
    /// These apply to a. Discards and pause storms are at its port 2.
    var isCleared: (_ port: UInt32, _ time: Int) -> Bool = { _, _ in false }
    var uptime: (_ time: Double) -> Double = { 1000 + $0 }
    var discards = 0..<0
    var discardedShare: (_ time: Int) -> Double = { _ in 0.2 }
    var pauseStorm = 0..<0

    private static let packetsPerPollMax = 250e6

    /// The problems that would open an incident.
    func causes(at end: Int) throws -> [String] {
        var network = Network()
        network.uptime = { device, time in device == "a" ? uptime(time) : 1000 + time }
        var links: [String: String] = [:]
        for port in 1...count {
            links["cable\(port)"] = "a:swp\(port) b:swp\(port)"
            for device in ["a", "b"] { poll(device, port, until: end, in: &network) }
        }
        let problems = network.report(topology: try Topology(links: links)).problems
        return problems.filter { !$0.isSymptom }.map { "\($0.kind.rawValue) \($0.location.ifIndex ?? 0)" }.sorted()
    }

    private func poll(_ device: String, _ port: UInt32, until end: Int, in network: inout Network) {
        var counters = Network.Counters()
        var storms: UInt32 = 0
        for time in stride(from: 0, through: end, by: 20) {
            let packets = isDown(port, time) ? 0 : UInt64(utilization(time) * Cables.packetsPerPollMax)
            counters.sent += packets
            counters.received += packets
            if device == "a" {
                if port == 2, discards.contains(time) {
                    counters.discards += UInt64(discardedShare(time) * Double(packets))
                }
                if port == 2, pauseStorm.contains(time) { storms += 1 }
                if isCleared(port, time) { counters = Network.Counters() }
            }
            counters.status = isDown(port, time) ? .down : .up
            let pauses = Framed(11) { record in
                for word in [0, 0, 0, storms, 0] { record.u32(word) }
            }
            if port == 1 { network.describe(Double(time), device) }
            network.poll(Double(time), device, port, counters, records: [pauses])
        }
    }
}

private func firstIsCut(port: UInt32, time: Int) -> Bool { port == 1 && time >= 200 }
private func firstFlaps(port: UInt32, time: Int) -> Bool { port == 1 && time % 120 >= 80 }

@Suite struct CounterResetTests {
    @Test(arguments: [1, 2, 6] as [UInt32])
    func aPortThatClearsItsCountersWhileDown(portCount: UInt32) throws {
        let cut = Cables(count: portCount, isDown: firstIsCut, isCleared: firstIsCut)
        #expect(try cut.causes(at: 200) == ["link_down 1"])
        let flapping = Cables(count: portCount, isDown: firstFlaps, isCleared: firstFlaps)
        #expect(try flapping.causes(at: 240) == ["link_flapping 1"])
    }

    @Test func clearingAllCountersHidesNothingAndIsNoProblem() throws {
        var cables = Cables(isCleared: { _, time in time % 60 == 0 })
        #expect(try cables.causes(at: 300) == [])
        cables.isDown = firstIsCut
        #expect(try cables.causes(at: 200) == ["link_down 1"])
    }

    @Test func aLineCardResetIsNoReboot() throws {
        let isOnCard = { (port: UInt32, time: Int) in port <= 2 && time >= 200 }
        #expect(try Cables(isDown: isOnCard, isCleared: isOnCard).causes(at: 200) == ["link_down 1", "link_down 2"])
    }

    @Test(arguments: [true, false])
    func linksHaveAMinuteAfterAReboot(hasUptime: Bool) throws {
        var cables = Cables(isCleared: { _, time in time == 200 })
        cables.isDown = { port, time in (200...240).contains(time) || firstIsCut(port: port, time: time) }
        cables.uptime = { time in time < 190 ? 1000 + time : time - 190 }
        if !hasUptime { cables.uptime = { _ in 0 } }
        #expect(try cables.causes(at: 240) == [])
        #expect(try cables.causes(at: 260) == ["link_down 1"])
    }

    @Test(arguments: [true, false])
    func repeatedRebootsGiveALinkOneGracePeriod(hasUptime: Bool) throws {
        var cables = Cables(count: 1, isDown: firstFlaps, isCleared: firstFlaps)
        cables.uptime = { time in hasUptime ? (time + 50).truncatingRemainder(dividingBy: 120) : 0 }
        #expect(try cables.causes(at: 100) == [])
        #expect(try cables.causes(at: 200) == ["link_down 1"])
    }
}

@Suite struct LossBesideAFailedLinkTests {
    @Test(arguments: [0.01, 0.95])
    func laterDiscardsAreACause(utilization: Double) throws {
        let cables = Cables(isDown: firstIsCut, utilization: { $0 < 200 ? 0.01 : utilization }, discards: 600..<900)
        #expect(try cables.causes(at: 620) == ["discards 2", "link_down 1"])
    }

    @Test func discardsThatGetMuchWorseAreACause() throws {
        var cables = Cables(isDown: firstIsCut, utilization: { _ in 0.7 }, discards: 200..<900)
        cables.discardedShare = { $0 < 500 ? 0.0003 : 0.2 }
        #expect(try cables.causes(at: 480) == ["link_down 1"])
        #expect(try cables.causes(at: 520) == ["discards 2", "link_down 1"])
    }

    @Test func aCutExplainsLossForTenMinutes() throws {
        let cables = Cables(isDown: firstIsCut, utilization: { _ in 0.7 }, discards: 200..<900)
        #expect(try cables.causes(at: 780) == ["link_down 1"])
        #expect(try cables.causes(at: 820) == ["discards 2", "link_down 1"])
    }

    @Test func burstsAtEachFlapAreACause() throws {
        var cables = Cables(isDown: firstFlaps, utilization: { _ in 0.7 }, discards: 0..<900)
        cables.discardedShare = { $0 % 120 == 80 ? 0.2 : 0 }
        #expect(try cables.causes(at: 440) == ["discards 2", "link_flapping 1"])
    }

    @Test(arguments: [200, 220, 240]) func onePollOfDiscardsIsNoCause(time: Int) throws {
        #expect(try Cables(discards: 200..<220).causes(at: time) == [])
    }

    @Test func aLaterPauseStormIsACause() throws {
        #expect(
            try Cables(isDown: firstIsCut, pauseStorm: 600..<900).causes(at: 600) == ["link_down 1", "pfc_pause 2"])
    }

    @Test(arguments: [4, 10] as [UInt32])
    func discardsAreASymptomOnlyWhileTheLinkIsBusy(portCount: UInt32) throws {
        var cables = Cables(count: portCount, isDown: firstIsCut, discards: 200..<900)
        cables.utilization = { (200..<500).contains($0) ? 0.95 : 0.01 }
        #expect(try cables.causes(at: 480) == ["link_down 1"])
        #expect(try cables.causes(at: 520) == ["discards 2", "link_down 1"])
        cables.discards = 200..<520
        for time in [500, 520, 540] { #expect(try cables.causes(at: time) == ["link_down 1"]) }
    }

    @Test(arguments: [200, 220, 240, 260])
    func discardsDuringConvergenceAreASymptom(time: Int) throws {
        #expect(try Cables(isDown: firstIsCut, discards: 200..<240).causes(at: time) == ["link_down 1"])
    }

    @Test func aFlappingLinkDoesNotExplainLossThatContinuesWhileItIsUp() throws {
        let cables = Cables(isDown: firstFlaps, utilization: { _ in 0.7 }, discards: 440..<900)
        #expect(try cables.causes(at: 480) == ["link_flapping 1"])
        for time in [600, 680] { #expect(try cables.causes(at: time) == ["discards 2", "link_flapping 1"]) }
    }

    @Test func aFlappingLinkDoesNotHideDiscards() throws {
        #expect(
            try Cables(isDown: firstFlaps, discards: 400..<900).causes(at: 440) == ["discards 2", "link_flapping 1"])
    }
}
