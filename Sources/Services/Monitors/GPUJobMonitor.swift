// Follows the GPU jobs on a single server or the leading coordinator, and passes their problems to the fabric monitor.
// It reads nothing until a port has sampled RDMA.

internal import Bytes
internal import Clocks
internal import FabricHealth
package import GPUJobs
internal import History
internal import Queries
package import QueryDistribution
internal import SFlow
internal import ShardEngine
package import Supervision
package import Workloads

package actor GPUJobMonitor {
    private let queries: QueryCoordinator
    private let fabric: FabricMonitor
    private let directory: HostMonitor
    private let workloads: CurrentWorkloads
    /// RDMA samples beyond this rate are downsampled. Unit: samples per second.
    private let sampleRateMax: Int
    private let refreshes = SharedComputation<Int64?>()
    private let requests = RequestAnalyzer()
    private var requestCount = 0
    private var window: SampleWindow?
    private var tracker = JobTracker()
    private var hosts = GPUHosts()
    private var report: JobReport?
    private var share: Completeness.Share?

    /// Unit: nanoseconds.
    private static let second: Int64 = 1_000_000_000
    /// The longest interval of a report.
    package static let lengthMax = 3_600 * second
    /// Requests for other intervals than the default, each of which has a window.
    private static let requestsMax = 4
    /// The budget of one read, and that of the window, in seconds at `sampleRateMax`.
    private static let readSeconds = (min: 10, max: 48), windowSeconds = 400
    /// The budget for flows grows with the window, or it would defeat a higher `sampleRateMax`.
    private static let flowsMin = 400_000, samplesPerFlow = 10
    /// The analysis is repeated at most at this rate, which bounds its share of the CPU.
    private static let samplesPerSecond = 200_000

    package init(
        queries: QueryCoordinator, fabric: FabricMonitor, directory: HostMonitor, workloads: CurrentWorkloads,
        sampleRateMax: Int = 10_000
    ) {
        self.sampleRateMax = sampleRateMax
        (self.queries, self.fabric, self.workloads) = (queries, fabric, workloads)
        self.directory = directory
    }

    package nonisolated var job: Job {
        var job = Job("gpu-jobs", every: .seconds(5), [.leaderOnly, .followsData]) {
            try await self.run(at: $0.isStepped ? $0.dataTime() : nil)
        }
        job.onStandby = { await self.reset() }
        return job
    }

    private func reset() { (window, tracker, hosts, report) = (nil, JobTracker(), GPUHosts(), nil) }

    private func run(at time: Int64?) async throws {
        guard await fabric.report.survey.hasRDMA || window != nil, !isRecent(slack: 0) else { return }
        do {
            try await refreshes.run(time) { try await self.refresh(at: time) }
        } catch HistoryError.disabled, HistoryError.unsupported, HistoryError.busy {
            // Nothing is known without the history, or while a worker runs an earlier release. The next run catches up.
        } catch {
            try Task.checkCancellation()
            throw JobError("failed to read the history: \(error)")
        }
    }

    /// Whether the last report is too expensive to repeat yet.
    /// - Parameter slack: seconds.
    private func isRecent(slack: Int) -> Bool {
        guard let report else { return false }
        let seconds = min(25, report.cost / GPUJobMonitor.samplesPerSecond)
        return seconds > 0
            && abs(queries.now.nanoseconds - report.interval.upperBound) < Int64(seconds + slack) * GPUJobMonitor.second
    }

    /// The last five minutes.
    /// - Throws: `HistoryError`.
    package func current() async throws -> JobReport {
        if !isRecent(slack: 10) {
            let fabricReport = await fabric.current()
            guard fabricReport.survey.hasRDMA || window != nil else {
                let end = queries.now.nanoseconds + 1
                let start = max(0, end - JobTracker.reportLength)
                return tracker.report(
                    SampleWindow(from: start), interval: start..<end, environment(fabricReport), isCurrent: true)
            }
            try await refreshes.run(nil) { try await self.refresh(at: nil) }
        }
        guard let report else { throw HistoryError.busy }
        if let share { Completeness.current?.note(answered: share.answered, of: share.all, warming: share.warming) }
        return report
    }

    /// - Parameter interval: begins before the present, and is at most ``lengthMax`` long.
    package func report(for interval: Range<Int64>) async throws -> JobReport {
        let isCurrent = queries.now.nanoseconds - interval.upperBound < 5 * GPUJobMonitor.second
        if isCurrent, Int64(interval.count) == JobTracker.reportLength { return try await current() }
        guard requestCount < GPUJobMonitor.requestsMax else { throw HistoryError.busy }
        requestCount += 1
        defer { requestCount -= 1 }
        if isCurrent { _ = try await current() }
        let environment = environment(await fabric.report)
        let start = max(0, interval.lowerBound - JobTracker.lookback)
        var interval = interval
        var samples = SampleWindow(from: start)
        if isCurrent, let window, window.interval.contains(interval.lowerBound) {
            (samples, interval) = (window, interval.clamped(to: window.interval))
        } else {
            samples.append(
                try await queries.history.rdmaSamples(
                    in: start..<interval.upperBound, countMax: Self.readSeconds.max * sampleRateMax),
                until: interval.upperBound)
        }
        return await requests.run { [tracker, samples, interval] in
            tracker.report(samples, interval: interval, environment, isCurrent: isCurrent)
        }
    }

    /// The latest PFC counters of the switches on the paths of some jobs.
    package func pauses(of jobs: [GPUJob], in report: JobReport) async throws -> PauseRates {
        let switches = Set(jobs.flatMap { $0.pathPorts(in: report.survey).map(\.agent) })
        guard !switches.isEmpty else { return [:] }
        let agents: AgentSelector =
            switches.count <= QueryLimits.agentsMax ? .listed(addresses: switches, names: []) : .all
        var rates = PauseRates()
        for (place, readings) in try await read(["pfc_requests", "pfc_indications"], of: agents, at: queries.now) {
            guard case .numbered(let source) = place.source else { continue }
            let sent = fabric.pfcReversed.contains(place.agent) ? 1 : 0
            rates[SwitchPort(place.agent, source.index)] = (readings[sent]?.value, readings[1 - sent]?.value)
        }
        return rates
    }

    private func environment(_ report: FabricReport) -> JobEnvironment {
        let flowsMax = max(Self.flowsMin, Self.windowSeconds * sampleRateMax / Self.samplesPerFlow)
        return JobEnvironment(report: report, hosts: hosts, workloads: workloads.table, flowsMax: flowsMax)
    }

    private func refresh(at time: Int64?) async throws {
        let now = time ?? queries.now.nanoseconds
        let end = now + 1
        let completeness = Completeness()
        let start = max(0, end - JobTracker.reportLength - JobTracker.lookback)
        // The clock has been stepped, or the history could not be read for long.
        if let window, !(start..<end).contains(window.finalUntil) { self.window = nil }
        let unread = (window?.finalUntil ?? start)..<end
        let seconds = min(max(unread.count / 1_000_000_000, Self.readSeconds.min), Self.readSeconds.max)
        // The query also waits for the datagrams that are queued.
        let readings = try await gpuReadings(at: Instant(nanoseconds: now))
        let fabricReport = await fabric.report
        let samples = try await Completeness.$current.withValue(completeness) {
            try await queries.history.rdmaSamples(in: unread, countMax: seconds * sampleRateMax)
        }
        try await directory.refresh()
        let outages = await queries.history.outages()
        var window = window.take() ?? SampleWindow(from: unread.lowerBound)
        window.append(samples, until: end)
        window.note(outages: outages)
        window.removeSamples(before: start, countMax: Self.windowSeconds * sampleRateMax)
        self.window = window
        hosts = await directory.read { [hosts, window] in
            hosts.updated(from: $0, fabricReport.survey, for: window, readings: readings)
        }
        let interval = max(window.interval.lowerBound, end - JobTracker.reportLength)..<end
        let report = tracker.update(window, interval: interval, environment(fabricReport))
        (self.report, share) = (report, completeness.share)
        await fabric.note(report.findings)
    }

    private func gpuReadings(at instant: Instant) async throws -> [IPAddress: GPUReading] {
        try await read(["nvml_gpu_utilization", "nvml_energy", "nvml_processes"], at: instant).reduce(into: [:]) {
            found, row in
            guard let load = row.readings[0] else { return }
            // The energy is in millijoules.
            found[row.place.agent] = GPUReading(
                time: load.arrival, utilization: load.value, watts: row.readings[1].map { $0.value / 1_000 },
                processes: row.readings[2]?.value)
        }
    }

    private func read(_ metrics: [String], of agents: AgentSelector = .all, at instant: Instant) async throws -> [(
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

/// Analyzes one request at a time, without holding up the detection.
private actor RequestAnalyzer {
    func run(_ analyze: @Sendable () -> JobReport) -> JobReport { analyze() }
}
