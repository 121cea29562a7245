// Follows the GPU jobs on a single server or the leading coordinator, and passes their problems to the fabric monitor.
// It reads nothing until a port has sampled RDMA.

internal import AgentRecords
internal import Bytes
internal import Clocks
internal import FabricHealth
package import GPUJobs
internal import History
internal import MetricCatalogue
package import Monitors
internal import Queries
package import QueryDistribution
package import QueryScope
internal import RDMAScans
internal import SFlow
internal import ShardEngine
package import Supervision
internal import Synchronization
package import Workloads

package actor GPUJobMonitor {
    /// Work for a single request uses that of the request instead.
    private let jobQueries: QueryCoordinator
    private let fabric: FabricMonitor
    private let directory: HostMonitor
    private let workloads: CurrentWorkloads
    /// The analyses of the workers' live windows.
    private let liveTurns = SharedComputation<Turn>()
    /// Requests for other intervals than the default queue here first, so at most one delays the detection.
    private let requestTurns = SharedComputation<Turn>()
    private var busyRuns = 0
    private var requestCount = 0
    private var tracker = JobTracker()
    private var hosts = GPUHosts()
    private var report: JobReport?
    private var share: Completeness.Share?

    /// Unit: nanoseconds.
    private static let second: Int64 = 1_000_000_000
    /// The longest interval of a report.
    package static let lengthMax = 3_600 * second
    private static let windowLength = JobTracker.reportLength + JobTracker.lookback
    private static let requestsMax = 4, busyRunsMax = 3
    /// The analysis is repeated so that it takes this share of a core, but at least this often.
    private static let cpuShare = 0.2, periodSecondsMax = 25

    package init(queries: QueryCoordinator, fabric: FabricMonitor, directory: HostMonitor, workloads: CurrentWorkloads)
    {
        (jobQueries, self.fabric, self.workloads) = (queries, fabric, workloads)
        self.directory = directory
    }

    package nonisolated var job: Job {
        var job = Job("gpu-jobs", every: .seconds(5), [.leaderOnly, .followsData]) {
            try await self.run(at: $0.isStepped ? $0.dataTime() : nil)
        }
        job.onStandby = { await self.reset() }
        return job
    }

    private func reset() { (tracker, hosts, report) = (JobTracker(), GPUHosts(), nil) }

    private func run(at time: Int64?) async throws {
        guard await fabric.report.survey.hasRDMA || report != nil, !isRecent(forRequest: false) else { return }
        do {
            try await liveTurns.run(.refresh(time)) { try await self.refresh(at: time) }
            busyRuns = 0
        } catch HistoryError.disabled {
            // Nothing is known without the history.
        } catch HistoryError.busy where busyRuns < Self.busyRunsMax {
            busyRuns += 1
        } catch {
            try Task.checkCancellation()
            throw JobError("failed to read the history: \(error)")
        }
    }

    /// Whether the last report is too expensive to repeat yet.
    /// - Parameter forRequest: a client should not wait while the next periodic analysis runs.
    private func isRecent(forRequest: Bool) -> Bool {
        guard let report else { return false }
        let period = min(Self.periodSecondsMax, Int(report.cpuSeconds / Self.cpuShare))
        let slack = forRequest ? 10 + Int(2 * report.cpuSeconds) : 0
        let age = abs(jobQueries.now.nanoseconds - report.interval.upperBound)
        return period > 0 && age < Int64(period + slack) * Self.second
    }

    /// The last five minutes.
    /// - Throws: `HistoryError`.
    package func current(reportingTo completeness: Completeness?) async throws -> JobReport {
        if !isRecent(forRequest: true) {
            let fabricReport = await fabric.current(reportingTo: completeness)
            guard fabricReport.survey.hasRDMA || report != nil else {
                let interval = Self.interval(of: JobTracker.reportLength, until: jobQueries.now.nanoseconds + 1)
                let analysis = try await JobAnalysis(
                    RDMAScan(interval), interval: interval, environment(fabricReport), findsCollisions: false)
                return tracker.report(analysis, isCurrent: true)
            }
            try await liveTurns.run(.refresh(nil)) {
                // The analysis for which this one has waited may suffice.
                if await !self.isRecent(forRequest: true) { try await self.refresh(at: nil) }
            }
        }
        guard let report else { throw HistoryError.busy }
        if let share { completeness?.note(share) }
        return report
    }

    /// - Parameters:
    ///   - interval: begins before the present, and is at most ``lengthMax`` long.
    ///   - isExact: whether a past interval is read at the finest retained tier.
    package func report(for interval: Range<Int64>, isExact: Bool, _ queries: QueryCoordinator) async throws
        -> JobReport
    {
        let isCurrent = queries.now.nanoseconds - interval.upperBound < 5 * Self.second
        if isCurrent, Int64(interval.count) == JobTracker.reportLength {
            return try await current(reportingTo: queries.completeness)
        }
        guard requestCount < Self.requestsMax else { throw HistoryError.busy }
        requestCount += 1
        defer { requestCount -= 1 }
        if isCurrent { _ = try await current(reportingTo: queries.completeness) }
        return try await requestTurns.report {
            guard isCurrent, await self.report != nil, interval.count <= Self.windowLength else {
                return try await self.analyze(interval, from: .past, isCurrent: isCurrent, isExact: isExact, queries)
            }
            return try await self.liveTurns.report {
                try await self.analyze(interval, from: .live, isCurrent: true, isExact: true, queries)
            }
        }
    }

    private func analyze(
        _ wanted: Range<Int64>, from source: RDMAScan.Source, isCurrent: Bool, isExact: Bool,
        _ queries: QueryCoordinator
    )
        async throws -> JobReport
    {
        let environment = environment(await fabric.report)
        // Neither the tracker nor the live window can go back to the time at which the request arrived.
        let end = max(wanted.upperBound, isCurrent ? report?.interval.upperBound ?? 0 : 0)
        let length = source == .live ? Self.windowLength : Int64(wanted.count) + JobTracker.lookback
        let window = Self.interval(of: length, until: end)
        let interval = max(wanted.lowerBound, window.lowerBound)..<end
        return try await queries.history.scanRDMA(in: window, from: source, isExact: isExact) { [tracker] in
            let analysis = try await JobAnalysis($0, interval: interval, environment, findsCollisions: false)
            return tracker.report(analysis, isCurrent: isCurrent)
        }
    }

    private static func interval(of length: Int64, until end: Int64) -> Range<Int64> { max(0, end - length)..<end }

    /// The latest PFC counters of the switches on the paths of some jobs.
    package func pauses(of jobs: [GPUJob], in report: JobReport, _ queries: QueryCoordinator) async throws -> PauseRates
    {
        let switches = Set(jobs.flatMap { $0.pathPorts(in: report.survey).map(\.agent) })
        guard !switches.isEmpty else { return [:] }
        let agents: AgentSelector =
            switches.count <= QueryLimits.agentsMax ? .listed(addresses: switches, names: []) : .all
        var rates = PauseRates()
        for (place, readings) in try await read(
            ["pfc_requests", "pfc_indications"], of: agents, at: queries.now, queries)
        {
            guard case .numbered(let source) = place.source else { continue }
            let sent = fabric.pfcReversed.contains(place.agent) ? 1 : 0
            rates[SwitchPort(place.agent, source.index)] = (readings[sent]?.value, readings[1 - sent]?.value)
        }
        return rates
    }

    private func environment(_ report: FabricReport) -> JobEnvironment {
        JobEnvironment(report: report, hosts: hosts, workloads: workloads.table)
    }

    private func refresh(at time: Int64?) async throws {
        let now = time ?? jobQueries.now.nanoseconds
        let window = Self.interval(of: Self.windowLength, until: now + 1)
        let interval = Self.interval(of: JobTracker.reportLength, until: now + 1)
        let completeness = Completeness()
        // The query also waits for the datagrams that are queued.
        let readings = try await gpuReadings(at: Instant(nanoseconds: now))
        let fabricReport = await fabric.report
        try await directory.refresh()
        let history: HistoryCoordinator = jobQueries.reporting(to: completeness).history
        let analysis = try await history.scanRDMA(in: window, from: .live, isExact: true) { scan in
            await self.updateHosts(for: scan, fabricReport.survey, readings: readings)
            return try await JobAnalysis(
                scan, interval: interval, self.environment(fabricReport), findsCollisions: true)
        }
        try Task.checkCancellation()
        let report = tracker.update(analysis)
        (self.report, share) = (report, completeness.share)
        await fabric.note(report.findings)
    }

    private func updateHosts(for scan: RDMAScan, _ survey: FabricSurvey, readings: [IPAddress: GPUReading]) async {
        hosts = await directory.read { [hosts] in hosts.updated(from: $0, survey, for: scan, readings: readings) }
    }

    private func gpuReadings(at instant: Instant) async throws -> [IPAddress: GPUReading] {
        try await read(["nvml_gpu_utilization", "nvml_energy", "nvml_processes"], at: instant, jobQueries).reduce(
            into: [:]
        ) {
            found, row in
            guard let load = row.readings[0] else { return }
            // The energy is in millijoules.
            found[row.place.agent] = GPUReading(
                time: load.arrival, utilization: load.value, watts: row.readings[1].map { $0.value / 1_000 },
                processes: row.readings[2]?.value)
        }
    }

    private func read(
        _ metrics: [String], of agents: AgentSelector = .all, at instant: Instant, _ queries: QueryCoordinator
    ) async throws -> [(
        place: Place, readings: [(value: Double, arrival: Int64)?]
    )] {
        let query = RowQuery(
            agents: agents, columns: .anyOf(try metrics.map { try MetricReference($0, in: .standard) }), filter: .none)
        var rows = try await queries.rows(query, at: instant)
        var found: [(place: Place, readings: [(value: Double, arrival: Int64)?])] = []
        while let row = try await rows.next() {
            let readings = metrics.map { name -> (value: Double, arrival: Int64)? in
                guard let reading = row.cells.first(where: { $0?.name == name })??.reading,
                    case .number(let value) = reading.value
                else {
                    return nil
                }
                return (value, reading.arrival)
            }
            found.append((row.place, readings))
        }
        return found
    }
}

private enum Turn: Equatable {
    case refresh(Int64?)
    case request(ObjectIdentifier)
}

private final class RequestedReport: Sendable {
    let report = Mutex<JobReport?>(nil)
}

extension SharedComputation<Turn> {
    fileprivate func report(_ analyze: @escaping @Sendable () async throws -> JobReport) async throws -> JobReport {
        let result = RequestedReport()
        try await run(.request(ObjectIdentifier(result))) {
            let report = try await analyze()
            result.report.withLock { $0 = report }
        }
        guard let report = result.report.withLock({ $0 }) else { throw HistoryError.busy }
        return report
    }
}
