// Gives jobs their status. It remembers what outlasts the window of samples: the baseline of a slowed job, and jobs
// that are silent.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import History

package struct JobTracker: Sendable {
    private var jobs: [GPUJob] = []
    private var findings = JobFindings()
    private var lost = LostSamples()

    /// The default interval of reports, and the samples before it that they need.
    package static let reportLength = 300 * second, lookback = 300 * second
    private static let silentRetention = 24 * 3_600 * second
    private static let jobsMax = 2 * JobAnalysis.jobsMax

    package init() {}

    /// - Parameter analysis: ends now.
    package mutating func update(_ analysis: JobAnalysis) -> JobReport {
        assess(analysis, isCurrent: true, isForRequest: false)
    }

    /// - Parameter isCurrent: whether the analysis ends now. Otherwise what the tracker remembers does not apply.
    package func report(_ analysis: JobAnalysis, isCurrent: Bool) -> JobReport {
        var tracker = isCurrent ? self : JobTracker()
        return tracker.assess(analysis, isCurrent: isCurrent, isForRequest: true)
    }

    private mutating func assess(_ analysis: JobAnalysis, isCurrent: Bool, isForRequest: Bool) -> JobReport {
        let (interval, environment) = (analysis.interval, analysis.environment)
        let end = interval.upperBound
        let previous = jobs
        lost.update(analysis)
        jobs = merging(analysis.jobs, gaps: analysis.gaps, interval)
        let hasExcessJobs = jobs.count > Self.jobsMax
        if hasExcessJobs { evictExcessJobs() }
        // The latest job of each NIC.
        var latest: [IPAddress: Range<Int64>] = [:]
        var ids: Set<String> = []
        var ends: [String: Int64] = [:]
        let suspects = Suspects(environment.report)
        let silence = Silence(environment: environment, gaps: analysis.gaps, end: end, isCurrent: isCurrent)
        for index in jobs.indices {
            var job = jobs[index]
            let hasSuccessor =
                2 * job.nics.count { latest[$0.address]?.upperBound ?? .min > job.active.upperBound } >= job.nics.count
            let isReplaced = hasSuccessor && !silence.outlastsSuccessors(job)
            for nic in job.nics where latest[nic.address] == nil { latest[nic.address] = job.active }
            if job.status != .ended {
                (job.status, job.reason) =
                    isReplaced ? (.ended, "another job uses its NICs") : silence.verdict(on: job, suspects)
                if job.status == .running, job.reason == nil, !job.isMeasured {
                    (job.status, job.reason) = (.unknown, "samples of its switches are missing")
                }
                JobTracker.checkStep(of: &job)
            }
            if job.status != .ended, job.status != .unknown { job.traffic.includeSilence() }
            if job.status == .stalled { job.stallReason = job.reason }
            if job.status == .ended, isReplaced || silence.confirmsEnd(of: job) {
                ends[job.id] = ends[job.id] ?? job.active.upperBound
            }
            if !ids.insert(job.id).inserted { job.id += "-\(job.active.upperBound / second)" }
            jobs[index] = job
        }
        // An inferred job gets the name of a workload that is assigned to it, and its problem continues under that
        // name. A job that has vanished with its NICs has only lost its samples.
        let renamed = previous.filter { job in
            !ids.contains(job.id) && 2 * job.nics.count { latest[$0.address] != nil } >= job.nics.count
        }
        if !isForRequest { updateFindings(analysis, ends: ends, renamed: renamed.map(\.id)) }
        jobs.removeAll { $0.status == .ended && $0.active.upperBound < analysis.window.lowerBound }
        func rank(_ job: GPUJob) -> Int { GPUJob.Status.allCases.firstIndex(of: job.status) ?? 0 }
        let listed = jobs.filter { $0.status != .ended || $0.active.overlaps(interval) }.ordered {
            (rank($0), $0.id) < (rank($1), $1.id)
        }
        return JobReport(
            interval: interval, jobs: listed, gaps: analysis.gaps.clamped(to: interval), oneIn: analysis.oneIn,
            isTruncated: analysis.isTruncated || hasExcessJobs, findings: findings, isCurrent: isCurrent,
            cpuSeconds: analysis.cpuSeconds, environment: environment)
    }

    /// The measured and the remembered jobs, the one with the latest traffic first.
    private func merging(_ measured: [GPUJob], gaps: Intervals, _ interval: Range<Int64>) -> [GPUJob] {
        let end = interval.upperBound
        let horizon = min(interval.lowerBound, end - JobTracker.reportLength)
        var known: [IPAddress: [Int]] = [:]
        var continued: Set<Int> = []
        var merged: [GPUJob] = []
        for (index, job) in jobs.enumerated() { for nic in job.nics { known[nic.address, default: []].append(index) } }
        let measuredCounts = Dictionary(measured.map { ($0.id, 1) }, uniquingKeysWith: +)
        var measuredIDs = Set(measuredCounts.keys)
        var stalledTraffic: [Int: JobTraffic] = [:]
        var fragmentEnds: [Int: Int64] = [:]
        // A silent job would fall apart as its last samples leave the window, so from the horizon on it is only
        // remembered.
        for var job in measured where job.active.upperBound > horizon {
            let related = Set(job.nics.flatMap { known[$0.address] ?? [] })
            let mayHang = related.filter { jobs[$0].stallReason != nil || jobs[$0].trains && lost.affect(jobs[$0]) }
            if let stalled = mayHang.ordered().first(where: { jobs[$0].remainsSilent(despite: job) }) {
                if job.active.overlaps(jobs[stalled].active) { stalledTraffic[stalled] = job.traffic }
                continue
            }
            if let whole = related.ordered().first(where: { lost.isFragment(job, of: jobs[$0]) }) {
                fragmentEnds[whole] = max(fragmentEnds[whole] ?? .min, job.active.upperBound)
                continue
            }
            // If the known job was measured too, this one is its successor.
            let resumed = related.ordered().first { index in
                lost.resumes(job, jobs[index])
                    && (jobs[index].active.overlaps(job.active) || measuredCounts[job.id] == 1)
            }
            if let resumed { job.resume(jobs[resumed]) }
            let former = related.filter {
                $0 == resumed || jobs[$0].active.overlaps(job.active)
                    || job.isWorkload && jobs[$0].id == job.id && jobs[$0].status != .ended
            }
            if let same = former.ordered().first(where: { jobs[$0].id == job.id }) {
                job.suspectMemory = jobs[same].suspectMemory
            }
            continued.formUnion(former)
            // A job with a problem retains its ID, and the paths that it had: its traffic may have left a link that has
            // failed.
            let troubled = former.ordered().filter { jobs[$0].slowedSince != nil || jobs[$0].stallReason != nil }.map {
                jobs[$0]
            }
            if let same = troubled.first(where: {
                $0.id == job.id || !job.isWorkload && !$0.isWorkload && !measuredIDs.contains($0.id)
            }) {
                job.id = same.id
                measuredIDs.insert(same.id)
                job.ports.formUnion(same.ports)
                job.suspectMemory = same.suspectMemory
                if same.slowedSince != nil {
                    (job.slowedSince, job.baselineSeconds) = (same.slowedSince, same.baselineSeconds)
                }
                if same.active.upperBound >= job.active.upperBound { job.stallReason = same.stallReason }
            }
            merged.append(job)
        }
        let ids = Set(merged.map(\.id))
        let seconds = Double(Intervals(interval).subtracting(gaps).duration) / 1e9
        for (index, var job) in jobs.enumerated() where !continued.contains(index) && !ids.contains(job.id) {
            let latest = job.stallReason == nil && !lost.affect(job) ? horizon : end
            guard (end - JobTracker.silentRetention...latest).contains(job.active.upperBound) else { continue }
            job.traffic = stalledTraffic[index] ?? .silence(seconds: seconds)
            job.isMeasured = false
            if let last = fragmentEnds[index], last > job.active.upperBound {
                job.active = job.active.lowerBound..<last
            }
            if lost.affect(job), job.stallReason == nil { job.traffic = JobTraffic() }
            merged.append(job)
        }
        return merged.ordered { ($1.active.upperBound, $0.id) < ($0.active.upperBound, $1.id) }
    }

    /// Ended jobs go first and those with an incident last. Among equals, the one with the oldest traffic goes.
    private mutating func evictExcessJobs() {
        func rank(_ job: GPUJob) -> Int {
            if job.status == .ended { return 2 }
            return job.stallReason == nil && job.slowedSince == nil ? 1 : 0
        }
        let retained = jobs.indices.ordered { (rank(jobs[$0]), $0) < (rank(jobs[$1]), $1) }.prefix(Self.jobsMax)
        jobs = retained.ordered().map { jobs[$0] }
    }

    private static func checkStep(of job: inout GPUJob) {
        job.baselineSeconds = job.baselineSeconds ?? job.steps.baseline
        if let step = job.stepSeconds, let baseline = job.baselineSeconds, job.steps.current.count >= 2 {
            let starts = job.steps.current.map { job.active.lowerBound + Int64($0.bins.lowerBound) * binLength }
            if let since = job.slowedSince {
                if step <= JobFindings.recoveredRatio * baseline, starts.contains(where: { $0 > since }) {
                    job.slowedSince = nil
                }
            } else if step >= 1.15 * baseline {
                job.slowedSince = starts[0]
            }
        }
        if job.status == .running, job.slowedSince != nil { job.status = .slowed }
    }

    private mutating func updateFindings(_ analysis: JobAnalysis, ends: [String: Int64], renamed: [String]) {
        let (environment, end) = (analysis.environment, analysis.interval.upperBound)
        let sharedPorts = findings.sharedPorts
        let gapEnd = analysis.gaps.bounds?.upperBound ?? .min
        let since = max(findings.observed?.lowerBound ?? end, gapEnd)
        let hasRecentGap = gapEnd >= end - 60 * second
        let renamed = hasRecentGap ? [] : renamed.filter { findings.jobs[$0]?.stall.isHealthy == true }
        let earlier = findings.ends.filter { abs(end - $0.value) < 60 * second }.merging(renamed.map { ($0, end) }) {
            $1
        }
        let undersampled = findings.undersampled.filter { abs(end - $0.value) < JobTracker.reportLength }
        findings = JobFindings()
        findings.undersampled = undersampled
        findings.ends = earlier.merging(ends, uniquingKeysWith: max)
        findings.observed = min(since, end)...end
        for (port, result) in analysis.sharedPorts { findings.sharedPorts[port] = result.continuing(sharedPorts[port]) }
        let suspects = Suspects(environment.report, collisions: findings.collisions)
        for index in jobs.indices { suspects.remember(in: &jobs[index]) }
        for job in jobs {
            if job.mayHideCollisions, job.status != .ended {
                for port in job.ports { findings.undersampled[port.agent] = end }
            }
            let stall: CheckResult = suspects.check(job, for: .stalled, at: end)
            findings.jobs[job.id] = (stall, suspects.check(job, for: .slowed, at: end), job.stepSeconds)
        }
    }
}
