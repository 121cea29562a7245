// Problems of ports, links and switches: when they begin and end, and how they are ranked.

import Bytes
import DatagramBuilding
import NetworkTopology
import Testing

@testable import AgentRecords
@testable import FabricHealth

/// Polls both ends of a link between a and b every 20 seconds.
private func report(seconds: UInt64, _ counters: (_ device: String, _ time: UInt64) -> Network.Counters?) throws
    -> FabricReport
{
    var network = Network()
    for time in stride(from: 0, through: seconds, by: 20) {
        for device in ["a", "b"] {
            guard let polled = counters(device, time) else { continue }
            network.describe(Double(time), device)
            network.poll(Double(time), device, 1, polled)
        }
    }
    return network.report(topology: try Topology(links: ["ab": "a:swp1 b:swp1"]))
}

@Suite struct PortProblemTests {
    @Test func aLinkThatIsDownIsOneProblem() throws {
        let found = try report(seconds: 200) { device, time in
            .init(status: time < (device == "a" ? 120 : 100) ? .up : .down)
        }.problems
        #expect(found.map(\.summary) == ["The link between a swp1 and b swp1 is down"])
        #expect(found.map(\.severity) == [.critical] && found.map(\.start) == [epoch + 100 * second])
    }

    @Test func aShutdownIsOnlyInformation() throws {
        let found = try report(seconds: 200) { device, time in
            .init(status: time < 100 ? .up : device == "a" ? .disabled : .down)
        }
        #expect(found.problems.map(\.kind) == [.linkDown] && found.problems.map(\.severity) == [.info])
    }

    @Test(arguments: [(300, [FabricProblem.Kind.linkFlapping]), (900, [])] as [(UInt64, [FabricProblem.Kind])])
    func flappingIsReportedForTenMinutes(seconds: UInt64, kinds: [FabricProblem.Kind]) throws {
        let found = try report(seconds: seconds) { _, time in .init(status: time == 100 || time == 160 ? .down : .up) }
        #expect(found.problems.map(\.kind) == kinds)
    }

    /// The link has failed once. Then b dies, and its last poll still shows that first outage.
    @Test func anOutdatedPollDoesNotConfirmFlapping() throws {
        let found = try report(seconds: 140) { device, time in
            device == "b" && time > 100 ? nil : .init(status: time == 100 || time == 140 ? .down : .up)
        }
        #expect(found.problems == [])
    }

    @Test func anEdgePortThatFailsDuringARestartIsReported() {
        var network = Network()
        for time in stride(from: 0.0, through: 200, by: 20) {
            network.describe(time, "a")
            // Failed, unused, shut down, and enabled again without a cable.
            network.poll(time, "a", 1, .init(status: time < 110 ? .up : .down))
            network.poll(time, "a", 2, .init(status: .down))
            network.poll(time, "a", 3, .init(status: time < 110 ? .up : .disabled))
            network.poll(time, "a", 4, .init(status: time < 70 ? .up : time < 110 ? .disabled : .down))
        }
        #expect(network.report(restartingAt: 110).problems.map(\.summary) == ["a swp1 is down"])
    }

    @Test(arguments: [(3_000.0, [1, 0]), (7_000, [0, 1]), (90_000, [0, 0])] as [(Double, [Int])])
    func anEdgePortIsListedForAnHourAndFailsForADay(seconds: Double, counts: [Int]) {
        var network = Network()
        for time in stride(from: 0, through: seconds, by: 100) {
            network.poll(time, "a", 1, .init(status: time < 300 ? .up : .down))
        }
        let report = network.report(evaluatingEvery: 1_000)
        #expect([report.problems.count, report.formerProblems.count] == counts)
    }

    @Test func errorsAreReportedAtTheReceiverUntilTheyEnd() throws {
        func problems(seconds: UInt64) throws -> [FabricProblem] {
            try report(seconds: seconds) { device, time in
                device == "a"
                    ? .init(sent: 10_000 * time) : .init(received: 10_000 * time, errors: 100 * min(time, 200))
            }.problems
        }
        let found = try problems(seconds: 200)
        #expect(found.map(\.id) == ["errors:10.9.0.2:1:in"] && found.map(\.severity) == [.critical])
        #expect(found.first?.peer?.description == "a swp1" && found.first?.evidence.first?.value == 100)
        #expect(try problems(seconds: 600) == [])
    }

    @Test func saturationIsReportedOnlyAtTheSender() throws {
        let found = try report(seconds: 200) { device, time in
            device == "a" ? .init(sent: 12_250_000 * time) : .init(received: 12_250_000 * time)
        }
        #expect(found.problems.map(\.id) == ["saturation:10.9.0.1:1:out"])
    }
}

