// The usage of a cluster equals that of one server, however its shards move.

import AgentCoverage
import Bytes
import DatagramBuilding
import Labels
import QueryScope
import ResponseCodes
import SeededRandom
import Testing
import Wire

@testable import Billing
@testable import History

private let origin: Int64 = PolledCluster.origin

/// Each kind of query: ports with their series, rankings, a sum, and bills with LAGs and a change of customer.
private func queries(in interval: Range<Int64>) -> [UsageQuery] {
    var ports = UsageQuery(agents: .all, interval: interval)
    ports.step = PortHour.slotLength
    ports.listsPeriods = true
    let rankings: [UsageQuery] = [UsageQuery.Ranking.p95, .peak, .bytes].map { ranking in
        var top = UsageQuery(agents: .all, interval: interval)
        top.ranking = ranking
        top.count = 2
        return top
    }
    var sum: UsageQuery = ports
    sum.isSum = true

    let member = Dated<LAGRole?>(LAGRole(lag: 3, isMember: true))
    let roles = PortTimelines<LAGRole?>(
        device: Dated(nil), ports: [1: member, 2: member, 3: Dated(LAGRole(lag: 3, isMember: false))])
    var bills: UsageQuery = ports
    bills.facts = UsageQuery.Facts(
        selection: nil, selectsOnlyByLabels: true,
        lags: DatedLAGs(Dictionary(uniqueKeysWithValues: PolledCluster.agents.map { ($0, roles) }))
    ) { _ in PortTimelines(device: Dated(true)) }
    bills.groups = [true, false].map { isFirst in
        var timeline = Dated(isFirst)
        timeline.set(!isFirst, from: origin + PortHour.length - 70 * second)
        return PolledCluster.agents.reduce(into: DatedSelection()) { $0[$1] = PortTimelines(device: timeline) }
    }
    return [ports, sum, bills] + rankings
}

/// Lists no hours with polls, so that all hours are divided by time.
private struct NodeWithoutPolls: HistoryNode {
    let source: any HistorySource

    func respond<Request: HistoryRequest>(to request: Request, as _: QueryClass) async throws -> Request.Response {
        let response: Request.Response = try await source.respond(to: request)
        guard var survey = response as? Survey else { return response }
        survey.hoursWithPolls = Intervals()
        return survey as? Request.Response ?? response
    }
}

extension PolledCluster {
    fileprivate func rows(_ query: UsageQuery, of nodes: [RecordedHistory]) async throws
        -> [UsageRow]
    {
        try await coordinator(of: nodes).with(QueryContext(.request, facts: facts)).usage(query).rows
    }

    /// Compares single ports, a sum and bills.
    /// - Returns: the number of rows that differ from the server's, each of which must have a warning of its own.
    fileprivate func inexactRowCount(in interval: Range<Int64>) async throws -> Int {
        var count: Int = 0
        for (kind, query) in queries(in: interval).prefix(3).enumerated() {
            let expected: [UsageRow] = try await rows(query, of: [server])
            let found: [UsageRow] = try await rows(query, of: workers)
            #expect(!expected.isEmpty && found.count >= expected.count, "query \(kind)")
            #expect(expected.allSatisfy { $0.details.warnings.isDisjoint(with: [.approximateHour, .lostDatagrams]) })
            for (index, row) in found.enumerated() {
                let reference: UsageRow? = kind == 0 ? expected.first { $0.port == row.port } : expected[index]
                guard row != reference else { continue }
                count += 1
                if kind == 0, isDividedPort(row, reference: reference, among: found, expected: expected) { continue }
                let warnings: UsageWarnings = row.details.warnings.subtracting(reference?.details.warnings ?? [])
                #expect(!warnings.isEmpty, "query \(kind), \(interval): \(difference(of: row, from: reference))")
            }
        }
        return count
    }

    /// A worker that misses both a renumbering and a renaming takes the port for a removed one. Its two rows then warn
    /// of their coverage, unless one has all polls.
    private func isDividedPort(_ row: UsageRow, reference: UsageRow?, among found: [UsageRow], expected: [UsageRow])
        -> Bool
    {
        let hasRemovedPort: Bool = found.contains {
            $0.agent == row.agent && $0.ifIndex ?? 0 >= PortRenumbering.removedFlag
        }
        guard hasRemovedPort else { return false }
        if reference == nil, expected.contains(where: { $0.figures == row.figures }) { return true }
        let warnings = row.total.coverageWarnings.map(\.text)
        return !warnings.isEmpty && warnings != reference?.total.coverageWarnings.map(\.text)
    }

