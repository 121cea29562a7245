// A shard dates each change of LAG membership by its polls, and the history retains it for the leader.

import AgentRecords
import Bytes
import DatagramBuilding
import SFlow
import Testing
import Wire

@testable import History

@Suite struct LAGChangeTests {
    /// What a poll shows of the port.
    enum Poll: Sendable {
        case alone, down, lost
        case member(of: UInt32)
    }

    private static let agent: IPAddress = IPAddress(v4: 0x0A00_0001)
    private static let interval: Int64 = 30 * second
    private let history = RecordedHistory()

    private var changes: [LAGChange] { history.store.profiles.lagChanges.changes }

    /// - Parameter runs: each state of port 1 with its number of polls.
    private func poll(_ runs: [(Poll, count: Int)]) {
        let polls: [Poll] = runs.flatMap { repeatElement($0, count: $1) }
        for (index, poll) in polls.enumerated() {
            // Another port keeps the agent from expiring.
            let port: UInt32 = if case .lost = poll { 2 } else { 1 }
            let status: UInt64 = if case .down = poll { 1 } else { 3 }
            var records = [Framed.record("if_counters", ["ifIndex": UInt64(port), "ifType": 6, "ifStatus": status])]
            if case .member(let lag) = poll { records.append(Self.record(of: lag)) }
            let number = UInt32(index + 1)
            let sample: Framed = .counters(number, DataSource(classNumber: 0, index: port), records)
            let datagram = Datagram(agent: Self.agent, sequence: number, uptime: 30_000 * number, [sample])
            history.ingest(datagram.bytes, at: start + Int64(index) * Self.interval)
        }
    }

    private static func record(of lag: UInt32) -> Framed {
        Framed(7) { record in
            for word in [0, 0, 0, 0, lag] + [UInt32](repeating: 0, count: 9) { record.u32(word) }
        }
    }

    /// The times are numbers of polls.
    private func change(from former: UInt32?, since: Int64, until: Int64 = 0, to lag: UInt32?, at time: Int64)
        -> LAGChange
    {
        LAGChange(
            agent: Self.agent, ifIndex: 1, former: former, formerSince: start + since * Self.interval,
            formerUntil: start + until * Self.interval, lag: lag, time: start + time * Self.interval)
    }

    @Test func eachChangeHasTheTimeOfItsFirstPoll() {
        poll([(.alone, 5), (.member(of: 100), 5), (.member(of: 200), 5), (.alone, 20)])
        let expected: [LAGChange] = [
            change(from: nil, since: 0, to: 100, at: 5), change(from: 100, since: 5, until: 9, to: 200, at: 10),
            change(from: 200, since: 10, until: 14, to: nil, at: 15),
        ]
        #expect(changes == expected)
    }

    @Test func aLateOrLostRecordIsNoChange() {
        poll([(.alone, 1), (.member(of: 100), 5), (.alone, 1), (.member(of: 100), 20)])
        #expect(changes.isEmpty)
    }

    @Test func aRestartIsNoChangeIfRecordsFollowTheirPolls() {
        let counters: Framed = .record("if_counters", ["ifIndex": 1, "ifType": 6, "ifStatus": 3])
        for index: Int64 in 0..<20 {
            let polls = UInt32(index % 10 + 1)
            for (offset, record) in [counters, Self.record(of: 100)].enumerated() {
                let number: UInt32 = 2 * polls + UInt32(offset)
                let sample: Framed = .counters(number, DataSource(classNumber: 0, index: 1), [record])
                let datagram = Datagram(agent: Self.agent, sequence: number, uptime: 30_000 * polls, [sample])
                history.ingest(datagram.bytes, at: start + index * Self.interval + Int64(offset) * second / 100)
            }
        }
        #expect(changes.isEmpty)
    }

    @Test(arguments: [nil, 3] as [Int64?]) func aGapInThePollsIsNoChangeIfRecordsFollowThem(lostRecord: Int64?) {
        var number: UInt32 = 0
        func send(_ record: Framed, of ifIndex: UInt32, at time: Int64) {
            number += 1
            let sample: Framed = .counters(number, DataSource(classNumber: 0, index: ifIndex), [record])
            let uptime = UInt32(30_000 + time / 1_000_000)
            history.ingest(
                Datagram(agent: Self.agent, sequence: number, uptime: uptime, [sample]).bytes, at: start + time)
        }
        for index: Int64 in 0..<130 {
            let time: Int64 = index * Self.interval
            send(.record("if_counters", ["ifIndex": 2, "ifType": 6, "ifStatus": 3]), of: 2, at: time)
            guard !(5..<125).contains(index) else { continue }
            send(.record("if_counters", ["ifIndex": 1, "ifType": 6, "ifStatus": 3]), of: 1, at: time)
            if index != lostRecord { send(Self.record(of: 100), of: 1, at: time + second / 100) }
        }
        #expect(changes.isEmpty)
    }

    @Test func aGapDoesNotPostponeALeaveThatTwoPollsHaveShown() {
        poll([(.member(of: 100), 5), (.alone, 2), (.lost, 8), (.alone, 2)])
        #expect(changes == [change(from: 100, since: 0, until: 4, to: nil, at: 5)])
    }

    @Test func aMemberLeavesOnlyWhenItIsUp() {
        poll([(.member(of: 100), 5), (.down, 20), (.member(of: 100), 5), (.down, 20), (.alone, 1)])
        #expect(changes == [change(from: 100, since: 0, until: 29, to: nil, at: 50)])
    }

    @Test func aLeaderReadsEachChangeOnceAndAgainAfterARestart() async throws {
        poll([(.alone, 5), (.member(of: 100), 5)])
        let store: FactStore = try #require(RecordedHistory.coordinator([history]).factStores.first)
        let page: LAGChangePage = try await store.lagChanges(after: LAGChangeCursor())
        #expect(page.changes == [change(from: nil, since: 0, to: 100, at: 5)])
        #expect(try await store.lagChanges(after: page.end).changes.isEmpty)

        var restored = AgentProfiles()
        try restored.restore(ports: history.store.profiles.storedPorts)
        #expect(restored.lagChanges.page(after: page.end).changes == page.changes)
    }

    @Test func theOldestChangesAreDropped() {
        var log = LAGChangeLog()
        var cursor = LAGChangeCursor()
        let last = Int64(LAGChangeLog.countMax)
        for time in 0...last {
            if time == last { cursor = log.page(after: cursor).end }
            log.append(change(from: nil, since: 0, to: 100, at: time))
        }
        #expect(log.changes.count < LAGChangeLog.countMax)
        #expect(log.page(after: cursor).changes == [change(from: nil, since: 0, to: 100, at: last)])
    }
}
