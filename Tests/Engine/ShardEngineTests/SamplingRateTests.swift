// A port's samples count with the rate that its counters show, once they have disagreed for minutes, and only then.

import AgentRecords
import Bytes
import DatagramBuilding
import Labels
import SFlow
import Testing

@testable import ShardEngine

/// A switch whose port 1 receives 4,000 frames/s of 1,000 bytes.
private final class Switch {
    var sender = Sender()
    var trueRate: UInt32 = 1_000, reportedRate: UInt32 = 6_000
    /// What its counters get of the packets and the bytes, in each direction, and what port 2 counts as output.
    var input: (packets: Double, bytes: Double) = (1, 1), outputShare: Double = 0, forwardedShare: Double = 0
    /// Whether the pool counts packets instead of adding the reported rate.
    var hasRealPool: Bool = false
    private var seconds: UInt32 = 0, number: UInt32 = 0
    private var totals = SIMD4<Double>.zero

    var findings: [RateFinding] { sender.shard.agents[sender.agent]?.rateFindings(at: sender.now) ?? [] }
    var finding: RateFinding? { findings.first }
    var liveRate: Double { sender.number("frames", at: .port(1)) ?? 0 }

    init() throws { sender.shard.setFlows([try ActiveFlow("frames", keys: ["ipsource"], value: "frames")]) }

    func state(rate: UInt32) {
        var labels = LabelTable()
        labels.devices[sender.agent] = DeviceLabels(name: "leaf1", labels: [RateFinding.label: "\(rate)"])
        sender.shard.memory.labels = labels
    }

    /// Replaces its shard with an empty one.
    func restartCollector() throws {
        sender = try Switch().sender
        sender.wait(Double(seconds))
    }

    func run(seconds count: Int) {
        for _ in 0..<count {
            seconds += 1
            totals += 4_000 * SIMD4(input.packets, input.bytes, outputShare, forwardedShare)
            var samples: [Framed] = (0..<4_000 / trueRate).map { _ in
                number += 1
                let pool: UInt32 = number &* (hasRealPool ? trueRate + 1 : reportedRate)
                return .sampled(number, .port(1), input: 1, output: 2, rate: reportedRate, pool: pool)
            }
            if seconds % 30 == 1 { samples += [poll(1, totals[0], totals[1], totals[2]), poll(2, 0, 0, totals[3])] }
            sender.wait(1)
            sender.sendRaw(Datagram(sequence: seconds, uptime: 1_000_000 + 1_000 * seconds, samples))
        }
    }

    private func poll(_ port: UInt32, _ packets: Double, _ kilobytes: Double, _ sent: Double) -> Framed {
        let values: KeyValuePairs<String, UInt64> = [
            "ifIndex": UInt64(port), "ifType": 6, "ifSpeed": 10_000_000_000, "ifStatus": 3,
            "ifInUcastPkts": UInt64(packets), "ifInOctets": UInt64(1_000 * kilobytes), "ifOutUcastPkts": UInt64(sent),
            "ifOutOctets": UInt64(1_000 * sent),
        ]
        return .counters(seconds / 30 + 1, .port(port), [.record("if_counters", values)])
    }
}

@Suite struct SamplingRates {
    private func corrected() throws -> Switch {
        let device = try Switch()
        device.run(seconds: 180)
        try #require(device.finding?.state == .corrected)
        return device
    }

    @Test(arguments: [2_000, 6_000, 100_000] as [UInt32])
    func aWrongRateIsSuspectedAndThenCorrected(reportedRate: UInt32) throws {
        let device = try Switch()
        device.reportedRate = reportedRate
        let start: Int64 = device.sender.now
        device.run(seconds: 65)
        #expect(device.finding?.state == .suspected)
        let uncorrected: Double = device.liveRate
        device.run(seconds: 115)
        let finding = try #require(device.finding)
        #expect(finding.state == .corrected && finding.current.trueRate == 1_000)
        #expect(finding.earlier.first?.interval.contains(start) == true)
        #expect(isNear(device.liveRate, uncorrected * 1_000 / Double(reportedRate), within: 0.01))
    }

    @Test func theCorrectionEndsWhenTheReportedRateIsFixed() throws {
        let device = try corrected()
        let before: Double = device.liveRate
        (device.trueRate, device.reportedRate) = (500, 500)
        device.run(seconds: 35)
        #expect(device.finding == nil && isNear(device.liveRate, before, within: 0.01))
    }