    /// All the time, and a few minutes after the start of each later hour.
    fileprivate func inexactRowCount() async throws -> Int {
        var count: Int = try await inexactRowCount(in: Self.origin..<now)
        for start in [Self.origin + PortHour.length, Self.origin + 2 * PortHour.length] {
            count += try await inexactRowCount(in: start..<min(now, start + 1_000 * second))
        }
        return count
    }

    private func difference(of row: UsageRow, from reference: UsageRow?) -> String {
        let port: String = "\(row.agent?.description ?? "sum") \(row.ifIndex ?? 0)"
        guard let reference else { return "\(port) is unknown to the server" }
        let step = zip(row.figures, reference.figures).enumerated().reversed().first { $1.0 != $1.1 }
        if let step { return "\(port), figures \(step.offset): \(step.element.0) instead of \(step.element.1)" }
        return
            "\(port): \(row.interfaceName ?? "") \(row.details) instead of \(reference.interfaceName ?? "") \(reference.details)"
    }

    fileprivate func expectEqualUsage(in interval: Range<Int64>) async throws {
        for (kind, query) in queries(in: interval).enumerated() {
            let expected: [UsageRow] = try await rows(query, of: [server])
            let found: [UsageRow] = try await rows(query, of: workers)
            try #require(!expected.isEmpty && found.map(\.port) == expected.map(\.port), "query \(kind)")
            for (row, reference) in zip(found, expected) {
                let difference = zip(row.figures, reference.figures).enumerated().first { $1.0 != $1.1 }
                try #require(difference == nil, "query \(kind)")
                try #require(row == reference, "query \(kind)")
            }
        }
    }
}

@Suite struct ClusterUsageTests {
    @Test(arguments: seeds(12), [1, 2]) func equalsOneServer(seed: UInt64, replicas: Int) async throws {
        let cluster = PolledCluster(seed: seed, replicas: replicas)
        try await cluster.expectEqualUsage(in: origin..<cluster.now)
        try await cluster.expectEqualUsage(in: origin + 3_333 * second..<cluster.now - 444 * second)
        cluster.evictPolls()
        try await cluster.expectEqualUsage(in: origin..<origin + 2 * PortHour.length)
    }

    @Test(arguments: seeds(6), [1, 2]) func speedsAndPortNamesChange(seed: UInt64, replicas: Int) async throws {
        let cluster = PolledCluster(seed: seed, replicas: replicas, changes: [.speed, .portName])
        #expect(try await cluster.inexactRowCount() == 0)
    }

    @Test(arguments: seeds(6), [1, 2]) func allWorkersAreDown(seed: UInt64, replicas: Int) async throws {
        #expect(try await PolledCluster(seed: seed, replicas: replicas, loss: .outage).inexactRowCount() == 0)
    }

    @Test(arguments: seeds(8), [1, 2]) func aRowIsExactOrHasAWarning(seed: UInt64, replicas: Int) async throws {
        let loss: PolledCluster.Loss = [.none, .outage][Int(seed % 2)]
        let cluster = PolledCluster(seed: seed, replicas: replicas, loss: loss, changes: PolledSwitch.Change.allCases)
        print("inexact rows:", try await cluster.inexactRowCount())
    }

    @Test func aFailureOfTheOnlyReplicaHasAWarning() async throws {
        var count: Int = 0
        for seed: UInt64 in 0..<4 {
            count += try await PolledCluster(seed: seed, replicas: 1, loss: .ofPolls).inexactRowCount()
        }
        #expect(count > 0)
    }

    @Test(arguments: seeds(8)) func aLostShardCountsNothingTwice(seed: UInt64) async throws {
        let cluster = PolledCluster(seed: seed, replicas: 1, loss: .ofShard)
        var query = UsageQuery(agents: .all, interval: origin..<origin + 2 * PortHour.length)
        query.step = PortHour.slotLength
        let received: [UsageRow] = try await cluster.rows(query, of: [cluster.server])
        let usage = try await RecordedHistory.coordinator(cluster.workers, now: cluster.now).usage(
            query)
        #expect(!usage.gaps.isEmpty && usage.rows.count == received.count)
        for row in usage.rows {
            let reference: UsageRow = try #require(received.first { $0.port == row.port })
            #expect(!row.total.coverageWarnings.isEmpty)
            for (step, expected) in zip(row.steps, reference.steps) {
                // What is billed has the rate of the received polls, for the time that the coverage states.
                #expect(step.volumeCoverage <= expected.volumeCoverage + 1e-9)
                #expect(step.input.bytes == nil || isNear(step.input.mean ?? 0, expected.input.mean ?? 0, within: 1e-6))
            }
        }
    }

