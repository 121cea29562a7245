// Port counters of the past: single polls, ranking, aggregates and rollups.

import Bytes
import DatagramBuilding
import QueryScope
import SFlow
import Testing

@testable import History

extension RecordedHistory {
    /// Port p receives p MB/s and is polled every 20 s, at its own time. Port 1 has 100 MB/s from 600 to 620 s; port 2
    /// is down from 900 s on.
    fileprivate init(seconds: UInt32, ports: UInt32, bytesMax: Int = 64 << 20) {
        self.init(bytesMax: bytesMax)
        // A worker would retain the polls of its first hour as usage, which is evicted last.
        store.beginOwnershipOfAllShards()
        let maintenance = HistoryMaintenance(store)
        var number: UInt32 = 0
        for round in 0...seconds / 20 {
            for port in 1...ports {
                let time = 20 * round + port - 1
                let megabytes = port * time + (port == 1 && time > 600 ? 99 * 20 : 0)
                let record = Framed.interface(
                    port, status: port == 2 && time > 901 ? 1 : 3, inOctets: 1_000_000 * UInt64(megabytes))
                let sample = Framed.counters(round + 1, DataSource(classNumber: 0, index: port), [record])
                number += 1
                ingest(
                    Datagram(sequence: number, uptime: 1000 * time + 1, [sample]).bytes,
                    at: start + Int64(time) * second)
            }
            maintenance.run()
        }
    }

    /// Times are seconds since the start.
    fileprivate func metrics(
        _ terms: String..., in seconds: Range<Int64> = 310..<1210, step: Int64 = 10, count: Int = 100,
        ranking: HistoryMetricsQuery.Ranking = .mean
    ) async throws -> HistoryMetrics {
        var query = HistoryMetricsQuery(
            try terms.map { try HistoryMetricsQuery.Term($0) }, agents: .all,
            interval: start + seconds.lowerBound * second..<start + seconds.upperBound * second, step: step * second)
        query.count = count
        query.ranking = ranking
        let now = store.seen?.upperBound ?? 0
        return try await RecordedHistory.coordinator([self], now: now).metrics(query)
    }
}

@Suite struct PortHistory {
    private let history = { RecordedHistory(seconds: 1200, ports: 10) }

    @Test func meanAndMaximumOfEachStep() async throws {
        let series = try #require(try await history().metrics("1.ifinoctets", in: 500..<800, step: 100).series.first)
        #expect(series.points == [1e6, 20.8e6, 1e6] && series.maxima == [1e6, 100e6, 1e6])
        #expect(series.mean == 7.6e6 && series.maximum == 100e6)
    }

    @Test func ranking() async throws {
        let history = history()
        #expect(try await history.metrics("ifinutilization", count: 3).series.map(\.port?.ifIndex) == [10, 9, 8])
        #expect(
            try await history.metrics("ifinutilization", count: 2, ranking: .max).series.map(\.port?.ifIndex) == [
                1, 10,
            ])
        #expect(try await history.metrics("ifoperstatus", count: 1, ranking: .min).series.map(\.port?.ifIndex) == [2])
    }

    @Test func status() async throws {
        #expect(
            try await history().metrics("2.ifoperstatus", in: 801..<1001, step: 100).series.map(\.points) == [[1, 0]])
    }

    @Test func aggregatesHoldUpToTheLastPoll() async throws {
        let series = try await history()
            .metrics("sum:ifinoctets", "max:ifinoctets", "min:ifinoctets", "avg:ifinoctets", in: 1100..<1209, step: 5)
            .series
        #expect(series.map { Set($0.points.prefix(20)) } == [[55e6], [10e6], [1e6], [5.5e6]])
        #expect(series.first?.points.dropFirst(20) == [55e6, 55e6], "while only some ports have been polled")
    }

    @Test func theTimeBeforeTheStartIsAGap() async throws {
        let result = try await history().metrics("sum:ifinoctets", in: -20..<0)
        #expect(result.series.map(\.points) == [[nil, nil]])
        #expect(result.gaps.map(\.interval) == [start - 20 * second..<start])
    }

    @Test func rollupsRetainMeansAndPeaks() async throws {
        let history = RecordedHistory(seconds: 7200, ports: 20, bytesMax: 128 << 10)
        let result = try await history.metrics("1.ifinoctets", "5.ifinoctets", in: 100..<7100, step: 1000)
        try #require(result.series.count == 2)
        let status = try await RecordedHistory.coordinator([history], now: start + 7220 * second).status()
        #expect(status.portTiers.keys.sorted().prefix(2) == [0, Int(300 * second)])
        #expect(result.resolution == 300 * second && history.store.bytes <= 128 << 10)
        #expect(result.series[0].maxima == [100e6, 1e6, 1e6, 1e6, 1e6, 1e6, 1e6])
        #expect(isNear(result.series[0].points[0] ?? 0, 2.98e6, within: 1e-3))
        #expect(
            result.series[1].points.allSatisfy { isNear($0 ?? 0, 5e6, within: 1e-6) }, "without holes between tiers")
        let sums = try #require(try await history.metrics("sum:ifinoctets", in: 1500..<7100).series.first).points
        #expect(sums.allSatisfy { isNear($0 ?? 0, 210e6, within: 1e-5) }, "no poll counts twice where the tiers meet")
    }

    @Test(arguments: ["load_one", "med:ifinoctets", "x.ifinoctets", ""]) func invalidTerm(text: String) {
        #expect(throws: QueryError.self) { try HistoryMetricsQuery.Term(text) }
    }
}
