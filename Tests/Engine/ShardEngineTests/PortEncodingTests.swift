// The state of ports and devices arrives at another node as it was sent.

import Bytes
import Testing
import Wire

@testable import AgentRecords

@Suite struct PortEncodings {
    private func sent<Value: WireCodable>(_ value: Value) throws -> Value {
        let bytes: [UInt8] = value.encoded(.tagged)
        let received = try Value(wireBytes: bytes, .tagged)
        #expect(received.encoded(.tagged) == bytes)
        return received
    }

    private var idlePoll: PortPoll {
        var poll = PortPoll()
        (poll.polled, poll.statusSince, poll.status, poll.hasChanged) = (9, 5, .up, true)
        (poll.speed, poll.inputRate, poll.outputRate) = (1e9, 0, 8)
        return poll
    }

    private var resetPoll: PortPoll {
        var poll = idlePoll
        poll.inputRate = .nan
        poll.wasReset = true
        return poll
    }

    private func frames(initialTTLs: Int) -> PortFrames {
        var frames = PortFrames()
        frames.note(PortFrames.Pair(remote: MACAddress(2), local: MACAddress(4)), [.decrementedTTL, .rdma], at: 7)
        for _ in 0..<initialTTLs { frames.noteTTL(isInitial: true) }
        return frames
    }

    private var faults: PortFaults {
        var faults = PortFaults()
        faults.note(.receivePower, 20, of: 100, detail: .init(lane: 1, isBelowMinimum: true), at: 5)
        faults.note(.transmitPower, 20, of: 900, detail: .init(lane: 3), at: 5)
        faults.note(.pauseReceived, 50, of: 0.25, detail: .init(isPauseStorm: true), at: 5)
        faults.note(.inputErrors, 3, of: 1000.0.nextUp, at: 5)
        return faults
    }

    @Test func polls() throws {
        var repeated: PortPoll = idlePoll
        repeated.repeatedShare = 30
        let polls: [PortPoll] = try sent([.unknown, repeated, resetPoll])
        #expect(polls.map(\.wasReset) == [false, false, true])
        #expect(polls.map(\.inputRate.isNaN) == [true, false, true])
        #expect(polls.map(\.repeatedShare) == [0, 30, 0])
        repeated.repeatedShare = CachedCounters.shareScale
        #expect(throws: WireError.self) { try sent(repeated) }
    }

    @Test func sampledFrames() throws {
        let received: [PortFrames] = try sent([0, 3, 4, 9].map(frames))
        #expect(received.map(\.receivesRoutedPackets) == [true, true, false, false])
        var tunneled: PortFrames = frames(initialTTLs: 1)
        tunneled.traits.insert(.tunneled)
        #expect(try sent(tunneled).traits == tunneled.traits)
        tunneled.initialTTLScore = PortFrames.initialTTLScoreMax + 1
        #expect(throws: WireError.self) { try sent(tunneled) }
    }

    @Test func portFaults() throws {
        let received: [PortFault] = try sent(faults.active)
        #expect(received.map(\.detail) == faults.active.map(\.detail))
        #expect(received.map(\.reference) == faults.active.map(\.reference))
    }

    @Test func aggregations() throws {
        let members: [PortState.Aggregation] = [MACAddress(0x1122_3344_5566), nil].flatMap { actor in
            [true, false].map { PortState.Aggregation(ifIndex: 9, actor: actor, partner: actor, isDistributing: $0) }
        }
        #expect(try sent(members) == members)
    }

    @Test func devices() throws {
        let details = PortState.Details(link: "l", node: "n", aggregation: nil, faults: faults, lldp: [], lacp: [])
        var device = DeviceState(agent: IPAddress(v4: 1), firstArrival: 1, lastArrival: 9, pollingInterval: 4)
        device.ports = [
            PortState(name: "swp1", details: details, frames: frames(initialTTLs: 5), counters: resetPoll, ifIndex: 1),
            PortState(counters: idlePoll, ifIndex: 2),
        ]
        device.revision = DeviceRevision(ports: 1, hosts: 2, links: 3)
        device.facts = DeviceFacts()
        device.facts?.headerDefect = .short(bytes: 64)
        device.signs = ForwardingSigns()
        device.reportedPortNames = [1: "Ethernet1"]
        let received: DeviceState = try sent(device)
        #expect(received.revision == device.revision && received.signs == device.signs)
        #expect(received.facts?.headerDefect == .short(bytes: 64))
        #expect(received.reportedPortNames == device.reportedPortNames)
    }

    @Test func deviceNames() throws {
        let names = DeviceNames(systemName: "a", names: [1: "swp1"], aliases: [1: "up"], otherNames: [1: ["x", "y"]])
        let received: DeviceNames = try sent(names)
        #expect(received.aliases == names.aliases && received.otherNames == names.otherNames)
    }
}
