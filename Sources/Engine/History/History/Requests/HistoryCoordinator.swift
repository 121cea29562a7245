// Queries the history of all sources and merges the results: the only path for such queries, in one process and in a
// cluster.

package import AgentCoverage
package import Bytes
internal import QueryScope
internal import Synchronization

/// Knows the former addresses and ifIndexes of switches.
package protocol IdentitySource: Sendable {
    func identities() async -> IdentityHistory
}

/// Copies differ only in their context. They share the slots of queries and the open charts.
package struct HistoryCoordinator: Sendable {
    final class Shared: Sendable {
        fileprivate let running = Mutex<[QueryClass: Int]>([:])
        /// The ID that the workers reported last, which a new worker gets even if all others have just left.
        let clusterID = Mutex<UInt64?>(nil)
    }

    package var context: QueryContext
    package let outages: KnownOutages
    package let openCharts: OpenCharts = OpenCharts()
    package let rateCorrections: KnownRateCorrections = KnownRateCorrections()
    let shared: Shared = Shared()
    private let nodes: @Sendable () -> [any HistoryNode]
    private let now: @Sendable () -> Int64
    private let identitySource: (any IdentitySource)?

    /// Number of concurrent queries of each class.
    package static let queriesMax = 8
    /// A query is repeated with the remaining sources if one fails between its scans.
    private static let attemptsMax = 3

    /// - Parameters:
    ///   - now: the time of the live tables.
    ///   - identities: nil if no switch has had another address or other ifIndexes.
    package init(
        nodes: @escaping @Sendable () -> [any HistoryNode], now: @escaping @Sendable () -> Int64,
        outages: KnownOutages = KnownOutages(), identities: (any IdentitySource)? = nil, context: QueryContext
    ) {
        self.nodes = nodes
        self.now = now
        self.outages = outages
        self.context = context
        identitySource = identities
    }

    package func sources() -> [any HistorySource] {
        nodes().map { NodeSource(node: $0, queryClass: context.queryClass) }
    }

    package func identities() async -> IdentityHistory { await identitySource?.identities() ?? IdentityHistory() }

    /// Retains the datagrams of these agents and times at full resolution, as far as they still have it and the budget
    /// allows.
    package func pin(_ pins: [IPAddress: Intervals]) async {
        await broadcast(PinRequest(pins: pins))
    }

    /// Skips the sources that cannot be reached.
    func broadcast(_ request: some HistoryRequest) async {
        await withDiscardingTaskGroup { group in
            for source in sources() { group.addTask { _ = try? await source.respond(to: request) } }
        }
    }

    package func status() async throws -> HistoryStatus {
        let surveys = try await survey(.status)
        let plan = ScanPlan(
            surveys, agents: .all, interval: past, outages: outages.ofCollector, context: context, costMax: nil)
        let statuses = surveys.compactMap {
            $0.source is ArchiveSource ? $0.survey.status?.archived : $0.survey.status?.from(worker: $0.source.nodeName)
        }
        var status = HistoryStatus(statuses, plan)
        let sources = sources()
        let reports = try await storageReports(of: sources)
        status.bucketError = storageHealth(of: sources, reports)[.bucket]?.error
        status.isBucketShared = reports.contains { $0.report.isBucketShared }
        return status
    }

    package var past: Range<Int64> { 0..<min(max(0, now()), historyTimeMax - 1) + 1 }

    /// Counts a query as running until the result is released.
    func admit(as queryClass: QueryClass) throws -> Admission {
        try shared.running.withLock { counts in
            guard counts[queryClass, default: 0] < HistoryCoordinator.queriesMax else { throw HistoryError.busy }
            counts[queryClass, default: 0] += 1
        }
        return Admission(queryClass, of: shared)
    }

    final class Admission: Sendable {
        private let queryClass: QueryClass
        private let shared: Shared

        fileprivate init(_ queryClass: QueryClass, of shared: Shared) {
            self.queryClass = queryClass
            self.shared = shared
        }

        deinit { shared.running.withLock { $0[queryClass]? -= 1 } }
    }

    package func admitted<Result>(_ body: () async throws -> Result) async throws -> Result {
        let admission = try admit(as: context.queryClass)
        defer { extendLifetime(admission) }
        for _ in 1..<HistoryCoordinator.attemptsMax {
            do { return try await body() } catch is HostUnavailable { continue }
        }
        return try await body()
    }

    package func plan(
        _ request: SurveyRequest, isExact: Bool, costMax: Int = ScanPlan.costMax, past: Range<Int64>? = nil
    )
        async throws -> ScanPlan
    {
        // Read the time first, so that all scans of the query see the same datagrams.
        let interval = request.interval.clamped(to: past ?? self.past)
        // Usage is read in slots, which reach beyond the interval.
        let read = interval.lowerBound - PortHour.slotLength..<interval.upperBound + PortHour.slotLength
        let identities = await identities().filter { $0.affects(read) }
        var request = request
        if request.agents != .all { request.moves = identities.filter(\.hasMoved) }
        var surveys = try await survey(request)
        // The choice of summaries must depend on who has recorded the interval, or scaling would change results.
        let holderCount = max(
            1, surveys.count { $0.survey.ownershipIntervals.contains { $0.interval.overlaps(interval) } })
        let hasSplitPeriods = request.summaries?.avoidSplitPeriods(in: surveys) ?? false
        if let assumed = request.summaries?.sourceCount, assumed != holderCount || hasSplitPeriods {
            request.summaries?.sourceCount = holderCount
            surveys = try await survey(request)
        }
        return ScanPlan(
            surveys, agents: request.agents, interval: interval, outages: outages.ofCollector,
            identities: identities, facts: try await facts(for: request), context: context,
            costMax: isExact ? nil : costMax)
    }

    private func survey(_ request: SurveyRequest) async throws -> Surveys {
        var present = try await survey(request, of: sources())
        // A worker that was removed for its silence may not know yet that it receives nothing. Its archive does.
        present.removeAll { $0.source.isDeparting && $0.survey.ownershipIntervals.contains(where: \.isOpen) }
        return try await addingArchives(to: present, for: request)
    }

    /// Sources that do not respond or do not record are left out; what only they hold becomes a gap.
    func survey(_ request: SurveyRequest, of sources: [any HistorySource]) async throws -> Surveys {
        let present: Int64 = past.upperBound
        return try await withThrowingTaskGroup(of: (Int, Survey?, isDisabled: Bool).self) { group in
            for (index, source) in sources.enumerated() {
                group.addTask {
                    do {
                        return (index, try await source.respond(to: request), false)
                    } catch is HostUnavailable {
                        return (index, nil, false)
                    } catch HistoryError.disabled {
                        return (index, nil, true)
                    }
                }
            }
            var surveys = [Survey?](repeating: nil, count: sources.count)
            var disabled = 0
            for try await (index, survey, isDisabled) in group {
                surveys[index] = survey
                surveys[index]?.requestedAt = present
                surveys[index]?.isForBill = request.billedHours != nil
                if isDisabled { disabled += 1 }
            }
            guard sources.isEmpty || disabled < sources.count else { throw HistoryError.disabled }
            return zip(sources, surveys).compactMap { source, survey in survey.map { (source, $0) } }
        }
    }
}
