// Reports the parts of a switch that have stopped while the rest is heard: a sub-agent, or packet sampling.

internal import AgentCoverage
internal import Bytes
internal import NetworkModel

struct CoverageProblems: Sendable {
    private let statuses: [SubAgentID: SubAgentStatus]
    private let faults: [SubAgentStatus]

    init(_ statuses: [SubAgentStatus] = []) {
        self.statuses = Dictionary(statuses.map { ($0.subAgentID, $0) }) { $0.since >= $1.since ? $0 : $1 }
        faults = self.statuses.values.filter { $0.state == .silent || $0.state == .unsampled }
    }

    func problems(in report: FabricReport) -> [FabricProblem] {
        faults.compactMap { status in
            let (agent, subAgent) = (status.subAgentID.agent, status.subAgentID.subAgent)
            // The sub-agents of a server come and go with its applications.
            guard report.liveness.inventory.switches[agent]?.isSilent == false else { return nil }
            let location = report.location(agent: agent, ifIndex: nil)
            func problem(_ kind: FabricProblem.Kind, _ severity: FabricProblem.Severity, _ text: String)
                -> FabricProblem
            {
                var problem = FabricProblem(
                    kind, severity, at: location, variant: "\(subAgent)", start: status.since, text,
                    evidence: ["subAgent": Double(subAgent)])
                // The sub-agents of a switch that fail in the same way have one cause.
                problem.subjects = ["\(kind.rawValue) \(agent)"]
                return problem
            }
            if status.state == .unsampled {
                return problem(
                    .samplingStopped, .warning,
                    "\(location) has stopped sending packet samples, although its counters show traffic")
            }
            // Sub-agents may send to different ingest nodes.
            guard report.listeningSince != nil else { return nil }
            return problem(
                .subAgentSilent, status.hasSampled ? .critical : .warning,
                "Sub-agent \(subAgent) of \(location) has stopped sending sFlow: a stack member or line card may be down"
            )
        }
    }

    /// For a problem that is no longer reported.
    func check(_ check: Check, at agent: IPAddress, now: Int64) -> CheckResult {
        guard let number = check.magnitude.flatMap({ UInt32(exactly: $0) }),
            let status = statuses[SubAgentID(agent: agent, subAgent: number)]
        else { return .unknown }
        switch status.state {
        case .retired: return .healthy(since: now, reason: "the sub-agent was retired or replaced")
        case .sampling: return .healthy(since: status.since)
        case .heard: return check.kind == .subAgentSilent ? .healthy(since: status.since) : .unknown
        case .unsampled: return check.kind == .subAgentSilent ? .healthy(since: now) : .unknown
        case .silent: return .unknown
        }
    }
}
