// Queries the history of all hosts and merges the results: the only path for such queries, in one process and in a
// cluster.

package import AgentCoverage
package import Bytes
internal import QueryScope
internal import Synchronization

/// Each class has its own slots, so that neither slow downloads nor dashboards keep the detectors from running.
package enum QueryClass: CaseIterable, Sendable {
    case request, download, job

    @TaskLocal package static var current = QueryClass.request
}

package final class HistoryCoordinator: Sendable {
    package let hosts: @Sendable () -> [any HistoryHost]
    private let now: @Sendable () -> Int64
    private let running = Mutex<[QueryClass: Int]>([:])
    private let sources = Mutex(Sources())
    /// The ID that the workers reported last, which a new worker gets even if all others have just left.
    let clusterID = Mutex<UInt64?>(nil)
    let openCharts = OpenCharts()

    /// A bare closure in a generic container gets another thunk around it with every access.
    private struct Sources {
        var outages: @Sendable () async -> [Range<Int64>] = { [] }
        var identities: @Sendable () async -> IdentityHistory = { IdentityHistory() }
    }

    /// The intervals in which not all datagrams could be received, which results report as gaps. A current outage ends
    /// at `Int64.max`. Unit: nanoseconds since the Unix epoch.
    package var outages: @Sendable () async -> [Range<Int64>] {
        get { sources.withLock { $0.outages } }
        set { sources.withLock { $0.outages = newValue } }
    }

    package var identities: @Sendable () async -> IdentityHistory {
        get { sources.withLock { $0.identities } }
        set { sources.withLock { $0.identities = newValue } }
    }

    /// Number of concurrent queries of each class.
    package static let queriesMax = 8
    /// A query is repeated with the remaining hosts if one fails between its scans.
    private static let attemptsMax = 3

    /// - Parameter now: the time of the live tables.
    package init(hosts: @escaping @Sendable () -> [any HistoryHost], now: @escaping @Sendable () -> Int64) {
        (self.hosts, self.now) = (hosts, now)
    }

    /// Retains the datagrams of these agents and times at full resolution, as far as they still have it and the budget
    /// allows.
    package func pin(_ pins: [IPAddress: Intervals]) async {
        await broadcast(PinRequest(pins: pins))
    }

    /// Skips the hosts that cannot be reached.
    func broadcast(_ request: some HistoryRequest) async {
        await withDiscardingTaskGroup { group in
            for host in hosts() { group.addTask { _ = try? await host.respond(to: request) } }
        }
    }

    package func status() async throws -> HistoryStatus {
        let surveys = try await survey(.status)
        let plan = ScanPlan(surveys, agents: .all, interval: past, outages: await outages(), costMax: nil)
        let statuses = surveys.compactMap {
            $0.host is ArchiveHost ? $0.survey.status?.archived : $0.survey.status?.from(worker: $0.host.nodeName)
        }
        var status = HistoryStatus(statuses, plan)
        let hosts = hosts()
        let reports = try await storageReports(of: hosts)
        status.bucketError = storageHealth(of: hosts, reports)[.bucket]?.error
        status.isBucketShared = reports.contains { $0.report.isBucketShared }
        return status
    }

    package var past: Range<Int64> { 0..<min(max(0, now()), historyTimeMax - 1) + 1 }

    /// Counts a query as running until the result is released.
    func admit(as queryClass: QueryClass = .current) throws -> Admission {
        try running.withLock { counts in
            guard counts[queryClass, default: 0] < HistoryCoordinator.queriesMax else { throw HistoryError.busy }
            counts[queryClass, default: 0] += 1
        }
        return Admission(queryClass, of: self)
    }

    final class Admission: Sendable {
        private let queryClass: QueryClass
        private let coordinator: HistoryCoordinator

        fileprivate init(_ queryClass: QueryClass, of coordinator: HistoryCoordinator) {
            self.queryClass = queryClass
            self.coordinator = coordinator
        }

        deinit { coordinator.running.withLock { $0[queryClass]? -= 1 } }
    }

    package func admitted<Result>(_ body: () async throws -> Result) async throws -> Result {
        let admission = try admit()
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
        if let assumed = request.summaries?.hostCount, assumed != holderCount || hasSplitPeriods {
            request.summaries?.hostCount = holderCount
            surveys = try await survey(request)
        }
        return ScanPlan(
            surveys, agents: request.agents, interval: interval, outages: await outages(),
            identities: identities, facts: try await facts(for: request), costMax: isExact ? nil : costMax)
    }

    private func survey(_ request: SurveyRequest) async throws -> Surveys {
        var present = try await survey(request, of: hosts())
        // A worker that was removed for its silence may not know yet that it receives nothing. Its archive does.
        present.removeAll { $0.host.isDeparting && $0.survey.ownershipIntervals.contains(where: \.isOpen) }
        return try await addingArchives(to: present, for: request)
    }

    /// Hosts that do not respond or do not record are left out; what only they hold becomes a gap.
    func survey(_ request: SurveyRequest, of hosts: [any HistoryHost]) async throws -> Surveys {
        let present: Int64 = past.upperBound
        return try await withThrowingTaskGroup(of: (Int, Survey?, isDisabled: Bool).self) { group in
            for (index, host) in hosts.enumerated() {
                group.addTask {
                    do {
                        return (index, try await host.respond(to: request), false)
                    } catch is HostUnavailable {
                        return (index, nil, false)
                    } catch HistoryError.disabled {
                        return (index, nil, true)
                    }
                }
            }
            var surveys = [Survey?](repeating: nil, count: hosts.count)
            var disabled = 0
            for try await (index, survey, isDisabled) in group {
                surveys[index] = survey
                surveys[index]?.requestedAt = present
                surveys[index]?.isForBill = request.billedHours != nil
                if isDisabled { disabled += 1 }
            }
            guard hosts.isEmpty || disabled < hosts.count else { throw HistoryError.disabled }
            return zip(hosts, surveys).compactMap { host, survey in survey.map { (host, $0) } }
        }
    }
}

/// The host of a process that records no history.
package struct DisabledHistory: HistoryHost {
    package init() {}

    package func respond<Request: HistoryRequest>(to request: Request) async throws -> Request.Response {
        throw HistoryError.disabled
    }
}
