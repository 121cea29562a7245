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

    /// The check's `magnitude` is the job's baseline, which a new leader does not know otherwise.
    func check(_ check: Check, job: String, start: Int64) -> CheckResult {
        guard let observed, observed.upperBound > check.since else { return .unknown }
        if let end = ends[job], end >= start - second {
            return .healthy(since: observed.upperBound, reason: "the job has ended or was renamed")
        }
        if let step = running[job],
            check.kind == .jobStalled || step ?? .infinity <= JobFindings.recoveredRatio * (check.magnitude ?? 0)
        {
            return .healthy(since: observed.upperBound)
        }
        guard !known.contains(job), observed.upperBound - max(observed.lowerBound, check.since) > hour else {
            return .unknown
        }
        return .healthy(since: observed.upperBound, reason: "the job was not seen for an hour")
    }

    /// A checkpoint interrupts a collision, but does not end it.
    func checkCollisions(at agent: IPAddress, since lastFailing: Int64, _ liveness: Liveness) -> CheckResult {
        guard let observed, let heard = liveness.heard(agent) else { return .unknown }
        let since = max(observed.lowerBound, heard.lowerBound, lastFailing, undersampled[agent] ?? .min)
        return min(observed.upperBound, heard.upperBound) - since > 120 * second ? .healthy(since: since) : .unknown
    }
}
