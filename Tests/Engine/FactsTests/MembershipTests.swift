// A port is in a LAG for the time in which its shard saw it there, whenever the leader has looked.

import Bytes
import Definitions
import Labels
import Testing

@testable import Facts

private let agent: IPAddress = IPAddress(v4: 0x0A00_0001)
private let origin: Int64 = 30_000_000 * minute

private func time(_ minutes: Int64) -> Int64 { origin + minutes * minute }

extension FactRecorder {
    /// - Parameter lag: that of port 1.
    fileprivate mutating func observe(lag: UInt32?, name: String = "swp1", at minutes: Int64) {
        var device: LabeledDevice = LabeledDevice(agent: agent, names: ["leaf1"])
        device.ports[1, default: .init()].names = [name]
        device.hasDescriptions = true
        var observed: ObservedDevice = ObservedDevice(device)
        observed.lags = [1: lag]
        observed.isComplete = true
        record(observed, at: time(minutes))
    }

    /// Port 1 is in the LAG 100 from minute 20 to 40.
    fileprivate mutating func readWorker(startedAt start: Int64 = 0) {
        let joined = MembershipChange(from: nil, since: time(start), to: 100, at: time(20))
        let left = MembershipChange(from: 100, since: time(20), to: nil, at: time(40))
        record([1: [joined, left]], of: agent)
    }

    fileprivate var history: DeviceHistory { DeviceHistory(agent, log[agent]) }
}

private func timeline(_ changes: KeyValuePairs<Int64, UInt32?>) -> Dated<UInt32?> {
    changes.reduce(into: Dated(nil)) { $0.set($1.value, from: time($1.key)) }
}

@Suite struct MembershipTests {
    /// The leader sees the LAG record until it expires in minute 43.
    @Test(
        arguments: [[], [90], [0, 90], [30, 90], [42, 90], [0, 42, 90], [0, 21, 44]] as [[Int64]], [false, true])
    func theShardDecides(observations: [Int64], readsWorkerFirst: Bool) {
        var recorder: FactRecorder = FactRecorder()
        if readsWorkerFirst { recorder.readWorker() }
        for minutes in observations { recorder.observe(lag: (20..<43).contains(minutes) ? 100 : nil, at: minutes) }
        recorder.readWorker()
        #expect(recorder.history.lags[1] == timeline([20: 100, 40: nil]))
        #expect(recorder.history.lagRoles?[100][time(30)] == LAGRole(lag: 100, isMember: false))
    }

    @Test func replicasAndNewLeadersChangeNothing() {
        var recorder: FactRecorder = FactRecorder()
        recorder.readWorker()
        _ = recorder.takeUnsaved()
        recorder.readWorker()
        #expect(recorder.unsaved.isEmpty)
        recorder.readWorker(startedAt: 10)
        #expect(recorder.history.lags[1] == timeline([20: 100, 40: nil]))
    }

    @Test func theLeaderHasTheChangesThatNoShardSaw() {
        var recorder: FactRecorder = FactRecorder()
        for (minutes, lag): (Int64, UInt32?) in [(0, nil), (2, 200), (5, nil), (60, 100)] {
            recorder.observe(lag: lag, at: minutes)
        }
        recorder.readWorker(startedAt: 10)
        #expect(recorder.history.lags[1] == timeline([2: 200, 5: nil, 20: 100, 40: nil, 60: 100]))
    }

    @Test func aPortJoinsWhenItGetsItsName() {
        var recorder: FactRecorder = FactRecorder()
        recorder.observe(lag: nil, at: 0)
        recorder.observe(lag: nil, name: "member", at: 19)
        recorder.readWorker()
        #expect(recorder.history.lags[1] == timeline([19: 100, 40: nil]))
    }

    @Test func expiryDoesNotReviveAMembership() {
        var recorder: FactRecorder = FactRecorder()
        for (minutes, lag): (Int64, UInt32?) in [(0, nil), (21, 100), (60, nil)] {
            recorder.observe(lag: lag, at: minutes)
        }
        recorder.record([1: [MembershipChange(from: nil, since: time(0), to: 100, at: time(20))]], of: agent)
        let retained: FactLog = recorder.log.compacted(horizon: time(90), now: time(200))
        #expect(DeviceHistory(agent, retained[agent]).lags[1]?[time(100)] == .some(nil))
    }

    @Test func aLateLeaveDoesNotOutlastARenumbering() {
        var recorder: FactRecorder = FactRecorder()
        recorder.observe(lag: 100, at: 0)
        recorder.observe(lag: nil, name: "swp9", at: 30)
        recorder.record([1: [MembershipChange(from: 100, since: time(0), to: nil, at: time(900))]], of: agent)
        #expect([10, 100].map { recorder.history.lags[1]?[time($0)] } == [100, nil])
    }

    @Test(arguments: [128, 540] as [Int64]) func aRenamedMemberStaysInItsLAG(until end: Int64) {
        var recorder: FactRecorder = FactRecorder()
        recorder.observe(lag: nil, at: 0)
        recorder.observe(lag: nil, name: "swp9", at: 120)
        let joined = MembershipChange(from: nil, since: time(0), to: 100, at: time(60))
        let left = MembershipChange(from: 100, since: time(60), until: time(end - 1), to: nil, at: time(end))
        recorder.record([1: [joined, left]], of: agent)
        #expect(recorder.history.lags[1] == timeline([60: 100, end: nil]))
    }

    @Test func theLeaderSeesTheEndOfAJoinThatBeganWithARenaming() {
        var recorder: FactRecorder = FactRecorder()
        recorder.observe(lag: nil, at: 0)
        recorder.observe(lag: 100, name: "member", at: 19)
        recorder.observe(lag: nil, name: "member", at: 27)
        recorder.record([1: [MembershipChange(from: nil, since: time(0), to: 100, at: time(20))]], of: agent)
        #expect([22, 100].map { recorder.history.lags[1]?[time($0)] } == [100, nil])
    }

    @Test func anObservationBetweenARenamingAndAChangeIsOutdated() {
        var recorder: FactRecorder = FactRecorder()
        recorder.observe(lag: 100, at: 0)
        recorder.observe(lag: nil, name: "member", at: 19)
        recorder.record([1: [MembershipChange(from: 100, since: time(0), to: 200, at: time(22))]], of: agent)
        #expect(recorder.history.lags[1]?[time(30)] == 200)
    }

    @Test func anIfIndexStaysALAGUntilItBecomesAMember() {
        var recorder: FactRecorder = FactRecorder()
        recorder.observe(lag: 1, at: 0)
        recorder.observe(lag: 100, at: 21)
        recorder.readWorker()
        #expect([10, 30, 50].map { recorder.history.lags[1]?[time($0)] } == [1, 100, nil])
    }
}
