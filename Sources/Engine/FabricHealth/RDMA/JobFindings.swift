// The problems that the module `GPUJobs` has found, and its evidence that earlier ones are over.

package import Bytes

package struct JobFindings: Sendable {
    package var problems: [FabricProblem] = []
    /// The jobs that exchange data, with their step if it is known. Unit: seconds.
    package var running: [String: Double?] = [:]
    /// The last traffic of the jobs that have ended. The next job on the same NICs may have the same ID.
    package var ends: [String: Int64] = [:]
    /// The jobs in any state.
    package var known: Set<String> = []
    /// Until when downsampling may have hidden a hash collision at each switch.
    package var undersampled: [IPAddress: Int64] = [:]
    /// The latest period whose samples were all analyzed. Unit: nanoseconds since the Unix epoch.
    package var observed: ClosedRange<Int64>?

    /// A slowed job has recovered at this multiple of its baseline.
    package static let recoveredRatio = 1.08

    package init() {}
}

extension FabricReport {
    /// For a problem that is no longer reported.
    /// - Parameter baseline: the problem's `magnitude`. A new leader does not know it otherwise.
    package func state(of kind: FabricProblem.Kind, job: String, baseline: Double?, start: Int64, lastFailing: Int64)
        -> CheckState
    {
        guard let observed = jobs.observed, observed.upperBound > lastFailing else { return .unknown }
        if let end = jobs.ends[job], end >= start - second {
            return .ok(since: observed.upperBound, reason: "the job has ended or was renamed")
        }
        if let step = jobs.running[job],
            kind == .jobStalled || step ?? .infinity <= JobFindings.recoveredRatio * (baseline ?? 0)
        {
            return .ok(since: observed.upperBound)
        }
        guard !jobs.known.contains(job), observed.upperBound - max(observed.lowerBound, lastFailing) > hour else {
            return .unknown
        }
        return .ok(since: observed.upperBound, reason: "the job was not seen for an hour")
    }

    /// A checkpoint interrupts a collision, but does not end it.
    func stateOfCollision(at agent: IPAddress, lastFailing: Int64) -> CheckState {
        guard let observed = jobs.observed, let heard = liveness.heard(agent) else { return .unknown }
        let since = max(observed.lowerBound, heard.lowerBound, lastFailing, jobs.undersampled[agent] ?? .min)
        return min(observed.upperBound, heard.upperBound) - since > 120 * second ? .ok(since: since) : .unknown
    }
}
