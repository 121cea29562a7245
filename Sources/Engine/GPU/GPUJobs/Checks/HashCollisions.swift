// Finds uplinks that large flows share during their bursts while a parallel one is free. Counters average such bursts
// away.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import RDMAScans

struct HashCollisions {
    /// Whether the average NIC of a job has enough samples for this check.
    enum Sampling {
        case sufficient
        /// The switches sample too little.
        case sparse
        /// It would be enough if the analysis had all samples.
        case downsampled

        /// The number of samples is random, and a colliding flow may have only a part of those of its NIC.
        private static let reliableSamples = 3 * CollisionPass.samplesMin

        init(samples: Int, nics: Int, _ scan: RDMAScan) {
            let oneIn = scan.oneIn(since: scan.bins.interval.upperBound - CollisionPass.period)
            if scan.isTruncated {
                self = .downsampled
            } else if samples >= Self.reliableSamples * nics {
                self = .sufficient
            } else {
                self = oneIn > 1 && samples >= CollisionPass.samplesMin * nics / oneIn ? .downsampled : .sparse
            }
        }
    }

    private let scan: RDMAScan
    private let report: FabricReport
    private let leavesOfNIC: [IPAddress: [IPAddress]]
    private let leaves: Set<IPAddress>

    /// Relative to the speed of the port.
    private static let demandMin = 1.4, burstRateMin = 0.4

    init(_ scan: RDMAScan, _ roles: HopRoles, _ report: FabricReport) {
        (self.scan, self.report) = (scan, report)
        leavesOfNIC = roles.attachments.mapValues { $0.map(\.agent) }
        leaves = Set(leavesOfNIC.values.joined())
    }

    /// - Parameter periodic: the jobs that have a step.
    func check(_ grouping: JobGrouping, periodic: [Int]) async throws -> [SwitchPort: CheckResult] {
        let pass = CollisionPass(jobs: grouping.jobOfNIC, periodic: periodic, leaves: leavesOfNIC)
        return try await scan.sharedOutputs(pass).reduce(into: [:]) { results, shared in
            for output in shared.value.outputs {
                let port = SwitchPort(shared.key, output.ifIndex)
                results[port] = check(output, at: port, uplinks: shared.value.uplinks)
            }
        }
    }

    private func check(_ output: SharedOutput, at port: SwitchPort, uplinks: Set<UInt32>) -> CheckResult {
        let survey = report.survey
        // What each input would send here during a burst.
        let demands = output.shares.compactMap { input, share in
            survey.load(of: SwitchPort(port.agent, input)).map { share * $0.speed }
        }
        let demand = demands.ordered().reduce(0, +)
        let start: Int64 = scan.bins.time(of: output.firstBin)
        guard let speed = survey.load(of: port)?.speed else { return .unknown }
        let isOverbooked: Bool = demands.count > 1 && demand >= Self.demandMin * speed
        guard isOverbooked || demands.count == output.shares.count else { return .unknown }
        guard isOverbooked, output.burstRate >= Self.burstRateMin * speed else { return .healthy(since: start) }
        func isFree(_ other: SwitchPort) -> Bool {
            guard let load = survey.load(of: other), !(load.output > load.speed / 2) else { return false }
            return !output.busyPorts.contains(other.ifIndex)
        }
        guard let free = parallelPorts(of: port, uplinks: uplinks).first(where: isFree) else {
            return .healthy(since: start)
        }
        let location = report.location(agent: port.agent, ifIndex: port.ifIndex)
        let link = survey.link(at: port)
        var problem = FabricProblem(
            .hashCollision, .warning, at: location, start: start,
            "\(output.flowCount) large flows share \(location) during their bursts while "
                + "\(report.location(agent: free.agent, ifIndex: free.ifIndex).port ?? "") is free: "
                + output.firstFlows.joined(separator: ", "),
            evidence: [
                "flows": Double(output.flowCount), "demandPercent": (100 * demand / speed).rounded(),
                "samples": Double(output.samples),
            ])
        problem.link = link?.name
        problem.peer = link?.peer.map { report.location(agent: $0.agent, ifIndex: $0.ifIndex) }
        problem.findSubjects()
        return .failing(problem)
    }

    /// The other uplinks if it is one, or else the other links to the same switch.
    private func parallelPorts(of port: SwitchPort, uplinks: Set<UInt32>) -> [SwitchPort] {
        let survey = report.survey
        let links = survey.linkedPorts(of: port.agent)
        func peer(_ port: SwitchPort) -> IPAddress? { survey.link(at: port)?.peer?.agent }
        var all = Set(links.filter { peer($0) != nil && peer($0) == peer(port) })
        if leaves.contains(port.agent) {
            all.formUnion(links.filter { peer($0).map { !leaves.contains($0) } == true })
            all.formUnion(uplinks.map { SwitchPort(port.agent, $0) })
        }
        // Samples name either a LAG or its members.
        let isLAG = survey.members(of: port) != [port]
        let ports = isLAG ? all : Set(all.flatMap(survey.members))
        return ports.contains(port)
            ? ports.filter { $0 != port && (survey.members(of: $0) != [$0]) == isLAG }.ordered() : []
    }
}
