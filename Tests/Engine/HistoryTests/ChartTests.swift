// The resolution of charts, the errors that they state, and their refreshes.

import Bytes
import DatagramBuilding
import FlowLanguage
import Labels
import PacketCounting
import SeededRandom
import SFlow
import Testing

@testable import History

/// Constant traffic of six samples per datagram, from sources of different sizes.
private struct SteadyTraffic {
    var history = RecordedHistory()
    private(set) var totals: [String: Double] = [:]
    private var random: SeededGenerator
    private var datagramCount: UInt32 = 0
    private let firstSequence: UInt32

    /// The source k has a share that falls with 1/k.
    private static let sourceCount = 40.0

    init(seed: UInt64) {
        random = SeededGenerator(seed: seed)
        firstSequence = .random(in: 1...1 << 30, using: &random)
    }

    mutating func record(seconds: Range<Int64>, datagramsPerSecond rate: Int64, from only: UInt32? = nil) {
        for index in 0..<Int64(seconds.count) * rate {
            datagramCount += 1
            let samples = (0..<UInt32(6)).map { sample(6 * datagramCount + $0, from: only) }
            let datagram = Datagram(
                agent: IPAddress(v4: 1), sequence: firstSequence + datagramCount, uptime: datagramCount, samples)
            history.ingest(datagram.bytes, at: start + seconds.lowerBound * second + index * second / rate)
        }
    }

    func makeCoordinator() -> HistoryCoordinator { RecordedHistory.coordinator([history]) }

    func flows(_ query: HistoryFlowsQuery) async throws -> HistoryFlows { try await makeCoordinator().flows(query) }

    private mutating func sample(_ number: UInt32, from only: UInt32?) -> Framed {
        var source: UInt32 = 1
        while Double(source) < Self.sourceCount, !random.chance(Int(source) + 1) { source += 1 }
        let bytes: UInt32 = random.chance(2) ? 64 : 1500
        totals[IPAddress(v4: only ?? source).description, default: 0] += Double(bytes) * 1000
        return .packet(number, DataSource(classNumber: 0, index: 1), from: only ?? source, to: 9, frameBytes: bytes)
    }
}

private func chart(seconds: Range<Int64>, step: Int64, mode: HistoryFlowsQuery.Mode = .sum) -> HistoryFlowsQuery {
    var query = HistoryFlowsQuery(mode: mode)
    query.interval = start + seconds.lowerBound * second..<start + seconds.upperBound * second
    query.step = step * second
    query.count = 3
    query.schedule = CountingSchedule(always: .countingAll)
    return query
}

@Suite struct ChartResolution {
    @Test func pointsGetTheSamplesThatTheyNeed() async throws {
        var traffic = SteadyTraffic(seed: 1)
        traffic.record(seconds: 0..<100, datagramsPerSecond: 120)
        // At this rate, the agent is exempt from one level.
        traffic.history.costs = [16, 16, 4, 1]
        var query = chart(seconds: 0..<100, step: 100)
        query.definition.keys = []
        #expect(try await traffic.flows(query).oneIn == 16)

        query.step = 10 * second
        let points = try await traffic.flows(query).flows[0].points.compactMap(\.self)
        let truth = traffic.totals.values.reduce(0, +) / 100
        #expect(points.count == 10 && points.allSatisfy { abs($0 / truth - 1) < 0.05 })
    }

    /// A count of distinct values cannot be scaled up.
    @Test func countsReadMoreSamplesThanRates() async throws {
        var traffic = SteadyTraffic(seed: 1)
        traffic.record(seconds: 0..<100, datagramsPerSecond: 120)
        traffic.history.costs = [16, 16, 4, 1]
        var query = chart(seconds: 0..<100, step: 100)
        query.definition.keys = []
        #expect(try await traffic.flows(query).oneIn > 1)
        query.definition.value = "count:ipsource"
        #expect(try await traffic.flows(query).oneIn == 1)
    }

    @Test func smallDataIsReadExactlyExceptByJobs() async throws {
        var traffic = SteadyTraffic(seed: 2)
        traffic.record(seconds: 0..<100, datagramsPerSecond: 30)
        traffic.history.costs = [4, 4, 1]
        var query = chart(seconds: 0..<100, step: 100)
        query.definition.keys = []
        #expect(try await traffic.flows(query).flows[0].total == traffic.totals.values.reduce(0, +))
        #expect(try await traffic.makeCoordinator().with(QueryContext(.job)).flows(query).oneIn == 4)
    }

