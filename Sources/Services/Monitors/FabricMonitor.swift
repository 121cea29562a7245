// Polls the shards for fabric health. Every coordinator does, so that a new leader already knows which switches are silent.
//
// Faulty ports are cheap to poll. A survey of all ports is not, so it is repeated less often in a larger fabric, which bounds its
// share of the CPU.

internal import Clocks
internal import Definitions
package import FabricHealth
internal import NetworkTopology
internal import Queries
package import QueryDistribution
internal import ShardEngine
package import Supervision

package actor FabricMonitor {
    private struct Evaluation: Equatable {
        let surveys: Bool
        /// nil for the time at which the evaluation begins.
        var instant: Instant?
    }

    private let queries: QueryCoordinator
    private let reportedNeighbors: @Sendable () async -> [ReportedNeighbor]
    private let evaluations = SharedComputation<Evaluation>()
    private var tracker = FabricTracker()
    /// The shards that contributed to the last evaluation.
    private var share: Completeness.Share?
    private var secondsSinceSurvey = Int.max / 2

    static let intervalSeconds = 2
    /// Up to this number of ports, requests get a new survey.
    private static let smallFabric = 2_000
    /// Number of ports in one response.
    private static let pageSize = 10_000
    /// Unit: nanoseconds.
    private static let second: Int64 = 1_000_000_000

    /// - Parameter reportedNeighbors: LLDP neighbors from outside sFlow. It is called for each survey, and must not wait for the network.
    package init(queries: QueryCoordinator, reportedNeighbors: @escaping @Sendable () async -> [ReportedNeighbor] = { [] }) {
        self.queries = queries
        self.reportedNeighbors = reportedNeighbors
    }

    /// The last evaluation.
    package var report: FabricReport { tracker.report }

    /// One second per thousand ports.
    private var surveySeconds: Int { min(max(report.survey.portCount / 1_000, FabricMonitor.intervalSeconds), 300) }

    package nonisolated var job: Job {
        Job("fabric-health", every: .seconds(FabricMonitor.intervalSeconds), .followsData) { try await self.refresh(on: $0) }
    }

    private func refresh(on clock: JobClock) async throws {
        let instant = Instant(nanoseconds: clock.dataTime())
        secondsSinceSurvey += FabricMonitor.intervalSeconds
        let surveys = secondsSinceSurvey >= surveySeconds || isSurveyOutdated(at: instant)
        if surveys { secondsSinceSurvey = 0 }
        try await evaluate(Evaluation(surveys: surveys, instant: clock.isStepped ? instant : nil))
    }

    /// The report for a request, whose completeness is recorded.
    /// - Parameter needsSurvey: whether the last survey is too old in any case.
    package func current(needsSurvey: Bool = false) async -> FabricReport {
        let instant = queries.now
        let surveys = needsSurvey || report.survey.portCount <= FabricMonitor.smallFabric || isSurveyOutdated(at: instant)
        // A storm of problems takes longer to evaluate than a request should wait.
        let isRecent = report.isComplete && abs(instant.nanoseconds - report.time) < 3 * FabricMonitor.second
        // After a failure the report says that it is partial.
        if surveys || !isRecent || report.problems.count < 1_000 { try? await evaluate(Evaluation(surveys: surveys)) }
        if let share {
            Completeness.current?.note(answered: share.answered, of: share.all, warming: share.warming, wrongClocks: share.wrongClocks)
        }
        return report
    }

    private func isSurveyOutdated(at instant: Instant) -> Bool {
        let survey = report.survey
        return abs(instant.nanoseconds - survey.time) > Int64(surveySeconds + 10) * FabricMonitor.second
            || survey.topology.version != queries.definitions().topology.version || !survey.isComplete && share?.isComplete == true
    }

    private func evaluate(_ evaluation: Evaluation) async throws {
        try await evaluations.run(evaluation) {
            try await self.poll(at: evaluation.instant ?? self.queries.now, surveys: evaluation.surveys)
        }
    }

    private func poll(at instant: Instant, surveys: Bool) async throws {
        let completeness = Completeness(), topology = queries.definitions().topology
        var found: FabricQuery.Answer?, failure: (any Error)?
        do {
            found = try await Completeness.$current.withValue(completeness) { try await gather(at: instant, allPorts: surveys) }
        } catch {
            failure = error
        }
        // A cancelled query lacks shards that are well, and must not be recorded as a gap in the data.
        try Task.checkCancellation()
        share = completeness.share
        share?.answered = found?.shardCount ?? 0
        let devices = found?.devices ?? [], isComplete = share.map { $0.isComplete && $0.all > 0 } ?? false
        if surveys {
            let reported = await reportedNeighbors()
            tracker.survey(devices, isComplete: isComplete, topology: topology, reported: reported, at: instant.nanoseconds)
        }
        tracker.update(devices, isComplete: isComplete, isWarming: share?.warming ?? 0 > 0, at: instant.nanoseconds)
        if let failure { throw failure }
    }

    private func gather(at instant: Instant, allPorts: Bool) async throws -> FabricQuery.Answer {
        let faults = try await queries.gather(FabricQuery(allPorts: false), at: instant)
        guard allPorts else { return faults }
        let pageCount = UInt32(min(faults.sourceCount / FabricMonitor.pageSize + 1, 1_000))
        var pages: [FabricQuery.Answer] = []
        for page in 0..<pageCount {
            try Task.checkCancellation()
            let response = try await queries.gather(FabricQuery(allPorts: true, page: page, pageCount: pageCount), at: instant)
            tracker.replacePorts(of: response.devices, at: instant.nanoseconds)
            pages.append(response)
        }
        let query = FabricQuery(allPorts: true)
        var all = query.sorted(query.merge(pages))
        all.shardCount = pages.map(\.shardCount).min() ?? 0
        return all
    }
}
