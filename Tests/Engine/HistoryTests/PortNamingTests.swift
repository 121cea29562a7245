// The names and ifIndexes in rows and series do not depend on which worker has their polls.

import AgentRecords
import Bytes
import Labels
import QueryScope
import Testing

@testable import Billing
@testable import History

@Suite struct PortNamingTests {
    private let agent = IPAddress(v4: 1)
    private let origin: Int64 = PolledCluster.origin
    /// The first has the shard for ten minutes, and the second afterwards.
    private let former = RecordedHistory(), owner = RecordedHistory()

    init() {
        for node in [former, owner] {
            node.store.setShardCount(2)
            node.pass(to: origin)
        }
        former.store.beginOwnership([0, 1], .original)
        name([1: "acme", 2: "spare"], at: former, since: 0)
        poll(1, at: former, during: 0..<600)
        former.store.endOwnership([0, 1])
        owner.store.beginOwnership([0, 1], .at(time(600)))
    }

    private func time(_ seconds: Int64) -> Int64 { origin + seconds * second }

    private func name(_ ports: [UInt32: String], at node: RecordedHistory, since: Int64) {
        node.store.update(AgentProfile(hostName: "leaf", ports: ports), of: agent, since: time(since))
    }

    private func poll(_ ifIndex: UInt32, at node: RecordedHistory, during seconds: Range<Int64>) {
        for start in stride(from: seconds.lowerBound, to: seconds.upperBound, by: 10) {
            let polled: Range<Int64> = time(start)..<time(start + 10)
            node.wait(until: polled.upperBound)
            node.record([PortPoint(ifIndex, rate: 1e6, during: polled)], of: agent, at: polled.upperBound)
        }
    }

    /// - Parameter renaming: the time at which port 1 gets its new name in the facts; nil if they are not loaded.
    /// - Returns: the names of the series and of the row.
    private func names(in seconds: Range<Int64>, now: Int64 = 3_000, renaming: Int64?) async throws
        -> [String?]
    {
        var timeline = Dated(["acme"])
        if let renaming { timeline.set(["globex", "Ethernet1"], from: time(renaming)) }
        let facts = KnownPortNames(byAgent: renaming == nil ? [:] : [agent: [1: timeline]])
        let interval: Range<Int64> = time(seconds.lowerBound)..<time(seconds.upperBound)
        let term = try HistoryMetricsQuery.Term("ifinoctets") { $0 }
        let query = HistoryMetricsQuery([term], agents: .all, interval: interval, step: 300 * second)
        let coordinator: HistoryCoordinator = RecordedHistory.coordinator(
            [former, owner], now: time(now), context: QueryContext(.request, facts: facts))
        let series: [PortSeries] = try await coordinator.metrics(query).series
        let rows: [UsageRow] = try await coordinator.usage(UsageQuery(agents: .all, interval: interval)).rows
        return [series.first?.interfaceName, rows.first?.interfaceName]
    }

    @Test func aSeriesHasTheLatestNameAndARowThatOfItsTime() async throws {
        name([1: "globex"], at: owner, since: 700)
        poll(1, at: owner, during: 600..<900)
        #expect(try await names(in: 0..<300, renaming: 700) == ["globex", "acme"])
        #expect(try await names(in: 0..<700, renaming: 700) == ["globex", "acme"])
        #expect(try await names(in: 0..<900, renaming: 700) == ["globex", "globex"])
        #expect(try await names(in: 0..<300, renaming: nil) == ["globex", "globex"])
    }

    @Test func aRecentRowDoesNotWaitForTheLeader() async throws {
        name([1: "globex"], at: owner, since: 700)
        poll(1, at: owner, during: 600..<900)
        #expect(try await names(in: 0..<800, now: 900, renaming: 850) == ["globex", "globex"])
    }

    @Test func theFactsNameAPortThatItsOwnerHasNeverSeen() async throws {
        owner.wait(until: time(900))
        #expect(try await names(in: 0..<300, renaming: 700) == ["globex", "acme"])
        #expect(try await names(in: 0..<300, renaming: nil) == ["acme", "acme"])
    }

    /// The next poll shows the renumbering, and has no rates.
    @Test(arguments: Int64(0)..<10, [true, false])
    func aSinglePollCountsForItsSideOfARenumbering(offset: Int64, isBefore: Bool) async throws {
        let change: Int64 = 3_700 + offset
        let polled: Range<Int64> = isBefore ? change - 20..<change - 10 : change..<change + 10
        name([1: "acme", 2: "spare"], at: owner, since: 0)
        poll(1, at: owner, during: polled)
        name([1: "spare", 2: "acme"], at: owner, since: change)
        let query = UsageQuery(agents: .all, interval: time(3_600)..<time(4_000))
        let rows: [UsageRow] = try await RecordedHistory.coordinator([owner], now: time(4_000)).usage(query).rows
        #expect(rows.map(\.interfaceName) == [isBefore ? "acme" : "spare"])
        #expect(rows.map(\.total.input.bytes) == [1e7])
    }
}
