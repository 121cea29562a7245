// Decides why a job has stopped exchanging data. A stall, a checkpoint, a normal end and a gap in the samples look
// alike in the traffic.
//
// Unless a fault persists, a stalled job without a workload counts as ended once its GPUs are idle, or after a long
// time without GPU counters.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import History
internal import Workloads

struct Silence {
    let environment: JobEnvironment
    let gaps: Intervals
    let end: Int64
    let isCurrent: Bool

    /// How long a job may pause without visible storage traffic, for a checkpoint to a local disk or over another
    /// network.
    private static let pauseMax = 240 * second
    /// How long the latest datagrams of a switch may take to arrive.
    private static let arrivalDelayMax = 60 * second
    /// How long an evaluation and a checkpoint explain busy GPUs without RDMA.
    private static let otherWorkMax = 1_800 * second, transferMax = 600 * second
    /// Logs and heartbeats are far below this. Unit: bits per second.
    private static let transferRateMin = 5e8

    func verdict(on job: GPUJob, _ suspects: Suspects) -> (status: GPUJob.Status, reason: String?) {
        let last = job.active.upperBound
        if isHidden(job) { return (.unknown, "a later workload shares its hosts") }
        if job.isWorkload, !job.nics.contains(where: { owner(of: $0, at: end) == job.id }) {
            if hasUnconfirmedPods(job) { return (.unknown, "its pods cannot be watched") }
            return (.ended, "its workload has ended")
        }
        let activity =
            end - last >= min(job.silenceLimit, 60 * second)
            ? environment.hosts.activity(of: job.hosts, in: last..<end) : nil
        if activity == .released { return (.ended, "its processes have left the GPUs") }
        guard end - last >= job.silenceLimit else { return (.running, nil) }
        guard let observed = observedPeriod(of: job), end - observed.upperBound < Silence.arrivalDelayMax else {
            return (.unknown, "samples of its switches are missing")
        }
        let paused = observed.upperBound - max(observed.lowerBound, job.lastCheckpoint ?? .min)
        if paused < job.silenceLimit, job.lastCheckpoint ?? .min > last {
            return (.running, "it is exchanging a checkpoint with storage")
        }
        guard paused >= job.silenceLimit else { return (.unknown, "its switches have not confirmed the silence yet") }
        // A transfer of weights ends, and leaves the GPUs busy.
        let trains = job.trains
        if activity == .busy, trains || job.isSustained {
            let mayBeWorking = job.stallReason == nil && paused < Silence.otherWorkMax
            if mayBeWorking, let work = otherWork(of: job),
                !suspects.hasOutage(on: job, silentSince: last, includingEnded: true)
            {
                return (.unknown, work)
            }
            return (.stalled, "its GPUs are still busy")
        }
        if activity == .busy, !job.isWorkload { return (.ended, "it had no step, and was probably a transfer") }
        // A fault that has ended can explain the start of a stall, but must not prolong it.
        let mayBegin = job.stallReason == nil && activity != .idle
        let hasFault = isCurrent && trains && suspects.hasOutage(on: job, silentSince: last, includingEnded: mayBegin)
        if hasFault, activity != .pending { return (.stalled, "a network fault began at the same time") }
        if job.isWorkload, trains, paused >= Silence.pauseMax { return (.stalled, "its workload has not ended") }
        let isIdle =
            job.stallReason != nil
            && stride(from: end, through: end - 60 * second, by: Int(-10 * second)).allSatisfy {
                environment.hosts.activity(of: job.hosts, in: last..<max(last, $0)) == .idle
            }
        // The end of its cause, or a dip in the load of its GPUs, is no evidence that the job has recovered or ended.
        if let reason = job.stallReason, job.isWorkload || !isIdle && paused < 3_600 * second {
            return (.stalled, reason)
        }
        if activity == .pending { return (.unknown, "it is silent, and there are no GPU counters for this time") }
        if activity == .idle, paused < Silence.pauseMax, environment.hosts.haveProcesses(job.hosts, at: end) {
            return (.running, "it is pausing with idle GPUs, as for a checkpoint")
        }
        if job.isWorkload { return (.running, "it is silent, but its workload has not ended") }
        return (
            .ended,
            activity == .idle
                ? "its GPUs are idle" : "it is silent; without GPU counters or a workload, a stall looks the same"
        )
    }

    /// The evidence that busy GPUs do not just wait for a collective operation that hangs.
    private func otherWork(of job: GPUJob) -> String? {
        if environment.hosts.areComputing(job.hosts, in: job.active.upperBound..<end) {
            return "it is silent, but its GPUs draw as much power as in an evaluation"
        }
        let last = job.active.upperBound
        guard isCurrent, end - last < Silence.transferMax else { return nil }
        let rates = job.hosts.map { environment.report.survey.highestRate(ofServer: $0, polledAfter: last) }
        guard rates.contains(where: { $0 >= Silence.transferRateMin }) else { return nil }
        return "it is silent, but its hosts transfer other data, as for a checkpoint over TCP"
    }

    /// Whether the status `ended` may resolve incidents. Mere silence may yet turn out to be a checkpoint.
    func confirmsEnd(of job: GPUJob) -> Bool {
        job.isWorkload || end - job.active.upperBound >= Silence.pauseMax
            || environment.hosts.activity(of: job.hosts, in: min(job.active.upperBound, end)..<end) == .released
    }

    /// Whether its workload may be running even if its NICs' traffic counts for another job.
    func outlastsSuccessors(_ job: GPUJob) -> Bool { canResume(job) || hasUnconfirmedPods(job) }

    private func canResume(_ job: GPUJob) -> Bool { job.isWorkload && environment.workloads.canResume(job.id, at: end) }

    private func hasUnconfirmedPods(_ job: GPUJob) -> Bool {
        job.nics.contains { environment.workloads.unconfirmedOwner(of: $0.address)?.name == job.id }
    }

    /// Whether its traffic counts for a later workload on the same hosts, or did so too recently to expect new samples.
    private func isHidden(_ job: GPUJob) -> Bool {
        guard canResume(job) else { return false }
        let silentTimes = end - job.silenceLimit > job.active.upperBound ? [end, end - job.silenceLimit] : [end]
        return silentTimes.contains { time in 2 * job.nics.count { owner(of: $0, at: time) != job.id } >= job.nics.count
        }
    }

    private func owner(of nic: GPUJob.NIC, at time: Int64) -> String? {
        environment.owner(of: nic.address, host: nic.host, at: time)
    }

    /// The latest part of the silence in which at least half of the job's leaves were heard and recorded.
    private func observedPeriod(of job: GPUJob) -> Range<Int64>? {
        guard let recorded = Intervals(job.active.upperBound..<end).subtracting(gaps).ranges.last,
            end - recorded.upperBound < second
        else {
            return nil
        }
        let leaves = Set(job.nics.flatMap(\.ports).map(\.agent))
        let agents = leaves.isEmpty ? Set(job.ports.map(\.agent)) : leaves
        let heard = agents.compactMap(environment.report.liveness.heard)
        let half = (agents.count - 1) / 2
        guard isCurrent else { return recorded }
        guard heard.count > half else { return nil }
        let start = heard.map(\.lowerBound).ordered()[half]
        let latest = heard.map(\.upperBound).ordered(by: >)[half]
        return Intervals(from: start, to: latest).clamped(to: recorded).bounds
    }
}
