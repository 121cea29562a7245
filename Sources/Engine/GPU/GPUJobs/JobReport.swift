// The jobs of one interval.

package import FabricHealth
package import History
package import ResponseCodes

package struct JobReport: Sendable {
    package let interval: Range<Int64>
    /// Ordered by status, then by ID.
    package let jobs: [GPUJob]
    package let gaps: Intervals
    package let oneIn: Int
    /// Whether the smallest jobs or the rarest addresses are left out.
    package let isTruncated: Bool
    package let findings: JobFindings
    /// Problems are known only for the present.
    package let isCurrent: Bool
    /// The estimated work of the analysis.
    package let cpuSeconds: Double
    let environment: JobEnvironment

    /// What limits may have hidden.
    package var warning: ResponseWarning? {
        if isTruncated {
            return ResponseWarning(
                .truncated, "there are too many RDMA addresses, ports or jobs, so the result is partial")
        }
        guard oneIn > 1 else { return nil }
        let count = jobs.count(where: \.mayHideCollisions)
        let collisions = count > 0 && isCurrent ? ", as may hash collisions of \(count) of \(jobs.count) jobs" : ""
        let text = "1 in \(oneIn) RDMA samples was analyzed, so small jobs and their steps may be missing\(collisions)"
        return ResponseWarning(.downsampled, text, ["oneIn": oneIn])
    }
}