    @Test func theCorrectionEndsWhenTheTrueRateIsFixed() throws {
        let device = try Switch()
        device.reportedRate = 4_000
        device.run(seconds: 180)
        #expect(device.finding?.state == .corrected)
        device.trueRate = 4_000
        device.run(seconds: 65)
        #expect(device.finding == nil)
    }

    @Test func countersThatFreezeChangeNoDecision() throws {
        let device = try corrected()
        device.run(seconds: 15)
        device.input = (0, 0)
        device.run(seconds: 600)
        #expect(device.finding?.current.trueRate == 1_000)
    }

    enum Fault: CaseIterable, Sendable {
        case frozen, frozenPackets, controlTrafficOnly, wrongUnit, reversed, lowerThanOtherPorts, lowerThanPool, brief
    }

    @Test(arguments: Fault.allCases)
    func wrongCountersCorrectNothing(fault: Fault) throws {
        let device = try Switch()
        device.reportedRate = device.trueRate
        device.hasRealPool = fault == .lowerThanPool
        device.run(seconds: 40)
        let before: Double = device.liveRate
        device.input =
            switch fault {
            case .frozen: (0, 0)
            case .frozenPackets: (0, 0.2)
            case .controlTrafficOnly: (0.1, 0.01)
            case .wrongUnit: (0.001, 0.001)
            case .reversed, .lowerThanOtherPorts, .lowerThanPool, .brief: (0.2, 0.2)
            }
        device.outputShare = fault == .reversed ? 1 : 0
        device.forwardedShare = fault == .lowerThanOtherPorts ? 1 : 0
        device.run(seconds: 60)
        if fault == .brief { device.input = (1, 1) }
        device.run(seconds: 300)
        #expect(device.finding == nil && isNear(device.liveRate, before, within: 0.01))
    }

    @Test func aLabelStatesTheRate() throws {
        let device = try Switch()
        device.input = (0, 0)
        device.run(seconds: 20)
        let uncorrected: Double = device.liveRate
        device.state(rate: 1_000)
        device.run(seconds: 60)
        #expect(device.finding?.state == .stated && isNear(device.liveRate, uncorrected / 6, within: 0.01))
        device.sender.shard.memory.labels = LabelTable()
        device.run(seconds: 30)
        #expect(device.finding == nil)
    }

    @Test func aLabelStopsNoComparison() throws {
        let device = try Switch()
        device.state(rate: device.reportedRate)
        device.run(seconds: 65)
        #expect(device.findings.map(\.state) == [.suspected, .stated])
        let reported: Double = device.liveRate
        device.run(seconds: 115)
        #expect(
            device.findings.map(\.state) == [.corrected, .stated] && isNear(device.liveRate, reported, within: 0.01))
    }

    @Test func aStoredDecisionIsResumed() throws {
        let device = try corrected()
        let (decision, before) = (try #require(device.finding?.decision), device.liveRate)
        #expect(decision.error > 0.05 && decision.error < 0.15)
        try device.restartCollector()
        device.run(seconds: 1)
        #expect(device.sender.view()?.resume(decision) == true)
        device.run(seconds: 25)
        #expect(device.finding?.decision == decision && isNear(device.liveRate, before, within: 0.01))
        device.run(seconds: 300)
        #expect(device.finding?.decision == decision && device.finding?.mismatch != nil)
    }

    @Test(arguments: [1_000, 4_000] as [UInt32])
    func aStoredDecisionEndsIfTheDeviceWasFixedMeanwhile(rate: UInt32) throws {
        let device = try Switch()
        device.reportedRate = 4_000
        device.run(seconds: 180)
        let decision: RateCorrection = try #require(device.finding?.decision)
        try device.restartCollector()
        (device.trueRate, device.reportedRate) = (rate, rate)
        device.run(seconds: 1)
        #expect(device.sender.view()?.resume(decision) == (rate == decision.reportedRate))
        device.run(seconds: 35)
        #expect(device.sender.view()?.resume(decision) == false && device.finding == nil)
    }

    @Test(arguments: [20, 75, 170])
    func aShardThatMovesDecidesAlike(second: Int) throws {
        let (staying, moving) = (try Switch(), try Switch())
        for device in [staying, moving] { device.run(seconds: second) }
        let pieces: [[UInt8]] = ShardSnapshot(of: moving.sender.shard).pieces
        try moving.restartCollector()
        try moving.sender.shard.restore(pieces)
        for device in [staying, moving] { device.run(seconds: 100) }
        #expect(staying.finding != nil && moving.finding == staying.finding && moving.liveRate == staying.liveRate)
    }
}
