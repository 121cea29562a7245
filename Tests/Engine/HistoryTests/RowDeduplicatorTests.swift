// Each hit counts by the rules of its row, and packets that get a value later leave the row of the default.

import Bytes
import FlowLanguage
import SFlow
import Testing
import Vectors

@testable import History
@testable import PacketCounting

@Suite struct RowDeduplicatorTests {
    private static let agent = IPAddress(v4: 1)
    /// The VLAN that stands for the key's default.
    private static let untagged: UInt32 = 0

    /// Rules by which only the samples of one port count.
    private func counting(at port: UInt64) -> [CountingPeriod] {
        var rules = CountingRules()
        rules.byClass = TrafficClass.all.map { _ in .repeated }
        for number in TrafficClass.all.indices {
            rules.byAgent[Self.agent, default: [:]][CountingRules.Selector(classNumber: number, port: port)] = .first
        }
        return [CountingPeriod(0..<Int64.max, rules)]
    }

    private func rowKey(vlan: UInt32) -> RowKey {
        let keys = KeyColumns(columns: [[ValueCodes.firstNumber + vlan]], rowCount: 1)
        return RowKeys(of: keys, at: [0], ValueCodes())[hit: 0]
    }

    /// 100 bytes stay untagged. 30 bytes enter untagged too, and are in VLAN 10 at port 2 and in VLAN 20 at port 3.
    private func batch() -> HitBatch {
        let hits: [(port: UInt32, vlan: UInt32, bytes: UInt32)] = [
            (1, Self.untagged, 100), (2, Self.untagged, 100), (1, Self.untagged, 30), (2, 10, 30), (3, 20, 30),
        ]
        var batch = HitBatch(datagramOfHit: Vector(zeros: hits.count), scales: Vector(repeating: 1, count: hits.count))
        batch.datagrams.arrivals = [1]
        batch.datagrams.weights = [1]
        batch.datagrams.agentIndices = [0]
        batch.datagrams.list([EntryColumns.AgentRun(address: Self.agent, start: 0, end: 1)])
        batch.keys = KeyColumns(columns: [hits.map { ValueCodes.firstNumber + $0.vlan }], rowCount: hits.count)
        batch.values = .integers(hits.map(\.bytes))
        batch.sources = SampleSources(
            hits.map { SampleSource(dataSource: DataSource(classNumber: 0, index: $0.port), isIngress: true) })
        batch.packets = PacketGroups(hits.map { _ in PacketIdentity() })
        return batch
    }

    private func schedule(countsOnlyDefaults: Bool = false) -> CountingSchedule {
        var rows = RowRules(positions: [0], defaults: rowKey(vlan: Self.untagged))
        rows.anyValue = counting(at: 2)
        rows.byRow[rowKey(vlan: 20)] = counting(at: 3)
        rows.countsOnlyDefaults = countsOnlyDefaults
        var schedule = CountingSchedule()
        schedule.windows = counting(at: 1)
        schedule.rows = rows
        return schedule
    }

    private func bytesByVLAN(_ schedule: CountingSchedule, _ function: ValueFunction) throws -> [UInt32: Double] {
        let deduplicator = try #require(RowDeduplicator(schedule, keyCount: 1, isFiltered: false))
        var sums: [UInt32: Double] = [:]
        deduplicator.count(nil, of: batch(), in: CellTable(function, keyCount: 1, hasOrigins: true)) { terms, batch in
            for (code, bytes) in zip(batch.keys.subset(terms.hits).byHit[0], terms.values.doubles) {
                sums[code - ValueCodes.firstNumber, default: 0] += bytes
            }
        }
        return sums
    }

    @Test func aPacketCountsOnceForEachValueAndNotForTheDefault() throws {
        #expect(try bytesByVLAN(schedule(), .rate) == [Self.untagged: 100, 10: 30, 20: 30])
    }

    @Test func omittedRowsStillCorrectTheDefault() throws {
        #expect(try bytesByVLAN(schedule(countsOnlyDefaults: true), .rate) == [Self.untagged: 100])
    }

    @Test func onlyRatesAreCorrected() throws {
        #expect(try bytesByVLAN(schedule(), .max) == [Self.untagged: 130, 10: 30, 20: 30])
    }

    @Test func rulesForAKeyThatTheQueryLacksAreIgnored() {
        #expect(RowDeduplicator(schedule(), keyCount: 0, isFiltered: false) == nil)
    }
}
