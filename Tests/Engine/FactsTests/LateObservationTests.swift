// Names that SNMP delivers late date from the restart, and a removed interface ends with its last poll.

import Bytes
import Definitions
import Labels
import Testing

@testable import Facts

private let reboot = Network.origin + day

extension FactRecorder {
    /// The names from sFlow, if any, precede those from SNMP.
    fileprivate mutating func observe(
        sFlow: [String], snmp: [String], _ polling: ObservedDevice.Polling, namesSince: Int64? = nil, at now: Int64
    ) {
        var device = LabeledDevice(agent: Network.agent, names: ["leaf1"])
        for (index, name) in snmp.enumerated() {
            var port = LabeledDevice.Port()
            port.names = sFlow.dropFirst(index).prefix(1) + [name]
            port.description = "to \(name)"
            device.ports[UInt32(index + 1)] = port
        }
        var observed = ObservedDevice(device)
        (observed.isComplete, observed.hasSNMP, observed.polling) = (true, true, polling)
        record(observed, namesSince: namesSince, at: now)
    }

    fileprivate var history: DeviceHistory { DeviceHistory(Network.agent, log[Network.agent]) }
}

@Suite struct LateObservationTests {
    private let old = ["swp1", "swp2"]
    private let new = ["swp0", "swp1", "swp2"]

    @Test(arguments: [false, true], [false, true])
    func namesAndDescriptionsDateFromTheRestart(sendsNames: Bool, leaderChanges: Bool) {
        var recorder = FactRecorder()
        let sent = sendsNames ? new : []
        recorder.observe(sFlow: sendsNames ? old : [], snmp: old, .current, at: Network.origin)
        recorder.observe(sFlow: sent, snmp: old, .precedesRestart(reboot), namesSince: reboot, at: reboot + minute)
        if leaderChanges {
            recorder = FactRecorder(recorder.log)
            recorder.observe(
                sFlow: sent, snmp: old, .precedesFirstArrival(reboot + 9 * minute), at: reboot + 10 * minute)
        }
        recorder.observe(sFlow: sent, snmp: new, .current, at: reboot + 30 * minute)
        for (time, expected) in [(reboot - minute, old), (reboot + minute, new)] {
            for (index, name) in expected.enumerated() {
                let ifIndex = UInt32(index + 1)
                #expect(Set(recorder.history.portNames[ifIndex]?[time] ?? []) == [name])
                #expect(recorder.history.ofPorts(.description)[ifIndex]?[time] == "to \(name)")
            }
        }
    }

    @Test func aNewHostNameDoesNotMoveTheRestart() {
        var recorder = FactRecorder()
        recorder.observe(sFlow: [], snmp: old, .current, at: Network.origin)
        recorder.observe(sFlow: [], snmp: old, .precedesRestart(reboot), at: reboot + minute)
        recorder.observe(sFlow: [], snmp: old, .precedesRestart(reboot + 20 * minute), at: reboot + 21 * minute)
        recorder.observe(sFlow: [], snmp: new, .current, at: reboot + 30 * minute)
        #expect(recorder.history.portNames[1]?.changes.map(\.time) == [reboot])
    }

    @Test func aLaterChangeHasItsOwnTime() {
        var recorder = FactRecorder()
        recorder.observe(sFlow: [], snmp: old, .current, at: Network.origin)
        recorder.observe(sFlow: [], snmp: old, .precedesRestart(reboot), at: reboot + minute)
        recorder.observe(sFlow: [], snmp: old, .current, at: reboot + 2 * minute)
        recorder.observe(sFlow: [], snmp: new, .current, at: reboot + hour)
        #expect(recorder.history.portNames[1]?.changes.map(\.time) == [reboot + hour])
    }

    @Test(arguments: [nil, "host"]) func aRemovedInterfaceEndsWithItsLastPoll(inferredKind: String?) {
        var recorder = FactRecorder()
        for time in [Network.origin, reboot, reboot + minute] {
            let exists = time == Network.origin
            var device = LabeledDevice(agent: Network.agent, names: ["host1"])
            if let kind = exists ? Kind.virtual : inferredKind {
                device.ports[1, default: .init()].labels = ["kind": kind]
            }
            var observed = ObservedDevice(device)
            observed.lags = exists ? [1: nil] : [:]
            (observed.isComplete, observed.removalDelay) = (true, 3 * minute)
            recorder.record(observed, at: time)
        }
        #expect(recorder.history.presence[1].values == [nil, true, false])
        #expect(recorder.history.presence[1].changes.last?.time == reboot - 3 * minute)
    }
}
