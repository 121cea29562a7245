// Compares the responses of `/jobs/json` with the simulated jobs.

import Simulator

extension GPUJudge {
    /// The time that Weir gets to learn of the hosts, and of a job's start or end.
    private static let learningSeconds = 120

    mutating func check(_ report: GPURun.Report) {
        let second = report.second
        let learning = GPUJudge.learningSeconds
        let isSettled = second >= learning && !isDisturbed(at: second, within: learning)
        for job in report.jobs {
            // A job and its successor have the same addresses.
            let candidates = report.truth.filter(job.isPart)
            let details = "\(second) \(job)"
            if job.status == "slowed" || job.status == "stalled",
                !explains("job_" + job.status, node: job.id, at: second)
            {
                add(.wrongJob, "unexpected job_\(job.status)", details)
            }
            guard let latest = candidates.last else {
                if isSettled { add(.wrongJob, "storage or several jobs in one", details) }
                continue
            }
            if job.status == "running", latest.seconds.upperBound + learning < second {
                add(.wrongJob, "running after its end", details)
            }
            checkStep(of: job, among: candidates, at: second, isSettled: isSettled)
        }
        guard isSettled, configuration.hasHostAgents else { return }
        for truth in report.truth where truth.seconds.upperBound == second && truth.seconds.count >= learning {
            // The pages show whether a stall is followed. A job without traffic cannot be found again after a restart.
            if let fault = run.fault, fault.job == truth.name, fault.stepSeconds == nil, outage != nil,
                fault.seconds.overlaps(second - learning..<second)
            {
                continue
            }
            let found = report.jobs.filter { $0.isPart(of: truth) && $0.status != "ended" }
            if found.count == 1, found[0].hosts == Set(truth.hosts), found[0].addresses.count == truth.addresses.count {
                checkRates(of: found[0], truth, at: second)
            } else {
                add(.wrongJob, "wrong members", "\(second) \(found) for \(truth.hosts)")
            }
        }
    }

    /// While a change is being detected, the old step, the new one and anything between them are right.
    private mutating func checkStep(
        of job: ReportedJob, among candidates: [GPUJobTruth], at second: Int, isSettled: Bool
    ) {
        let fault = run.fault.flatMap { $0.job == candidates[0].name && $0.stepSeconds != nil ? $0 : nil }
        let longest = (candidates.map(\.stepSeconds) + [fault?.stepSeconds]).compactMap(\.self).max()
        guard let step = job.stepSeconds else {
            nullStepCount += longest != nil && isSettled && job.status != "ended" ? 1 : 0
            return
        }
        stepCount += 1
        let lag = Int(15 * (longest ?? 0)) + 40 + run.scenario.pauseSeconds
        let recent = (job.status == "ended" || isDisturbed(at: second, within: lag) ? 0 : second - lag)..<second
        var steps = candidates.filter { $0 == candidates.last || candidates[1].seconds.lowerBound > recent.lowerBound }
            .map(\.stepSeconds)
        if let fault, fault.seconds.overlaps(recent) {
            steps = (recent.clamped(to: fault.seconds) == recent ? [] : steps) + [fault.stepSeconds]
        }
        let valid = steps.compactMap(\.self)
        if let least = valid.min(), let most = valid.max(), (0.95 * least...1.05 * most).contains(step) { return }
        add(.wrongJob, "wrong step", "\(second) \(job), expected \(valid)")
    }

    /// The truth is a mean since the start, so only reports that reach back to the start can be compared.
    private mutating func checkRates(of job: ReportedJob, _ truth: GPUJobTruth, at second: Int) {
        let firstChange = min(300, run.fault?.seconds.lowerBound ?? .max, Int(outage?.start ?? 300))
        guard second <= firstChange else { return }
        if abs((job.bitsPerSecond ?? 0) / truth.bitsPerSecond - 1) > 0.1 + run.scenario.loss {
            add(
                .wrongJob, "wrong bit rate",
                "\(second) \(job) \(job.bitsPerSecond ?? .nan), expected \(truth.bitsPerSecond)")
        }
        // Five standard deviations of the number of marked samples.
        let marks =
            truth.bitsPerSecond * Double(second) / Double(8 * 4158 * configuration.samplingRate) * truth.ecnPercent
            / 100
        if abs((job.ecnPercent ?? .infinity) / truth.ecnPercent - 1) > 0.05 + 5 / marks.squareRoot() {
            add(
                .wrongJob, "wrong ECN share", "\(second) \(job) \(job.ecnPercent ?? .nan), expected \(truth.ecnPercent)"
            )
        }
    }
}