@Suite struct SilenceTests {
    @Test func aSwitchThatIsDownIncludesItsLinks() throws {
        let found = try report(seconds: 400) { device, time in
            time < 100 ? .init() : device == "a" ? .init(status: .down) : nil
        }
        #expect(
            found.problems.map(\.summary) == [
                "b has stopped sending sFlow, and its neighbors report 1 of its links down"
            ])
    }

    private func device(_ address: UInt32, name: String = "leaf", from first: Int64 = 0, to last: Int64) -> DeviceState
    {
        DeviceState(
            agent: IPAddress(v4: address), firstArrival: epoch + first * second, lastArrival: epoch + last * second,
            pollingInterval: 20 * second, hostName: name)
    }

    private func silent(
        _ tracker: inout FabricTracker, _ devices: [DeviceState], isComplete: Bool = true, at time: Int64
    ) -> [String] {
        tracker.survey(devices, isComplete: isComplete, topology: .empty, at: epoch + time * second)
        var status = CollectorStatus()
        status.isComplete = isComplete
        tracker.update(devices, status, at: epoch + time * second)
        return tracker.report.problems.map(\.location.node)
    }

    @Test func aSecondLossOfShardsCountsDuringWarming() {
        var tracker = FabricTracker()
        var status = CollectorStatus()
        status.isWarming = true
        let polls: [(seconds: Int64, loss: UInt64, listening: Int64)] = [(100, 1, 100), (110, 1, 100), (120, 2, 120)]
        for poll in polls {
            status.lossEpoch = poll.loss
            tracker.update([device(1, to: poll.seconds)], status, at: epoch + poll.seconds * second)
            #expect(tracker.report.listeningSince == epoch + poll.listening * second)
        }
    }

    @Test func silenceBeginsAfterTwoMissedPollsAndIsForgottenAfterThirtyDays() {
        var tracker = FabricTracker()
        #expect(silent(&tracker, [device(1, to: 100)], at: 100) == [])
        #expect(silent(&tracker, [device(1, to: 100)], at: 150) == [])
        #expect(silent(&tracker, [device(1, to: 100)], at: 151) == ["leaf"])
        #expect(silent(&tracker, [], at: 30 * 86_400 + 100) == ["leaf"])
        #expect(silent(&tracker, [], at: 30 * 86_400 + 101) == [])
    }

    /// A failover: the shard still has the dead switch, and has received everything meanwhile.
    @Test func theNextLeaderKnowsWhatWasRetiredAndWhenNobodyChecked() {
        func poll(_ tracker: inout FabricTracker, at seconds: Int64) {
            let now = epoch + seconds * second
            let devices = [epoch + 20 * second, now].enumerated().map {
                DeviceState(
                    agent: IPAddress(v4: UInt32($0 + 1)), firstArrival: epoch, lastArrival: min($1, now),
                    pollingInterval: 20 * second)
            }
            tracker.survey(devices, isComplete: true, topology: .empty, at: now)
            tracker.update(devices, at: now)
        }
        var former = FabricTracker()
        var next = FabricTracker()
        for seconds in stride(from: Int64(0), through: 100, by: 10) { poll(&former, at: seconds) }
        #expect(former.report.problems.map(\.kind) == [.switchSilent])
        _ = former.retire(switch: IPAddress(v4: 1))
        next.restore(
            former.report.liveness.inventory.switches, collector: former.collectorRecord, at: epoch + 200 * second)
        for seconds in stride(from: Int64(200), through: 300, by: 10) { poll(&next, at: seconds) }
        #expect(next.report.problems == [])
        #expect(
            next.report.pastOutages.map(\.problem.start) == [epoch + 100 * second]
                && next.report.pastOutages.map(\.hasLostData) == [false])
    }

    @Test func aMissingShardIsNotSilence() {
        var tracker = FabricTracker()
        #expect(silent(&tracker, [device(1, to: 100)], at: 100) == [])
        #expect(silent(&tracker, [], isComplete: false, at: 300) == [] && !tracker.report.isComplete)
        #expect(silent(&tracker, [], at: 350) == [])
        #expect(silent(&tracker, [], at: 351) == ["leaf"])
    }

    @Test func aNewAddressIsNotSilence() {
        var tracker = FabricTracker()
        #expect(silent(&tracker, [device(1, to: 100), device(2, name: "spine", to: 100)], at: 100) == [])
        #expect(silent(&tracker, [device(3, from: 120, to: 120)], at: 120) == [])
        #expect(silent(&tracker, [device(3, from: 120, to: 140)], at: 140) == [])
        #expect(silent(&tracker, [device(3, from: 120, to: 160)], at: 160) == ["spine"])
    }
}

@Suite struct LoadSharingTests {
    /// Rates are in percent of a member's speed.
    @Test(
        arguments: [(95, 10, .warning), (70, 10, .info), (30, 10, .info), (30, 20, nil), (8, 1, nil)]
            as [(UInt64, UInt64, FabricProblem.Severity?)])
    func imbalanceOfALAG(first: UInt64, other: UInt64, severity: FabricProblem.Severity?) {
        var network = Network()
        for time: UInt64 in stride(from: 0, through: 100, by: 20) {
            for (port, percent) in [(1 as UInt32, first), (2, other)] {
                let lag = lagRecord(actor: 1, partner: 2, aggregate: 6)
                network.poll(Double(time), "a", port, .init(sent: 125_000 * percent * time), records: [lag])
            }
        }
        let report = network.report()
        #expect(report.survey.groups(of: nil, ListPage()).listed.map(\.members.count) == [2])
        let problems = report.problems.filter { $0.kind != .saturation }
        #expect(problems.map(\.id) == (severity == nil ? [] : ["lag_imbalance:10.9.0.1:1"]))
        #expect(problems.first?.severity == severity)
    }
}

@Suite struct LostWorkerTests {
    @Test func workersThatReturnOneByOneAreNoSecondFailure() {
        var workers = LostWorkers()
        for time: Int64 in 0..<100 {
            let returns: [String: Int64] = ["w1": 50, "w2": 54, "w3": 1_000]
            workers.update(returns.mapValues { time < 10 || time >= $0 }, at: time * second)
            #expect((workers.check(at: time * second).problem != nil) == (time >= 69))
        }
    }
}
