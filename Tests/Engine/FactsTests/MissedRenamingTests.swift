// A renumbering has the time at which a worker saw it, whenever the leader does.

import Bytes
import Definitions
import Labels
import Testing

@testable import Facts

private let agent: IPAddress = IPAddress(v4: 0x0A00_0001)
private let origin: Int64 = 30_000_000 * minute
private let reboot: Int64 = origin + 120 * minute

/// At the reboot, a member of LAG 3 moves from ifIndex 1 to 2.
extension FactRecorder {
    fileprivate mutating func observe(at now: Int64) {
        let member: UInt32 = now < reboot ? 1 : 2
        var device: LabeledDevice = LabeledDevice(agent: agent, names: ["leaf1"])
        for (ifIndex, name) in [member: "swp1", 3 - member: "swp2", 3: "bond0"] {
            device.ports[ifIndex, default: .init()].names = [name]
        }
        device.hasDescriptions = true
        var observed: ObservedDevice = ObservedDevice(device)
        observed.lags = [member: 3, 3 - member: nil, 3: 3]
        observed.isComplete = now == origin
        observed.hasCurrentPorts = true
        record(observed, at: now)
    }

    fileprivate mutating func readWorker(at now: Int64) {
        var names: [UInt32: Dated<String>] = [1: Dated("swp1"), 2: Dated("swp2")]
        names[1]?.set("swp2", from: reboot)
        names[2]?.set("swp1", from: reboot)
        record(reportedNames: names, lags: [:], of: agent, since: origin, at: now)
    }

    fileprivate func expectRenumbering(at time: Int64) {
        let history: DeviceHistory = DeviceHistory(agent, log[agent])
        for ifIndex: UInt32 in [1, 2] {
            #expect(history.portNames[ifIndex]?.changes.map(\.time) == [time])
            #expect(history.lags[ifIndex]?.changes.map(\.time) == [time])
        }
    }
}

@Suite struct MissedRenamingTests {
    @Test(arguments: [7 * minute, 60 * minute], [false, true])
    func namesAndLAGsHaveTheWorkersTime(delay: Int64, observesFirst: Bool) {
        var recorder: FactRecorder = FactRecorder()
        recorder.observe(at: origin)
        if observesFirst { recorder.observe(at: reboot + delay) }
        recorder.readWorker(at: reboot + delay)
        if !observesFirst { recorder.observe(at: reboot + delay) }
        recorder.expectRenumbering(at: reboot)
    }

    /// The worker's record is from before an upgrade, during which the port has left the LAG.
    @Test func aReportedLAGEndsAtTheFirstCompleteObservation() {
        var recorder: FactRecorder = FactRecorder()
        let start: Int64 = origin - 60 * minute
        recorder.record(reportedNames: [:], lags: [1: 3, 2: 3, 3: 3], of: agent, since: start, at: origin)
        recorder.observe(at: origin)
        let lags = DeviceHistory(agent, recorder.log[agent]).lags
        #expect([1, 2].map { lags[$0]?[origin - minute] } == [3, 3])
        #expect([1, 2].map { lags[$0]?[origin + minute] } == [3, nil])
    }

    @Test func aMissedRenamingEndsWhenItWasUndone() {
        var recorder: FactRecorder = FactRecorder()
        recorder.observe(at: origin)
        var name: Dated<String> = Dated("swp1")
        name.set("swp2", from: reboot)
        name.set("swp1", from: reboot + 20 * minute)
        for now in [reboot + 60 * minute, reboot + 600 * minute] {
            recorder.record(reportedNames: [1: name], lags: [:], of: agent, since: origin, at: now)
            let history: DeviceHistory = DeviceHistory(agent, recorder.log[agent])
            #expect(history.portNames[1]?.changes.map(\.time) == [reboot, reboot + 20 * minute])
        }
    }

    /// Without a complete observation, nothing has recorded that the port was in no LAG.
    @Test func aLAGDoesNotReachBackToTheFormerPortOfItsIfIndex() {
        var recorder: FactRecorder = FactRecorder()
        for (now, lag): (Int64, UInt32) in [(origin, 2), (reboot, 1)] {
            var device: LabeledDevice = LabeledDevice(agent: agent, names: ["leaf1"])
            for (ifIndex, name) in [lag: "bond0", 3 - lag: "swp1", 3: "swp2"] {
                device.ports[ifIndex, default: .init()].names = [name]
            }
            device.hasDescriptions = true
            var observed: ObservedDevice = ObservedDevice(device)
            observed.lags = [lag: lag, 3 - lag: nil, 3: lag]
            observed.isComplete = false
            observed.hasCurrentPorts = true
            recorder.record(observed, at: now)
        }
        let lags = DeviceHistory(agent, recorder.log[agent]).lags
        #expect([1, 2, 3].map { lags[$0]?[reboot - minute] } == [nil, 2, 2])
        #expect([1, 2, 3].map { lags[$0]?[reboot] } == [1, nil, 1])
        // The ordinary port has traffic of its own on both sides of the renumbering.
        let roles = DeviceHistory(agent, recorder.log[agent]).lagRoles
        #expect(roles?[1][reboot - minute] == LAGRole(lag: nil, isMember: true))
        #expect(roles?[2][reboot + minute] == LAGRole(lag: nil, isMember: true))
    }

    @Test func aPortThatJoinsALAGUnderANewNameWasNoMemberBefore() {
        var recorder: FactRecorder = FactRecorder()
        for (now, name, lag): (Int64, String, UInt32?) in [(origin, "acme", nil), (reboot, "member", 1)] {
            var device: LabeledDevice = LabeledDevice(agent: agent, names: ["leaf1"])
            for (ifIndex, name): (UInt32, String) in [(1, "bond0"), (2, "swp2"), (3, name)] {
                device.ports[ifIndex, default: .init()].names = [name]
            }
            device.hasDescriptions = true
            var observed: ObservedDevice = ObservedDevice(device)
            observed.lags = [1: 1, 2: 1, 3: lag]
            observed.hasCurrentPorts = true
            recorder.record(observed, at: now)
        }
        let lags = DeviceHistory(agent, recorder.log[agent]).lags
        #expect([reboot - minute, reboot].map { lags[3]?[$0] } == [nil, 1])
    }

    @Test func anOlderObservationUndoesNothing() {
        var recorder: FactRecorder = FactRecorder()
        recorder.observe(at: origin)
        recorder.readWorker(at: reboot + minute)
        recorder.observe(at: reboot - minute)
        recorder.observe(at: reboot + minute)
        recorder.expectRenumbering(at: reboot)
    }

    @Test func aLaterLeaderDoesNotChangeAClosedPeriod() {
        var recorder: FactRecorder = FactRecorder()
        recorder.observe(at: origin)
        recorder.observe(at: reboot + 7 * minute)
        recorder.readWorker(at: reboot + 60 * minute)
        recorder.expectRenumbering(at: reboot + 7 * minute)
    }
}