    /// The listed flows have samples in up to 15 datagrams.
    @Test func errorsCoverTheTruthAtCoarseLevels() async throws {
        var isCovered: [Int: [Bool]] = [:]
        var query = chart(seconds: 0..<40, step: 40)
        query.count = 5
        for seed in seeds(40) {
            var traffic = SteadyTraffic(seed: seed)
            traffic.record(seconds: 0..<40, datagramsPerSecond: 30)
            for level in [4, 5] {
                traffic.history.costs = Array(repeating: 1_000, count: level) + [1]
                let result = try await traffic.flows(query)
                for flow in result.flows {
                    let (truth, error) = (try #require(traffic.totals[flow.key]), try #require(flow.error))
                    isCovered[result.oneIn, default: []].append(abs(flow.total - truth) <= error * flow.total)
                }
            }
        }
        for oneIn in [64, 256] {
            let rows = try #require(isCovered[oneIn])
            let share = Double(rows.count { $0 }) / Double(rows.count)
            #expect(share >= 0.9, "1 in \(oneIn)")
        }
    }
}

@Suite struct ChartRefreshes {
    private var traffic = SteadyTraffic(seed: 3)
    private let coordinator: HistoryCoordinator

    /// The three largest flows are the same in every range.
    init() {
        traffic.record(seconds: 0..<200, datagramsPerSecond: 5)
        traffic.history.costs = [16, 16, 16, 4, 1]
        coordinator = traffic.makeCoordinator()
    }

    private func refresh(_ query: HistoryFlowsQuery, definitions: UInt64 = 1) async throws -> HistoryFlows {
        var query = query
        query.refreshableWithDefinitions = definitions
        return try await coordinator.flows(query)
    }

    /// Only a query that counts everything again finds these.
    private mutating func recordLateDatagrams() { traffic.record(seconds: 100..<101, datagramsPerSecond: 5) }

    @Test(arguments: [HistoryFlowsQuery.Mode.sum, .dedup])
    mutating func equalUncachedResults(mode: HistoryFlowsQuery.Mode) async throws {
        _ = try await refresh(chart(seconds: 0..<200, step: 10, mode: mode))
        for end in stride(from: Int64(207), through: 284, by: 7) {
            traffic.record(seconds: end - 7..<end, datagramsPerSecond: 5)
            let query = chart(seconds: (end - 200) / 10 * 10..<end, step: 10, mode: mode)
            let (refreshed, counted) = (try await refresh(query), try await coordinator.flows(query))
            #expect(refreshed.isIdentical(to: counted), "at \(end) s")
        }
    }

    @Test mutating func olderPointsAreReusedForAMinute() async throws {
        let first = try await refresh(chart(seconds: 0..<200, step: 10))
        recordLateDatagrams()
        let refreshed = try await refresh(chart(seconds: 60..<260, step: 10))
        #expect(refreshed.flows[0].points[4] == first.flows[0].points[10])
        let later = chart(seconds: 70..<270, step: 10)
        #expect(try await refresh(later).isIdentical(to: coordinator.flows(later)))
    }

    @Test mutating func aChartExpiresEvenIfTheTimeOfTheDataStandsStill() async throws {
        let query = chart(seconds: 0..<200, step: 10)
        let first = try await refresh(query)
        recordLateDatagrams()
        coordinator.openCharts.removeExpired(at: .seconds(59))
        #expect(try await refresh(query).flows[0].points[10] == first.flows[0].points[10])
        coordinator.openCharts.removeExpired(at: .seconds(60))
        let counted = try await coordinator.flows(query)
        #expect(counted.flows[0].points[10] != first.flows[0].points[10])
        #expect(try await refresh(query).isIdentical(to: counted))
    }

    @Test mutating func otherDefinitionsOrStepsAreCountedAgain() async throws {
        let query = chart(seconds: 0..<200, step: 10)
        let shifted = chart(seconds: 5..<205, step: 10)
        _ = try await refresh(query)
        recordLateDatagrams()
        #expect(try await refresh(query, definitions: 2).isIdentical(to: coordinator.flows(query)))
        #expect(try await refresh(shifted).isIdentical(to: coordinator.flows(shifted)))
    }

    @Test mutating func currentLabelsDoNotReuseAChartWithDatedOnes() async throws {
        struct NoChanges: DatedFactSource {
            func facts(for needs: FactNeeds, during interval: Range<Int64>) -> PastFacts? { nil }
            func portNames(of agent: IPAddress) -> [UInt32: Dated<[String]>] { [:] }
        }
        let query = chart(seconds: 0..<200, step: 10)
        var dated = query
        dated.refreshableWithDefinitions = 1
        _ = try await coordinator.with(QueryContext(.request, facts: NoChanges())).flows(dated)
        recordLateDatagrams()
        #expect(try await refresh(query).isIdentical(to: coordinator.flows(query)))
    }

    @Test mutating func aNewLargeFlowIsListedAtOnce() async throws {
        _ = try await refresh(chart(seconds: 0..<200, step: 10))
        traffic.record(seconds: 200..<205, datagramsPerSecond: 40, from: 999)
        let query = chart(seconds: 0..<205, step: 10)
        let refreshed = try await refresh(query)
        #expect(refreshed.flows.map(\.key).contains(IPAddress(v4: 999).description))
        #expect(try await refreshed.isIdentical(to: coordinator.flows(query)))
    }
}
