// The history of times in which the collector could not receive all datagrams, or received them late.

import Bytes
import DatagramBuilding
import QueryScope
import SFlow
import Testing

@testable import History

private func interval(_ seconds: Range<Int64>) -> Range<Int64> {
    start + seconds.lowerBound * second..<start + seconds.upperBound * second
}

extension RecordedHistory {
    /// A poll of a port with 1 MB/s, and a packet sample whose source is the agent's address.
    fileprivate func report(agent: UInt32, at time: UInt32) {
        let port = DataSource(classNumber: 0, index: 1)
        let number = time + 1
        let samples = [
            Framed.counters(number, port, [Framed.interface(1, status: 3, inOctets: 1_000_000 * UInt64(time))]),
            Framed.packet(number, port, from: agent, to: 9, frameBytes: 1000),
        ]
        let datagram = Datagram(agent: IPAddress(v4: agent), sequence: number, uptime: 1000 * time + 1, samples)
        ingest(datagram.bytes, at: start + Int64(time) * second)
    }
}

@Suite struct Outages {
    private static let outage = interval(41..<82)

    /// Agents 1 and 2 report every 10 s. These lose their datagrams during the outage, whose end is noticed a little
    /// late.
    private func coordinator(losing: Set<UInt32>, outages: [Range<Int64>] = [outage]) -> HistoryCoordinator {
        let history = RecordedHistory()
        for time in stride(from: UInt32(0), through: 120, by: 10) {
            for agent in [1, 2] as [UInt32] where !losing.contains(agent) || !(41..<80).contains(time) {
                history.report(agent: agent, at: time)
            }
        }
        let coordinator = RecordedHistory.coordinator([history], now: start + 120 * second)
        coordinator.outages.ofCollector = outages
        return coordinator
    }

    private func flows(_ coordinator: HistoryCoordinator) async throws -> (HistoryFlows, isComplete: Bool?) {
        var query = HistoryFlowsQuery()
        query.interval = interval(30..<100)
        query.step = 10 * second
        let completeness = Completeness()
        let result = try await coordinator.with(QueryContext(.request, completeness: completeness)).flows(query)
        return (result, completeness.share?.isComplete)
    }

    private func metrics(_ term: String, _ coordinator: HistoryCoordinator) async throws -> HistoryMetrics {
        try await coordinator.metrics(
            HistoryMetricsQuery(
                [try HistoryMetricsQuery.Term(term)], agents: .all, interval: interval(30..<100), step: 10 * second))
    }

    @Test func lostFlowsAreNotZeroAndThoseThatArrivedArePartial() async throws {
        let (result, isComplete) = try await flows(coordinator(losing: [1]))
        #expect(result.gaps.map(\.interval) == [Outages.outage] && isComplete == false)
        #expect(result.flows.map(\.points) == [Array(repeating: 1e5, count: 7), [1e5, 1e5, nil, nil, nil, 1e5, 1e5]])
    }

    @Test func otherTimesAreComplete() async throws {
        let (result, isComplete) = try await flows(
            coordinator(losing: [], outages: [interval(5..<30), interval(100..<110)]))
        #expect(result.gaps.isEmpty && isComplete == true)
    }

    @Test func portsThatWereNotPolledHaveAGap() async throws {
        let result = try await metrics("ifinoctets", coordinator(losing: [1]))
        let expected: [Double?] = [1e6, 1e6, nil, nil, nil, 1e6, 1e6]
        #expect(result.series.map(\.points) == [expected, Array(repeating: 1e6, count: 7)])
        #expect(result.series.first?.maxima == expected && result.series.first?.mean == 1e6)
        #expect(result.gaps.map(\.interval) == [Outages.outage])
        #expect(result.firstUnrecorded == nil, "Prometheus must not replace what has arrived")
    }

    @Test func aggregatesHaveAGapIfNoPortWasPolled() async throws {
        #expect(
            try await metrics("sum:ifinoctets", coordinator(losing: [1, 2])).series.map(\.points) == [
                [2e6, 2e6, nil, nil, nil, 2e6, 2e6]
            ])
        #expect(
            try await metrics("sum:ifinoctets", coordinator(losing: [1])).series.map(\.points) == [
                Array(repeating: 2e6, count: 7)
            ])
    }

    @Test func aCurrentOutageEndsAtThePresent() async throws {
        let status = try await coordinator(losing: [], outages: [start + 110 * second..<Int64.max]).status()
        #expect(status.gaps.map(\.interval) == [start + 110 * second..<start + 120 * second + 1])
    }

    @Test func rollupsIncludePollsThatAreTwoMinutesLate() async throws {
        let history = RecordedHistory()
        let maintenance = HistoryMaintenance(history.store)
        // A rollup's step ends at 400 s.
        for time in stride(from: UInt32(0), through: 700, by: 10) {
            history.report(agent: 1, at: time)
            if time >= 120 { history.report(agent: 2, at: time - 120) }
            maintenance.run()
        }
        let coordinator = RecordedHistory.coordinator([history], now: start + 700 * second)
        let plan = try await coordinator.plan(
            SurveyRequest(agents: .all, interval: interval(100..<400), reading: .ports), isExact: true)
        let steps = try Steps(interval(100..<390), step: nil)
        var seconds = 0.0
        let report = try await plan.scan { selection in
            var rollups = selection
            rollups.level = 1
            return PortsRequest(
                selection: rollups, steps: steps, terms: [PortTerm(metric: 0, ifIndex: nil)], ports: nil)
        } merge: {
            seconds += $0.points[0].seconds.value
        }
        #expect(report.coarsest == Int(300 * second) && isNear(seconds, 2 * 290, within: 1e-3))
    }
}
