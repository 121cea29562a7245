// Released nodes send and expect exactly the bytes in Tests/ReleasedBytes, which the code of 0.3 wrote.
// Never regenerate them: a difference means that a cluster cannot be upgraded node by node.

import Bytes
import Foundation
import Membership
import Testing
import Wire

@testable import AgentRecords
@testable import ShardEngine

/// A file has messages in hexadecimal, separated by empty lines.
private func released(_ name: String) throws -> [[UInt8]] {
    let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
    let text = try String(contentsOf: tests.appendingPathComponent("ReleasedBytes/\(name).hex"), encoding: .utf8)
    return try text.components(separatedBy: "\n\n").map { message in
        let digits = Array(message.filter(\.isHexDigit))
        return try stride(from: 0, to: digits.count, by: 2).map {
            try #require(UInt8(String(digits[$0...$0 + 1]), radix: 16))
        }
    }
}

@Suite struct ReleasedBytes {
    /// - Returns: the decoded values.
    @discardableResult private func check<Value: WireCodable>(_ name: String, _ values: [Value]) throws -> [Value] {
        let messages = try released(name)
        #expect(values.map(\.wireBytes) == messages)
        let decoded = try messages.map { try Value(wireBytes: $0) }
        #expect(decoded.map(\.wireBytes) == messages)
        // Nothing that was packed is left in the decoded values, and current nodes relay them without loss.
        let tagged = values.map { $0.encoded(.tagged) }
        #expect(decoded.map { $0.encoded(.tagged) } == tagged)
        #expect(try tagged.map { try Value(wireBytes: $0, .tagged).wireBytes } == messages)
        return decoded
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
        let polls = try check("polls", [.unknown, idlePoll, resetPoll])
        #expect(polls.map(\.wasReset) == [false, false, true])
        #expect(polls.map(\.inputRate.isNaN) == [true, false, true])
    }

    @Test func sampledFrames() throws {
        let decoded = try check("frames", [0, 3, 4, 9].map(frames))
        #expect(decoded.map(\.receivesRoutedPackets) == [true, true, false, false])
    }

    @Test func portFaults() throws {
        let decoded = try check("faults", faults.active)
        #expect(decoded.map(\.detail) == faults.active.map(\.detail))
        #expect(decoded.map(\.reference) == faults.active.map(\.reference))
    }

    @Test func aggregations() throws {
        let members = [MACAddress(2), nil].flatMap { actor in
            [true, false].map { PortState.Aggregation(ifIndex: 9, actor: actor, partner: actor, isDistributing: $0) }
        }
        #expect(try check("aggregations", members) == members)
    }

    @Test func devices() throws {
        let details = PortState.Details(link: "l", node: "n", aggregation: nil, faults: faults, lldp: [], lacp: [])
        var device = DeviceState(agent: IPAddress(v4: 1), firstArrival: 1, lastArrival: 9, pollingInterval: 4)
        device.ports = [
            PortState(name: "swp1", details: details, frames: frames(initialTTLs: 5), counters: resetPoll, ifIndex: 1),
            PortState(counters: idlePoll, ifIndex: 2),
        ]
        try check("devices", [device])
    }

    @Test func deviceNames() throws {
        let names = DeviceNames(systemName: "a", names: [1: "swp1"], aliases: [1: "up"], otherNames: [1: ["x", "y"]])
        let decoded = try check("names", [names])
        #expect(decoded.map(\.aliases) == [names.aliases])
        #expect(decoded.map(\.otherNames) == [names.otherNames])
    }

    @Test func valuesHaveNoHiddenMeaningBetweenCurrentNodes() throws {
        func sent<Value: WireCodable>(_ value: Value) throws -> Value {
            try Value(wireBytes: value.encoded(.tagged), .tagged)
        }
        var negativeZero = idlePoll
        negativeZero.inputRate = -0.0
        #expect(try !sent(negativeZero).wasReset)
        let fault = PortFault(kind: .receivePower, start: 1, value: 1, reference: 9.5, detail: .init())
        #expect(try !sent(fault).detail.isBelowMinimum)
        let system = MACAddress(0x1122_3344_5566)
        let member = PortState.Aggregation(ifIndex: 9, actor: system, partner: system, isDistributing: true)
        #expect(try sent(member) == member)
        #expect(try sent(DeviceNames(systemName: nil, names: [:], aliases: [1: "\nx"])).aliases == [1: "\nx"])
    }

    @Test func membership() throws {
        let join = Join(role: .worker, name: "worker-1", incarnation: 5, port: 7000, epoch: 3, version: "0.3-1")
        var heartbeat = Heartbeat()
        heartbeat.sourceTime = SourceTime(isCapture: true, watermark: 17)
        heartbeat.filled = ShardSet([1, 70])
        heartbeat.error = "no route"
        let outbox = Outbox(eventsLost: 1, flowsLost: 2)
        let reports: [MemberReport] = [
            .join(join), .heartbeat(heartbeat), .ingestNodes([5: "ingest-1"]), .admission(Admission(isOpen: true)),
            .outbox(number: 9, EncodedMessage(outbox, .tagged)),
        ]
        try check("reports", reports)
        let update = DeviceDirectoryUpdate(changed: [:], retained: [IPAddress(v4: 1)])
        let orders: [MemberOrder] = [
            .welcome(ClusterTerms(shardCount: 1024, replicas: 2, expiryMinimum: 1, expiryMaximum: 2)),
            .definitions(version: 3, document: [123, 125]), .taken(number: 8), .settled(epoch: 2), .released,
            .deviceNames(EncodedMessage(update, .positional)),
        ]
        try check("orders", orders)
    }

    private func restored(_ pieces: [[UInt8]], _ form: SnapshotForm) throws -> Shard {
        let shard = try Shard.underTest(processSeed: 2)
        var restoration = ShardRestoration(into: shard, form)
        for piece in pieces { try restoration.take(piece) }
        return shard
    }

    /// Four agents of a `MixedStream`, each with another kind of forwarding and the port state of the tests above.
    /// The header has the digests of the definitions in `Shard.underTest`.
    @Test(arguments: [SnapshotForm.first, .second, .third, .fourth]) func snapshots(form: SnapshotForm) throws {
        let pieces = try released("snapshot-\(form)")
        let shard = try restored(pieces, form)
        #expect(ShardSnapshot(of: shard, form).pieces == pieces)
        let relayed = try restored(ShardSnapshot(of: shard).pieces, .fifth)
        #expect(ShardSnapshot(of: relayed, form).pieces == pieces)
        guard form >= .third else { return }
        let agents = shard.agents.values.sorted { $0.address < $1.address }
        #expect(agents.map(\.fabric.forwarding) == [.unknown, .absent, .inferred, .reported])
        #expect(agents.allSatisfy { $0.fabric.counters[0].last.wasReset })
    }
}
