// Relates the problems of the network to the paths of jobs.

internal import AgentRecords
internal import Bytes
internal import FabricHealth

struct Suspects {
    private let report: FabricReport
    private let findings: Findings

    static let listedMax = 100
    private static let rule: CauseRule = .jobPath

    /// - Parameter collisions: newer than those of the report.
    init(_ report: FabricReport, collisions: [FabricProblem] = []) {
        self.report = report
        let faults = report.problems.filter {
            guard Suspects.rule.causes.contains($0.kind), $0.kind != .hashCollision else { return false }
            return $0.severity > .info || $0.kind == .linkDown
        }
        let known = faults + collisions
        let locations = Set(known.map(\.location))
        let bursts: [FabricProblem] = report.problems.filter { $0.isBurst && !locations.contains($0.location) }
        findings = Findings(known + bursts, report.survey)
    }

    /// The most severe first, and pauses that have only spread last. Those with one origin are one suspect.
    func problems(on job: GPUJob) -> [FabricProblem] {
        guard !findings.isEmpty else { return [] }
        let ports = job.pathPorts(in: report.survey)
        let problems: [FabricProblem] = findings.affecting(inputs: ports, outputs: ports)
        func rank(_ index: Int) -> (Int, Int) {
            (problems[index].origin.map { $0.location == problems[index].location ? 0 : 1 } ?? 0, index)
        }
        var origins: Set<FabricProblem.Origin> = []
        return problems.indices.ordered { rank($0) < rank($1) }.map { problems[$0] }.filter { problem in
            problem.origin.map { origins.insert($0).inserted } ?? true
        }
    }

    /// Whether a fault that can stop all traffic of a connection began at about this time.
    func hasOutage(on job: GPUJob, silentSince time: Int64, includingEnded: Bool) -> Bool {
        (problems(on: job) + (includingEnded ? job.suspectMemory.problems(besides: []) : [])).contains { problem in
            guard CauseRule.jobOutage.explains(.jobStalled, by: problem.kind), problem.canStallJobs else {
                return false
            }
            return CauseRule.jobOutage.onset(ofEffectsOf: problem.start...problem.start).contains(time)
        }
    }

    /// Also while the job is merely silent: a stall may take minutes to confirm.
    func remember(in job: inout GPUJob) {
        guard job.status != .ended else {
            job.suspectMemory = SuspectMemory()
            return
        }
        let causes = problems(on: job).filter { !isLate($0, for: job) }
        let step = job.steps.measurements.last?.seconds ?? 0
        // For a job that seems healthy, any later data clears a suspect.
        let isTroubled = job.slowedSince != nil || job.reason != nil
        job.suspectMemory.update(
            causes, at: report.time, lastData: job.active.upperBound, pause: isTroubled ? job.recentPause : 0,
            recovery: isTroubled ? Suspects.rule.aftermath.length(period: Int64(1e9 * step)) : 0)
    }

    /// What began long after a job fell silent is hardly the cause.
    private func isLate(_ problem: FabricProblem, for job: GPUJob) -> Bool {
        problem.start > job.active.upperBound + Suspects.rule.lead.length()
    }

    /// An outage that began with a stall comes before chronic problems.
    private func ranked(_ suspects: [FabricProblem], for job: GPUJob) -> [FabricProblem] {
        func rank(_ problem: FabricProblem) -> Int {
            if isLate(problem, for: job) { return 2 }
            let isRecent = problem.start >= job.active.upperBound - Suspects.rule.lag.length()
            return job.status == .stalled && isRecent && problem.canStallJobs ? 0 : 1
        }
        return suspects.ordered { rank($0) < rank($1) }
    }

    /// Only a job that exchanges data as usual is healthy.
    func check(_ job: GPUJob, for trouble: GPUJob.Status, at time: Int64) -> CheckResult {
        if job.status == trouble, let problem = problem(of: job) { return .failing(problem) }
        return [.running, .slowed].contains(job.status) && job.reason == nil ? .healthy(since: time) : .unknown
    }

    func problem(of job: GPUJob) -> FabricProblem? {
        guard job.status == .stalled || job.status == .slowed else { return nil }
        let current = problems(on: job)
        let ended = job.suspectMemory.problems(besides: current)
        let isStalled = job.status == .stalled
        let kind: FabricProblem.Kind = isStalled ? .jobStalled : .jobSlowed
        let suspects = ranked((current + ended).filter { Suspects.rule.explains(kind, by: $0.kind) }, for: job)
        let start = isStalled ? job.active.upperBound : job.slowedSince ?? report.time
        let isEarly = !isStalled && suspects.isEmpty && report.time - start < Suspects.rule.wait.length()
        let ports = job.pathPorts(in: report.survey)
        let checked = ports.filter {
            report.survey.reportingMembers(of: $0).contains { report.survey.hasCounters(at: $0) }
        }
        // Without hosts, the fault may be on another rail. And a port's problem ends when a checkpoint leaves it idle
        // for two polls.
        let hasAllRails = job.isWorkload || !job.hosts.isEmpty
        let wasIdle =
            job.status == .slowed
            && checked.contains { job.recentPause > 2 * report.liveness.pollingInterval($0.agent) }
        let hasAllPorts = checked.count == ports.count && !ports.isEmpty
        // A collision slows a job down, but does not stall it.
        let lacksSamples = wasIdle || isEarly || !isStalled && job.collisionSampling != .sufficient
        let details = FabricProblem.JobDetails(
            suspects: suspects.prefix(Suspects.listedMax).map(\.id), switches: Set(checked.map(\.agent)).count,
            ports: checked.count,
            uncheckedPorts: ports.count - checked.count,
            isComplete: report.isComplete && hasAllRails && hasAllPorts && !lacksSamples)
        var cause =
            """
            No network problem was found at \(checked.count) ports on its \
            paths\(details.isComplete ? "" : ", but the check is partial")
            """
        if let first = suspects.first {
            let title = suspects.count > 1 ? "First of \(suspects.count) suspects" : "Suspect"
            let mayBeHidden = first.kind == .hashCollision && job.mayHideCollisions
            let absence = mayBeHidden ? ", which downsampling may now hide" : ", no longer observed"
            cause = "\(title)\(ended.contains { $0.id == first.id } ? absence : ""): \(first.summary)"
        }
        // Until a recovery is confirmed, the problem describes the slow step.
        let baseline = job.baselineSeconds ?? .nan
        let steps = job.steps.measurements.map(\.seconds) + [job.stepSeconds].compactMap(\.self)
        let step = steps.last { isStalled || $0 > JobFindings.recoveredRatio * baseline }
        let text =
            isStalled
            ? "has stopped exchanging data, and \(job.reason ?? "")"
            : step.map { "takes \($0.brief) s per step instead of \(baseline.brief) s" }
                ?? "has not returned to its step of \(baseline.brief) s"
        var problem = FabricProblem(
            kind, isStalled ? .critical : .warning, at: .job(job.id), variant: job.id,
            start: start, "Job \(job.id) \(text). \(cause)",
            evidence: ["stepSeconds": step ?? .nan, "baselineSeconds": baseline, "nics": Double(job.nics.count)])
        problem.job = details
        problem.suspectedSubjects = suspects.first { !isLate($0, for: job) }?.subjects ?? []
        // The notification should name the suspect.
        problem.isSymptom = isEarly
        return problem
    }
}

extension FabricProblem {
    var canStallJobs: Bool { severity == .critical || severity > .info && [.linkDown, .linkFlapping].contains(kind) }
}