    /// The figures of the hours that release 0.6 has stored must not change.
    @Test(arguments: seeds(4)) func hoursWithoutPollsAreDividedByTime(seed: UInt64) async throws {
        let cluster = PolledCluster(seed: seed, replicas: 2, workersWithoutPolls: 4)
        let query = UsageQuery(agents: .all, interval: origin..<cluster.now)
        let nodes: [any HistoryNode] = RecordedHistory.coordinator(cluster.workers).sources().map(NodeWithoutPolls.init)
        let now: Int64 = cluster.now
        let before: [UsageRow] = try await HistoryCoordinator(
            nodes: { nodes }, now: { now }, context: QueryContext(.request)
        ).usage(query).rows
        #expect(before.count == PolledCluster.agents.count * PolledSwitch.ifIndexes.count)
        #expect(try await cluster.rows(query, of: cluster.workers).map(\.figures) == before.map(\.figures))
    }

    @Test(arguments: [1, 4]) func anHourThatCannotBeMergedHasAWarning(workersWithoutPolls: Int) async throws {
        var warnedCount = 0
        for seed: UInt64 in 0..<4 {
            let cluster = PolledCluster(seed: seed, replicas: 1, workersWithoutPolls: workersWithoutPolls)
            let query = UsageQuery(agents: .all, interval: origin..<origin + 2 * PortHour.length)
            let expected: [UsageRow] = try await cluster.rows(query, of: [cluster.server])
            for row in try await cluster.rows(query, of: cluster.workers) {
                let isExact: Bool = expected.contains { $0.port == row.port && $0.figures == row.figures }
                let hasWarning: Bool = row.details.warnings.contains(.approximateHour)
                #expect(isExact || hasWarning, "seed \(seed)")
                if hasWarning { warnedCount += 1 }
            }
        }
        #expect(warnedCount > 0)
    }

    @Test func aNewAddressInASplitHourHasAWarning() async throws {
        let cluster = PolledCluster(seed: 1, replicas: 1)
        let (current, change) = (IPAddress(v4: 100), origin + PortHour.length / 2)
        let former = FormerAddress(address: PolledCluster.agents[0], since: 0, until: change)
        let identities = IdentityHistory([current: SwitchPast(addresses: [former], arrived: change)])
        let coordinator = RecordedHistory.coordinator(cluster.workers, now: cluster.now, identities: identities)
        func warnedAgents(inHourAt time: Int64) async throws -> Set<IPAddress?> {
            let usage = try await coordinator.usage(UsageQuery(agents: .all, interval: PortHour.interval(at: time)))
            return Set(usage.rows.filter { $0.details.warnings.contains(.approximateHour) }.map(\.agent))
        }

        #expect(try await warnedAgents(inHourAt: change) == [current])
        #expect(try await warnedAgents(inHourAt: change + PortHour.length).isEmpty)
    }

    @Test func retainedPollsAreAnHourWithoutData() {
        var polls = RetainedPolls(during: -30 * second..<0)
        polls.append(PortRates(input: 1e9, output: 1e9, megabits: 100), of: 1)
        var payload = Buffer()
        payload.append(polls)
        let hour: PortHour = payload[row: 0]
        let times: Range<Int64> = PortHour.interval(at: origin)
        #expect(payload.count == PortHour.byteCount)
        #expect(!hour.hasData(during: times) && !hour.hasRejectedPoll(during: times))
    }

    @Test(arguments: [Double.nan, .infinity, -1]) func invalidSumsAreRejected(bytes: Double) {
        var sums = PortSums(hour: PortHour.interval(at: origin))
        sums.slots[0] = PortSums.Slot(input: bytes, seconds: 30)
        #expect(throws: WireError.self) { try PortSums(wireBytes: sums.wireBytes) }
    }
}
