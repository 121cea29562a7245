// Polls the shards for fabric health. Every coordinator does, so that a new leader already knows which switches are silent.
//
// Faulty ports are cheap to poll. A survey of all ports is not, so it is repeated less often in a larger fabric, which bounds its
// share of the CPU.

internal import Definitions
package import FabricHealth
internal import NetworkTopology
internal import Queries
package import QueryDistribution
package import ShardEngine

package actor FabricMonitor {
    private let queries: QueryCoordinator
    private var tracker = FabricTracker()
    private var reportedNeighbors: @Sendable () async -> [ReportedNeighbor] = { [] }
    /// The shards that contributed to the last evaluation.
    private var share: Completeness.Share?
    /// Evaluations run one after the other.
    private var lastEvaluation: Task<Void, Never>?

    private static let intervalSeconds = 2
    /// Up to this number of ports, each request gets a new survey.
    private static let smallFabric = 2_000
    /// Number of ports in one response.
    private static let pageSize = 10_000
    /// Unit: nanoseconds.
    private static let second: Int64 = 1_000_000_000

    package init(queries: QueryCoordinator) { self.queries = queries }

    /// The last evaluation.
    package var report: FabricReport { tracker.report }

    /// Adds LLDP neighbors from outside sFlow to discovery. `source` is called for each survey, and must not wait for the network.
    package func setReportedNeighbors(_ source: @escaping @Sendable () async -> [ReportedNeighbor]) { reportedNeighbors = source }

    /// One second per thousand ports.
    private var surveySeconds: Int { min(max(report.survey.portCount / 1_000, FabricMonitor.intervalSeconds), 300) }

    /// Evaluates periodically until the task is cancelled.
    /// - Parameter surveyed: called after each survey.
    package func run(surveyed: @Sendable (FabricSurvey) async -> Void) async {
        var secondsSinceSurvey = Int.max / 2
        while (try? await Task.sleep(for: .seconds(FabricMonitor.intervalSeconds))) != nil {
            secondsSinceSurvey += FabricMonitor.intervalSeconds
            let instant = queries.now, surveys = secondsSinceSurvey >= surveySeconds || isSurveyOutdated(at: instant)
            await evaluate(at: instant, surveys: surveys)
            guard surveys else { continue }
            secondsSinceSurvey = 0
            await surveyed(report.survey)
        }
    }

    /// Evaluates on the clock of a capture, often enough to see every agent before it expires.
    package func replay(at instant: Instant) async {
        guard instant.nanoseconds - report.time >= 10 * FabricMonitor.second else { return }
        let age = instant.nanoseconds - report.survey.time
        await evaluate(at: instant, surveys: age >= Int64(max(surveySeconds, report.survey.portCount > 0 ? 0 : 30)) * FabricMonitor.second)
    }

    /// The report for a request, whose completeness is recorded.
    /// - Parameter needsSurvey: whether the last survey is too old in any case.
    package func current(needsSurvey: Bool = false) async -> FabricReport {
        let instant = queries.now
        let surveys = needsSurvey || report.survey.portCount <= FabricMonitor.smallFabric || isSurveyOutdated(at: instant)
        // A storm of problems takes longer to evaluate than a request should wait.
        let isRecent = report.isComplete && abs(instant.nanoseconds - report.time) < 3 * FabricMonitor.second
        if surveys || !isRecent || report.problems.count < 1_000 { await evaluate(at: instant, surveys: surveys) }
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

    private func evaluate(at instant: Instant, surveys: Bool) async {
        let before = lastEvaluation
        let evaluation = Task {
            await before?.value
            await poll(at: instant, surveys: surveys)
        }
        lastEvaluation = evaluation
        await evaluation.value
    }

    private func poll(at instant: Instant, surveys: Bool) async {
        let completeness = Completeness(), topology = queries.definitions().topology
        let found = try? await Completeness.$current.withValue(completeness) { try await gather(at: instant, allPorts: surveys) }
        share = completeness.share
        share?.answered = found?.shardCount ?? 0
        let devices = found?.devices ?? [], isComplete = share.map { $0.isComplete && $0.all > 0 } ?? false
        if surveys {
            let reported = await reportedNeighbors()
            tracker.survey(devices, isComplete: isComplete, topology: topology, reported: reported, at: instant.nanoseconds)
        }
        tracker.update(
            devices, isComplete: isComplete, isWarming: share?.warming ?? 0 > 0,
            at: instant.nanoseconds)
    }

    private func gather(at instant: Instant, allPorts: Bool) async throws -> FabricQuery.Answer {
        let faults = try await queries.gather(FabricQuery(allPorts: false), at: instant)
        guard allPorts else { return faults }
        let pageCount = UInt32(min(faults.sourceCount / FabricMonitor.pageSize + 1, 1_000))
        var pages: [FabricQuery.Answer] = []
        for page in 0..<pageCount {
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
