// Finds the jobs of an interval and measures them, in passes over the samples that the workers hold. It has no memory;
// `JobTracker` adds the status.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import History
package import RDMAScans

package struct JobAnalysis: Sendable {
    /// That of the rates, and that of all samples. The earlier ones contribute to membership and baselines.
    let interval: Range<Int64>, window: Range<Int64>
    let gaps: Intervals
    let oneIn: Int
    let environment: JobEnvironment
    private(set) var jobs: [GPUJob] = []
    private(set) var sharedPorts: [SwitchPort: CheckResult] = [:]
    private(set) var isTruncated: Bool
    /// An estimate for the busiest node, which is the same on any machine.
    private(set) var cpuSeconds = 0.0

    /// Those with the most samples.
    static let jobsMax = 20_000
    private static let secondsPerSample = 0.3e-6, secondsPerSampleAndBatch = 0.02e-6
    private static let secondsPerAddress = 50e-6, secondsPerJob = 2e-3

    /// - Parameter findsCollisions: false for a request, which reports those of the latest periodic analysis.
    package init(_ scan: RDMAScan, interval: Range<Int64>, _ environment: JobEnvironment, findsCollisions: Bool)
        async throws
    {
        self.interval = interval
        self.environment = environment
        window = scan.bins.interval
        gaps = scan.gaps
        oneIn = scan.oneIn(since: interval.lowerBound)
        isTruncated = scan.isTruncated
        guard !scan.addresses.isEmpty else { return }

        let hosts = environment.hosts
        let hostOfNIC = scan.addresses.compactMapValues { hosts.server(with: $0.mac) }
        let gpuNICs = Set(hostOfNIC.compactMap { hosts.hasGPUs($1) ? $0 : nil })
        let roles = try await HopRoles(scan, environment.report.survey, hosts)
        let storage = try await StorageNodes(scan, roles, gpuNICs: gpuNICs).addresses
        let grouping = try await JobGrouping(
            scan, hostOfNIC: hostOfNIC, storage: storage, Owners(scan, hostOfNIC: hostOfNIC, environment))
        let measurement = JobMeasurement(scan, interval: interval, roles, grouping, hostOfNIC: hostOfNIC)
        let listed = grouping.jobs.prefix(Self.jobsMax)
        if listed.count < grouping.jobs.count { isTruncated = true }
        var periodic: [Int] = []
        for start in stride(from: 0, to: listed.count, by: scan.jobsPerPass) {
            let batch = Array(listed[start...].prefix(scan.jobsPerPass))
            for case (let group, let job?) in zip(batch, try await measurement.measure(batch)) {
                jobs.append(job)
                if job.stepSeconds != nil { periodic.append(group.number) }
            }
        }
        if findsCollisions {
            sharedPorts = try await HashCollisions(scan, roles, environment.report).check(grouping, periodic: periodic)
        }
        let batches = Double(listed.count / scan.jobsPerPass)
        cpuSeconds = max(
            (Self.secondsPerSample + batches * Self.secondsPerSampleAndBatch) * Double(scan.largestWindow),
            Self.secondsPerAddress * Double(scan.addresses.count) + Self.secondsPerJob * Double(jobs.count))
    }
}
